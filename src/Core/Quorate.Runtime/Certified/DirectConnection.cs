using Quorate.Protocols.Pbft;
using Quorate.Transport;

namespace Quorate.Runtime.Certified;

/// <summary>A connection that carries the signed requests of one or more direct clients.</summary>
internal sealed class DirectConnection(CertifiedHost host, Connection connection) : IConnectionOwner, IDisposable
{
    /// <summary>The number of unverified requests at which reading pauses.</summary>
    private const int MaxUnverified = 1024;

    /// <summary>The bytes that unordered reads may examine per turn. A request of 40 bytes can cost the event loop a megabyte.</summary>
    private const int TurnBytes = 512 * 1024;

    private readonly ClientLink _link = new();
    private bool _greeted;
    private bool _gone;
    private int _unverified;
    private int _looked;

    /// <summary>Gets the clients whose requests it has carried.</summary>
    public SortedSet<ulong> Clients { get; } = [];

    public void OnConnected(Connection _) { }

    public int OnBytes(Connection _, ReadOnlySpan<byte> bytes)
    {
        var came = new List<ClientRequest>();
        int used = 0;
        _looked = 0;
        while (used < bytes.Length && !_gone)
        {
            if (_looked > TurnBytes)
            {
                connection.Again();
                break;
            }
            int took = _link.Read(bytes[used..], out var body);
            if (took == 0)
                break;
            if (took < 0 || !Take(body, came))
                Disconnect();
            used += took;
        }
        if (_gone)
            return bytes.Length;
        if (came.Count > 0)
        {
            _unverified += came.Count;
            connection.Reading = _unverified < MaxUnverified;
            host.Verify(new VerifyRequestsWork(this, came, host.Domain));
        }
        return used;
    }

    private bool Take(ReadOnlySpan<byte> body, List<ClientRequest> came)
    {
        if (_link.IsEstablished)
        {
            switch (host.Decode(body))
            {
                case ClientRequest { Envelope.Kind: EnvelopeKind.Direct } request:
                    came.Add(request);
                    return true;
                case ClientRead { IsIntact: true } read:
                    Send(host.Read(read, out int looked));
                    _looked += looked;
                    return true;
                default:
                    return false;
            }
        }
        if (_greeted || _link.OnHello(body, OnCard) is not { } card)
            return false;
        _greeted = true;
        host.Links!.BeginVerify(card);
        return true;
    }

    /// <summary>Continues the handshake after the client's link key was verified or rejected.</summary>
    private void OnCard(CardQuery card)
    {
        if (_gone)
            return;
        if (card.Secret is not { } secret)
        {
            Disconnect();
            return;
        }
        _link.SendWelcome(connection.Output, secret, host.Self.Id, host.Self.Directory, host.Links!.Card.Span, connection.Number);
        connection.Flush();
    }

    /// <summary>Records that this many requests were verified.</summary>
    public void Verified(int count)
    {
        _unverified -= count;
        if (!_gone)
            connection.Reading = _unverified < MaxUnverified;
    }

    public void Send(Reply reply)
    {
        if (_gone)
            return;
        int start = ClientLink.Begin(connection.Output);
        CertifiedHost.Encode(reply, connection.Output);
        _link.End(connection.Output, start);
        if (connection.Unsent > Limits.MaxUnsentBytes)
            Disconnect();
        else
            connection.Flush();
    }

    public void OnClosed(Connection _, CloseReason reason) => Dispose();

    public void Disconnect()
    {
        if (_gone)
            return;
        Dispose();
        connection.Abort();
    }

    public void Dispose()
    {
        if (_gone)
            return;
        _gone = true;
        _link.Dispose();
        host.Forget(this);
    }
}
