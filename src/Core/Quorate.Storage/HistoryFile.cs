namespace Quorate.Storage;

/// <summary>
/// What a member remembers about its past across a restart: one opaque record for each replica (history.md §2.3), and what detects
/// copies of directories (storage.md §6.5, §6.6). There are two copies of the file, of which the newer intact one counts. One is replaced
/// durably. The other is overwritten without a sync, which is cheap and survives the end of the process.
/// </summary>
internal sealed class HistoryFile
{
    private const ulong Magic = 0x3154_5349_4852_5551; // "QURHIST1"

    private readonly SortedDictionary<int, byte[]> _records = [];
    private readonly Copy _durable;
    private readonly Copy _recent;
    private long _version;

    /// <summary>Reads the copies with blocking calls, so it is for start-up only.</summary>
    public HistoryFile(IDisk disk, string folder, IEventLog eventLog)
    {
        _durable = new Copy(this, disk, folder, isDurable: true, eventLog);
        _recent = new Copy(this, disk, folder, isDurable: false, eventLog);
        _durable.Load();
#if MUTANTS
        if (Mutants.On(Mutant.RecentHistoryIgnored))
            return;
#endif
        _recent.Load();
    }

    /// <summary>Gets the ids of the members that have seen a newer state of this directory.</summary>
    public byte[] Witnesses { get; private set; } = [];

    /// <summary>Gets the ids of the members that have refused this directory because another process uses its member id.</summary>
    public byte[] Refusers { get; private set; } = [];

    /// <summary>Gets the newest receipt of each peer. A change is written with the next <see cref="Save"/>.</summary>
    public SortedList<byte, ProgressReceipt> Receipts { get; } = [];

    public ReplacedDirectories Replaced { get; } = new();

    /// <summary>Gets the positions of the latest starts, oldest first.</summary>
    public StartPosition[] Starts { get; private set; } = [];

    /// <summary>Gets the batch that was durable when the loaded file was written, or 0. Recovery must find it (storage.md §2.6).</summary>
    internal ulong LastBatch { get; private set; }

    /// <summary>Gets or sets the journal whose position each write records.</summary>
    internal Journal? Journal { get; set; }

    /// <summary>Gets the size of all records.</summary>
    public int RecordBytes => _records.Values.Sum(static record => record.Length);

    public bool IsSaving => _durable.IsSaving || _recent.IsSaving;

    /// <summary>Gets the record of a partition, which is empty if there is none.</summary>
    public ReadOnlySpan<byte> RecordOf(int partition) => _records.GetValueOrDefault(partition);

    /// <summary>Sets the record for the next <see cref="Save"/>.</summary>
    public void SetRecord(int partition, byte[] record) => _records[partition] = record;

    /// <summary>Leaves the records of the selected partitions out of the next write.</summary>
    public void RemoveRecords(Func<int, bool> filter)
    {
        foreach (int partition in _records.Keys.Where(filter).ToArray())
            _records.Remove(partition);
    }

    public void AddStart(StartPosition start)
    {
        Starts = [.. Starts.TakeLast(RecentStarts.MaxCount - 1), start];
        SaveAndSync();
    }

    public void AddReplaced(SeenDirectory replaced)
    {
        Replaced.Add(replaced);
        SaveAndSync();
    }

    public void SetWitnesses(byte[] ids)
    {
        if (ids.AsSpan().SequenceEqual(Witnesses))
            return;
        Witnesses = ids;
        SaveAndSync();
    }

    public void SetRefusers(byte[] ids)
    {
        if (ids.AsSpan().SequenceEqual(Refusers))
            return;
        Refusers = ids;
        SaveAndSync();
    }

    /// <summary>Starts to write both copies in the background.</summary>
    public void SaveAndSync()
    {
        Save();
        Sync();
    }

    /// <summary>Starts to write the recent copy in the background.</summary>
    public void Save()
    {
        _version++;
        _recent.OnChanged();
        _recent.SubmitIfIdle();
    }

    /// <summary>Starts to write the durable copy in the background. Later saves wait for it.</summary>
    public void Sync()
    {
        _durable.OnChanged();
        _durable.SubmitIfIdle();
    }

    internal void Poll(Instant now)
    {
        _recent.Poll(now);
        _durable.Poll(now);
    }

    /// <inheritdoc cref="BackgroundFile.Complete"/>
    internal bool Complete(DiskWork work, Instant now) => _recent.Complete(work, now) || _durable.Complete(work, now);

    private void Write(ByteWriter w)
    {
        w.Int64(_version);
        w.Sized(Witnesses);
        StartPosition.Write(w, Starts);
        w.Int32(_records.Count);
        foreach (var (partition, record) in _records)
        {
            w.Int32(partition);
            w.Sized(record);
        }
        w.Sized(Refusers);
        w.Int32(Receipts.Count);
        foreach (var (peer, receipt) in Receipts)
        {
            w.Byte(peer);
            receipt.Write(w);
        }
        Replaced.Write(w);
        w.UInt64(Journal?.DurableNumber ?? 0);
    }

    private bool Read(ref ByteReader r)
    {
        long version = r.Int64();
        if (version <= _version)
            return true;
        _version = version;
        Witnesses = r.Sized().ToArray();
        Starts = StartPosition.Read(ref r);
        _records.Clear();
        for (int left = r.Count(2 * sizeof(int)); left > 0; left--)
            _records[r.Int32()] = r.Sized().ToArray();
        if (r.AtEnd)
            return r.Ok; // the first writers of format 11 ended here
        Refusers = r.Sized().ToArray();
        Receipts.Clear();
        for (int left = r.Count(1 + ProgressReceipt.Bytes); left > 0; left--)
            Receipts[r.Byte()] = ProgressReceipt.Read(ref r);
        Replaced.Read(ref r);
        LastBatch = r.AtEnd ? 0 : r.UInt64(); // release 0.4.0 neither writes nor reads it
        return r.Ok;
    }

    private sealed class Copy(HistoryFile content, IDisk disk, string folder, bool isDurable, IEventLog eventLog)
        : BackgroundFile(disk, folder, isDurable ? StorePaths.History(folder) : StorePaths.RecentHistory(folder), Magic, eventLog)
    {
        /// <summary>Gets no warning for the recent copy, because any power failure can tear it.</summary>
        private protected override string? Consequence =>
            isDurable ? "This member may not notice a conflicting history until it has applied its log again" : null;

        /// <summary>Gets the debug level, because the file is written often, and the journal reports a full or failing disk.</summary>
        private protected override Severity FailureLevel => Severity.Debug;

        private protected override DiskWork CreateWrite(string file, byte[] bytes) =>
            isDurable ? base.CreateWrite(file, bytes) : new OverwriteWork(file, bytes);

        private protected override void Write(ByteWriter w) => content.Write(w);

        private protected override bool Read(ref ByteReader r) => content.Read(ref r);
    }

    private sealed class OverwriteWork(string path, byte[] bytes) : DiskWork
    {
        public override void Run(IDisk disk)
        {
            using var file = disk.Open(path, create: true);
            file.Write(0, bytes);
            if (file.Length > bytes.Length)
                file.Truncate(bytes.Length);
        }
    }
}
