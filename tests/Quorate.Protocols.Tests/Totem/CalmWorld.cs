using Quorate.Protocols.Tests.Stage;
using Quorate.Protocols.Totem;

namespace Quorate.Protocols.Tests.Totem;

/// <summary>Where nothing happens but what a test does: hops of 30 to 60 microseconds, syncs of 100 to 150, so that times can be told.</summary>
internal sealed class CalmWorld : PrimaryWorld
{
    private const long Never = 1L << 50;

    public CalmWorld(int members, int spares = 0, TotemOptions? options = null)
        : base(
            7,
            new Weather
            {
                Members = members,
                Spares = spares,
                DelayMicros = 60,
                DiskMicros = 150,
                FaultMicros = Never,
                ProposeMicros = Never,
                ChaosMicros = 0,
            },
            options ?? new TotemOptions()
        ) => Pass(1_000_000);

    public TotemNode this[int i] => Nodes[i - 1];

    public long Frames { get; private set; }
    public long Micros => Now;

    public void Pass(long micros) => RunUntil(Now + micros);

    public void Kill(int i, bool comesBack = false)
    {
        Crash(i - 1);
        if (!comesBack)
            _gone.Add(i - 1);
    }

    public void StandStill(int i, long micros) => Stall(i - 1, micros);

    public void Tell(int i, HostMessage message) => Hear(i - 1, message);

    public void Write(int i, int count = 1) => Propose(i - 1, [.. Enumerable.Range(0, count).Select(_ => Command())]);

    public void Ask(int i, Proposal proposal) => Propose(i - 1, proposal);

    /// <summary>Micros until it is so.</summary>
    public long Until(Func<bool> so, long most = 5_000_000)
    {
        long from = Now;
        while (!so())
        {
            Assert.True(Now - from < most, $"not within {most} micros:\n{string.Join("\n", Nodes.AsEnumerable())}");
            Pass(10);
        }
        return Now - from;
    }

    /// <summary>Micros from a write at a member to its delivery there.</summary>
    public long WriteAndWait(int i)
    {
        long before = this[i].Delivered;
        Write(i);
        return Until(() => this[i].Delivered > before);
    }

    private readonly HashSet<int> _gone = [];

    /// <summary>1: everybody hears of reset links.</summary>
    public double Hints { get; set; } = 1;

    protected override double HintChance => Hints;

    protected override bool ComesBack(int n) => !_gone.Contains(n);

    protected override void Leaves(TotemNode from, ReplicaId to, ProtocolMessage message)
    {
        Frames++;
        base.Leaves(from, to, message);
    }

    public List<(long Proposal, AnswerKind Answer, long Position)> Answers { get; } = [];

    public override void Answered(LogNode node, in OutboxAction answer)
    {
        Answers.Add((answer.Proposal, answer.Answer, answer.A));
        base.Answered(node, answer);
    }
}
