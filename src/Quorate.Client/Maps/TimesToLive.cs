using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Converts and reads the times to live of entries (primitives.md §20).</summary>
internal static class TimesToLive
{
    /// <summary>The <see cref="DataChange.TtlMillis"/> of a permanent entry.</summary>
    public const long None = 0;

    /// <summary>Converts a time to live to whole milliseconds, rounding up.</summary>
    public static long Millis(TimeSpan timeToLive) =>
        timeToLive > TimeSpan.Zero
            ? (long)Math.Ceiling(timeToLive.TotalMilliseconds)
            : throw new ArgumentOutOfRangeException(
                nameof(timeToLive),
                timeToLive,
                "The time to live must be positive. For an entry that does not expire, use SetPermanentAsync, a transaction's SetPermanent, "
                    + "or RemoveTimeToLiveAsync."
            );

    public static EntryExpiry ExpiryOf(long ttlMillis, long remainingMillis) =>
        ttlMillis == None
            ? new(null, null)
            : new(new TimeSpan(ttlMillis * TimeSpan.TicksPerMillisecond), new TimeSpan(remainingMillis * TimeSpan.TicksPerMillisecond));

    /// <summary>Prepares a <see cref="DataOperation.Browse"/> of one row without its value.</summary>
    public static DataCall BeginRead(DataRows rows, byte[] key)
    {
        var call = rows.ForKey(key).Begin();
        new BrowseQuery(key, [.. key, 0], [], MaxRows: 1, BrowseQuery.MaxWork, ValueBytes: 0).Write(call.Arguments);
        return call;
    }

    /// <summary>Recycles an answered call of <see cref="BeginRead"/>, and returns its row if that exists.</summary>
    public static BrowsedRow? EndRead(DataRows rows, DataCall call)
    {
        var r = new ByteReader(call.Bytes.Written);
        r.Int64(); // the key family
        r.Bool();
        var row = r.Int32() > 0 ? BrowsedRow.Read(ref r) : null;
        call.Recycle();
        return r.Ok ? row : throw rows.Unreadable();
    }

    /// <summary>Handles the members' report that a write through this view has kept its entry's time to live.</summary>
    public static void OnKept(DataRows rows)
    {
        if (rows.OnTtlKept is { } expected)
            expected();
        else
            rows.Client.Log.Mistakes.WarnOnce(Mistake.KeptTimeToLive, rows, DescribeKept);
    }

    private static string DescribeKept(DataRows rows) =>
        $"A write to {rows} replaced an entry that has a time to live, so the new value will expire too. To store a permanent value, use "
        + "SetPermanentAsync, TryUpdatePermanentAsync, UpdatePermanentAsync or a transaction's SetPermanent. If the value should expire, "
        + "write through the view KeepingTimeToLive().";
}
