using Quorate.Wire;

namespace Quorate.Transport;

/// <summary>A dialed connection. It carries all frames to one peer, and receives only the handshake response.</summary>
internal sealed class OutgoingLink(Mesh mesh, Peer peer, long number, long now, bool withTls) : IConnectionOwner
{
    public readonly Peer Peer = peer;

    /// <summary>The link's number within this run, which the peer reports with every frame.</summary>
    public readonly long Number = number;

    public readonly long DialedAt = now;

    private readonly long _allowedMicros = peer.DialTimeout.At(now);

    /// <summary>Whether the peer has answered a ping since the link was established.</summary>
    public bool HasPong;

    /// <inheritdoc cref="HandshakeMessage.CountsOnTarget"/>
    public readonly bool CountsOnTarget = peer.TakeExpectation();

    public Connection? Connection;
    public LinkStage Stage = LinkStage.Connecting;

    /// <summary>The peer's response, once the link is established.</summary>
    public HandshakeMessage RemoteHandshake;

    public ulong Cluster => RemoteHandshake.Cluster;
    public ulong Directory => RemoteHandshake.Directory;
    public ulong Run => RemoteHandshake.Run;

    /// <summary>Encrypts the frames of an established link in a group with keys. Otherwise it is null.</summary>
    public LinkSeal? Seal;

    /// <summary>The hello that was sent, and the response while its card is being verified.</summary>
    public byte[] Hello = [];
    public byte[]? Answer;

    /// <summary>Where the open frame starts in the connection's output, or -1.</summary>
    public int FrameStart = -1;

    /// <summary>How far the peer has read.</summary>
    public readonly LinkPace Pace = new(new LinkWindow(LinkLimits.MinWindowBytes, LinkLimits.QueueMicros));

    /// <summary>The frames that wait to be sent in pieces.</summary>
    public readonly HeldFrames Held = new();

    /// <summary>Gets whether large messages must wait until the peer has read more.</summary>
    public bool IsBusy => Held.Bytes > 0 || Pace.IsFull;

    /// <summary>Gets the time at which the dial fails unless the link is established.</summary>
    public long Deadline => DialedAt + (MayBeInHandshake ? _allowedMicros : LinkLimits.DialMicros);

    /// <summary>Gets whether the peer may have accepted the dial. With TLS, the stage does not show that.</summary>
    public bool MayBeInHandshake => Stage == LinkStage.Handshaking || withTls;

    /// <summary>Gets the time that a pong may take. The first one needs the peer's own dial, which may be as slow as this one.</summary>
    public long PongMicros => LinkLimits.PongMicros + (HasPong ? 0 : _allowedMicros - LinkLimits.DialMicros);

    /// <summary>Records that the dial has reached its deadline.</summary>
    public void OnExpired(long at)
    {
        if (MayBeInHandshake)
            Peer.DialTimeout.OnExpired(_allowedMicros, at);
        Peer.SetDownReason(
            Stage == LinkStage.Connecting
                ? CloseReason.NoAnswer
                : new(CloseKind.Unresponsive, "it accepts the connection but does not answer")
        );
    }

    /// <summary>
    /// Determines whether the dial should begin again because the peer has connected. A handshake does so once for each process of the
    /// peer. On a slow link, two members would otherwise abandon their handshakes forever, each on receiving the other's hello.
    /// </summary>
    public bool TryRestartFor(in HandshakeMessage hello, long at)
    {
        if (at - DialedAt < LinkLimits.MinRedialMicros)
            return false;
        if (!MayBeInHandshake)
            return true;
        bool isFirst = Peer.RestartedFor != (hello.Directory, hello.Run);
        Peer.RestartedFor = (hello.Directory, hello.Run);
        return isFirst;
    }

    public void EndOpenFrame()
    {
        End(FrameStart);
        FrameStart = -1;
        Connection!.Flush();
    }

    public void SendNumber(FrameKind kind, ulong number)
    {
        int start = Frame.Begin(Connection!.Output, kind);
        Connection.Output.UInt64(number);
        End(start);
        Connection.Flush();
    }

    /// <summary>Moves the open frame from the output to <see cref="Held"/>.</summary>
    public void HoldOpenFrame()
    {
        var output = Connection!.Output;
        int lengthAt = FrameStart + Frame.HeaderBytes - sizeof(int);
        output.PatchInt32(lengthAt, output.Length - FrameStart - Frame.HeaderBytes);
        Held.Add(output.Written[lengthAt..]);
        output.Length = FrameStart;
        FrameStart = -1;
    }

    public void SendPiece()
    {
        int start = Frame.Begin(Connection!.Output, FrameKind.Piece);
        Connection.Output.Bytes(Held.Take(Pace.PieceBytes));
        End(start);
    }

    /// <summary>Completes the frame that starts at the specified offset.</summary>
    public void End(int start)
    {
        var output = Connection!.Output;
        Seal?.Seal(output, start);
        Frame.End(output, start);
        Pace.Wrote(output.Length - start);
    }

    public void OnConnected(Connection connection)
    {
        if (Stage != LinkStage.Connecting)
            return;
        Stage = LinkStage.Handshaking;
        mesh.SendHello(this, connection);
    }

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        if (Stage != LinkStage.Handshaking)
        {
            if (Stage == LinkStage.Established)
                mesh.Reject(this, "sent unexpected data on an outgoing link");
            return bytes.Length;
        }
        switch (Frame.Read(bytes, LinkLimits.MaxHandshakeBytes, out var kind, out var body, out int size))
        {
            case FrameReadResult.Incomplete:
                return 0;
            case FrameReadResult.Complete when kind == FrameKind.Welcome:
                mesh.OnWelcome(this, body);
                return size;
            case FrameReadResult.Complete when kind == FrameKind.SealedWelcome && Answer is null:
                mesh.OnSealedWelcome(this, body);
                return size;
            case FrameReadResult.Complete when kind == FrameKind.Refusal:
                mesh.RefusedByPeer(this, body);
                return size;
            default:
                mesh.Reject(this, "sent an invalid handshake response");
                return bytes.Length;
        }
    }

    public void OnClosed(Connection connection, CloseReason reason)
    {
        if (Stage != LinkStage.Closed)
            mesh.OutgoingClosed(this, reason);
    }
}
