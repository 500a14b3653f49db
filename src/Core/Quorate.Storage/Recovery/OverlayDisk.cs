namespace Quorate.Storage;

/// <summary>
/// A copy-on-write overlay that keeps all writes, renames and deletions in memory. It lets a tool recover a directory without modifying it.
/// </summary>
internal sealed class OverlayDisk(IDisk disk) : IDisk, IDisposable
{
    private readonly SortedDictionary<string, OverlayFile?> _changed = new(StringComparer.Ordinal); // null: deleted here
    private readonly SortedSet<string> _directories = new(StringComparer.Ordinal);
    private readonly List<IDiskFile> _opened = [];
    private readonly Queue<DiskWork> _done = new();

    public string BootId => disk.BootId;

    public string[] List(string directory)
    {
        var names = new SortedSet<string>(disk.List(directory), StringComparer.Ordinal);
        foreach (var (path, file) in _changed)
        {
            if (!StorePaths.IsIn(directory, path))
                continue;
            if (file is null)
                names.Remove(Path.GetFileName(path));
            else
                names.Add(Path.GetFileName(path));
        }
        return [.. names];
    }

    public string[] ListDirectories(string directory) =>
        [
            .. disk.ListDirectories(directory)
                .Concat(_directories.Where(d => StorePaths.IsIn(directory, d)).Select(d => Path.GetFileName(d)))
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];

    public void CreateDirectory(string directory) => _directories.Add(directory);

    public bool Exists(string path) => _changed.TryGetValue(path, out var file) ? file is not null : disk.Exists(path);

    public IDiskFile Open(string path, bool create) => new Handle(Find(path, create));

    public void Rename(string from, string to)
    {
        _changed[to] = Find(from, create: false);
        _changed[from] = null;
    }

    public void Delete(string path)
    {
        if (!Exists(path))
            throw new DiskException(DiskFailure.NotFound, $"{path}: no such file");
        _changed[path] = null;
    }

    public void SyncDirectory(string directory)
    {
        // changes are never persisted
    }

    /// <summary>Locks the real directory.</summary>
    public IDisposable Lock(string directory) => disk.Lock(directory);

    public void Submit(DiskQueue queue, DiskWork work)
    {
        work.Failure = null;
        work.RunAndCatch(this);
        _done.Enqueue(work);
    }

    public bool TryComplete(out DiskWork work) => _done.TryDequeue(out work!);

    public void Dispose()
    {
        foreach (var file in _opened)
            file.Dispose();
        _opened.Clear();
    }

    private OverlayFile Find(string path, bool create)
    {
        if (_changed.TryGetValue(path, out var file) && file is not null)
            return file;
        if (file is null && !_changed.ContainsKey(path) && disk.Exists(path))
        {
            var below = disk.Open(path, create: false);
            _opened.Add(below);
            return _changed[path] = new OverlayFile(below);
        }
        if (!create)
            throw new DiskException(DiskFailure.NotFound, $"{path}: no such file");
        return _changed[path] = new OverlayFile(null);
    }

    /// <summary>A file on the underlying disk, overlaid with the blocks written in memory.</summary>
    private sealed class OverlayFile(IDiskFile? below)
    {
        private readonly SortedDictionary<long, byte[]> _blocks = [];
        private long _belowLength = below?.Length ?? 0;

        public long Length { get; private set; } = below?.Length ?? 0;

        public int Read(long offset, Span<byte> into, bool pastCache)
        {
            int total = (int)Math.Max(0, Math.Min(into.Length, Length - offset));
            if (_blocks.Count == 0 && offset + total <= _belowLength)
                return pastCache ? below!.ReadPastCache(offset, into)
                    : total == 0 ? 0
                    : below!.Read(offset, into[..total]);
            for (int done = 0; done < total; )
            {
                long block = (offset + done) / Limits.BlockBytes;
                int at = (int)((offset + done) % Limits.BlockBytes),
                    count = Math.Min(total - done, Limits.BlockBytes - at);
                if (_blocks.TryGetValue(block, out byte[]? bytes))
                    bytes.AsSpan(at, count).CopyTo(into[done..]);
                else
                    ReadBelow(offset + done, into.Slice(done, count));
                done += count;
            }
            return total;
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            Length = Math.Max(Length, offset + bytes.Length);
            while (bytes.Length > 0)
            {
                long block = offset / Limits.BlockBytes;
                int at = (int)(offset % Limits.BlockBytes),
                    count = Math.Min(bytes.Length, Limits.BlockBytes - at);
                if (
                    !_blocks.TryGetValue(block, out byte[]? into)
                    && (block * Limits.BlockBytes < _belowLength || bytes[..count].ContainsAnyExcept((byte)0))
                )
                {
                    into = new byte[Limits.BlockBytes]; // zeros past the end need no memory: a new segment is all zeros
                    ReadBelow(block * Limits.BlockBytes, into);
                    _blocks.Add(block, into);
                }
                if (into is not null)
                    bytes[..count].CopyTo(into.AsSpan(at));
                bytes = bytes[count..];
                offset += count;
            }
        }

        public void Allocate(long length) => Length = Math.Max(Length, length);

        public void Truncate(long length)
        {
            foreach (long block in _blocks.Keys.Where(b => b * Limits.BlockBytes >= length).ToArray())
                _blocks.Remove(block);
            if (_blocks.TryGetValue(length / Limits.BlockBytes, out byte[]? cut))
                cut.AsSpan((int)(length % Limits.BlockBytes)).Clear();
            Length = length;
            _belowLength = Math.Min(_belowLength, length);
        }

        private void ReadBelow(long offset, Span<byte> into)
        {
            int there = (int)Math.Clamp(_belowLength - offset, 0, into.Length);
            int read = there == 0 ? 0 : below!.Read(offset, into[..there]);
            into[read..].Clear();
        }
    }

    private sealed class Handle(OverlayFile file) : IDiskFile
    {
        public long Length => file.Length;

        public int Read(long offset, Span<byte> into) => file.Read(offset, into, pastCache: false);

        public int ReadPastCache(long offset, Span<byte> into) => file.Read(offset, into, pastCache: true);

        public void Write(long offset, ReadOnlySpan<byte> bytes) => file.Write(offset, bytes);

        public void Sync()
        {
            // changes are never persisted
        }

        public void Allocate(long length) => file.Allocate(length);

        public void Truncate(long length) => file.Truncate(length);

        public void Dispose()
        {
            // the underlying file is shared, and is closed with the disk
        }
    }
}
