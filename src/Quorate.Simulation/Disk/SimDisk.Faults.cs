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

    /// <summary>Said with Name where a name appears, goes or changes.</summary>
    Change = 16,
}

/// <summary>Fault injection.</summary>
internal sealed partial class SimDisk
{
    private long _budget = long.MaxValue; // operations until SimCrash
    private bool _stopped; // SimCrash was thrown: nothing runs any more
    private SimDiskOp _failOps;
    private string _failPath = "";
    private long _failAfter;
    private DiskFailure _failure;
    private SimDiskOp _trapOps;
    private string[] _trapParts = [];
    private long _trapAfter;
    private string _strayPart = "";
    private long _strayAfter = -1, _strayBy;

    /// <summary>Operations so far: what <see cref="CrashAfter"/> counts.</summary>
    public long Operations { get; private set; }

    /// <summary>Told of each fault that changed something here.</summary>
    public Action<Faults.FaultKind>? Struck { get; set; }

    /// <summary>Told of every operation, before it is done.</summary>
    public Action<string>? Trace { get; set; }

    /// <summary>Bytes that all files together may take; writes that would extend a file past it fail with Full.</summary>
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
    private bool _refusedSince; // a write found no room since the capacity was set

    /// <summary>Bytes that all files take.</summary>
    public long UsedBytes
    {
        get
        {
            long used = 0;
            foreach (var file in _names.Values) used += file.Length;
            return used;
        }
    }

    /// <summary>After so many more operations the machine stops, with <see cref="SimCrash"/>: also in the middle of a synchronous start-up. <see cref="Crash"/> or <see cref="Kill"/> must follow.</summary>
    public void CrashAfter(long operations) => _budget = operations;

    /// <summary>One operation of these kinds, the <paramref name="after"/>-th from now on a path that contains this, fails. A failed sync loses what it was to save and calls it clean.</summary>
    public void FailOnce(SimDiskOp operations, long after, DiskFailure failure, string pathPart = "")
    {
        _failOps = operations;
        _failAfter = after;
        _failure = failure;
        _failPath = pathPart;
    }

    /// <summary>The machine stops, with <see cref="SimCrash"/>, before the <paramref name="after"/>-th operation from now on that is one of these on a path that contains one of the parts. <see cref="Crash"/> or <see cref="Kill"/> must follow.</summary>
    public void CrashAt(SimDiskOp operations, long after, params string[] pathParts)
    {
        _trapOps = operations;
        _trapAfter = after;
        _trapParts = pathParts;
    }

    /// <summary>The <paramref name="after"/>-th write from now on to a path that contains this is called done and lands so many bytes off, or, with 0, nowhere. Readers see what was written until their pages are gone.</summary>
    public void LoseWriteOnce(long after, string pathPart, long landsOffBy = 0)
    {
        _strayAfter = after;
        _strayPart = pathPart;
        _strayBy = landsOffBy;
    }

    /// <summary>Room again, no failure in waiting, no stall: what was written badly stays as it is.</summary>
    public void Repair()
    {
        Capacity = long.MaxValue;
        _failOps = _trapOps = SimDiskOp.None;
        _strayAfter = -1;
        _journal.StalledUntil = _background.StalledUntil = _reads.StalledUntil = 0;
        SeeNext();
    }

    /// <summary>Flips one bit of what is on the device, and of what readers see.</summary>
    public void FlipBit(string path, long offset, int bit = 0)
    {
        if (Find(path).Flip(offset, bit)) Struck?.Invoke(Faults.FaultKind.BitFlipped);
    }

    /// <summary>A 4 KiB block reads as EIO from now on.</summary>
    public void MakeUnreadable(string path, long offset)
    {
        Find(path).Unreadable.Add(offset & -Limits.BlockBytes);
        Struck?.Invoke(Faults.FaultKind.BlockUnreadable);
    }

    /// <summary>A write that was called done never was, or stands elsewhere: here are the bytes that it should have overwritten.</summary>
    public void Overwrite(string path, long offset, ReadOnlySpan<byte> bytes) => Find(path).Overwrite(offset, bytes);

    public long LengthOf(string path) => Find(path).Length;

    /// <summary>Some file lies in a folder whose path contains this.</summary>
    public bool HasFolder(string part) => _names.Keys.Any(path => path.Contains(part, StringComparison.Ordinal));

    /// <summary>Somebody deletes its files, while no process runs here.</summary>
    public void RemoveFolder(string part)
    {
        foreach (string path in _names.Keys.Where(path => path.Contains(part, StringComparison.Ordinal)).ToArray())
            Change(new NameChange(Directory(path), path, null, null));
    }

    /// <summary>What readers see now.</summary>
    public byte[] Peek(string path)
    {
        var file = Find(path);
        var bytes = new byte[file.Length];
        file.Read(0, bytes, pastCache: false);
        return bytes;
    }

    // Where the device puts a write; less than 0: nowhere.
    private long LandingOf(string path, long offset)
    {
        if (_strayAfter < 0 || !path.Contains(_strayPart, StringComparison.Ordinal) || _strayAfter-- > 0) return offset;
        Struck?.Invoke(_strayBy == 0 ? Faults.FaultKind.WriteDropped : Faults.FaultKind.WriteMisdirected);
        return _strayBy == 0 ? -1 : Math.Max(0, offset + _strayBy);
    }

    private SimFile Find(string path) => _names.TryGetValue(path, out var file) ? file : throw new ArgumentException($"no file {path}");

    /// <summary>Some directory right below this one has no file with such an ending. To look is no operation of the disk.</summary>
    public bool HasBareDirectory(string parent, string ending) => _directories.Keys.Any(directory =>
        Path.GetDirectoryName(directory) == parent
        && !_names.Keys.Any(path => Path.GetDirectoryName(path) == directory && path.EndsWith(ending, StringComparison.Ordinal)));

    private void ReserveSpace(string path, SimFile file, long end)
    {
        if (end <= file.Length || UsedBytes + end - file.Length <= Capacity) return;
        if (!_refusedSince) Struck?.Invoke(Faults.FaultKind.DiskFull);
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
        if ((_failOps & op) == 0 || !path.Contains(_failPath, StringComparison.Ordinal) || _failAfter-- > 0) return;
        _failOps = SimDiskOp.None;
        Struck?.Invoke(Faults.FaultKind.DiskError);
        throw new DiskException(_failure, $"{path}: {op} failed: {(_failure == DiskFailure.Full ? "no space left on device" : "input/output error")}");
    }
}
