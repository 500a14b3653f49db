using System.Net.Security;
using Quorate.Wire.Tls;

namespace Quorate.Transport.Sockets;

/// <summary>A connection behind TLS. For its owner it is one like every other; its bytes come from tasks that talk to the socket.</summary>
internal sealed class SecureConnection(SocketNetwork network, SecureSide side, HandshakeNotes notes) : SocketConnection(network)
{
    private SecureStream? _stream;
    private bool _heard;
    private int _marked;

    /// <summary>Where it stands in the list of open ones, and whether it is in that of ready ones.</summary>
    public int Place;
    public bool IsListed;

    protected override string FailureText => _stream!.FailureText;

    /// <summary>Something can be done now without waiting for an event.</summary>
    private bool IsReady => _stream is { } stream && !Closed && ((Reading && !Closing && !stream.IsDry) || stream.IsBroken);

    /// <summary>The handshake is done. What arrives from now on is told on the strand.</summary>
    public void Opened(SslStream stream)
    {
        _stream = new SecureStream(stream, Mark);
        _stream.Begin();
    }

    /// <summary>From any thread: there may be something to read, or room to write.</summary>
    public void Mark()
    {
        if (Interlocked.Exchange(ref _marked, 1) == 0) side.Marked(this);
    }

    /// <summary>The strand has seen the mark, and looks at the stream after this.</summary>
    public void Unmark() => Interlocked.Exchange(ref _marked, 0);

    /// <summary>As a poll set would report it. False: nothing is left that an event would not tell of.</summary>
    public bool Turn(byte[] buffer)
    {
        if (Closed || _stream is not { } stream) return false;
        if (WantsWrite) WriteReady();
        if (stream.IsBroken && (Closing || !Reading))
        {
            if (Closing) GiveUp();
            else Break(stream.FailureText);
            return false;
        }
        ReadReady(buffer);
        return Broken is null && IsReady;
    }

    public override void ApplyInterest()
    {
        if (IsReady) side.List(this);
    }

    protected override int Receive(Span<byte> into)
    {
        int count = _stream!.Read(into);
        if (count == WouldBlock) return count;
        // Whoever refuses our certificate says so behind his handshake, which was done for us; some just go.
        if (!_heard && count == Failed) notes.Say(RemoteAddress, FailureText, TlsWords.IsRefusal(FailureText) ? 2 : 1);
        // members that dial each other at once do that
        else if (!_heard && count == 0) notes.Say(RemoteAddress, TlsWords.Gone, notes.AreMembers ? 0 : 1);
        _heard = true;
        return count;
    }

    protected override int Send(ReadOnlySpan<byte> bytes) => _stream!.Write(bytes);

    protected override void CloseSocket(bool orderly) => _stream?.Close(orderly);
}
