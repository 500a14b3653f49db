using Quorate.Protocols.PrimaryBackup;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Explore;

/// <summary>
/// Adapts primary-backup to the explorer. Member 1 is the root (<see cref="ExploredBackupMember"/>) and the others are
/// replicas. A timeout at member 1 appoints another primary, even if the current one is alive; a timeout at the primary requests the
/// removal of a backup. Clocks are independent, so reads use message rounds instead of leases. The catalog row is hashed as bytes, so
/// members are not interchangeable.
/// </summary>
internal sealed partial class ExploredBackup : ExploredProtocol, IPrimaryBackupWitness
{
    private static readonly ReplicaId s_catalog = new(1);
    private readonly PrimaryBackupOptions _options = new()
    {
        LeaseMicros = 0,
        LeaseMarginMicros = 0,
        MaxCountedGapMicros = 1_000_000_000_000,
        TrailingBytes = 0,
    };
    private readonly int _replicas;
    private readonly View _founded;
    private ExploredNode[] _everybody = [];

    public ExploredBackup(ExploreBounds bounds)
    {
        _replicas = bounds.Members;
        _founded = View.CreateInitial(
            Enumerable.Range(2, _replicas).Select(i => new ReplicaIncarnation(new ReplicaId((byte)i), (ulong)i, 1))
        );
    }

    public override IProtocolCodec Codec { get; } = new ExploredBackupCodec();
    public override int Members => _replicas + 1;
    public override long FirstNow => 1_000;

    public override IProtocolCore CreateCore() => new ExploredBackupMember(_options, _founded);

    public override ulong TermOf(ExploredNode node) => StateOf(node)?.Term ?? 0;

    public override IEnumerable<ConfigurationAt> FormedOf(ReplicaId id) => [];

    public override IReadOnlyList<Payload> RecordsOf(ExploredNode node) => node.DiskRecords;

    private static PrimaryBackupState? StateOf(ExploredNode node) => ((ExploredBackupMember)node.Core).Core?.State;

    public override void Begun(ExploredNode node, ExploredStep host)
    {
        if (node.Id == s_catalog)
            return;
        host.Receive(node, Sender.Host, new Answered(0));
        // Messages sent during setup are dropped, so the first run is registered directly.
        if (node.Run == 1)
            host.Receive(node, Sender.Host, new Told(_founded.Encode()));
    }

    public override OutboxAction? Query(in Payload query) =>
        ViewRequest.Decode(query.Span) is { Kind: not ViewRequestKind.Report }
            ? new OutboxAction
            {
                Kind = OutboxActionKind.Send,
                To = s_catalog,
                Message = new CatalogQuery(query),
            }
            : null;

    public override void AddActions(ExploredNode node, ExploredState state, List<ExplorerAction> acts)
    {
        byte id = node.Id.Value;
        var left = state.Left;
        if (StateOf(node) is not { } s)
        {
            var row = ((ExploredBackupMember)node.Core).Row;
            for (byte of = 2; left[StepKind.Timeout] > 0 && of <= Members; of++)
                if (row.Primary.Id.Value != of)
                    acts.Add(new ExplorerAction(StepKind.Timeout, id, of));
            return;
        }
        if (left[StepKind.Read] > 0 && s.Role != ReplicaRole.Unregistered)
            acts.Add(new ExplorerAction(StepKind.Read, id, (short)state.History.Known));
        if (!s.IsPrimary)
            return;
        if (left[StepKind.Timeout] > 0 && s.PendingRequest is null && Array.Exists(s.Peers, p => p.GatesCommits))
            acts.Add(new ExplorerAction(StepKind.Timeout, id, 0));
        if (left[StepKind.Beat] > 0)
            acts.Add(new ExplorerAction(StepKind.Beat, id, 0));
        if (left[StepKind.Propose] > 0)
            acts.Add(new ExplorerAction(StepKind.Propose, id, 0));
        if (left[StepKind.Transfer] > 0)
            foreach (var p in s.Peers)
                if (s.View.IsInSync(p.Identity))
                    acts.Add(new ExplorerAction(StepKind.Transfer, id, p.Id.Value));
    }

    public override void Do(ExploredNode node, ExplorerAction action, ExploredStep host)
    {
        var of = new ReplicaId((byte)action.Of);
        var s = StateOf(node);
        switch (action.Kind)
        {
            case StepKind.Timeout when s is null:
                host.Propose(node, new Proposal(1, ProposalKind.Transfer, Target: action.Of == 0 ? new ReplicaId(2) : of));
                break;
            case StepKind.Timeout:
                node.Now = Math.Max(node.Now, s.LastNow + _options.SilenceMicros);
                host.Wake(node);
                break;
            case StepKind.Beat:
                node.Now = Math.Max(node.Now, s!.LastNow + Math.Max(0, s.HeartbeatDeadline - s.CountedNow));
                host.Wake(node);
                break;
            case StepKind.Propose:
                host.Propose(node, new Proposal(1, ProposalKind.Command, Payload.Of([(byte)s!.Term, (byte)node.Memory.Last])));
                break;
            case StepKind.Read:
                host.Ask(node, action.Of, id => new Proposal(id, ProposalKind.Read));
                break;
            case StepKind.Transfer:
                host.Propose(node, new Proposal(1, ProposalKind.Transfer, Target: of));
                break;
            default:
                throw new InvalidOperationException($"primary-backup does not support the step {action.Kind}");
        }
    }

    /// <summary>An acknowledgment from an older term has no effect, unless it reports a term mismatch.</summary>
    public override bool IsDead(ProtocolMessage message, in Promise durable) =>
        message is AppendReply { Result: not AppendResult.OtherTerm } m && m.Term < durable.Term;

    public override string Describe(ProtocolMessage message) =>
        message is CatalogQuery m ? $"asks {ViewRequest.Decode(m.Query.Span)}" : Core.PrimaryBackupMessageClassifier.Format(message);

    public override string Describe(ExploredNode node, ExplorerAction action)
    {
        var of = new ReplicaId((byte)action.Of);
        return action.Kind switch
        {
            StepKind.Timeout when node.Id == s_catalog => $"timeout: the management group names {of}",
            StepKind.Timeout => $"timeout {node.Id}: a backup is silent",
            StepKind.Beat => $"beat {node.Id}",
            StepKind.Propose => $"propose {node.Id} in term {TermOf(node)}",
            StepKind.Read => $"read {node.Id}; {action.Of} is delivered somewhere",
            _ => $"transfer {node.Id} to {of}",
        };
    }
}
