using Quorate.Lessons.Runs;
using Quorate.Protocols.Paxos;
using Quorate.Simulation.Hosts;
using Quorate.Simulation.Invariants;

namespace Quorate.Lessons.Adapters;

/// <summary>Hosts a single-decree Paxos core, whose durable state is the newest entry of a local log.</summary>
internal sealed class PaxosNode(ReplicaId id, ulong directory, PaxosOptions options, PaxosAdapter adapter) : LogNode(id, directory, adapter)
{
    public PaxosCore Core { get; private set; } = new(options);

    /// <summary>Gets the acceptor's record that would survive a crash.</summary>
    public Acceptor Stored { get; private set; }

    public override IProtocolCore Protocol
    {
        get => Core;
        protected set => Core = (PaxosCore)value;
    }

    protected override IEnumerable<Payload> StoredRecords => Disk.Map.IsEmpty ? [] : [Disk[Disk.Map.Last].Payload];

    protected override long StoredIndex => Disk.Map.Last;

    protected override void CreateCore() => Core = new PaxosCore(options);

    protected override void OnDurable(JournalRecord record)
    {
        var reader = new ByteReader(record.Entries[0].Payload.Span);
        Stored = Acceptor.Read(ref reader);
        adapter.OnStored(this);
    }
}

/// <summary>Shows single-decree Paxos. A member's only cell is the value that it has learned, or else the one that it has accepted.</summary>
internal class PaxosAdapter : CoreAdapter<PaxosNode>, IPaxosWitness
{
    private readonly PaxosGlobalInvariants _invariants;
    private readonly List<string> _requests = [];

    public PaxosAdapter(Cluster cluster, ScriptHeader header, int acceptors)
        : base(cluster, header, new PaxosCodec()) => _invariants = new PaxosGlobalInvariants(this, acceptors);

    public static string TextOf(Ballot ballot) => ballot.IsNone ? Field.None : ballot.ToString();

    public Acceptor DurableAcceptor(ReplicaId id) => Node(id).Stored;

    public virtual void OnStored(PaxosNode node)
    {
        bool wasChosen = _invariants.Chosen is not null;
        _invariants.Recorded(node.Id, node.Stored);
        if (!wasChosen && _invariants.Chosen is { } chosen)
            Cluster.Report("chosen", Tone.Ok, TextOf(chosen), node.Stored.Accepted);
    }

    public override void Answered(LogNode node, in OutboxAction answer)
    {
        string requested = _requests[(int)answer.Proposal - 1];
        if (answer.Answer == AnswerKind.Done)
            Cluster.Report("requestGranted", Tone.Ok, NameOf(Node(node.Id)), requested);
        else
            Cluster.Report("requestRefused", Tone.Warning, NameOf(Node(node.Id)), requested);
    }

    protected override PaxosNode CreateNode(ReplicaId id, ulong directory) =>
        new(id, directory, Header.Variant == "no-backoff" ? new() { BackoffMinMicros = 0, BackoffMaxMicros = 0 } : new(), this);

    protected override void Propose(PaxosNode node, string value)
    {
        _requests.Add(value);
        node.Propose(Cluster.Now, new Proposal(_requests.Count, ProposalKind.Command, PayloadOf(value)));
    }

    protected override void Receive(PaxosNode to, Sender sender, ProtocolMessage message)
    {
        var s = to.Core.State;
        bool wasPreparing = s.Phase == ProposerPhase.Preparing;
        base.Receive(to, sender, message);
        if (!wasPreparing || s.Phase != ProposerPhase.Accepting)
            return;
        if (s.Promises.Highest.IsNone)
            Cluster.Report("proposesOwn", Tone.Neutral, NameOf(to), TextOf(s.Proposed));
        else
            Cluster.Report("adopts", Tone.Warning, NameOf(to), TextOf(s.Proposed), s.Promises.Highest);
    }

    protected override void CheckSent(PaxosNode from, ReplicaId to, ProtocolMessage message)
    {
        if (message is Rejected m)
            Cluster.Report("rule.PaxosPromisedHigher", Tone.Neutral, NameOf(from), m.Ballot, m.Promised);
        _invariants.OnSend(from.Id, message);
    }

    protected override (string, Tone, Field[]) Describe(PaxosNode node)
    {
        var s = node.Core.State;
        Field[] fields =
        [
            ("promised", TextOf(s.Acceptor.Promised)),
            ("accepted", TextOf(s.Acceptor.Accepted, s.Acceptor.Value)),
            ("wants", s.Pending.Count > 0 ? TextOf(s.Pending[0].Value) : Field.None),
            ("learned", s.IsChosen ? TextOf(s.Chosen) : Field.None),
        ];
        return s.Phase switch
        {
            ProposerPhase.Preparing => ("preparing", Tone.Warning, fields),
            ProposerPhase.Accepting => ("proposing", Tone.Warning, fields),
            ProposerPhase.Waiting => ("backingOff", Tone.Neutral, fields),
            _ => ("acceptor", Tone.Neutral, fields),
        };
    }

    protected override (string Key, long Deadline) TimerOf(PaxosNode node) => ("retry", node.Core.NextWake);

    protected override LogCell[] LogOf(PaxosNode node)
    {
        var s = node.Core.State;
        if (node.Up && s.IsChosen)
            return [new LogCell(1, "", 0, TextOf(s.Chosen), CellState.Committed)];
        var acceptor = node.Up ? s.Acceptor : node.Stored;
        var state = acceptor.Accepted == node.Stored.Accepted ? CellState.Stored : CellState.Unsynced;
        return acceptor.Accepted.IsNone
            ? []
            : [new LogCell(1, $"{acceptor.Accepted}", acceptor.Accepted.Owner.Value, TextOf(acceptor.Value), state)];
    }

    protected override MessageContent Describe(PaxosNode from, ProtocolMessage message) =>
        message switch
        {
            Prepare m => new("Prepare", $"{m.Ballot}"),
            Promised m => new MessageContent(
                "Promise",
                m.Accepted.IsNone ? $"{m.Ballot}" : $"{m.Ballot}, {TextOf(m.Accepted, m.Value)}",
                ("accepted", TextOf(m.Accepted, m.Value))
            ).AsReply(),
            Accept m => new("Accept", TextOf(m.Ballot, m.Value)),
            Accepted m => new MessageContent("Accepted", $"{m.Ballot}").AsReply(),
            Rejected m => new MessageContent("Rejected", $"{m.Ballot}", ("promised", m.Promised)).AsReply(false),
            Chosen m => new MessageContent("Chosen", TextOf(m.Value)).AsReply(),
            _ => new MessageContent("Learn", "").With(from.Run == 1 ? Traffic.Hidden : Traffic.Normal),
        };

    private static string TextOf(in Payload value) => LogCells.TextOf(value.Span);

    private static string TextOf(Ballot ballot, in Payload value) => ballot.IsNone ? Field.None : $"{TextOf(value)} ({ballot})";
}
