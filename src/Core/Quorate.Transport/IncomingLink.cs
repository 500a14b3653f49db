using Quorate.Wire;

namespace Quorate.Transport;

/// <summary>An accepted connection. Once its handshake is accepted, it carries all frames from that peer.</summary>
internal sealed class IncomingLink(Mesh mesh, Connection connection) : IConnectionOwner
{
    public readonly Connection Connection = connection;
    public LinkStage Stage = LinkStage.Handshaking;

    /// <summary>The peer, or null until the handshake is accepted.</summary>
    public Peer? Peer;
    public Sender Sender;
    public ulong Run;

    /// <summary>The received handshake, parsed and raw. In a group with keys, both are kept until the peer is authenticated.</summary>
    public HandshakeMessage RemoteHandshake;
    public byte[] Hello = [];

    /// <summary>Decrypts the frames after the handshake, in a group with keys.</summary>
    public LinkSeal? Seal;

    /// <summary>The handshake deadline, which the first poll sets.</summary>
    public long Deadline = Instant.Never;
    private long _allowedMicros;

    /// <summary>Whether a frame arrived since the last poll, and when the last one arrived.</summary>
    public bool HasReceived;
    public long LastReceivedAt;

    /// <summary>The pieces whose frame is not complete yet.</summary>
    public readonly ByteWriter Pieces = new();

    /// <summary>Whether a part of something large arrived since the last notice, and when the next notice may be given.</summary>
    public bool IsArriving;
    public long NextNoticeAt;

    /// <summary>Whether a complete frame arrived since the last notice.</summary>
    public bool HasCompletedFrame;

    /// <summary>Whether a piece or a part of a bulk transfer arrived since the last notice.</summary>
    public bool HasReceivedPart;

    /// <summary>The number of the last ping that arrived.</summary>
    public ulong LastPing;

    /// <summary>Delivers the frames that a piece completes. Returns false if one of them is invalid.</summary>
    public bool TakePiece(ReadOnlySpan<byte> piece)
    {
        Pieces.Bytes(piece);
        int used = 0;
        bool broken = false;
        while (
            Stage == LinkStage.Established
            && TypedFrames.Next(Pieces.Written[used..], out broken, Limits.MaxFrameBytes) is { IsEmpty: false } frame
        )
        {
            used += sizeof(int) + frame.Length;
            var kind = (FrameKind)frame[0];
            if (kind is (>= FrameKind.Ping and <= FrameKind.SealedWelcome) or FrameKind.Piece)
                return false;
            mesh.Deliver(this, kind, frame[1..]);
        }
        if (used > 0)
            Pieces.Consume(used);
        return !broken;
    }

    /// <summary>
    /// Returns true at intervals while something large is arriving. A frame that was not sent in pieces holds up the peer's pings and
    /// pongs. The last pong is then repeated, and none is expected, so that neither end closes a link on which bytes are moving.
    /// </summary>
    /// <remarks>A small frame that the network has split does not count, because it would postpone the retry of a lost request.</remarks>
    public bool NoticeArrival(long now)
    {
        if (!IsArriving || now < NextNoticeAt)
        {
            if (Pieces.Length == 0 && now - NextNoticeAt > LinkLimits.PingMicros)
                Pieces.Release();
            return false;
        }
        if (!HasCompletedFrame && Peer is { IsEstablished: true } peer)
        {
            peer.Out!.SendNumber(FrameKind.Pong, LastPing);
            if (peer.UnansweredSince != Instant.Never)
                peer.UnansweredSince = now;
        }
        HasReceived = true;
        bool isLarge = HasReceivedPart || !HasCompletedFrame;
        IsArriving = HasCompletedFrame = HasReceivedPart = false;
        NextNoticeAt = now + LinkLimits.ArrivalNoticeMicros;
        return isLarge;
    }

    /// <summary>Gets the remote address without its port, which changes with each attempt.</summary>
    public string Host =>
        Connection.RemoteAddress.LastIndexOf(':') is >= 0 and var colon ? Connection.RemoteAddress[..colon] : Connection.RemoteAddress;

    /// <summary>Polls the handshake's deadline, which a local pause of <paramref name="late"/> microseconds postpones.</summary>
    public bool HasExpired(GrowingTimeout timeout, long now, long late)
    {
        if (Deadline == Instant.Never)
        {
            _allowedMicros = timeout.At(now);
            Deadline = now + _allowedMicros;
        }
        else
            Deadline += late;
        if (now >= Deadline)
            timeout.OnExpired(_allowedMicros, now);
        return now >= Deadline;
    }

    public void OnConnected(Connection connection) { }

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        int consumed = 0;
        while (Stage != LinkStage.Closed)
        {
            bool established = Stage == LinkStage.Established;
            int limit = established ? Limits.MaxFrameBytes : LinkLimits.MaxHandshakeBytes;
            var result = Frame.Read(bytes[consumed..], limit, out var kind, out var body, out int size);
            if (result == FrameReadResult.Incomplete)
            {
                IsArriving |= established && consumed == 0;
                return consumed;
            }
            if (result != FrameReadResult.Complete)
            {
                mesh.Reject(this, DescribeError(result, established));
                break;
            }
            consumed += size;
            if (size > LinkLimits.SmallBytes)
                Peer?.Out?.Pace.Received(size);
            if (Seal is not null && !mesh.TryOpen(this, kind, ref body))
                break;
            if (Stage == LinkStage.Established)
                mesh.Deliver(this, kind, body);
            else
                mesh.OnHello(this, kind, body);
        }
        return bytes.Length;
    }

    public void OnClosed(Connection connection, CloseReason reason)
    {
        if (Stage != LinkStage.Closed)
            mesh.IncomingClosed(this);
    }

    private static string DescribeError(FrameReadResult result, bool established) =>
        (result, established) switch
        {
            (FrameReadResult.BadLength, true) => "sent a frame with an invalid length; the link is closed",
            (_, true) => "sent a frame with a bad checksum; the link is closed",
            _ => "sent unrecognized data to the member port; connection closed",
        };
}
