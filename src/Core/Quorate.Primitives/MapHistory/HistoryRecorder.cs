using Quorate.Wire;

namespace Quorate.Primitives.MapHistory;

/// <summary>
/// Records the changes that a command has made to maps with a history, in the same log entry (map-history.md §3). It runs after the
/// command, so it covers every operation that writes a map, and it never refuses one.
/// </summary>
internal sealed class HistoryRecorder(HistoryRows history, Maps.KeyFamilies families, RowTable applied, PendingRows pending)
{
    /// <summary>The part of a log entry that is kept for its header, and for marking a history as incomplete.</summary>
    private const int SpareBytes = 2 * 1024;

    private readonly ByteWriter _origin = new(128);

    /// <summary>Gets or sets what the member has added to the current command, or to the Prepare of the transaction it finishes.</summary>
    public ChangeOrigin Origin
    {
        get => new(_origin.Written);
        set
        {
            _origin.Clear();
            _origin.Bytes(value.Bytes);
        }
    }

    /// <summary>Gets whether any map has a history. Usually none does, and commands skip all lookups.</summary>
    private bool IsUsed => applied.HistoryRows + pending.Rows.HistoryRows > 0;

    /// <summary>Charges a command for recording the removal of an entry, so that a bulk removal ends while all values still fit.</summary>
    public void ChargeRemoval(Rows map, in Row entry)
    {
        if (IsUsed && map.Kind == PrimitiveKind.Map && !Origin.IsFull && history.Open(map, map.Name).IsEnabled)
            map.SpendBytes(BytesOf(map.Name, entry.Key) + (entry.Value.Length <= StoredChange.MaxValueBytes ? entry.Value.Length : 0));
    }

    /// <summary>Records the changes of the current command.</summary>
    /// <param name="maxBytes">The bytes that all changes of the log entry may take.</param>
    public void Record(Rows asker, int maxBytes)
    {
        for (int i = 0, count = IsUsed ? pending.ChangedCount : 0; i < count; i++)
        {
            if (!pending.TryGetWrite(i, out var write) || !RowKeys.TrySplit(write.Key, out var kind, out var name, out var key))
                continue;
            if (kind != PrimitiveKind.Map || history.Open(asker, name) is not { IsEnabled: true } head)
                continue;
            long free = maxBytes - SpareBytes - pending.RequestBytes;
            if (!Origin.IsFull && BytesOf(name, key) <= free)
                Add(name, key, write, head, maxValueBytes: Math.Min(free - BytesOf(name, key), StoredChange.MaxValueBytes));
            else if (head.UnrecordedMillis != asker.TimeMillis && free > -SpareBytes / 4)
                history.SetHead(head with { UnrecordedMillis = asker.TimeMillis });
        }
    }

    private void Add(ReadOnlySpan<byte> name, ReadOnlySpan<byte> key, in RowWrite write, in HistoryHead head, long maxValueBytes)
    {
        var hash = HistoryRows.HashOf(key);
        bool hasPrevious = write.PreviousVersion != 0 && write.Previous.Length <= maxValueBytes;
        var change = new StoredChange
        {
            Sequence = history.LastSequence(hash) + 1,
            TimeMillis = history.Rows.TimeMillis,
            PreviousVersion = write.PreviousVersion,
            PreviousTtlMillis = write.PreviousTtlMillis,
            Family = families.RecordOfMap(history.Rows, name),
            Kind = write.Kind,
            HasPrevious = hasPrevious,
            Key = key,
            Author = Origin.Author,
            Previous = hasPrevious ? write.Previous : default,
        };
        history.Add(hash, change, head.MaxAgeMillis);
        if (change.Sequence > head.ChangesPerKey)
            history.Remove(hash, change.Sequence - head.ChangesPerKey);
    }

    /// <summary>Gets the bytes of adding the two rows of a change without its value, and of deleting those of the oldest one.</summary>
    private int BytesOf(ReadOnlySpan<byte> name, ReadOnlySpan<byte> key) =>
        4 * (PendingRows.ChangeBytes + name.Length + 2 + HistoryRows.KeyBytes)
        + sizeof(long)
        + StoredChange.FixedBytes
        + key.Length
        + Origin.Author.Length;
}
