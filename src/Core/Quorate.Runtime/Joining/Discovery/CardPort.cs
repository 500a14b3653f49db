using Quorate.Transport;

namespace Quorate.Runtime.Joining;

/// <summary>Receives the results of a <see cref="CardPort"/>.</summary>
internal interface ICardHandler
{
    /// <param name="receiver">The address under which <see cref="OnCard"/> reports the receiver's cards.</param>
    InstanceCard CreateCard(string receiver);

    /// <param name="address">The address that was dialed, or the advertised one of a caller.</param>
    void OnCard(string address, InstanceCard card);

    /// <summary>Called after <see cref="OnCard"/> if the other instance has dialed. Returns the answer.</summary>
    InstanceCard OnCall(InstanceCard card);

    void OnFailure(string address, CloseReason reason);
}

/// <summary>
/// Exchanges cards on the peer port (joining.md §2). It listens for the lifetime of the instance, and passes every other connection to the
/// member's mesh, which uses it as its network.
/// </summary>
internal sealed class CardPort(INetwork network, ICardHandler handler) : INetwork
{
    /// <summary>
    /// The first <see cref="GrowingTimeout"/> of an exchange. It exceeds the time in which a network with TLS ends a dial that is not
    /// accepted, so a dial that is still open then has reached a process.
    /// </summary>
    public const long ExchangeMicros = 6_000_000;

    private const int MaxCardBytes = 64 * 1024;

    private readonly GrowingTimeout _acceptTimeout = new(ExchangeMicros);
    private readonly List<Exchange> _open = [];
    private Func<Connection, IConnectionOwner?>? _acceptLink;
    private string _bound = "";
    private long _now;

    /// <summary>Gets the number of exchanges that this instance has started, and that have not ended.</summary>
    public int Dialed { get; private set; }

    /// <summary>Gets the owners of the connections that are no links, by the kind of their first frame (joining.md §8, §9).</summary>
    public Dictionary<FrameKind, Func<Connection, IConnectionOwner?>> Calls { get; } = [];

    /// <summary>Gets or sets a value indicating whether callers get no card.</summary>
    public bool IsSuspended { get; set; }

    public bool DialsWithTls { get; } = network.DialsWithTls;

    /// <exception cref="NetworkException">The address cannot be bound.</exception>
    public void Open(string address) => _bound = network.Listen(address, Accept);

    public void Ask(string address, GrowingTimeout timeout)
    {
        var exchange = new Exchange(this, address, timeout);
        try
        {
            exchange.Connection = network.Connect(address, exchange);
            _open.Add(exchange);
            Dialed++;
        }
        catch (NetworkException failure)
        {
            handler.OnFailure(address, failure.Reason);
        }
    }

    /// <summary>Ends the exchanges that have timed out.</summary>
    public void Poll(Instant now)
    {
        _now = now.Micros;
        while (_open.Find(static exchange => exchange.HasExpired) is { } expired)
            expired.Expire();
    }

    Connection INetwork.Connect(string address, IConnectionOwner owner) => network.Connect(address, owner);

    string INetwork.Listen(string address, Func<Connection, IConnectionOwner?> accept)
    {
        _acceptLink = accept;
        return _bound;
    }

    void INetwork.FlushPeers() => network.FlushPeers();

    private Exchange? Accept(Connection connection)
    {
        if (_open.Count - Dialed >= LinkLimits.MaxPendingHandshakes)
            return null;
        _open.Add(new Exchange(this, null, _acceptTimeout) { Connection = connection });
        return _open[^1];
    }

    private int Receive(Exchange exchange, ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length <= Frame.HeaderBytes)
            return 0;
        var first = (FrameKind)bytes[Frame.HeaderBytes];
        if (exchange.Address is null && first != FrameKind.Card)
            return PassOn(exchange, bytes, Calls.GetValueOrDefault(first) ?? _acceptLink);
        if (IsSuspended)
            return PassOn(exchange, bytes, accept: null);
        var result = Frame.Read(bytes, MaxCardBytes, out var kind, out var body, out _);
        if (result == FrameReadResult.Incomplete)
            return 0;
        if (result != FrameReadResult.Complete || kind != FrameKind.Card || InstanceCard.Decode(body) is not { } card)
        {
            Fail(exchange, CloseReason.Other("it sent unrecognized data"));
            return bytes.Length;
        }
        End(exchange);
        handler.OnCard(exchange.Address ?? card.Address, card);
        if (exchange.Address is null)
            SendCard(exchange.Connection!, handler.OnCall(card));
        exchange.Connection!.Close();
        return bytes.Length;
    }

    private int PassOn(Exchange exchange, ReadOnlySpan<byte> bytes, Func<Connection, IConnectionOwner?>? accept)
    {
        End(exchange);
        var connection = exchange.Connection!;
        if (accept?.Invoke(connection) is { } owner)
            return (connection.Owner = owner).OnBytes(connection, bytes);
        connection.Abort();
        return bytes.Length;
    }

    private void Introduce(Connection connection, string dialed) =>
        SendCard(connection, handler.CreateCard(dialed) with { Dialed = dialed });

    private static void SendCard(Connection connection, InstanceCard card)
    {
        int start = Frame.Begin(connection.Output, FrameKind.Card);
        card.Write(connection.Output);
        Frame.End(connection.Output, start);
        connection.Flush();
    }

    private void Fail(Exchange exchange, CloseReason reason, bool isClosed = false)
    {
        if (!End(exchange))
            return; // the card has arrived together with the end of the connection
        if (!isClosed)
            exchange.Connection!.Abort();
        if (exchange.Address is { } address)
            handler.OnFailure(address, reason);
    }

    private bool End(Exchange exchange)
    {
        bool wasOpen = _open.Remove(exchange);
        Dialed -= wasOpen && exchange.Address is not null ? 1 : 0;
        return wasOpen;
    }

    /// <param name="address">The dialed address, or <see langword="null"/> for an incoming connection.</param>
    private sealed class Exchange(CardPort port, string? address, GrowingTimeout timeout) : IConnectionOwner
    {
        private readonly long _begunAt = port._now;
        private readonly long _allowedMicros = timeout.At(port._now);
        private bool _hasReachedProcess = address is null || port.DialsWithTls;

        public string? Address => address;

        public bool HasExpired => port._now - _begunAt >= (_hasReachedProcess ? _allowedMicros : ExchangeMicros);

        public Connection? Connection { get; set; }

        public void Expire()
        {
            if (_hasReachedProcess)
                timeout.OnExpired(_allowedMicros, port._now);
            port.Fail(
                this,
                _hasReachedProcess ? new(CloseKind.Unresponsive, "it accepts connections, but does not respond") : CloseReason.NoAnswer
            );
        }

        public void OnConnected(Connection connection)
        {
            (Connection, _hasReachedProcess) = (connection, true);
            port.Introduce(connection, address!);
        }

        public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes) => port.Receive(this, bytes);

        public void OnClosed(Connection connection, CloseReason reason) => port.Fail(this, reason, isClosed: true);
    }
}
