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

    /// <summary>Whether a frame arrived since the last poll, and when the last one arrived.</summary>
    public bool HasReceived;
    public long LastReceivedAt;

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
                return consumed;
            if (result != FrameReadResult.Complete)
            {
                mesh.Reject(this, DescribeError(result, established));
                break;
            }
            consumed += size;
            if (Seal is not null && !mesh.TryOpen(this, kind, ref body))
                break;
            if (Stage == LinkStage.Established)
                mesh.Deliver(this, kind, body);
            else
                mesh.OnHello(this, kind, body);
        }
        return bytes.Length;
    }

    public void OnClosed(Connection connection, string reason)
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
