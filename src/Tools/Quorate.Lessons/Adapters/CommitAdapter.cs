using Quorate.Lessons.Runs;
using Quorate.Protocols.AtomicCommit;
using Quorate.Simulation.Hosts;
using Quorate.Simulation.Invariants;

namespace Quorate.Lessons.Adapters;

/// <summary>Hosts an atomic commit core, together with the resource that does the member's part of each transaction.</summary>
internal sealed class CommitNode(
    ReplicaId id,
    ulong directory,
    Func<IProtocolCore> create,
    AtomicCommitInvariants invariants,
    CommitAdapter adapter
) : LogNode(id, directory, adapter)
{
    public override IProtocolCore Protocol { get; protected set; } = create();

    /// <summary>Gets the resource's state of each transaction. Work that it has not voted on is <see cref="CellState.Unsynced"/>.</summary>
    public SortedDictionary<TransactionId, CellState> Work { get; } = [];

    /// <summary>Gets or sets whether the resource votes No on the next transaction.</summary>
    public bool VotesNo { get; set; }

    /// <summary>Lets the resource carry out a command of the core, and returns its reply.</summary>
    public ResourceReply Execute(ResourceMessage request)
    {
        if (Work[request.Id] is CellState.Committed or CellState.Aborted)
            return request.Command == ResourceCommand.Commit ? ResourceReply.Done : ResourceReply.NothingHere;
        var (reply, state) = request.Command switch
        {
            ResourceCommand.Prepare when VotesNo => (ResourceReply.No, CellState.Aborted),
            ResourceCommand.Prepare => (ResourceReply.Yes, CellState.Stored),
            ResourceCommand.Commit => (ResourceReply.Done, CellState.Committed),
            _ => (ResourceReply.Undone, CellState.Aborted),
        };
        VotesNo &= reply != ResourceReply.No;
        Work[request.Id] = state;
        if (request.Command == ResourceCommand.Prepare)
            invariants.Voted(Id, request.Id, reply);
        if (state != CellState.Stored)
            adapter.Check(() => invariants.Ended(Id, request.Id, state == CellState.Committed));
        return reply;
    }

    protected override void CreateCore() => Protocol = create();

    protected override void OnDurable(JournalRecord record)
    {
        if (record.Action.Persist == PersistKind.Record)
            invariants.Recorded(Id, record.Entries[0].Payload);
    }
}

/// <summary>Shows two-phase and three-phase commit. A proposal is a transaction with work at every member, and its proposer coordinates it.</summary>
internal sealed class CommitAdapter(Cluster cluster, ScriptHeader header, bool hasThreePhases)
    : CoreAdapter<CommitNode>(cluster, header, new CommitCodec())
{
    private readonly AtomicCommitInvariants _invariants = hasThreePhases
        ? new ThreePhaseGlobalInvariants(null)
        : new TwoPhaseGlobalInvariants();
    private readonly List<(TransactionId Id, string Value)> _transactions = [];

    public override void Asked(LogNode node, in Payload question)
    {
        var request = ResourceMessage.Decode(question.Span);
        Cluster.Defer(ParticipantOf(node.Id), () => Notify(node, Node(node.Id).Execute(request), request.Id));
    }

    public override void Answered(LogNode node, in OutboxAction answer)
    {
        if (answer.Answer is not (AnswerKind.Done or AnswerKind.Refused))
            return;
        var (id, value) = _transactions[(int)answer.Proposal - 1];
        bool commits = answer.Answer == AnswerKind.Done;
        Cluster.Report(commits ? "toldCommitted" : "toldAborted", commits ? Tone.Ok : Tone.Warning, node.Id, value);
        Check(() => _invariants.Answered(id, commits));
    }

    protected override CommitNode CreateNode(ReplicaId id, ulong directory) =>
        new(id, directory, () => hasThreePhases ? new ThreePhaseCore(new()) : new TwoPhaseCore(new()), _invariants, this);

    protected override void CheckSent(CommitNode from, ReplicaId to, ProtocolMessage message) => _invariants.OnSend(from.Id, message);

    protected override void Propose(CommitNode node, string value)
    {
        var id = new TransactionId(node.Id, node.Run, (ulong)_transactions.Count + 1);
        _transactions.Add((id, value));
        foreach (var member in Nodes)
            member.Work[id] = member.Up ? CellState.Unsynced : CellState.Aborted;
        var request = new CommitRequest(id, [.. Nodes.Select(static n => n.Id).OrderBy(member => member != node.Id)]);
        _invariants.OnRequested(request);
        node.Propose(Cluster.Now, new Proposal(_transactions.Count, ProposalKind.Command, request.Encode()));
    }

    protected override void Start(CommitNode node)
    {
        base.Start(node);
        foreach (var id in WorkIn(node, CellState.Stored))
            Notify(node, ResourceReply.Holds, id);
    }

    protected override void Crash(CommitNode node)
    {
        base.Crash(node);
        foreach (var id in WorkIn(node, CellState.Unsynced))
            node.Work[id] = CellState.Aborted;
    }

    /// <summary>Shows the member that began the latest transaction as the coordinator, and the first member until there is one.</summary>
    protected override ParticipantKind KindOf(CommitNode node) =>
        node.Id == (_transactions is [.., var (id, _)] ? id.Coordinator : Nodes[0].Id)
            ? ParticipantKind.Coordinator
            : ParticipantKind.Member;

    protected override IEnumerable<string> ActionsOf(CommitNode node) => node.VotesNo ? [] : [$"refuse {node.Id}"];

    protected override bool TryRun(CommitNode node, string verb, Words words) => verb == "refuse" && (node.VotesNo = true);

    protected override (string, Tone, Field[]) Describe(CommitNode node)
    {
        if (_transactions is not [.., var (id, _)])
            return ("participant", Tone.Neutral, []);
        var site = (node.Protocol as ThreePhaseCore)?.State.Sites.GetValueOrDefault(id);
        string state = node.Work[id] switch
        {
            CellState.Unsynced => "@working",
            CellState.Stored => site?.State == SiteState.Committable ? "@preCommitted" : "@inDoubt",
            CellState.Committed => "@committed",
            _ => "@aborted",
        };
        bool coordinates = id.Coordinator == node.Id || site?.Lead is not null;
        Field[] fields =
        [
            ("transaction", state),
            ("locks", node.Work[id] is CellState.Unsynced or CellState.Stored ? "@held" : "@released"),
        ];
        return coordinates ? ("coordinator", Tone.Accent, fields) : ("participant", Tone.Neutral, fields);
    }

    protected override LogCell[] LogOf(CommitNode node) =>
        [.. _transactions.TakeLast(RunLimits.ShownCells).Select(t => new LogCell((long)t.Id.Number, "", 0, t.Value, node.Work[t.Id]))];

    protected override MessageContent Describe(CommitNode from, ProtocolMessage message)
    {
        string value = _transactions[(int)((CommitMessage)message).Id.Number - 1].Value;
        return message switch
        {
            Prepare => new("VoteRequest", value),
            Voted m => new MessageContent(m.Vote == Vote.No ? "No" : "Yes", value).AsReply(m.Vote != Vote.No),
            Decision { Commits: true } => new("Commit", value),
            Decision => new("Abort", value) { Tone = Tone.Warning },
            Acknowledged or PreAcknowledged => new MessageContent("Ack", value).AsReply(),
            Inquiry => new MessageContent("Inquiry", value) { Traffic = Traffic.Notable, Tone = Tone.Warning },
            StateReport m => new MessageContent("StateReport", value, ("transaction", TextOf(m.State))).AsReply(),
            _ => new(message.GetType().Name, value),
        };
    }

    private static string TextOf(SiteState state) =>
        state switch
        {
            SiteState.Asked => "@working",
            SiteState.Waiting => "@inDoubt",
            SiteState.Committable => "@preCommitted",
            SiteState.Committed => "@committed",
            _ => "@aborted",
        };

    private static TransactionId[] WorkIn(CommitNode node, CellState state) =>
        [.. node.Work.Where(work => work.Value == state).Select(static work => work.Key)];

    private void Notify(LogNode node, ResourceReply reply, TransactionId id) =>
        node.Receive(Cluster.Now, Sender.Host, ResourceMessage.Of(reply, id));
}
