using System.Buffers.Binary;
using System.Text;
using Quorate.Primitives.Transactions;
using Quorate.Wire;

namespace Quorate.Primitives.Fencing;

/// <summary>A stored mark. It is unconfirmed if it was written under <see cref="RulesLevel.Initial"/>.</summary>
internal readonly record struct StoredMark(long Token, bool IsConfirmed)
{
    /// <summary>Gets a value indicating whether the lock was held with this token when it was confirmed.</summary>
    public bool WasHeld { get; init; }

    /// <summary>Gets the group that an alias stands for, or <see langword="null"/> for the mark of a lock.</summary>
    public string? Group { get; init; }

    /// <summary>Gets the version at which the mark was written.</summary>
    public long Version { get; init; }
}

/// <summary>What a partition remembers of the marks that it has evicted.</summary>
/// <param name="HighestToken">Their highest token, or 0 if none was evicted. Only the initial rules compare tokens with it.</param>
/// <param name="NewestVersion">The version of this partition at which the newest of them was written; 0 under the initial rules.</param>
internal readonly record struct EvictedMarks(long HighestToken, long NewestVersion);

/// <summary>
/// Stores a bounded number of marks as rows of the row store, so that they are in the same log as the data that they protect. The mark that
/// was written longest ago is evicted first.
/// <code>
/// (the empty key): Int64 highest evicted token; Int32 marks; optionally Int64 version of the newest evicted mark
/// 1, kind, name: Int64 token; if it is confirmed, Byte 1, or 2 if the lock was held with it
/// 2, version of that row, and Byte 3 if it is an alias: its key
/// 3, kind, name: an alias (<see cref="BareNames"/>). As a confirmed mark, followed by the name of a group
/// </code>
/// </summary>
/// <param name="own">A view that ignores row locks. This class checks them where they matter.</param>
internal sealed class FenceMarks(Rows own, RowLocks locks)
{
    /// <summary>The most marks that one log entry evicts.</summary>
    public const int MaxTrimmed = 1_000;

    private const byte Mark = 1;
    private const byte Age = 2;
    private const byte Alias = 3;
    private const byte Confirmed = 1;
    private const byte Held = 2;
    private const int AgeBytes = 1 + 8 + 1;
    private readonly ByteWriter _value = new(32);

    /// <summary>Starts the key of a mark. The caller appends the name.</summary>
    public static void BeginKey(ByteWriter key, PrimitiveKind kind, bool isAlias = false)
    {
        key.Clear();
        key.Byte(isAlias ? Alias : Mark);
        key.Byte((byte)kind);
    }

    public StoredMark? Find(Rows asker, ReadOnlySpan<byte> key) => Open(asker).TryGet(key, out var row) ? Decode(row) : null;

    public bool HasPrefix(Rows asker, ReadOnlySpan<byte> prefix) =>
        Open(asker).TryGetFrom(prefix, out var row) && row.Key.StartsWith(prefix);

    public EvictedMarks Evicted(Rows asker) => ReadHead(Open(asker)).Evicted;

    /// <summary>Gets the number of marks, and the versions of the oldest and the newest.</summary>
    public (int Count, long Oldest, long Newest) Describe(Rows asker) =>
        Open(asker).Scan([Age]).TryNext([Age], out var oldest) && own.TryGetBefore([Alias], out var newest)
            ? (ReadHead(own).Count, oldest.Version, newest.Version)
            : default;

    /// <summary>Evicts the oldest marks up to a version, until the specified number remains or the log entry is full.</summary>
    public void Trim(Rows asker, int kept, long throughVersion)
    {
        var (evicted, before) = ReadHead(Open(asker));
        int count = before;
        kept = Math.Max(Math.Max(kept, own.StoreLimits.MinFenceMarks), count - MaxTrimmed);
        for (ReadOnlySpan<byte> after = [Age]; count > kept && asker.HasEntrySpace; count--)
        {
            if (!own.TryGetAfter(after, out var age) || age.Version > throughVersion || !own.TryGet(age.Value, out var mark))
                break;
            evicted = Evict(age, mark, evicted);
            after = age.Key;
        }
        Mutants.Swap(Mutant.TrimmedMarksForgotten, ref evicted, default);
        if (count < before)
            WriteHead(evicted, count);
    }

    /// <summary>Writes a mark or an alias. A command may write one of each, because its version identifies the age row.</summary>
    public void Put(Rows asker, ReadOnlySpan<byte> key, StoredMark mark)
    {
        ThrowIfLocked(asker, key);
        if (own.TryGet(key, out var old))
            DeleteAge(key, old.Version);
        else
            EvictIfFull(asker);
        _value.Clear();
        _value.Int64(mark.Token);
        if (mark.IsConfirmed)
            _value.Byte(mark.WasHeld ? Held : Confirmed);
        if (mark.Group is not null)
            _value.Bytes(Encoding.UTF8.GetBytes(mark.Group));
        own.Put(key, _value.Written);
        own.Put(AgeOf(key, own.Version, stackalloc byte[AgeBytes]), key);
    }

    public void Remove(Rows asker, ReadOnlySpan<byte> key)
    {
        ThrowIfLocked(asker, key);
        if (!own.TryGet(key, out var old))
            return;
        DeleteAge(key, old.Version);
        own.Delete(key);
        var (evicted, count) = ReadHead(own);
        WriteHead(evicted, count - 1);
    }

    /// <summary>Throws <see cref="LockedException"/> if a prepared transaction was validated under this mark.</summary>
    public void ThrowIfLocked(Rows asker, ReadOnlySpan<byte> key) => locks.ThrowIfHeld(asker, Open(asker).FullKey(key), changes: true);

    public bool IsLocked(Rows asker, ReadOnlySpan<byte> key) => locks.IsHeld(asker, Open(asker).FullKey(key));

    public void Lock(Rows asker, ReadOnlySpan<byte> key, in TransactionId id) =>
        locks.Take(asker, Open(asker).FullKey(key), alone: false, id);

    public void Unlock(Rows asker, ReadOnlySpan<byte> key, in TransactionId id) => locks.Release(asker, Open(asker).FullKey(key), id);

    private Rows Open(Rows asker)
    {
        own.BeginInternal(asker, RowKeys.Fences);
        return own;
    }

    private void EvictIfFull(Rows asker)
    {
        var (evicted, count) = ReadHead(own);
        if (count < own.StoreLimits.FenceMarks)
            count++;
        else if (own.TryGetFrom([Age], out var oldest) && own.TryGet(oldest.Value, out var row))
        {
            // A row lock outlives its row, so a locked mark may be evicted. Under the initial rules its transaction still needs it.
            bool isInitial = asker.Level < Since.ConfirmedFences;
            if (isInitial)
                ThrowIfLocked(asker, oldest.Value);
            evicted = Evict(oldest, row, evicted);
            if (isInitial)
                evicted = evicted with { NewestVersion = 0 };
            Mutants.Swap(Mutant.FenceDroppedUnheard, ref evicted, default);
        }
        WriteHead(evicted, count);
    }

    /// <summary>Deletes the two rows of the oldest mark, and returns what the partition must remember.</summary>
    private EvictedMarks Evict(in Row age, in Row mark, EvictedMarks earlier)
    {
        var evicted = new EvictedMarks(Math.Max(earlier.HighestToken, Decode(mark).Token), mark.Version);
        own.Delete(age.Value);
        own.Delete(age.Key);
        return evicted;
    }

    private static (EvictedMarks Evicted, int Count) ReadHead(Rows rows)
    {
        if (!rows.TryGet(default, out var head))
            return default;
        var r = new ByteReader(head.Value);
        long token = r.Int64();
        int count = r.Int32();
        return (new EvictedMarks(token, r.AtEnd ? 0 : r.Int64()), count);
    }

    private void WriteHead(EvictedMarks evicted, int count)
    {
        _value.Clear();
        _value.Int64(evicted.HighestToken);
        _value.Int32(count);
        if (evicted.NewestVersion != 0)
            _value.Int64(evicted.NewestVersion);
        own.Put(default, _value.Written);
    }

    private void DeleteAge(ReadOnlySpan<byte> key, long version) => own.Delete(AgeOf(key, version, stackalloc byte[AgeBytes]));

    private static StoredMark Decode(in Row row)
    {
        var rest = row.Value[sizeof(long)..];
        return new(BinaryPrimitives.ReadInt64LittleEndian(row.Value), !rest.IsEmpty)
        {
            WasHeld = rest is [Held, ..],
            Group = rest.Length > 1 ? Encoding.UTF8.GetString(rest[1..]) : null,
            Version = row.Version,
        };
    }

    private static Span<byte> AgeOf(scoped ReadOnlySpan<byte> key, long version, Span<byte> into)
    {
        into[0] = Age;
        BinaryPrimitives.WriteInt64BigEndian(into[1..], version);
        into[^1] = Alias;
        return key[0] == Alias ? into : into[..^1];
    }
}
