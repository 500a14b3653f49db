using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// Writes a <see cref="ChangeHistory"/> as it was at one log position, and restores it after the rows (watches.md §4).
/// <code>
/// slice: Int32 SliceMark; Sized records. All records of primitives precede those of changes.
/// primitive: Byte 0; UInt64 id; Int64 since; Int64 and Int64 omitted versions
/// skipped versions: Byte 255; Int64 after; Int64 before
/// change: Byte kind; Sized name; Int64 version; Sized key; Bool exists; Sized value
/// </code>
/// </summary>
internal sealed class HistorySnapshot(ChangeHistory history)
{
    /// <summary>Begins each slice, where those of the tree have a row number.</summary>
    public const int SliceMark = -2;

    private const byte PrimitiveRecord = 0;
    private const int PrimitiveBytes = 1 + 4 * sizeof(long);
    private const byte SkippedRecord = 255;
    private const int SkippedBytes = 1 + 2 * sizeof(long);

    private readonly Queue<(ulong Id, long Since, (long After, long Through) Omitted)> _primitives = new(
        history.Primitives.Where(p => p.HasInterest && history.IsInSnapshots).Select(static p => (p.Id, p.Since, p.Omitted))
    );

    private readonly Queue<(long After, long Before)> _skipped = new(history.Skipped.Ranges);
    private readonly Queue<ReadOnlyMemory<byte>> _segments = history.IsInSnapshots ? history.Recent.Freeze() : [];
    private readonly Dictionary<ulong, long> _since = []; // of the primitives that are written
    private ReadOnlyMemory<byte> _entries;
    private int _passedBytes; // of the changes that the current slice has left out

    /// <summary>Gets an upper bound of the bytes that a history adds to a snapshot. Skipped versions are never omitted.</summary>
    public static long BytesOf(ChangeHistory history) =>
        (history.IsInSnapshots ? history.Recent.UsedBytes + (long)history.Interests * PrimitiveBytes : 0)
        + (history.Interests > 0 ? history.Skipped.Ranges.Count * SkippedBytes : 0);

    /// <summary>Appends about the specified number of bytes. Returns true if they were the last.</summary>
    public bool WriteSlice(int bytes, ByteWriter into)
    {
        into.Int32(SliceMark);
        into.Int32(0);
        int start = into.Length;
        bool hasMore;
        _passedBytes = 0;
        do hasMore = TryWritePrimitive(into) || TryWriteSkipped(into) || TryWriteChange(into);
        while (hasMore && into.Length - start + _passedBytes < bytes);
        into.PatchInt32(start - sizeof(int), into.Length - start);
        return !hasMore;
    }

    /// <summary>Restores the records of a slice. Returns false if they are malformed.</summary>
    public static bool Restore(ReadOnlySpan<byte> records, ChangeHistory history)
    {
        var r = new ByteReader(records);
        while (r.Ok && !r.AtEnd)
        {
            byte kind = r.Byte();
            if (kind == SkippedRecord)
                history.Skipped.Add(r.Int64(), r.Int64());
            else if (kind != PrimitiveRecord)
                RestoreChange((PrimitiveKind)kind, ref r, history);
            else if (history.Find(r.UInt64()) is { } primitive)
                (primitive.Since, primitive.Omitted) = (r.Int64(), (r.Int64(), r.Int64()));
            else
                return false;
        }
        return r.Ok;
    }

    private static void RestoreChange(PrimitiveKind kind, ref ByteReader r, ChangeHistory history)
    {
        var change = new RowChange
        {
            Kind = kind,
            Name = r.Sized(),
            Version = r.Int64(),
            Key = r.Sized(),
            Exists = r.Bool(),
            Value = r.Sized(),
        };
        if (r.Ok && history.Find(PrimitiveHistory.IdOf(kind, change.Name)) is not null)
            history.Recent.Add(change);
    }

    private bool TryWritePrimitive(ByteWriter into)
    {
        if (!_primitives.TryDequeue(out var primitive))
            return false;
        _since[primitive.Id] = primitive.Since;
        into.Byte(PrimitiveRecord);
        into.UInt64(primitive.Id);
        into.Int64(primitive.Since);
        into.Int64(primitive.Omitted.After);
        into.Int64(primitive.Omitted.Through);
        return true;
    }

    private bool TryWriteSkipped(ByteWriter into)
    {
        if (!_skipped.TryDequeue(out var range))
            return false;
        into.Byte(SkippedRecord);
        into.Int64(range.After);
        into.Int64(range.Before);
        return true;
    }

    private bool TryWriteChange(ByteWriter into)
    {
        if (_entries.IsEmpty && !_segments.TryDequeue(out _entries))
            return false;
        var r = new ByteReader(_entries.Span);
        var change = RecentChanges.ReadChange(ref r);
        _entries = _entries[r.Position..];
        if (change.Version <= _since.GetValueOrDefault(PrimitiveHistory.IdOf(change.Kind, change.Name), long.MaxValue))
        {
            _passedBytes += r.Position; // no follow can receive it, and it may have been purged
            return true;
        }
        into.Byte((byte)change.Kind);
        into.Sized(change.Name);
        into.Int64(change.Version);
        into.Sized(change.Key);
        into.Bool(change.Exists);
        into.Sized(change.Value);
        return true;
    }
}
