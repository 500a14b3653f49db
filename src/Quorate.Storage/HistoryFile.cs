namespace Quorate.Storage;

/// <summary>
/// What a member remembers about its past across a restart: one opaque record for each replica (history.md §2.3), and the members that
/// have recognized its directory as an older copy (storage.md §6.5).
/// </summary>
internal sealed class HistoryFile(IDisk disk, string folder, IEventLog eventLog)
    : BackgroundFile(disk, folder, StorePaths.History(folder), Magic, eventLog)
{
    private const ulong Magic = 0x3154_5349_4852_5551; // "QURHIST1"

    private readonly SortedDictionary<int, byte[]> _records = [];

    /// <summary>Gets the ids of the members that have seen a newer state of this directory.</summary>
    public byte[] Witnesses { get; private set; } = [];

    private protected override string Consequence =>
        "This member can compare its history with the others only after it has applied its log again";

    /// <summary>Gets the debug level, because the file is written every second, and the journal reports a full or failing disk.</summary>
    private protected override int FailureLevel => 0;

    /// <summary>Gets the record of a partition, which is empty if there is none.</summary>
    public ReadOnlySpan<byte> RecordOf(int partition) => _records.GetValueOrDefault(partition);

    public void SetRecord(int partition, byte[] record)
    {
        _records[partition] = record;
        OnChanged();
    }

    /// <summary>Leaves the records of the selected partitions out of the next write.</summary>
    public void RemoveRecords(Func<int, bool> filter)
    {
        foreach (int partition in _records.Keys.Where(filter).ToArray())
            _records.Remove(partition);
    }

    public void SetWitnesses(byte[] ids)
    {
        if (ids.AsSpan().SequenceEqual(Witnesses))
            return;
        Witnesses = ids;
        OnChanged();
    }

    private protected override void Write(ByteWriter w)
    {
        w.Sized(Witnesses);
        w.Int32(_records.Count);
        foreach (var (partition, record) in _records)
        {
            w.Int32(partition);
            w.Sized(record);
        }
    }

    private protected override bool Read(ref ByteReader r)
    {
        Witnesses = r.Sized().ToArray();
        for (int left = r.Count(2 * sizeof(int)); left > 0; left--)
            _records[r.Int32()] = r.Sized().ToArray();
        return r.Ok;
    }
}
