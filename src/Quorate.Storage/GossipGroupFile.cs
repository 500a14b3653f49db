namespace Quorate.Storage;

/// <summary>
/// The names and epochs of the gossip groups, saved so that a member that restarts without a quorum can serve them. The file only caches
/// the catalog, so a damaged one is ignored.
/// </summary>
internal sealed class GossipGroupFile(IDisk disk, string folder, IEventLog eventLog)
{
    private const ulong Magic = 0x3150_5353_4F47_5551; // "QUGOSSP1"
    private const long RetryMicros = 1_000_000;

    private ReplaceFileWork? _saving;
    private bool _isUnsaved;
    private long _retryAt;

    /// <summary>Gets the version of the catalog that listed <see cref="Groups"/>, or 0 if nothing was saved.</summary>
    public long CatalogVersion { get; private set; }

    public IReadOnlyList<(string Name, uint Epoch)> Groups { get; private set; } = [];

    public bool IsSaving => _saving is not null;

    private string FilePath => StorePaths.GossipGroups(folder);

    /// <summary>Reads the file with blocking calls, so it is for start-up only.</summary>
    public void Load()
    {
        if (!disk.Exists(FilePath))
            return;
        string problem = "it is damaged";
        try
        {
            using var file = disk.Open(FilePath, create: false);
            byte[] bytes = new byte[file.Length];
            if (Decode(bytes.AsSpan(0, file.Read(0, bytes))))
                return;
        }
        catch (DiskException failure)
        {
            problem = failure.Message;
        }
        eventLog.Log(
            LogEvent.Damage,
            2,
            $"{FilePath} cannot be read: {problem}. Gossip groups are unavailable until this member can reach a quorum"
        );
    }

    /// <summary>Replaces the list. It is written in the background.</summary>
    public void Save(long catalogVersion, IReadOnlyList<(string Name, uint Epoch)> groups)
    {
        CatalogVersion = catalogVersion;
        Groups = groups;
        _isUnsaved = true;
        if (_saving is null)
            Submit();
    }

    internal void Poll(Instant now)
    {
        if (_isUnsaved && _saving is null && now.Micros >= _retryAt)
            Submit();
    }

    /// <summary>Returns false if the finished work is not this file's.</summary>
    internal bool Complete(DiskWork work, Instant now)
    {
        if (work != _saving)
            return false;
        _saving = null;
        if (work.Failure is not { } failure)
            return true;
        _isUnsaved = true;
        _retryAt = now.Micros + RetryMicros;
        eventLog.Log(LogEvent.DiskFailed, 2, $"{FilePath} could not be written: {failure.Message}; retrying");
        return true;
    }

    private void Submit()
    {
        var w = new ByteWriter(256);
        w.UInt32(0);
        w.UInt64(Magic);
        w.Int64(CatalogVersion);
        w.Int32(Groups.Count);
        foreach (var (name, epoch) in Groups)
        {
            w.Text(name);
            w.UInt32(epoch);
        }
        w.PatchUInt32(0, Crc32C.Of(w.Written[sizeof(uint)..]));
        _saving = new ReplaceFileWork(folder, FilePath, w.Written.ToArray());
        _isUnsaved = false;
        disk.Submit(DiskQueue.Reads, _saving);
    }

    private bool Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        uint checksum = r.UInt32();
        if (r.UInt64() != Magic || checksum != Crc32C.Of(bytes[sizeof(uint)..]))
            return false;
        long version = r.Int64();
        var groups = new List<(string, uint)>();
        for (int left = r.Count(2 * sizeof(int)); left > 0; left--)
            groups.Add((r.Text(), r.UInt32()));
        if (!r.Ok)
            return false;
        CatalogVersion = version;
        Groups = groups;
        return true;
    }
}
