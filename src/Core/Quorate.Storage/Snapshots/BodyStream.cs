namespace Quorate.Storage;

/// <summary>
/// Streams a stored snapshot to a peer, reading one block ahead in the background (DESIGN §4). Each block is verified before it is sent, so
/// damage is reported here with file and offset instead of making the receiver retry forever. The stream pins the file.
/// </summary>
internal sealed class BodyStream
{
    /// <summary>The data has not been read yet, and the caller must retry.</summary>
    public const int Later = 0;

    /// <summary>The body is gone or cannot be read.</summary>
    public const int Gone = -1;

    private readonly SnapshotStore _store;
    private readonly SnapshotFile _file;
    private ReadBlockWork? _current,
        _next;
    private bool _ended;

    internal BodyStream(SnapshotStore store, SnapshotFile file)
    {
        _store = store;
        _file = file;
        _file.Pins++;
        _next = _store.BeginRead(this, _file, 0, 0);
    }

    public BodyHandle Body => _file.Handle;

    /// <summary>Copies the next bytes and returns their number, or <see cref="Later"/> or <see cref="Gone"/>.</summary>
    public int Read(long offset, Span<byte> into)
    {
        if (_ended)
            return Gone;
        if (_current is not { } block || offset >= block.At + block.Length)
        {
            if (_next is not { Done: true } next)
                return _next is null ? Gone : Later;
            if (next.Length == 0 || offset != next.At)
                return Gone; // the store logs the damage
            if (_current is not null)
                _store.EndRead(_current);
            block = next;
            _current = next;
            _next = null;
            if (block.At + block.Length < _file.Bytes)
                _next = _store.BeginRead(this, _file, block.At + block.Length, block.Number + 1);
        }
        int count = (int)Math.Min(into.Length, block.At + block.Length - offset);
        block.Bytes.AsSpan((int)(offset - block.At), count).CopyTo(into);
        return count;
    }

    /// <summary>Ends the stream, and releases the file.</summary>
    public void End()
    {
        if (_ended)
            return;
        _ended = true;
        if (_current is not null)
            _store.EndRead(_current);
        if (_next is { Done: true })
            _store.EndRead(_next);
        bool reading = _next is { Done: false };
        _current = null;
        if (!reading)
            _store.Unpin(_file.Handle);
    }

    /// <summary>Completes the read of a block.</summary>
    internal void Arrived(ReadBlockWork work)
    {
        work.Done = true;
        if (!_ended)
            return;
        _store.EndRead(work);
        _store.Unpin(_file.Handle);
    }
}

/// <summary>Reads and verifies one block of a snapshot. Its length is 0 if the block is damaged.</summary>
internal sealed class ReadBlockWork(BodyStream stream, SnapshotFile file, byte[] bytes, long at, long number) : DiskWork
{
    public BodyStream Stream { get; } = stream;
    public SnapshotFile File { get; } = file;
    public byte[] Bytes { get; } = bytes;
    public long At { get; } = at;
    public long Number { get; } = number;
    public int Length { get; private set; }
    public bool Done { get; set; }

    public override void Run(IDisk disk)
    {
        var block = Bytes.AsSpan(0, (int)Math.Min(Bytes.Length, File.Bytes - At));
        try
        {
            if (
                JournalScan.TryRead(File.File, At, block)
                && SnapshotFormat.TryOpen(block, File.Partition, File.Identity, Number, out _, out int length, out _)
            )
                Length = length;
        }
        catch (StorageRefusal e)
        {
            // The file was verified earlier, so an unknown format number is damage.
            throw new DiskException(DiskFailure.Broken, $"{File.Path}: {e.Message}", e);
        }
    }
}
