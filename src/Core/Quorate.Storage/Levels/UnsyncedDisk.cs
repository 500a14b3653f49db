namespace Quorate.Storage;

/// <summary>
/// The disk of storage level mapped (storage.md §5). It skips syncs, so data survives a crash of the process but not of the machine.
/// </summary>
internal sealed class UnsyncedDisk(IDisk disk) : IDisk
{
    private readonly Stack<Unsynced> _free = new();
    private readonly Queue<DiskWork> _completions = new();

    /// <summary>Gets whether another store polls the underlying disk, and forwards this disk's completions.</summary>
    public bool IsShared { get; init; }

    /// <summary>Gets the directory whose own files are still synced. It holds the identity, which must outlast a reboot.</summary>
    public string? SyncedRoot { get; init; }

    /// <summary>Determines whether work was submitted through an unsynced disk.</summary>
    public static bool Owns(DiskWork work) => work is Unsynced;

    public void PostCompletion(DiskWork work) => _completions.Enqueue(work);

    public string BootId => disk.BootId;

    public string[] List(string directory) => disk.List(directory);

    public string[] ListDirectories(string directory) => disk.ListDirectories(directory);

    public void CreateDirectory(string directory) => disk.CreateDirectory(directory);

    public bool Exists(string path) => disk.Exists(path);

    public IDiskFile Open(string path, bool create) =>
        SyncedRoot is not null && StorePaths.IsIn(SyncedRoot, path) ? disk.Open(path, create) : new File(disk.Open(path, create));

    public void Rename(string from, string to) => disk.Rename(from, to);

    public void Delete(string path) => disk.Delete(path);

    public void SyncDirectory(string directory)
    {
        if (directory == SyncedRoot) // elsewhere, it suffices that the page cache shows the name to the next process
            disk.SyncDirectory(directory);
    }

    public IDisposable Lock(string directory) => disk.Lock(directory);

    public void Submit(DiskQueue queue, DiskWork work)
    {
        var wrapped = _free.Count > 0 ? _free.Pop() : new Unsynced();
        wrapped.Work = work;
        wrapped.Disk = this;
        wrapped.Failure = null;
        disk.Submit(IsShared && queue == DiskQueue.Journal ? DiskQueue.Unsynced : queue, wrapped);
    }

    public bool TryComplete(out DiskWork work)
    {
        if (IsShared ? !_completions.TryDequeue(out var done) : !disk.TryComplete(out done))
        {
            work = null!;
            return false;
        }
        var wrapped = (Unsynced)done;
        work = wrapped.Work!;
        work.Failure = done.Failure;
        wrapped.Work = null;
        _free.Push(wrapped);
        return true;
    }

    /// <summary>Runs work against the unsynced disk instead of the underlying one.</summary>
    private sealed class Unsynced : DiskWork
    {
        public DiskWork? Work;
        public IDisk? Disk;

        public override void Run(IDisk disk) => Work!.Run(Disk!);
    }

    private sealed class File(IDiskFile file) : IDiskFile
    {
        public long Length => file.Length;

        public int Read(long offset, Span<byte> into) => file.Read(offset, into);

        public int ReadPastCache(long offset, Span<byte> into) => file.Read(offset, into);

        public void Write(long offset, ReadOnlySpan<byte> bytes) => file.Write(offset, bytes);

        public void Sync()
        {
            // what was written survives the process already
        }

        public void Allocate(long length) => file.Allocate(length);

        public void Truncate(long length) => file.Truncate(length);

        public void Dispose() => file.Dispose();
    }
}
