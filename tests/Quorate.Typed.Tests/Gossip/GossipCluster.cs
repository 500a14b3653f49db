using Quorate.Primitives.Convergent;
using Quorate.Simulation;
using Quorate.Typed.Gossip;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Gossip;

/// <summary>Runs the gossip groups "a" and "b" on several members, whose frames arrive in order and without delay.</summary>
internal sealed class GossipCluster
{
    private readonly Queue<(byte From, byte To, byte[] Frame)> _frames = [];

    public GossipCluster(int members, GossipLimits? limits = null, bool isLegacy = false)
    {
        (Limits, IsLegacy) = (limits ?? GossipLimits.Default, isLegacy);
        for (byte id = 1; id <= members; id++)
            Members.Add(new GossipMember(this, id));
        Run();
    }

    public GossipLimits Limits { get; }
    public bool IsLegacy { get; }
    public List<GossipMember> Members { get; } = [];
    public long Now { get; private set; } = 1;
    public int LargestFrame { get; private set; }
    public int Unreadable { get; private set; }

    /// <summary>Gets or sets the function that transforms each frame in flight. It returns null to drop the frame.</summary>
    public Func<GossipMessage, byte[], byte[]?> Network { get; set; } = static (_, frame) => frame;

    public GossipMember this[int id] => Members[id - 1];

    public static byte[] Key(PrimitiveKind kind, int number) => [(byte)kind, (byte)'n', 0, .. BitConverter.GetBytes(number)];

    public static byte[]? DropChanges(GossipMessage kind, byte[] frame) => kind == GossipMessage.Changes ? null : frame;

    public void Send(byte from, byte to, GossipMessage kind, byte[] frame)
    {
        LargestFrame = Math.Max(LargestFrame, frame.Length);
        if (Network(kind, frame) is { } sent)
            _frames.Enqueue((from, to, sent));
    }

    /// <summary>Advances the time, and then runs until no member has anything to send. No time passes meanwhile.</summary>
    public void Run(long micros = 0)
    {
        Now += micros;
        do
        {
            while (_frames.TryDequeue(out var one))
                if (!this[one.To].Groups.OnFrame(new ReplicaId(one.From), one.Frame))
                    Unreadable++;
            foreach (var member in Members)
                member.Groups.Poll(new Instant(Now, Now / 1000));
        } while (_frames.Count > 0 || Members.Exists(m => m.Groups.NextWake <= Now));
    }
}

internal sealed class GossipMember : IGossipHost, IEventLog
{
    private readonly GossipCluster _cluster;
    private bool _knowsGroups;

    public GossipMember(GossipCluster cluster, byte id)
    {
        (_cluster, Self, Seed) = (cluster, new ReplicaId(id), new SimSeed(id));
        Groups = new GossipGroups(this, cluster.Limits);
    }

    public GossipGroups Groups { get; private set; }
    public ConvergentState State => Groups.Find("a")!.State;
    public ReplicaId Self { get; }
    public IRandomSource Seed { get; }
    public IEventLog EventLog => this;
    public List<string> LogLines { get; } = [];
    public bool IsCutOff { get; set; }
    public bool IsRemoved { get; set; }
    public bool HasFullLinks { get; set; }

    public void Restart() => (Groups, _knowsGroups) = (new GossipGroups(this, _cluster.Limits), false);

    public (AnswerCode Code, byte[] Body) Ask(GossipFrame kind, byte[] key, Action<ByteWriter>? arguments = null, string group = "a")
    {
        var (request, answer) = (new ByteWriter(), new ByteWriter());
        arguments?.Invoke(request);
        var r = new ByteReader(request.Written);
        Assert.True(
            Groups.Execute(
                group,
                new GossipRequest
                {
                    Kind = kind,
                    Key = key,
                    ScopeBytes = 3,
                },
                ref r,
                answer
            )
        );
        return ((AnswerCode)answer.Written[0], answer.Written[1..].ToArray());
    }

    public AnswerCode Write(byte[] key, int bytes, IReadOnlyList<Dot>? over = null, string group = "a") =>
        Ask(
            GossipFrame.Write,
            key,
            w =>
            {
                w.Sized(new byte[bytes]);
                WriteReplaced(w, over);
            },
            group
        ).Code;

    public AnswerCode Remove(byte[] key, IReadOnlyList<Dot>? over = null) => Ask(GossipFrame.Remove, key, w => WriteReplaced(w, over)).Code;

    public AnswerCode Add(byte[] key, long amount) => Ask(GossipFrame.Add, key, w => w.Int64(amount)).Code;

    public byte[] Read(byte[] key) => new ByteReader(Ask(GossipFrame.Read, key).Body).Sized().ToArray();

    public IReadOnlyList<(string Name, uint Epoch)>? TakeChangedGroups()
    {
        if (_knowsGroups)
            return null;
        _knowsGroups = true;
        return [("a", 1), ("b", 1)];
    }

    public void ListPeers(List<GossipPeer> into) =>
        into.AddRange(
            _cluster.Members.Where(m => m != this && !m.IsCutOff && !IsCutOff).Select(m => new GossipPeer(m.Self.Value, _cluster.IsLegacy))
        );

    public bool IsBusy(byte peer) => HasFullLinks;

    public void Send(byte peer, string group, uint epoch, ReadOnlySpan<byte> message)
    {
        var frame = new ByteWriter();
        frame.Text(group);
        frame.UInt32(epoch);
        frame.Bytes(message);
        _cluster.Send(Self.Value, peer, (GossipMessage)message[0], frame.Written.ToArray());
    }

    public void Log(LogEvent kind, Severity level, string text) => LogLines.Add(text);

    private static void WriteReplaced(ByteWriter w, IReadOnlyList<Dot>? over)
    {
        w.Bool(over is not null);
        Dot.WriteList(w, over ?? []);
    }
}
