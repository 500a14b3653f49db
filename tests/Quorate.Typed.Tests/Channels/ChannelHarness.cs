using Quorate.Client.Core;
using Quorate.Runtime.Frontends;
using Quorate.Typed.Tests.Fuzz;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Channels;

/// <summary>
/// Runs both ends of the multiplexer over sockets that transfer random parts of the output. The member's frontend echoes its input.
/// </summary>
internal sealed class ChannelHarness : INetwork, IFrontend, IEventLog
{
    private readonly List<FakeSocket> _sockets = [];
    private Prng _random;
    private long _micros = 1_000_000;

    public ChannelHarness(
        ulong seed = 1,
        int window = Limits.ChannelWindowBytes,
        ServingLimits? limits = null,
        long turnWork = long.MaxValue
    )
    {
        _random = new Prng(seed);
        Shares = new ClientResources(limits ?? new ServingLimits(), this, new TurnMeter(turnWork));
        Port = new MultiplexPort(new FuzzCluster(1).Members[0].Member, this, Shares) { WindowBytes = window };
        Client = new SharedConnections(this, 0);
        Client.Share();
    }

    public ClientResources Shares { get; }
    public MultiplexPort Port { get; }
    public SharedConnections Client { get; }
    public List<Echo> Echoes { get; } = [];
    public List<string> Lines { get; } = [];

    /// <summary>Gets or sets the most bytes that a socket passes on in one turn.</summary>
    public int SocketBytes { get; set; } = int.MaxValue;

    /// <summary>Gets or sets whether sockets and echoes handle only random parts of their bytes.</summary>
    public bool IsErratic { get; set; }

    /// <summary>Gets or sets whether new echoes count as sessions.</summary>
    public bool OpensSessions { get; set; } = true;

    /// <summary>Gets the client's end of the newest connection.</summary>
    public FakeSocket Socket => _sockets[^2];

    public long NextWake => Instant.Never;

    private Instant Now => new(_micros, 0);

    public int Below(int bound) => (int)_random.Below(bound);

    public Caller Open(int bytes) => new(this, bytes);

    public void Run(int turns, int micros = 1_000)
    {
        for (; turns > 0; turns--)
        {
            _micros += micros;
            Client.BeginTurn(Now);
            Port.BeginReading();
            foreach (var socket in _sockets)
                socket.Read(IsErratic ? Below(SocketBytes) : SocketBytes);
            if (IsErratic)
                foreach (var echo in Echoes)
                    echo.Connection.Reading |= Below(4) == 0;
            Shares.Poll(Now);
            Port.Poll(Now);
            Client.Poll();
            Shares.Meter.BeginTurn();
        }
    }

    public void Until(Func<bool> isDone)
    {
        for (int turn = 0; turn < 100_000 && !isDone(); turn++)
            Run(1);
        Assert.True(isDone());
    }

    public void AssertNothingIsHeld()
    {
        Run(5);
        Assert.Empty(Echoes);
        Assert.Equal((0, 0, 0), (Port.ConnectionCount, Shares.Memory.Connections, Shares.Memory.Input));
        Assert.Equal((0, 0), (Port.Spare.Bytes, Client.Spare.Bytes));
    }

    public Connection Connect(string address, IConnectionOwner owner)
    {
        var (mine, theirs) = (new FakeSocket { Owner = owner, IsDialing = true }, new FakeSocket { RemoteAddress = "client:1" });
        (mine.Other, theirs.Other) = (theirs, mine);
        _sockets.AddRange([mine, theirs]);
        theirs.Owner = Port.Accept(theirs);
        theirs.Skipped = TypedFrames.MultiplexMagic.Length;
        return mine;
    }

    public string Listen(string address, Func<Connection, IConnectionOwner?> accept) => throw new NotSupportedException();

    public IConnectionOwner? Accept(Connection connection)
    {
        Echoes.Add(new Echo(this, connection));
        return Echoes[^1];
    }

    public void Log(LogEvent kind, Severity level, string text) => Lines.Add(text);

    public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access) => throw new NotSupportedException();

    public void DisconnectAll(string reason) => throw new NotSupportedException();

    public void Poll(Instant now) => throw new NotSupportedException();

    public void WindowOpened() => throw new NotSupportedException();
}

/// <summary>Owns a channel at the member. It echoes what it consumes, and may pause or leave input unread like a real frontend.</summary>
internal sealed class Echo(ChannelHarness harness, Connection channel) : IConnectionOwner, IAdmittedClient
{
    public string Address => "client";
    public bool IsSecure => false;
    public bool IsFresh { get; set; } = !harness.OpensSessions;
    public Connection Connection => channel;
    public int Consumed { get; private set; }

    /// <summary>Gets the largest input that was delivered at once.</summary>
    public int MostInput { get; private set; }

    public void OnConnected(Connection connection) => throw new NotSupportedException();

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        int used =
            !channel.Reading ? 0
            : harness.IsErratic ? harness.Below(bytes.Length + 1)
            : bytes.Length;
        (Consumed, MostInput) = (Consumed + used, Math.Max(MostInput, bytes.Length));
        channel.Output.Bytes(bytes[..used]);
        channel.Flush();
        if (used < bytes.Length && channel.Reading && harness.Below(2) == 0)
            channel.Again();
        else if (used < bytes.Length)
            channel.Reading = false;
        return used;
    }

    public void OnClosed(Connection connection, CloseReason reason) => Assert.True(harness.Echoes.Remove(this));

    public void EndHandshake() => throw new NotSupportedException();

    public void End(bool isOrderly)
    {
        harness.Echoes.Remove(this);
        if (isOrderly)
            channel.Close();
        else
            channel.Abort();
    }
}

/// <summary>Owns a channel at the client. It sends its own byte pattern, and checks that exactly that pattern is echoed.</summary>
internal sealed class Caller : IConnectionOwner
{
    private readonly byte[] _pattern;

    public Caller(ChannelHarness harness, int bytes)
    {
        int salt = harness.Below(251);
        _pattern = new byte[bytes];
        for (int i = 0; i < bytes; i++)
            _pattern[i] = (byte)((salt + i) % 251);
        Connection = harness.Client.Connect("member:1", this);
    }

    public Connection Connection { get; }
    public int Received { get; private set; }
    public bool IsComplete => Received == _pattern.Length;
    public bool IsClosed { get; private set; }

    public void OnConnected(Connection connection)
    {
        connection.Output.Bytes([.. TypedFrames.Magic, .. _pattern]);
        connection.Flush();
    }

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        Assert.False(IsClosed);
        Assert.True(bytes.SequenceEqual(_pattern.AsSpan(Received, bytes.Length)));
        Received += bytes.Length;
        return bytes.Length;
    }

    public void OnClosed(Connection connection, CloseReason reason)
    {
        Assert.False(IsClosed);
        IsClosed = true;
    }
}

/// <summary>Simulates one end of a connection without kernel buffers, so bytes stay unsent until the other end reads them.</summary>
internal sealed class FakeSocket : Connection
{
    private readonly ByteWriter _unread = new();
    private bool _isClosing,
        _hasEnded,
        _isDue;

    public FakeSocket Other { get; set; } = null!;
    public bool IsDialing { get; set; }

    /// <summary>Gets or sets the bytes of the prefix that are still to come, which the client port would consume.</summary>
    public int Skipped { get; set; }

    public override bool Reading { get; set; } = true;

    public override void Flush() { }

    public override void Again() => _isDue = true;

    public override void Close() => (_isClosing, Owner) = (true, null);

    public override void Abort()
    {
        (_hasEnded, Owner) = (true, null);
        Output.Clear();
    }

    public void Reset()
    {
        var owner = Owner;
        Abort();
        owner?.OnClosed(this, CloseReason.Reset);
    }

    public void Read(int most)
    {
        if (IsDialing)
            Owner?.OnConnected(this);
        IsDialing = false;
        if (Other._hasEnded || (Other._isClosing && Other.Unsent == 0))
            Reset();
        int count = _isDue || !Reading ? 0 : Math.Min(most, Other.Unsent),
            skipped = Math.Min(Skipped, count);
        if (Owner is null || (count == 0 && !_isDue))
            return;
        _unread.Bytes(Other.Output.Written[skipped..count]);
        Other.Output.Consume(count);
        (_isDue, Skipped) = (false, Skipped - skipped);
        _unread.Consume(Owner.OnBytes(this, _unread.Written));
    }
}

/// <summary>Takes over a connection and ignores its bytes. It reports only the end to the former owner.</summary>
internal sealed class Discarding(IConnectionOwner? former = null) : IConnectionOwner
{
    public void OnConnected(Connection connection) => throw new NotSupportedException();

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes) => bytes.Length;

    public void OnClosed(Connection connection, CloseReason reason) => former?.OnClosed(connection, reason);
}
