using Quorate.Wire.Tls;

namespace Quorate.Transport.Sockets;

/// <summary>A TLS connection. Its owner uses it like any other connection, while background tasks access the socket.</summary>
internal sealed class SecureConnection(SocketNetwork network, TlsPollSet side, HandshakeFailureLog notes) : SocketConnection(network)
{
    private SecureStream? _stream;
    private bool _hasReceived;
    private int _marked;

    /// <summary>The index in the list of open connections, and whether it is in the list of ready ones.</summary>
    public int ListIndex;
    public bool IsListed;

    protected override CloseReason Failure => _stream!.Failure;

    /// <summary>Gets whether the connection can make progress without waiting for an event.</summary>
    private bool IsReady => _stream is { } stream && !Closed && ((Reading && !Closing && !stream.IsDrained) || stream.IsBroken);

    /// <summary>Attaches the stream after the handshake.</summary>
    public void Opened(Stream stream)
    {
        _stream = new SecureStream(stream, Mark);
        _stream.Begin();
    }

    /// <summary>Signals, from any thread, that reading or writing may be possible.</summary>
    public void Mark()
    {
        if (Interlocked.Exchange(ref _marked, 1) == 0)
            side.Marked(this);
    }

    /// <summary>Clears the signal. The event loop must check the stream afterward.</summary>
    public void Unmark() => Interlocked.Exchange(ref _marked, 0);

    /// <summary>Reads and writes as for a ready socket. Returns true if the connection must be polled again without a new signal.</summary>
    public bool Turn(byte[] buffer)
    {
        if (Closed || _stream is not { } stream)
            return false;
        if (WantsWrite)
            WriteReady();
        if (stream.IsBroken && (Closing || !Reading))
        {
            if (Closing)
                GiveUp();
            else
                Break(stream.Failure);
            return false;
        }
        ReadReady(buffer);
        return Broken is null && IsReady;
    }

    public override void ApplyInterest()
    {
        if (IsReady)
            side.List(this);
    }

    protected override int Receive(Span<byte> into)
    {
        int count = _stream!.Read(into);
        if (count == WouldBlock)
            return count;
        // A peer that rejects the local certificate reports it only after the local handshake has completed, or simply disconnects.
        if (!_hasReceived && count == Failed)
            notes.Log(RemoteAddress, Failure.Text, Failure.Kind == CloseKind.Tls ? 2 : 1);
        // Members that dial each other simultaneously close a connection without sending.
        else if (!_hasReceived && count == 0)
            notes.Log(RemoteAddress, TlsErrors.ClosedAfterHandshake, notes.AreMembers ? 0 : 1);
        _hasReceived = true;
        return count;
    }

    protected override int Send(ReadOnlySpan<byte> bytes)
    {
        if (SeparatesMessages)
            _stream!.SeparateMessages();
        return _stream!.Write(bytes);
    }

    protected override void CloseSocket(bool orderly) => _stream?.Close(orderly);
}
