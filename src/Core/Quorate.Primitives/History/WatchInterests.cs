using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// Creates and renews the rows of interests (watches.md §2). A member sends the request in the session of a client.
/// <code>
/// request: Int32 marker of Since.WatchInterests; Int64 Number; UInt64 id of each primitive
/// </code>
/// </summary>
/// <param name="rows">A view that only this object uses.</param>
internal sealed class WatchInterests(Rows rows)
{
    /// <summary>Stands in place of the command number. Members accept only positive numbers from clients.</summary>
    public const long Number = -2;

    /// <summary>The maximum number of primitives in one request.</summary>
    public const int MaxPerRequest = 64;

    /// <summary>The number of sweeps in the time to live of an interest.</summary>
    private const int SweepsPerLifetime = ChangeHistory.MaxIdleSweeps + 10;

    /// <summary>The age, in sweeps, from which an interest is renewed.</summary>
    private const int RenewalSweeps = 5;

    /// <summary>The number of interests from which one upkeep request chooses.</summary>
    private const int SampleSize = 4_096;

    /// <summary>The key at which the next sample begins. Only the member that proposes upkeep uses it.</summary>
    private byte[] _nextSample = RowKeys.Interests.ToArray();

    /// <summary>Gets the time that members have to renew a displaced interest.</summary>
    public long DisplacedMillis => SweepMillis / 6;

    /// <summary>Gets the interval at which a member renews interests and ends unused histories.</summary>
    public long SweepMillis => rows.StoreLimits.InterestMillis / SweepsPerLifetime;

    public static void BeginRequest(ByteWriter into)
    {
        into.Int32(PrimitiveRequest.MarkerOf(Since.WatchInterests));
        into.Int64(Number);
    }

    public static bool IsRequest(ReadOnlySpan<byte> request, out ReadOnlySpan<byte> ids)
    {
        var r = new ByteReader(request);
        bool isRequest = r.Int32() == PrimitiveRequest.MarkerOf(Since.WatchInterests) && r.Int64() == Number;
        ids = request[r.Position..];
        return isRequest && ids.Length <= MaxPerRequest * sizeof(ulong);
    }

    /// <summary>Prepares a request. A renewal leaves the version of its row alone, because the apply step maintains that.</summary>
    public void Register(ReadOnlySpan<byte> ids, Rows command)
    {
        rows.BeginInternal(command, RowKeys.Interests);
        for (; ids.Length >= sizeof(ulong); ids = ids[sizeof(ulong)..])
        {
            var key = ids[..sizeof(ulong)];
            if (rows.TryGet(key, out _))
                rows.SetTtl(key, rows.StoreLimits.InterestMillis);
            else
                rows.Put(key, default, lifeMillis: rows.StoreLimits.InterestMillis);
        }
    }

    /// <summary>Returns the ids of the least recently renewed interests in the next sample, unless they are already displaced.</summary>
    public byte[] ChooseOldest(int percent)
    {
        var table = rows.Applied;
        var sample = new List<int>();
        var at = table.Seek(_nextSample);
        for (; sample.Count < SampleSize && IsInterest(table.At(at)); at = table.Next(at))
            sample.Add(table.At(at));
        _nextSample = (IsInterest(table.At(at)) ? table.Key(table.At(at)) : RowKeys.Interests).ToArray();
        var ids = new ByteWriter();
        foreach (int row in sample.OrderBy(row => table[row].ExpiresAt).Take(sample.Count * percent / 100))
            if (table[row].Ttl > DisplacedMillis)
                ids.UInt64(IdIn(table.Key(row)));
        return ids.Written.ToArray();
    }

    /// <summary>Makes interests expire soon. No replica knows whether another one has an open follow, so it cannot delete them.</summary>
    public void Displace(ReadOnlySpan<byte> ids, Rows command)
    {
        rows.BeginInternal(command, RowKeys.Interests);
        for (; ids.Length >= sizeof(ulong) && command.HasEntrySpace; ids = ids[sizeof(ulong)..])
            rows.SetTtl(ids[..sizeof(ulong)], DisplacedMillis);
    }

    private bool IsInterest(int row) => row != 0 && RowKeys.IsInterest(rows.Applied.Key(row));

    /// <summary>Determines whether a primitive has no interest in the applied state, or one that is due for renewal.</summary>
    public bool IsDue(ulong id)
    {
        int row = FindApplied(id);
        if (row == 0)
            return true;
        ref var stored = ref rows.Applied[row];
        long remaining = rows.RemainingMillisOf(new Row { TtlMillis = stored.Ttl, ExpiresAt = stored.ExpiresAt });
        return rows.StoreLimits.InterestMillis - remaining > RenewalSweeps * SweepMillis;
    }

    /// <summary>Returns the applied row of a primitive's interest, or 0.</summary>
    public int FindApplied(ulong id)
    {
        Span<byte> key = stackalloc byte[RowKeys.Interests.Length + sizeof(ulong)];
        RowKeys.Interests.CopyTo(key);
        BinaryPrimitives.WriteUInt64LittleEndian(key[^sizeof(ulong)..], id);
        return rows.Applied.Find(key);
    }

    /// <summary>Returns the id of the primitive from the full key of its interest.</summary>
    public static ulong IdIn(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadUInt64LittleEndian(key[^sizeof(ulong)..]);
}
