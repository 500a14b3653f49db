namespace Quorate.Simulation;

/// <summary>The kinds of disk operation that a fault can target.</summary>
[Flags]
internal enum SimDiskOp
{
    None = 0,
    Read = 1,
    Write = 2,
    Sync = 4,
    Name = 8,

    /// <summary>Combined with <see cref="Name"/> if the operation creates, deletes or renames a file.</summary>
    Change = 16,
}

/// <summary>Fault injection.</summary>
internal sealed partial class SimDisk
{
    private long _budget = long.MaxValue; // operations until SimCrash
    private bool _stopped; // set after SimCrash was thrown
    private SimDiskOp _failOps;
    private string _failPath = "";
    private long _failAfter;
    private DiskFailure _failure;
    private SimDiskOp _trapOps;
    private string[] _trapParts = [];
    private long _trapAfter;
    private string _strayPart = "";
    private long _strayAfter = -1,
        _strayBy;

    /// <summary>The number of operations so far, as <see cref="CrashAfter"/> counts them.</summary>
    public long Operations { get; private set; }

    /// <summary>Called for each fault that had an effect.</summary>
    public Action<Faults.FaultKind>? Struck { get; set; }

    /// <summary>Called before every operation.</summary>
    public Action<string>? Trace { get; set; }

    /// <summary>The maximum total size of all files in bytes. A write that would exceed it fails with Full.</summary>
    public long Capacity
    {
        get => _capacity;
        set
        {
            _capacity = value;
            _refusedSince = false;
        }
    }

    private long _capacity = long.MaxValue;
    private bool _refusedSince; // whether a write has failed since the capacity was set

    public long UsedBytes
    {
        get
        {
            long used = 0;
            foreach (var file in _names.Values)
                used += file.Length;
            return used;
        }
    }

    /// <summary>
    /// Throws <see cref="SimCrash"/> after this many more operations, even during startup. The caller must then call <see cref="Crash"/> or
    /// <see cref="Kill"/>.
    /// </summary>
    public void CrashAfter(long operations) => _budget = operations;

    /// <summary>
    /// Fails one matching operation, after skipping <paramref name="after"/> of them. A failed sync loses data but marks its pages clean.
    /// </summary>
    public void FailOnce(SimDiskOp operations, long after, DiskFailure failure, string pathPart = "")
    {
        _failOps = operations;
        _failAfter = after;
        _failure = failure;
        _failPath = pathPart;
    }

    /// <summary>
    /// Throws <see cref="SimCrash"/> before a matching operation, after skipping <paramref name="after"/> of them. The caller must then
    /// call <see cref="Crash"/> or <see cref="Kill"/>.
    /// </summary>
    public void CrashAt(SimDiskOp operations, long after, params string[] pathParts)
    {
        _trapOps = operations;
        _trapAfter = after;
        _trapParts = pathParts;
    }

    /// <summary>
    /// Misdirects one matching write by <paramref name="landsOffBy"/> bytes, or drops it if that is 0. The write reports success, and
    /// readers see it until the page cache is lost.
    /// </summary>
    public void LoseWriteOnce(long after, string pathPart, long landsOffBy = 0)
    {
        _strayAfter = after;
        _strayPart = pathPart;
        _strayBy = landsOffBy;
    }

    /// <summary>Removes the capacity limit, pending faults and stalls. Damaged data remains.</summary>
    public void Repair()
    {
        Capacity = long.MaxValue;
        _failOps = _trapOps = SimDiskOp.None;
        _strayAfter = -1;
        _journal.StalledUntil = _background.StalledUntil = _reads.StalledUntil = 0;
        SeeNext();
    }

    /// <summary>Flips one bit, both on the device and in the page cache.</summary>
    public void FlipBit(string path, long offset, int bit = 0)
    {
        if (Find(path).Flip(offset, bit))
            Struck?.Invoke(Faults.FaultKind.BitFlipped);
    }

    /// <summary>Makes reads of a 4 KiB block fail with EIO.</summary>
    public void MakeUnreadable(string path, long offset)
    {
        Find(path).Unreadable.Add(offset & -Limits.BlockBytes);
        Struck?.Invoke(Faults.FaultKind.BlockUnreadable);
    }

    /// <summary>Replaces durable bytes, to simulate a lost or misdirected write.</summary>
    public void Overwrite(string path, long offset, ReadOnlySpan<byte> bytes) => Find(path).Overwrite(offset, bytes);

    public long LengthOf(string path) => Find(path).Length;

    public bool HasFolder(string part) => _names.Keys.Any(path => path.Contains(part, StringComparison.Ordinal));

    /// <summary>Deletes all files whose path contains <paramref name="part"/>. No process may be running.</summary>
    public void RemoveFolder(string part)
    {
        foreach (string path in _names.Keys.Where(path => path.Contains(part, StringComparison.Ordinal)).ToArray())
            Change(new NameChange(Directory(path), path, null, null));
    }

    /// <summary>Returns the visible contents of a file, without counting as an operation.</summary>
    public byte[] Peek(string path)
    {
        var file = Find(path);
        var bytes = new byte[file.Length];
        file.Read(0, bytes, pastCache: false);
        return bytes;
    }

    // Returns the offset at which the device stores a write, or -1 if it drops the write.
    private long LandingOf(string path, long offset)
    {
        if (_strayAfter < 0 || !path.Contains(_strayPart, StringComparison.Ordinal) || _strayAfter-- > 0)
            return offset;
        Struck?.Invoke(_strayBy == 0 ? Faults.FaultKind.WriteDropped : Faults.FaultKind.WriteMisdirected);
        return _strayBy == 0 ? -1 : Math.Max(0, offset + _strayBy);
    }

    private SimFile Find(string path) =>
        _names.TryGetValue(Canonical(path), out var file) ? file : throw new ArgumentException($"no file {path}");

    /// <summary>Returns whether a subdirectory has no file with this extension, without counting as an operation.</summary>
    public bool HasBareDirectory(string parent, string ending) =>
        _directories.Keys.Any(directory =>
            Directory(directory) == Canonical(parent)
            && !_names.Keys.Any(path => Directory(path) == directory && path.EndsWith(ending, StringComparison.Ordinal))
        );

    private void ReserveSpace(string path, SimFile file, long end)
    {
        if (end <= file.Length || UsedBytes + end - file.Length <= Capacity)
            return;
        if (!_refusedSince)
            Struck?.Invoke(Faults.FaultKind.DiskFull);
        _refusedSince = true;
        throw new DiskException(DiskFailure.Full, $"{path}: no space left on device");
    }

    private void Step(SimDiskOp op, string path)
    {
        Operations++;
        Trace?.Invoke($"{op & ~SimDiskOp.Change} {path}");
        if (_budget != long.MaxValue && _budget-- <= 0)
        {
            _budget = 0;
            _stopped = true;
            throw new SimCrash();
        }
        if ((_trapOps & op) != 0 && Array.Exists(_trapParts, p => path.Contains(p, StringComparison.Ordinal)) && _trapAfter-- <= 0)
        {
            _trapOps = SimDiskOp.None;
            _stopped = true;
            throw new SimCrash();
        }
        if ((_failOps & op) == 0 || !path.Contains(_failPath, StringComparison.Ordinal) || _failAfter-- > 0)
            return;
        _failOps = SimDiskOp.None;
        Struck?.Invoke(Faults.FaultKind.DiskError);
        throw new DiskException(
            _failure,
            $"{path}: {op} failed: {(_failure == DiskFailure.Full ? "no space left on device" : "input/output error")}"
        );
    }
}
