using Quorate.Runtime.Frontends;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Access;

/// <summary>Runs one member with users, an audit log and a gossip group.</summary>
internal sealed class GateCluster
{
    public const string Group = "loose",
        Admin = "admin";
    private int _port;

    public GateCluster(ServingLimits? limits = null, bool watchesPeers = false)
    {
        Users.With(Admin, Proof.Password, ("", Right.Read | Right.Write | Right.Hold | Right.Manage));
        Cluster = new TypedCluster(limits: limits, gate: new AccessGate(Users, Audit), watchesPeers: watchesPeers);
        var admin = Typed(Admin, host: "setup");
        Assert.Equal(
            AnswerCode.Done,
            admin
                .Command(PrimitiveKind.Groups, GroupRow.CatalogName, (byte)GroupOperation.Create, w =>
                {
                    w.Text(Group);
                    w.Text(GroupRow.Gossip);
                    w.Int32(1);
                    w.Int32(0);
                    w.Text(GroupRow.Memory);
                    w.Bool(false);
                })
                .Code
        );
        Cluster.Network.Run(1_000);
        Audit.Lines.Clear();
    }

    public TestUsers Users { get; } = new();
    public TestAudit Audit { get; } = new();
    public TypedCluster Cluster { get; }

    public GateClient Dial(string certificate = "", string host = "client")
    {
        var endpoint = Cluster.Network.Open($"{host}:{++_port}");
        endpoint.Certificate = certificate;
        return new GateClient(this, endpoint);
    }

    public GateClient Typed(string user = "", string password = TestUsers.Password, string certificate = "", string host = "client") =>
        Dial(certificate, host).Hello(user, password);

    public GateClient Gossip(string user = "", string password = TestUsers.Password, string certificate = "") =>
        Dial(certificate).GossipHello(user, password);

    /// <summary>Runs the member, and verifies passwords, until the condition holds.</summary>
    public void Until(Func<bool> holds) =>
        Cluster.Network.Until(
            () =>
            {
                Users.CompleteChecks();
                return holds();
            },
            60_000
        );
}

/// <summary>Holds the code of an answer or a refusal, and the bytes after it.</summary>
internal sealed record Outcome(AnswerCode Code, byte[] Rest)
{
    public string Reason => new ByteReader(Rest).Text();
}

/// <summary>Speaks the typed or the gossip protocol, one request at a time.</summary>
internal sealed class GateClient : IConnectionOwner
{
    private readonly GateCluster _cluster;
    private readonly Connection _connection;
    private readonly ByteWriter _unread = new();
    private byte[] _session = new byte[8 + 16];
    private bool _isConnected;
    private long _number;

    public GateClient(GateCluster cluster, NetworkEndpoint endpoint)
    {
        _cluster = cluster;
        _connection = endpoint.Connect(cluster.Cluster[1].Address, this);
        cluster.Until(() => _isConnected || IsClosed);
    }

    public Queue<byte[]> Frames { get; } = new();
    public bool IsClosed { get; private set; }
    public bool IsWelcome { get; private set; }

    /// <summary>Gets the reason for which the member refused the client.</summary>
    public string Reason { get; private set; } = "";

    /// <summary>Gets the complete response to the typed Hello.</summary>
    public byte[] Welcome { get; private set; } = [];

    public void OnConnected(Connection connection) => _isConnected = true;

    public void OnClosed(Connection connection, CloseReason reason) => IsClosed = true;

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        _unread.Bytes(bytes);
        while (TypedFrames.Next(_unread.Written, out _) is { IsEmpty: false } frame)
        {
            Frames.Enqueue(frame.ToArray());
            _unread.Consume(4 + frame.Length);
        }
        return bytes.Length;
    }

    public void Close() => _connection.Close();

    public void Send(ReadOnlySpan<byte> bytes)
    {
        _connection.Output.Bytes(bytes);
        _connection.Flush();
    }

    public void Send(byte kind, Action<ByteWriter> fields)
    {
        int start = TypedFrames.Begin(_connection.Output, kind);
        fields(_connection.Output);
        TypedFrames.End(_connection.Output, start);
        _connection.Flush();
    }

    public void SendLogin(string user, string password)
    {
        Send(TypedFrames.Magic);
        if (user.Length == 0)
            return;
        Send((byte)ClientFrame.Login, w =>
        {
            w.Text(user);
            w.Text(password);
        });
    }

    public GateClient Hello(string user, string password = TestUsers.Password, GateClient? resumed = null)
    {
        SendLogin(user, password);
        if (resumed is not null)
            (_session, _number) = (resumed._session, resumed._number);
        Send((byte)ClientFrame.Hello, w =>
        {
            w.UInt16(TypedFrames.Version);
            w.Bytes(_session);
            w.Int32(10_000);
            w.Int64(0);
            w.Text("test");
        });
        var r = new ByteReader(Welcome = Next());
        r.Byte();
        IsWelcome = (HandshakeResult)r.Byte() == HandshakeResult.Welcome;
        Reason = r.Text();
        if (IsWelcome)
            _session = r.Bytes(_session.Length).ToArray();
        return this;
    }

    public GateClient GossipHello(string user, string password)
    {
        Send(GossipWire.Magic);
        Send((byte)GossipFrame.Hello, w =>
        {
            w.Int64(1);
            w.Text(GateCluster.Group);
            w.Text(user);
            w.Text(password);
        });
        var outcome = OutcomeAt(Next(), 1 + 8);
        (IsWelcome, Reason) = (outcome.Code == AnswerCode.Done, outcome.Reason);
        return this;
    }

    public Outcome Command(PrimitiveKind kind, string name, byte code, Action<ByteWriter> arguments) =>
        Request(ClientFrame.Command, w => Address(w, kind, name, code, arguments));

    public Outcome Ask(PrimitiveKind kind, string name, byte code, Action<ByteWriter> arguments) => Request(ClientFrame.Ask, w =>
        {
            w.Bool(false);
            Address(w, kind, name, code, arguments);
        });

    public Outcome Watch(PrimitiveKind kind, string name, bool follows = false) =>
        Request(follows ? ClientFrame.Follow : ClientFrame.Watch, w =>
        {
            if (follows)
                w.Int64(0);
            w.Byte((byte)kind);
            w.Text(name);
            w.Text("");
            if (follows)
                w.Text("");
        });

    public void SendGossip(GossipFrame frame, string name, int waitMillis = 0) => Send((byte)frame, w =>
        {
            w.Int64(++_number);
            w.Byte((byte)(frame == GossipFrame.Add ? PrimitiveKind.Counter : PrimitiveKind.Map));
            w.Text(name);
            w.Text("");
            if (frame == GossipFrame.Write)
                w.Text("value");
            if (frame is GossipFrame.Write or GossipFrame.Remove)
                w.Bool(false);
            if (frame is GossipFrame.Add or GossipFrame.Watch)
                w.Int64(0);
            if (frame is not (GossipFrame.Read or GossipFrame.Add))
                w.Int32(waitMillis);
        });

    public Outcome Gossip(GossipFrame frame, string name)
    {
        SendGossip(frame, name);
        return OutcomeAt(Next(), 1 + 8);
    }

    private static void Address(ByteWriter w, PrimitiveKind kind, string name, byte code, Action<ByteWriter> arguments)
    {
        w.Byte((byte)kind);
        w.Text(name);
        w.Byte(code);
        arguments(w);
    }

    private Outcome Request(ClientFrame frame, Action<ByteWriter> fields)
    {
        long number = ++_number;
        Send((byte)frame, w =>
        {
            w.Int64(number);
            w.Int64(0); // a command confirms nothing, and a read accepts any state
            fields(w);
        });
        while (true)
        {
            byte[] answer = Next();
            var kind = (MemberFrame)answer[0];
            if (new ByteReader(answer.AsSpan(kind == MemberFrame.Refused ? 2 : 1)).Int64() != number)
                continue;
            return kind is MemberFrame.Change or MemberFrame.Following
                ? new(AnswerCode.Done, [])
                : OutcomeAt(answer, kind == MemberFrame.Refused ? 1 + 1 + 8 : 1 + 8 + 8);
        }
    }

    private static Outcome OutcomeAt(byte[] frame, int code) => new((AnswerCode)frame[code], frame[(code + 1)..]);

    private byte[] Next()
    {
        _cluster.Until(() => Frames.Count > 0 || IsClosed);
        Assert.True(Frames.Count > 0, "the member closed the connection without an answer");
        return Frames.Dequeue();
    }
}
