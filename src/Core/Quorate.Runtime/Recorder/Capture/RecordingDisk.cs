namespace Quorate.Runtime.Recorder.Capture;

/// <summary>
/// Records the results of disk calls. Calls on the event loop become events immediately; calls on disk threads are logged per work item and
/// recorded when it completes. Writes are recorded as checksums. Reads are recorded in full, except for large blocks written since the last
/// image, which the replay already has.
/// </summary>
internal sealed class RecordingDisk(IDisk disk, Recording recording) : IDisk
{
    [ThreadStatic]
    private static ByteWriter? t_work;
    private readonly Stack<RecordedWork> _free = new();
    private readonly List<RecordedWork> _outstanding = [];
    private long _works;

    /// <summary>The number of state images. A file forgets the blocks that were written before the latest one.</summary>
    public volatile int Opening;

    public string BootId => disk.BootId;

    /// <summary>
    /// Gets or sets the number of empty polls since the last completion or the start of the turn. It positions the next completion in a
    /// replay.
    /// </summary>
    public int Misses { get; set; }

    /// <summary>Gets the number of work items that were submitted.</summary>
    public long Given => _works;

    /// <summary>Gets the work items in progress, in submission order.</summary>
    public IReadOnlyList<RecordedWork> Outstanding => _outstanding;

    /// <summary>Gets whether only journal writes are in progress. Unlike other work, they change no captured state.</summary>
    public bool IsQuiet
    {
        get
        {
            foreach (var work in _outstanding)
                if (work.Queue is not (DiskQueue.Journal or DiskQueue.Unsynced))
                    return false;
            return true;
        }
    }

    public string[] List(string directory) => Names(DiskCall.List, directory, disk.List);

    public string[] ListDirectories(string directory) => Names(DiskCall.ListDirectories, directory, disk.ListDirectories);

    public void CreateDirectory(string directory) => Do(DiskCall.CreateDirectory, directory, disk.CreateDirectory);

    public bool Exists(string path)
    {
        bool there = disk.Exists(path);
        Log(DiskCall.Exists, path)?.Bool(there);
        return there;
    }

    public IDiskFile Open(string path, bool create)
    {
        IDiskFile? file = null;
        Do(DiskCall.Open, path, p => file = disk.Open(p, create));
        return new RecordingFile(this, path, file!);
    }

    public void Rename(string from, string to) => Do(DiskCall.Rename, from, f => disk.Rename(f, to));

    public void Delete(string path) => Do(DiskCall.Delete, path, disk.Delete);

    public void SyncDirectory(string directory) => Do(DiskCall.SyncDirectory, directory, disk.SyncDirectory);

    /// <summary>Not recorded, because it is called only at startup, before the first image.</summary>
    public IDisposable Lock(string directory) => new RecordingLock(disk.Lock(directory));

    public void Submit(DiskQueue queue, DiskWork work)
    {
        var recorded = _free.Count > 0 ? _free.Pop() : new RecordedWork(this);
        recorded.Begin(++_works, queue, work);
        _outstanding.Add(recorded);
        disk.Submit(queue, recorded);
    }

    public bool TryComplete(out DiskWork work)
    {
        if (!disk.TryComplete(out var done))
        {
            work = null!;
            Misses++;
            return false;
        }
        var recorded = (RecordedWork)done;
        work = recorded.Work!;
        work.Failure = recorded.Failure;
        recording.Completed(recorded, Misses);
        Misses = 0;
        _outstanding.Remove(recorded);
        recorded.End();
        _free.Push(recorded);
        return true;
    }

    /// <summary>
    /// Starts the record of a call, or returns <see langword="null"/> if recording is paused. Work items always log their calls, because
    /// they may complete after the next image.
    /// </summary>
    internal ByteWriter? Log(DiskCall call, string? path, bool failed = false)
    {
        var log = t_work ?? recording.Begin(RecordEvent.Disk);
        if (log is null)
            return null;
        log.Byte((byte)call);
        if (path is not null)
            log.Text(path);
        log.Bool(failed);
        return log;
    }

    internal void LogFailure(DiskCall call, string? path, DiskException failure)
    {
        if (Log(call, path, failed: true) is not { } log)
            return;
        log.Byte((byte)failure.Failure);
        log.Text(failure.Message);
    }

    private ByteWriter? Do(DiskCall call, string path, Action<string> action)
    {
        try
        {
            action(path);
        }
        catch (DiskException failure)
        {
            LogFailure(call, path, failure);
            throw;
        }
        return Log(call, path);
    }

    private string[] Names(DiskCall call, string directory, Func<string, string[]> list)
    {
        string[] names = [];
        if (Do(call, directory, d => names = list(d)) is not { } log)
            return names;
        log.Var(names.Length);
        foreach (string name in names)
            log.Text(name);
        return names;
    }

    /// <summary>A work item with the log of its disk calls.</summary>
    internal sealed class RecordedWork(RecordingDisk owner) : DiskWork
    {
        public long Number { get; private set; }
        public DiskQueue Queue { get; private set; }
        public DiskWork? Work { get; private set; }
        public ByteWriter Log { get; } = new();

        public void Begin(long number, DiskQueue queue, DiskWork work)
        {
            Number = number;
            Queue = queue;
            Work = work;
            Failure = null;
            Log.Clear();
        }

        public void End()
        {
            Work = null;
            if (Log.Capacity > 64 * 1024)
                Log.Release();
        }

        public override void Run(IDisk disk)
        {
            var outer = t_work;
            t_work = Log;
            try
            {
                Work!.Failure = null;
                Work.Run(owner);
            }
            finally
            {
                t_work = outer;
            }
        }
    }

    private sealed class RecordingLock(IDisposable held) : IDisposable, IRecordedHandle
    {
        public string? Path => null;

        public void Dispose() => held.Dispose();
    }
}

/// <summary>An open file whose calls are recorded.</summary>
internal sealed class RecordingFile(RecordingDisk disk, string path, IDiskFile file) : IDiskFile, IRecordedHandle
{
    /// <summary>Blocks of at least so many bytes are remembered by their checksum.</summary>
    public const int LargeBytes = 256 * 1024;

    private readonly List<(long Offset, int Length, uint Checksum)> _given = [];
    private int _opening;

    public string? Path => path;

    /// <summary>Determines whether a block is remembered. Journal segments are not, because they are never read back as written.</summary>
    public static bool Remembers(string path, int length) => length >= LargeBytes && !path.EndsWith(".segment", StringComparison.Ordinal);

    public long Length
    {
        get
        {
            long length = Do(DiskCall.Length, f => f.Length);
            disk.Log(DiskCall.Length, null)?.Int64(length);
            return length;
        }
    }

    public int Read(long offset, Span<byte> into) => Read(offset, into, pastCache: false);

    public int ReadPastCache(long offset, Span<byte> into) => Read(offset, into, pastCache: true);

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        try
        {
            file.Write(offset, bytes);
        }
        catch (DiskException failure)
        {
            disk.LogFailure(DiskCall.Write, null, failure);
            throw;
        }
        uint checksum = Crc32C.Of(bytes);
        if (Remembers(path, bytes.Length))
            Remember(offset, bytes.Length, checksum);
        disk.Log(DiskCall.Write, null)?.UInt32(checksum);
    }

    public void Sync() => DoAndLog(DiskCall.Sync, f => f.Sync());

    public void Allocate(long length) => DoAndLog(DiskCall.Allocate, f => f.Allocate(length));

    public void Truncate(long length) => DoAndLog(DiskCall.Truncate, f => f.Truncate(length));

    public void Dispose() => file.Dispose();

    private int Read(long offset, Span<byte> into, bool pastCache)
    {
        int count;
        try
        {
            count = pastCache ? file.ReadPastCache(offset, into) : file.Read(offset, into);
        }
        catch (DiskException failure)
        {
            disk.LogFailure(DiskCall.Read, null, failure);
            throw;
        }
        if (disk.Log(DiskCall.Read, null) is not { } log)
            return count;
        var bytes = into[..count];
        log.Var(count);
        bool given = WasGiven(offset, bytes);
        log.Bool(given);
        if (!given)
        {
            int used = bytes.LastIndexOfAnyExcept((byte)0) + 1; // a segment's rest is zeros
            log.VarSized(bytes[..used]);
        }
        return count;
    }

    private bool WasGiven(long offset, ReadOnlySpan<byte> bytes)
    {
        if (!Remembers(path, bytes.Length) || _opening != disk.Opening)
            return false;
        foreach (var (at, length, checksum) in _given)
            if (at == offset && length == bytes.Length)
                return checksum == Crc32C.Of(bytes);
        return false;
    }

    private void Remember(long offset, int length, uint checksum)
    {
        if (_opening != disk.Opening)
        {
            _given.Clear();
            _opening = disk.Opening;
        }
        _given.RemoveAll(g => g.Offset < offset + length && offset < g.Offset + g.Length);
        _given.Add((offset, length, checksum));
    }

    private T Do<T>(DiskCall call, Func<IDiskFile, T> what)
    {
        try
        {
            return what(file);
        }
        catch (DiskException failure)
        {
            disk.LogFailure(call, null, failure);
            throw;
        }
    }

    private void DoAndLog(DiskCall call, Action<IDiskFile> what)
    {
        Do(call, f =>
        {
            what(f);
            return true;
        });
        disk.Log(call, null);
    }
}
