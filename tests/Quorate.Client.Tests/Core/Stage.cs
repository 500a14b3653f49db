using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>A client's core, a member played by the test, and time that moves when the test says so.</summary>
internal sealed class Stage : IEventLog
{
    public const long Second = 1_000_000;
    public const long Session = 0x0100_0000_0000_0007;
    private readonly ByteWriter _frame = new();

    public Stage(params string[] servers)
    {
        string[] all = servers.Length > 0 ? servers : ["a:1", "b:2", "c:3"];
        Core = new ClientCore(
            Network,
            new ClientSettings
            {
                Servers = all,
                Name = "me",
                SessionTimeoutMillis = 9_000,
                Seed = 1,
            },
            this
        );
    }

    public ScriptedNetwork Network { get; } = new();
    public ClientCore Core { get; }
    public List<string> Notes { get; } = [];

    /// <summary>Gets or sets the cluster id that the member reports. Members of 0.1.1 report none.</summary>
    public ulong Cluster { get; set; }

    /// <summary>Gets or sets the version in the member's welcome.</summary>
    public long? MemberZxid { get; set; }

    /// <summary>Monotone microseconds.</summary>
    public long Now { get; private set; } = 1000 * Second;

    private Instant Instant => new(Now, 0);

    void IEventLog.Log(LogEvent kind, int level, string text) => Notes.Add(text);

    public void Pump() => Core.Poll(Instant);

    /// <summary>Turns whenever the core asked for one, until this time is reached.</summary>
    public void RunTo(long micros)
    {
        Pump();
        while (Core.NextWake <= micros)
        {
            Now = Math.Max(Now, Core.NextWake);
            Pump();
        }
        Now = micros;
        Pump();
    }

    public void Run(long micros) => RunTo(Now + micros);

    /// <summary>Time passes while the client's process does nothing.</summary>
    public void Sleep(long micros) => Now += micros;

    /// <summary>The member accepts the connection; the client's first bytes are there after it.</summary>
    public void Accept()
    {
        Core.BeginTurn(Instant);
        Network.Last.Owner!.OnConnected(Network.Last);
        Pump();
        Assert.Equal("quor", System.Text.Encoding.ASCII.GetString(Network.Last.Output.Written[..4]));
        Network.Last.Output.Consume(4);
    }

    /// <summary>Connects and is welcome: with an old session that is attached, or a new one.</summary>
    public void Serve(long last = 0, params (long Number, byte[] Answer)[] answers)
    {
        Pump();
        Accept();
        var hello = Expect(ClientFrame.Hello);
        Assert.Equal(TypedFrames.Version, hello.Fields().UInt16());
        Welcome(last, answers);
    }

    /// <summary>The version of an answer that a Welcome repeats.</summary>
    public const long AnswerVersion = 77;

    public void Welcome(long last = 0, (long Number, byte[] Answer)[]? answers = null, string others = "") => Tell(MemberFrame.Welcome, w =>
        {
            w.Byte((byte)HandshakeResult.Welcome);
            w.Text("");
            w.Int64(Session);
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
        });

    public void Refuse(HandshakeResult verdict, string reason = "") => Tell(MemberFrame.Welcome, w =>
        {
            w.Byte((byte)verdict);
            w.Text(reason);
            if (Cluster != 0)
                ClusterIds.Write(w, Cluster);
        });

    /// <summary>The answer of a Join: a token of 0 waits.</summary>
    public static byte[] Joined(long token)
    {
        var w = new ByteWriter();
        w.Byte((byte)AnswerCode.Done);
        w.Int64(token);
        w.Sized([1, 2, 3]);
        return w.Written.ToArray();
    }

    public void Answer(long number, byte[] answer) => Tell(MemberFrame.Answer, w =>
        {
            w.Int64(number);
            w.Int64(101);
            w.Bytes(answer);
        });

    public void Answer(long number, AnswerCode code) => Answer(number, [(byte)code]);

    public void RefuseFrame(ClientFrame frame, long id, AnswerCode code, string reason) => Tell(MemberFrame.Refused, w =>
        {
            w.Byte((byte)frame);
            w.Int64(id);
            w.Byte((byte)code);
            w.Text(reason);
        });

    /// <summary>The row of a waiting entry; a token of -1: there is none.</summary>
    public void Change(long watch, long token, EntryFlags flags = default) => Tell(MemberFrame.Change, w =>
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

    public void Pong(long id) => Tell(MemberFrame.Pong, w => w.Int64(id));

    public void Tell(MemberFrame kind, Action<ByteWriter> fields)
    {
        _frame.Clear();
        int start = TypedFrames.Begin(_frame, (byte)kind);
        fields(_frame);
        TypedFrames.End(_frame, start);
        Arrive(_frame.Written);
    }

    public void Arrive(ReadOnlySpan<byte> bytes)
    {
        Core.BeginTurn(Instant);
        Network.Last.Owner!.OnBytes(Network.Last, bytes);
        Pump();
    }

    public void Break(string reason = "connection reset by peer")
    {
        Core.BeginTurn(Instant);
        Network.Last.Owner!.OnClosed(Network.Last, reason);
        Pump();
    }

    /// <summary>What the client sent and nobody has read yet.</summary>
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

    /// <summary>The one frame that the client sent.</summary>
    public Sent Expect(ClientFrame kind)
    {
        var sent = Assert.Single(Read());
        Assert.Equal(kind, sent.Kind);
        return sent;
    }

    public void ExpectNothing() => Assert.Empty(Read());
}

/// <summary>A frame of the client.</summary>
internal sealed record Sent(ClientFrame Kind, byte[] Body)
{
    public ByteReader Fields() => new(Body);

    /// <summary>The number of a command, the id of anything else.</summary>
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

    /// <summary>The arguments of a command.</summary>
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

/// <summary>A place that writes down what it hears.</summary>
internal sealed class HeardPlace(string name = "build", PrimitiveKind kind = PrimitiveKind.Lock)
    : Waiter(kind, System.Text.Encoding.UTF8.GetBytes(name))
{
    public List<string> Heard { get; } = [];

    protected internal override void OnGranted() => Heard.Add($"granted {Token}");

    protected internal override void OnEnded(WaitFailure end, string reason) =>
        Heard.Add($"{end}{(reason.Length > 0 ? ": " + reason : "")}");

    protected internal override void OnLost() => Heard.Add("lost");

    protected internal override void OnLeft() => Heard.Add("left");

    protected internal override void OnUnavailable(string reason) => Heard.Add("unavailable: " + reason);
}
