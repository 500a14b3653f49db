namespace Quorate.Storage;

/// <summary>
/// A snapshot file that is being written, in pieces and at the store's rate limit. The host delays writes while more than
/// <see cref="Limits.SnapshotUnwrittenBytes"/> are pending.
/// </summary>
internal abstract class SnapshotSink(SnapshotStore store, int partition, SnapshotIdentity identity)
{
    private const int SyncEveryBytes = 8 * 1024 * 1024;
    private readonly Queue<WriteSnapshotWork> _waiting = new();
    private long _sinceSync;

    public int Partition { get; } = partition;
    public SnapshotIdentity Identity { get; } = identity;

    /// <summary>Gets the number of bytes that wait for the disk.</summary>
    public long Unwritten { get; internal set; }

    internal SnapshotStore Store { get; } = store;
    internal IDiskFile? File { get; set; }
    internal string Path { get; init; } = "";

    /// <summary>Gets or sets the path while it is written. No other sink has it, because two leaders can send the same snapshot.</summary>
    internal string PartPath { get; set; } = "";
    internal bool FromReserve { get; set; }

    /// <summary>Gets or sets why the snapshot failed: a write error, or a length other than the announced one.</summary>
    internal string? Broken { get; set; }

    internal bool Abandoned { get; private set; }

    /// <summary>Gets whether everything was appended, so that <see cref="Total"/> is the length of the file.</summary>
    internal bool Finished { get; private protected set; }
    internal bool Publishing { get; set; }

    /// <summary>Gets or sets whether the store may forget it.</summary>
    internal bool Over { get; set; }
    internal long Total { get; private protected set; }
    internal long WrittenMark { get; init; }
    internal long? StateBytes { get; init; }

    /// <summary>Gets an existing file that already covers this snapshot. If set, nothing is written and that file is reported.</summary>
    internal SnapshotFile? Existing { get; init; }

    /// <summary>Abandons the snapshot. Its file is deleted, and no event is raised.</summary>
    public void Abandon()
    {
        Abandoned = true;
        _waiting.Clear();
    }

    internal bool HasWaiting => _waiting.Count > 0;

    internal int NextBytes => _waiting.Peek().Length;

    internal WriteSnapshotWork TakeNext() => _waiting.Dequeue();

    private protected void Queue(byte[] bytes, int length)
    {
        _sinceSync += length;
        bool sync = _sinceSync >= SyncEveryBytes;
        if (sync)
            _sinceSync = 0;
        _waiting.Enqueue(new WriteSnapshotWork(this, bytes, length, Total, sync));
        Total += length;
        Unwritten += length;
    }
}

/// <summary>Writes a local snapshot from the host's slices. A restore receives exactly the same slices (storage.md §4.1).</summary>
internal sealed class SnapshotWriter : SnapshotSink
{
    private const int MinBlockBytes = 16 * 1024; // grows with its content: most states are small
    private byte[] _block;
    private int _content;
    private long _blocks,
        _appends;

    internal SnapshotWriter(SnapshotStore store, int partition, SnapshotIdentity identity, ConfigurationAt? configuration)
        : base(store, partition, identity)
    {
        _block = store.TakeBlock(MinBlockBytes);
        Append(SnapshotFormat.EncodeConfiguration(configuration));
        _appends = 0;
    }

    /// <summary>Gets the offset of the next slice in the stream of all slices.</summary>
    public long Position { get; private set; }

    /// <summary>Gets or sets whether a follower or the memory budget waits for the snapshot.</summary>
    public bool IsUrgent { get; set; }

    /// <summary>Gets or sets whether the content came from other members, as in a state transfer of PBFT.</summary>
    public bool IsFetched { get; set; }

    /// <summary>Gets the bytes that follow the snapshot's content, at most <see cref="SnapshotFormat.MaxTrailerBytes"/>.</summary>
    public byte[] Trailer { get; init; } = [];

    /// <summary>Gets the number of bytes of the last slice that must still be passed to <see cref="Continue"/>.</summary>
    public int LackingBytes { get; private set; }

    /// <summary>Appends a copy of a slice, or of its beginning.</summary>
    public void Append(ReadOnlySpan<byte> slice, int lackingBytes = 0)
    {
        Invariant.That(LackingBytes == 0, "SnapshotSliceWhole", "a slice follows an incomplete one");
        Span<byte> length = stackalloc byte[4];
        LackingBytes = checked(slice.Length + lackingBytes);
        System.Buffers.Binary.BinaryPrimitives.WriteInt32LittleEndian(length, LackingBytes);
        Put(length);
        Continue(slice);
        _appends++;
    }

    /// <summary>Appends a copy of the next bytes of the last slice.</summary>
    public void Continue(ReadOnlySpan<byte> bytes)
    {
        LackingBytes -= bytes.Length;
        Put(bytes);
    }

    /// <summary>Ends the snapshot. The store later raises Stored or Failed.</summary>
    public void Finish(long rows)
    {
        if (Existing is null && !Abandoned)
        {
            if (_content > 0)
                Flush(last: false);
            SnapshotFormat.WriteCounts(_block.AsSpan(SnapshotFormat.HeadBytes), _blocks, rows, _appends, Identity.Digest);
            _content = SnapshotFormat.LastContentBytes;
            Flush(last: true);
        }
        Store.GiveBlock(_block);
        _block = [];
        Finished = true;
    }

    private void Put(ReadOnlySpan<byte> bytes)
    {
        Position += bytes.Length;
        while (bytes.Length > 0 && Existing is null && !Abandoned)
        {
            int room = Math.Min(bytes.Length, SnapshotFormat.ContentBytes - _content);
            if (SnapshotFormat.HeadBytes + _content + room > _block.Length)
                MoveToLarger(SnapshotFormat.HeadBytes + _content + room);
            bytes[..room].CopyTo(_block.AsSpan(SnapshotFormat.HeadBytes + _content));
            _content += room;
            bytes = bytes[room..];
            if (_content == SnapshotFormat.ContentBytes)
                Flush(last: false);
        }
    }

    private void MoveToLarger(int bytes)
    {
        byte[] larger = Store.TakeBlock(BatchHeader.RoundUp(Math.Min(SnapshotFormat.BlockBytes, Math.Max(bytes, _block.Length * 4))));
        _block.AsSpan(0, SnapshotFormat.HeadBytes + _content).CopyTo(larger);
        _block = larger;
    }

    private void Flush(bool last)
    {
        Queue(_block, SnapshotFormat.Seal(_block, _content, Partition, Identity, _blocks, last, last ? Trailer : default));
        _blocks++;
        _block = last ? [] : Store.TakeBlock(_content == SnapshotFormat.ContentBytes ? SnapshotFormat.BlockBytes : MinBlockBytes);
        _content = 0;
    }
}

/// <summary>Receives a leader's snapshot file, byte for byte (storage.md §4.4).</summary>
internal sealed class SnapshotReceiver(SnapshotStore store, int partition, SnapshotIdentity identity, long expectedBytes)
    : SnapshotSink(store, partition, identity)
{
    private byte[] _block = [];
    private int _used;

    /// <summary>Appends a copy of the next bytes.</summary>
    public void Append(ReadOnlySpan<byte> raw)
    {
        if (Existing is not null || Abandoned)
            return;
        if (Total + _used + raw.Length > expectedBytes)
            Broken = $"{PartPath}: received more bytes than announced"; // it fails at Finish, and nothing more is kept
        while (raw.Length > 0 && Broken is null)
        {
            if (_block.Length == 0)
                _block = Store.TakeBlock((int)Math.Min(SnapshotFormat.BlockBytes, expectedBytes - Total));
            int room = Math.Min(raw.Length, _block.Length - _used);
            raw[..room].CopyTo(_block.AsSpan(_used));
            _used += room;
            raw = raw[room..];
            if (_used == _block.Length)
                Flush();
        }
    }

    /// <summary>Ends the transfer. The store later raises Received, or ReceiveFailed if the file is short or damaged.</summary>
    public void Finish()
    {
        if (_used > 0)
            Flush();
        if (Existing is null && Total != expectedBytes)
            Broken ??= FormattableString.Invariant($"{PartPath}: received {Total} of {expectedBytes} bytes");
        Finished = true;
    }

    private void Flush()
    {
        Queue(_block, _used);
        _block = [];
        _used = 0;
    }
}

/// <summary>
/// Reads back the slices of a stored snapshot exactly as they were appended (storage.md §4.1). A damaged block ends the read and sets
/// <see cref="Failed"/>.
/// </summary>
internal sealed class SnapshotReader
{
    private readonly SnapshotFile _file;
    private readonly byte[] _block;
    private readonly ByteWriter _slice = new(4 * 1024);
    private long _at,
        _number;
    private int _content,
        _used;
    private bool _last;

    internal SnapshotReader(SnapshotFile file)
    {
        _file = file;
        _block = new byte[Math.Min(SnapshotFormat.BlockBytes, file.Bytes)];
        ReadSlice(out _); // skip the configuration
    }

    /// <summary>Gets the configuration in effect at the snapshot's position.</summary>
    public ConfigurationAt? Configuration => _file.Configuration;

    /// <summary>Gets the offset of the next slice in the stream of all slices.</summary>
    public long Position { get; private set; }

    /// <summary>Gets whether a block was damaged, in which case the partly restored state must be discarded.</summary>
    public bool Failed { get; private set; }

    /// <summary>Gets the slice that was read last.</summary>
    public ReadOnlySpan<byte> Slice => _slice.Written;

    /// <summary>Gets the number of bytes that <see cref="Slice"/> still lacks.</summary>
    public int LackingBytes { get; private set; }

    /// <summary>Reads the next slice, which is valid until the next call. Returns false at the end or on failure.</summary>
    public bool ReadSlice(out ReadOnlySpan<byte> slice)
    {
        bool isRead = ReadSome(int.MaxValue);
        slice = isRead ? Slice : default;
        return isRead;
    }

    /// <summary>Adds at most the specified bytes to an incomplete slice, or to the next one. Returns false at the end or on failure.</summary>
    public bool ReadSome(int max)
    {
        if (LackingBytes == 0 && !TryBeginSlice())
            return false;
        int bytes = Math.Min(max, LackingBytes);
        LackingBytes -= bytes;
        Failed |= !TryCopy(bytes);
        return !Failed;
    }

    private bool TryBeginSlice()
    {
        _slice.Clear();
        if (!TryCopy(4))
            return false;
        int length = System.Buffers.Binary.BinaryPrimitives.ReadInt32LittleEndian(_slice.Written);
        _slice.Clear();
        Failed |= length < 0 || length > _file.Bytes;
        if (Failed)
            return false;
        _slice.Ensure(LackingBytes = length);
        return true;
    }

    private bool TryCopy(int bytes)
    {
        while (bytes > 0)
        {
            if (_used == _content && !TryBlock())
                return false;
            int room = Math.Min(bytes, _content - _used);
            _slice.Bytes(_block.AsSpan(SnapshotFormat.HeadBytes + _used, room));
            _used += room;
            Position += room;
            bytes -= room;
        }
        return true;
    }

    private bool TryBlock()
    {
        if (_last || Failed)
            return false;
        int want = (int)Math.Min(_block.Length, _file.Bytes - _at);
        var bytes = _block.AsSpan(0, want);
        if (
            !JournalScan.TryRead(_file.File, _at, bytes)
            || !SnapshotFormat.TryOpen(bytes, _file.Partition, _file.Identity, _number, out _content, out int length, out _last)
        )
        {
            Failed = true;
            return false;
        }
        _at += length;
        _number++;
        _used = 0;
        return !_last;
    }
}
