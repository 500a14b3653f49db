using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>Runs a client's core with a manual clock. The test acts as the member.</summary>
internal sealed class CoreHarness : IEventLog
{
    public const long Second = 1_000_000;
    public const long Session = 0x0100_0000_0000_0007;
    private readonly ByteWriter _frame = new();

    public ClusterIdentity Identity { get; } = new();

    public CoreHarness(params string[] servers)
        : this(own: null, servers) { }

    public CoreHarness(OwnMember? own, string[] servers, ulong seed = 1)
    {
        string[] all = servers.Length > 0 ? servers : ["a:1", "b:2", "c:3"];
        Core = new ClientCore(
            Network,
            new ClientSettings
            {
                Servers = all,
                Own = own,
                Name = "me",
                SessionTimeoutMillis = 9_000,
                Seed = seed,
                Identity = Identity,
            },
            this
        );
    }

    public ScriptedNetwork Network { get; } = new();
    public ClientCore Core { get; }
    public List<string> LogLines { get; } = [];

    /// <summary>Gets or sets the session in the member's welcome.</summary>
    public long SessionId { get; set; } = Session;

    /// <summary>Gets or sets the cluster id that the member reports. Members of 0.1.1 report none.</summary>
    public ulong Cluster { get; set; }

    /// <summary>Gets or sets the label that the member states.</summary>
    public ClusterLabel? Label { get; set; }

    /// <summary>Gets or sets the version in the member's welcome.</summary>
    public long? MemberZxid { get; set; }

    /// <summary>Gets the pause that the member advises. It requires a <see cref="Cluster"/>.</summary>
    public int? IdlePauseMillis { get; init; }

    /// <summary>Gets the monotonic time in microseconds.</summary>
    public long Now { get; private set; } = 1000 * Second;

    private Instant Instant => new(Now, 0);

    void IEventLog.Log(LogEvent kind, Severity level, string text) => LogLines.Add(text);

    public void Poll() => Core.Poll(Instant);

    /// <summary>Polls the core whenever it is due, until the specified time.</summary>
    public void RunTo(long micros)
    {
        Poll();
        while (Core.NextWake <= micros)
        {
            Now = Math.Max(Now, Core.NextWake);
            Poll();
        }
        Now = micros;
        Poll();
    }

    public void Run(long micros) => RunTo(Now + micros);

    /// <summary>Advances the time without polling, as if the process were suspended.</summary>
    public void Suspend(long micros) => Now += micros;

    /// <summary>Accepts the connection, and consumes the client's greeting.</summary>
    public void Accept()
    {
        Core.BeginTurn(Instant);
        Network.Last.Owner!.OnConnected(Network.Last);
        Poll();
        Assert.Equal("quor", System.Text.Encoding.ASCII.GetString(Network.Last.Output.Written[..4]));
        Network.Last.Output.Consume(4);
    }

    /// <summary>Completes a handshake, which attaches the existing session or opens a new one.</summary>
    public void Connect(long last = 0, params (long Number, byte[] Answer)[] answers)
    {
        Poll();
        Accept();
        var hello = Expect(ClientFrame.Hello);
        Assert.Equal(TypedFrames.Version, hello.Fields().UInt16());
        Welcome(last, answers);
    }

    /// <summary>The version of an answer that a Welcome repeats.</summary>
    public const long AnswerVersion = 77;

    public void Welcome(long last = 0, (long Number, byte[] Answer)[]? answers = null, string others = "") => Send(MemberFrame.Welcome, w =>
        {
            w.Byte((byte)HandshakeResult.Welcome);
            w.Text("");
            w.Int64(SessionId);
            w.UInt64(11);
            w.UInt64(22);
            w.Int32(9_000);
            w.Int64(MemberZxid ?? Math.Max(100, Core.Zxid));
            w.Int64(last);
            w.Int32(answers?.Length ?? 0);
            foreach (var (number, answer) in answers ?? [])
            {
                w.Int64(number);
                w.Int64(AnswerVersion);
                w.Sized(answer);
            }
            w.Text(others);
            if (Cluster != 0)
                ClusterIds.Write(w, Cluster);
            if (IdlePauseMillis is null && Label is null)
                return;
            w.UInt16(0); // no multiplexing and no features
            w.Int32(IdlePauseMillis ?? 0);
            Label?.Write(w);
        });

    public void Refuse(HandshakeResult verdict, string reason = "") => Send(MemberFrame.Welcome, w =>
        {
            w.Byte((byte)verdict);
            w.Text(reason);
            if (Cluster != 0)
                ClusterIds.Write(w, Cluster);
            Label?.WriteInRefusal(w);
        });

    /// <summary>Encodes the response to a Join. A token of 0 means that the request waits.</summary>
    public static byte[] Joined(long token)
    {
        var w = new ByteWriter();
        w.Byte((byte)AnswerCode.Done);
        w.Int64(token);
        w.Sized([1, 2, 3]);
        return w.Written.ToArray();
    }

    public void Answer(long number, byte[] answer) => Send(MemberFrame.Answer, w =>
        {
            w.Int64(number);
            w.Int64(101);
            w.Bytes(answer);
        });

    public void Answer(long number, AnswerCode code) => Answer(number, [(byte)code]);

    public void RefuseFrame(ClientFrame frame, long id, AnswerCode code, string reason) => Send(MemberFrame.Refused, w =>
        {
            w.Byte((byte)frame);
            w.Int64(id);
            w.Byte((byte)code);
            w.Text(reason);
        });

    /// <summary>Sends a change of a waiter's row. A token of -1 means that the row does not exist.</summary>
    public void Change(long watch, long token, EntryFlags flags = default) => Send(MemberFrame.Change, w =>
        {
            w.Int64(watch);
            w.Int64(102);
            w.Bool(token >= 0);
            w.Int64(102);
            var row = new ByteWriter();
            if (token >= 0)
                new WaiterEntry
                {
                    Token = token,
                    Permits = 1,
                    Session = Session,
                    Number = 1,
                }.Write(row);
            if (flags != default)
                row.Byte((byte)flags);
            w.Sized(row.Written);
        });

    public void Pong(long id) => Send(MemberFrame.Pong, w => w.Int64(id));

    public void Send(MemberFrame kind, Action<ByteWriter> fields)
    {
        _frame.Clear();
        int start = TypedFrames.Begin(_frame, (byte)kind);
        fields(_frame);
        TypedFrames.End(_frame, start);
        SendBytes(_frame.Written);
    }

    public void SendBytes(ReadOnlySpan<byte> bytes)
    {
        Core.BeginTurn(Instant);
        Network.Last.Owner!.OnBytes(Network.Last, bytes);
        Poll();
    }

    public void Disconnect(string reason = "connection reset by peer")
    {
        Core.BeginTurn(Instant);
        Network.Last.Owner!.OnClosed(Network.Last, CloseReason.Other(reason));
        Poll();
    }

    /// <summary>Returns the frames that the client has sent since the last call.</summary>
    public List<Sent> Read()
    {
        var sent = new List<Sent>();
        var output = Network.Last.Output;
        while (TypedFrames.Next(output.Written, out bool broken) is { IsEmpty: false } frame)
        {
            Assert.False(broken);
            sent.Add(new Sent((ClientFrame)frame[0], frame[1..].ToArray()));
            output.Consume(4 + frame.Length);
        }
        Assert.Equal(0, output.Length);
        return sent;
    }

    /// <summary>Asserts that the client has sent exactly one frame of this kind, and returns it.</summary>
    public Sent Expect(ClientFrame kind)
    {
        var sent = Assert.Single(Read());
        Assert.Equal(kind, sent.Kind);
        return sent;
    }

    public void ExpectNothing() => Assert.Empty(Read());
}

/// <summary>A frame that the client has sent.</summary>
internal sealed record Sent(ClientFrame Kind, byte[] Body)
{
    public ByteReader Fields() => new(Body);

    /// <summary>Gets the number of a command, or the id of any other frame.</summary>
    public long Id => Fields().Int64();

    public WaitQueueOperation Operation
    {
        get
        {
            var r = Fields();
            r.Int64();
            r.Int64();
            r.Byte();
            r.Sized();
            return (WaitQueueOperation)r.Byte();
        }
    }

    /// <summary>Returns the arguments of a command.</summary>
    public ByteReader Arguments()
    {
        var r = Fields();
        r.Int64();
        r.Int64();
        r.Byte();
        r.Sized();
        r.Byte();
        return new ByteReader(r.Bytes(r.Remaining));
    }
}

/// <summary>A waiter that records its callbacks.</summary>
internal sealed class RecordingWaiter(string name = "build", PrimitiveKind kind = PrimitiveKind.Lock)
    : Waiter(kind, System.Text.Encoding.UTF8.GetBytes(name))
{
    public List<string> Events { get; } = [];

    protected internal override void OnGranted() => Events.Add($"granted {Token}");

    protected internal override void OnEnded(WaitFailure end, string reason) =>
        Events.Add($"{end}{(reason.Length > 0 ? ": " + reason : "")}");

    protected internal override void OnLost() => Events.Add("lost");

    protected internal override void OnLeft() => Events.Add("left");

    protected internal override void OnUnavailable(string reason) => Events.Add("unavailable: " + reason);
}
