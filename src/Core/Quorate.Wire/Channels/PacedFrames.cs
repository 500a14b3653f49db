namespace Quorate.Wire;

/// <summary>
/// The frames with which a typed client and a member pace each other (links.md §4). A client sends one only if the Welcome offered it, and
/// a member only after it has received one.
/// </summary>
internal enum PacingFrame : byte
{
    /// <summary>The next bytes of a stream of ordinary frames. Frames outside that stream overtake it.</summary>
    Piece = 16,

    /// <summary>UInt64 number. The other end responds at once with <see cref="Receipt"/>.</summary>
    Probe = 17,

    /// <summary>UInt64 number of a probe. A client sends the number 0 to turn pacing on.</summary>
    Receipt = 18,

    /// <summary>
    /// From a client: submits the command that it has sent in pieces. Int64 number and Int64 confirmed, which replace those in the pieces.
    /// The number 0 discards the pieces.
    /// </summary>
    Submit = 19,

    /// <summary>From a member: a <see cref="MemberFrame.Reply"/> that may have overtaken events of earlier versions.</summary>
    UrgentReply = 20,
}

/// <summary>
/// Paces one end of a typed session, so that urgent frames never find a long queue (links.md §4). A frame that does not fit into the
/// session's share of the link is taken out of the connection's output again, and is sent in pieces as receipts arrive.
/// </summary>
internal sealed class PacedFrames
{
    private readonly Connection _connection;
    private readonly LinkWindow _window;
    private readonly LinkPace _pace;
    private readonly HeldFrames _held = new();
    private SpareBuffers _spare;
    private ulong _probes;
    private int _spareBytes;

    /// <param name="connection">The session's connection.</param>
    /// <param name="spare">Limits the buffers that sessions keep for their next large frames.</param>
    public PacedFrames(Connection connection, SpareBuffers spare)
    {
        _spare = spare;
        _connection = connection;
        _window = (connection as ChannelConnection)?.Multiplexer?.Link ?? LinkWindow.ForClient();
        _pace = new LinkPace(_window);
    }

    /// <summary>Gets the pieces that have arrived and were not handled yet.</summary>
    public ByteWriter Received { get; } = new();

    /// <summary>Gets the bytes that wait to be sent.</summary>
    public int HeldBytes => _held.Bytes;

    public bool HasCapacity => _held.Bytes == 0 && !_pace.IsFull;

    /// <summary>Determines whether a kind of primitive is a lock, a semaphore or an election.</summary>
    public static bool IsLock(PrimitiveKind kind) => kind is >= PrimitiveKind.Lock and <= PrimitiveKind.Election;

    /// <summary>Determines whether the reads and watches of a kind of primitive, and their responses, overtake other traffic.</summary>
    public static bool IsUrgent(PrimitiveKind kind) => IsLock(kind) || kind == PrimitiveKind.Groups;

    /// <summary>Determines whether a frame that is not urgent may be sent in one piece now.</summary>
    public bool Fits(int bytes, long now)
    {
        _window.Expire(now);
        return _held.Bytes == 0 && _pace.Fits(bytes);
    }

    /// <summary>Counts a frame that stays in the output.</summary>
    public void Count(int bytes, long now)
    {
        _pace.Wrote(bytes);
        if (_pace.WantsProbe)
            Probe(now);
    }

    /// <summary>Takes the last frame, which begins at the specified offset, out of the output, and sends it in pieces.</summary>
    public void Hold(int start, long now)
    {
        _held.Add(_connection.Output.Written[start..]);
        _connection.Output.Length = start;
        SendPieces(now);
    }

    /// <summary>Writes as many pieces as the link has capacity for. Returns whether anything was written.</summary>
    public bool SendPieces(long now)
    {
        long before = _connection.Output.Length;
        while (_held.Bytes > 0 && !_pace.IsFull)
        {
            WritePiece(_pace.PieceBytes);
            Probe(now);
        }
        if (_pace.WantsProbe)
            Probe(now);
        LimitSpare();
        return _connection.Output.Length != before;
    }

    /// <summary>Writes all held frames at once, because the connection is about to close.</summary>
    public void SendAll()
    {
        while (_held.Bytes > 0)
            WritePiece(Limits.BulkChunkBytes);
    }

    public void DropHeld() => _held.Take(int.MaxValue);

    /// <summary>Handles a piece, a probe or a receipt. Returns false if the frame is malformed or of another kind.</summary>
    public bool Receive(PacingFrame kind, ref ByteReader r, long now)
    {
        if (kind == PacingFrame.Piece)
        {
            _pace.Received(r.Remaining);
            Received.Bytes(r.Bytes(r.Remaining));
            return true;
        }
        ulong number = r.UInt64();
        if (r.Failed || !r.AtEnd || kind is not (PacingFrame.Probe or PacingFrame.Receipt))
            return false;
        if (kind == PacingFrame.Probe)
            WriteNumber(PacingFrame.Receipt, number);
        else
            _pace.OnReceipt(number, now);
        return true;
    }

    /// <summary>Tells the member that this client understands the frames of pacing.</summary>
    public void Enable() => WriteNumber(PacingFrame.Receipt, 0);

    /// <summary>Removes the first bytes of <see cref="Received"/>. If that is all of them, they stay valid until the next piece.</summary>
    public void Consume(int bytes)
    {
        if (bytes > 0)
            Received.Consume(bytes);
        LimitSpare();
    }

    /// <summary>Releases unused buffers. Both ends do so with each ping, so an idle session holds none.</summary>
    public void Trim()
    {
        _held.Trim();
        Received.Shrink();
        CountSpare();
    }

    public void Close()
    {
        _pace.Close();
        _spare.Bytes -= _spareBytes;
        (_spare, _spareBytes) = (new(), 0); // the frame that closed the session may still be in progress
    }

    private void LimitSpare()
    {
        CountSpare();
        if (_spare.Bytes > SpareBuffers.MaxBytes)
            Trim();
    }

    private void CountSpare()
    {
        int bytes = _held.SpareBytes + Received.Capacity - Received.Length;
        _spare.Bytes += bytes - _spareBytes;
        _spareBytes = bytes;
    }

    private void WritePiece(int maxBytes)
    {
        var w = _connection.Output;
        int start = TypedFrames.Begin(w, (byte)PacingFrame.Piece);
        w.Bytes(_held.Take(maxBytes));
        TypedFrames.End(w, start);
        _pace.Wrote(w.Length - start);
    }

    private void Probe(long now)
    {
        WriteNumber(PacingFrame.Probe, ++_probes);
        _pace.OnProbe(_probes, now);
    }

    private void WriteNumber(PacingFrame kind, ulong number)
    {
        int start = TypedFrames.Begin(_connection.Output, (byte)kind);
        _connection.Output.UInt64(number);
        TypedFrames.End(_connection.Output, start);
    }
}
