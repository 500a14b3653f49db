using Quorate.Protocols.AtomicCommit;
using Quorate.Simulation.Atomic;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Explore;

/// <summary>
/// Adapts two-phase and three-phase commit to the explorer. Member 1 coordinates a transaction of all members, in which the last member
/// votes yes, read-only or no. A timeout fires a core's next deadline at any time. Timeouts therefore do not imply failures, and
/// three-phase commit is expected to violate safety.
/// </summary>
internal sealed class ExploredCommit(ExploreBounds bounds) : ExploredProtocol
{
    private readonly ConfigurationAt _formed = new(
        0,
        new ClusterConfiguration(
            Enumerable.Range(1, bounds.Members).Select(i => new ConfiguredMember(new ReplicaId((byte)i), (ulong)i, true, "n" + i))
        )
    );

    /// <summary>The history that the protocol's global invariants depend on.</summary>
    private sealed class CommitHistory(AtomicCommitInvariants all) : History
    {
        public AtomicCommitInvariants All { get; } = all;
        public override long Known => 0;

        public override void AddTo(ref Fingerprint print, ReadOnlySpan<byte> names) => All.AddTo(ref print);
    }

    private bool IsTwoPhase => bounds.Protocol == "2pc";

    public override IProtocolCodec Codec { get; } = new CommitCodec();
    public override int Members => bounds.Members;

    public override IProtocolCore CreateCore() => new ExploredParticipant(IsTwoPhase, bounds.Members);

    public override IEnumerable<ConfigurationAt> FormedOf(ReplicaId id) => [_formed];

    public override IReadOnlyList<Payload> RecordsOf(ExploredNode node) => node.DiskRecords;

    public override void AddActions(ExploredNode node, ExploredState state, List<ExplorerAction> acts)
    {
        byte id = node.Id.Value;
        if (state.Left[StepKind.Timeout] > 0 && node.Core.NextWake != Instant.Never)
            acts.Add(new ExplorerAction(StepKind.Timeout, id, 0));
        if (id != 1 || state.Left[StepKind.Propose] == 0)
            return;
        int first = (bounds.Proposals - state.Left[StepKind.Propose]) * ExploredParticipant.Ways;
        for (int way = 0; way < ExploredParticipant.Ways; way++)
            acts.Add(new ExplorerAction(StepKind.Propose, id, (short)(first + way)));
    }

    public override void Do(ExploredNode node, ExplorerAction action, ExploredStep host)
    {
        if (action.Kind == StepKind.Timeout)
        {
            node.Now = Math.Max(node.Now, node.Core.NextWake);
            host.Wake(node);
            return;
        }
        var request = new CommitRequest(
            new TransactionId(node.Id, node.Run, (ulong)action.Of),
            [.. _formed.Configuration.Members.Select(m => m.Id)]
        );
        host.Propose(node, new Proposal(action.Of, ProposalKind.Command, request.Encode()));
    }

    public override void AddCore(ref Fingerprint print, ExploredNode node, ReadOnlySpan<byte> names)
    {
        node.Core.AddTo(ref print, ExploredStep.Time(node), node.Durable);
        foreach (var record in node.DiskRecords)
            print.Add((ulong)record.Checksum);
    }

    public override History Begin() =>
        new CommitHistory(IsTwoPhase ? new TwoPhaseGlobalInvariants() : new ThreePhaseGlobalInvariants(null));

    public override void Survived(ExploredWrite write, List<Event> events)
    {
        foreach (var slot in write.Entries)
            events.Add(new Event(EventKind.Recorded, Entry: slot.Entry));
    }

    /// <summary>Records ungated sends, votes, the outcomes at resources and the responses to clients.</summary>
    public override void See(ExploredNode node, in OutboxAction action, List<Event> events)
    {
        if (action.Kind == OutboxActionKind.Send && action.Ticket <= node.Durable)
            events.Add(new Event(EventKind.Claimed));
        else if (action is { Kind: OutboxActionKind.Note, Text: ExploredParticipant.Votes or ExploredParticipant.Ends })
        {
            var kind = action.Text == ExploredParticipant.Votes ? EventKind.Entered : EventKind.Told;
            events.Add(new Event(kind, action.A, (ulong)action.B, (ulong)action.C));
        }
        else if (action is { Kind: OutboxActionKind.Answer, Answer: AnswerKind.Done or AnswerKind.Refused })
            events.Add(new Event(EventKind.Told, action.Answer == AnswerKind.Done ? 3 : 2, node.Run, (ulong)action.Proposal));
    }

    public override History Verify(History history, NodeStep step, ExploredNode[] members)
    {
        if (!step.Remembers)
            return history;
        if (step.Histories.TryGetValue(history, out var known))
            return known;
        var all = ((CommitHistory)history).All.Copy();
        var by = step.After.Id;
        int left = 0;
        foreach (ref readonly var e in step.Events.AsSpan())
        {
            var id = new TransactionId(new ReplicaId(1), e.Term, e.Other);
            switch (e.Kind)
            {
                case EventKind.Recorded:
                    all.Recorded(by, e.Entry.Payload);
                    break;
                case EventKind.Left:
                    all.OnSend(by, step.Left[left++].Message);
                    break;
                case EventKind.Entered:
                    all.OnRequested(new CommitRequest(id, [.. _formed.Configuration.Members.Select(m => m.Id)]));
                    all.Voted(by, id, (ResourceReply)e.Index);
                    break;
                case EventKind.Told when e.Index < 2:
                    all.Ended(by, id, e.Index == 1);
                    break;
                case EventKind.Told:
                    all.Answered(id, e.Index == 3);
                    break;
            }
        }
        return Intern(history, step, new CommitHistory(all));
    }

    public override string Describe(ProtocolMessage message) => CommitProtocol.Describe(message);

    public override string Describe(ExploredNode node, ExplorerAction action)
    {
        if (action.Kind == StepKind.Timeout)
            return $"timeout {node.Id}";
        string way = (action.Of % ExploredParticipant.Ways) switch
        {
            0 => "all can",
            1 => "the last one only read",
            _ => "the last one cannot",
        };
        return $"commit {node.Id}: transaction {action.Of}, {way}";
    }
}
