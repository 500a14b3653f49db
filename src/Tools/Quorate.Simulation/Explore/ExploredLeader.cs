namespace Quorate.Simulation.Explore;

/// <summary>
/// The state that the explorer reads from a leader-based core. Deadlines use the core's own measure of elapsed time;
/// <see cref="Instant.Never"/> means no deadline.
/// </summary>
/// <param name="Silence">The time after which the member has not heard from a leader for so long that it may grant votes.</param>
internal readonly record struct LeaderView(
    bool Leads,
    ClusterConfiguration Configuration,
    long LastNow,
    long Judged,
    long Heartbeat,
    long Quorum,
    long Transfer,
    long Election,
    long Silence
);

/// <summary>
/// The steps common to leader-based log protocols: timeouts, heartbeats, commands, reads, link resets, leadership transfers and membership
/// changes.
/// </summary>
internal abstract class ExploredLeader : ExploredProtocol
{
    /// <summary>The kinds of membership change.</summary>
    private enum Change
    {
        Remove,
        AddLearner,
        Promote,
    }

    private readonly ConfigurationAt _formed;
    private readonly int _voters;

    protected ExploredLeader(ExploreBounds bounds)
    {
        _voters = bounds.Members;
        Changes = bounds.Changes > 0;
        _formed = new ConfigurationAt(0, new ClusterConfiguration(Enumerable.Range(1, _voters).Select(i => Member((byte)i, voter: true))));
    }

    protected bool Changes { get; }

    /// <summary>The members after the step that is being checked.</summary>
    protected ExploredNode[] Everybody { get; set; } = [];

    public override int Members => _voters + (Changes ? 1 : 0);

    public override IEnumerable<ConfigurationAt> FormedOf(ReplicaId id) => id.Value <= _voters ? [_formed] : [];

    public override void Begun(ExploredNode node, ExploredStep host) => host.Receive(node, Sender.Host, new Answered(0));

    protected abstract LeaderView ViewOf(ExploredNode node);

    /// <summary>Returns the leader's next command. Different leaders never produce the same command at an index.</summary>
    protected abstract byte[] CommandOf(ExploredNode node);

    protected abstract string DescribeTerm(ExploredNode node);

    private static ConfiguredMember Member(byte id, bool voter) => new(new ReplicaId(id), id, voter, "");

    public override void AddActions(ExploredNode node, ExploredState state, List<ExplorerAction> acts)
    {
        byte id = node.Id.Value;
        var (v, left) = (ViewOf(node), state.Left);
        if (left[StepKind.Timeout] > 0)
            AddTimeouts(node, v, acts);
        if (!v.Leads && v.Election != Instant.Never && Judged(node, v) < v.Silence)
            acts.Add(new ExplorerAction(StepKind.Quiet, id, 0));
        if (left[StepKind.Read] > 0)
            acts.Add(new ExplorerAction(StepKind.Read, id, (short)state.History.Known));
        if (left[StepKind.Reset] > 0)
            foreach (var peer in state.Nodes)
                if (peer.Id != node.Id)
                    acts.Add(new ExplorerAction(StepKind.Reset, id, peer.Id.Value));
        if (left[StepKind.Beat] > 0 && v.Heartbeat != Instant.Never)
            acts.Add(new ExplorerAction(StepKind.Beat, id, 0));
        if (!v.Leads)
            return;
        if (left[StepKind.Propose] > 0)
            acts.Add(new ExplorerAction(StepKind.Propose, id, 0));
        if (left[StepKind.Transfer] > 0)
            foreach (var m in v.Configuration.Members)
                if (m.Voter && m.Id != node.Id)
                    acts.Add(new ExplorerAction(StepKind.Transfer, id, m.Id.Value));
        if (left[StepKind.Change] > 0)
            for (byte other = 1; other <= Members; other++)
                AddChanges(v.Configuration, id, other, acts);
    }

    /// <summary>Adds the possible timeouts. The argument is 1 for a transfer timeout and 0 for any other.</summary>
    protected virtual void AddTimeouts(ExploredNode node, in LeaderView v, List<ExplorerAction> acts)
    {
        if ((v.Leads ? v.Quorum : v.Election) != Instant.Never)
            acts.Add(new ExplorerAction(StepKind.Timeout, node.Id.Value, 0));
        if (v.Leads && v.Transfer != Instant.Never)
            acts.Add(new ExplorerAction(StepKind.Timeout, node.Id.Value, 1));
    }

    private static void AddChanges(ClusterConfiguration now, byte leader, byte other, List<ExplorerAction> acts)
    {
        var m = now.Find(new ReplicaId(other));
        if (m is null)
            acts.Add(new ExplorerAction(StepKind.Change, leader, Of(Change.AddLearner, other)));
        else if (!m.Voter)
            acts.Add(new ExplorerAction(StepKind.Change, leader, Of(Change.Promote, other)));
        else if (now.VoterCount > 1)
            acts.Add(new ExplorerAction(StepKind.Change, leader, Of(Change.Remove, other)));
    }

    private static short Of(Change change, byte member) => (short)((int)change << 8 | member);

    protected static long Judged(ExploredNode node, in LeaderView v) => v.Judged + (node.Now - v.LastNow);

    /// <summary>Adds deadlines relative to the member's current time. All expired deadlines are equivalent.</summary>
    protected static void AddDeadlines(ref Fingerprint print, long now, params ReadOnlySpan<long> deadlines)
    {
        foreach (long deadline in deadlines)
            print.Add(deadline == Instant.Never ? -1 : Math.Max(0, deadline - now));
    }

    protected static void Reach(ExploredNode node, in LeaderView v, long deadline) =>
        node.Now = Math.Max(node.Now, v.LastNow + (deadline - v.Judged));

    public override void Do(ExploredNode node, ExplorerAction action, ExploredStep host)
    {
        var v = ViewOf(node);
        var of = new ReplicaId((byte)action.Of);
        switch (action.Kind)
        {
            case StepKind.Timeout:
                TimeOut(node, v, action, host);
                break;
            case StepKind.Quiet:
                Reach(node, v, v.Silence); // time passes, but the timer has not fired yet
                break;
            case StepKind.Beat:
                Reach(node, v, v.Heartbeat);
                host.Wake(node);
                break;
            case StepKind.Propose:
                host.Propose(node, new Proposal(1, ProposalKind.Command, Payload.Of(CommandOf(node))));
                break;
            case StepKind.Read:
                host.Ask(node, action.Of, id => new Proposal(id, ProposalKind.Read));
                break;
            case StepKind.Transfer:
                host.Propose(node, new Proposal(1, ProposalKind.Transfer, Target: of));
                break;
            case StepKind.Reset:
                host.Receive(node, Sender.Host, new LinkDown(of));
                break;
            case StepKind.Change:
                host.Propose(
                    node,
                    new Proposal(1, ProposalKind.Configuration, Configuration: Changed(v.Configuration, (Change)(action.Of >> 8), of))
                );
                break;
            default:
                throw new InvalidOperationException($"leader-based protocols do not support the step {action.Kind}");
        }
    }

    protected virtual void TimeOut(ExploredNode node, in LeaderView v, ExplorerAction action, ExploredStep host)
    {
        Reach(
            node,
            v,
            action.Of == 1 ? v.Transfer
                : v.Leads ? v.Quorum
                : v.Election
        );
        host.Wake(node);
    }

    private static ClusterConfiguration Changed(ClusterConfiguration now, Change change, ReplicaId of) =>
        change == Change.Remove ? now.Without(of) : now.With(Member(of.Value, change == Change.Promote));

    public override string Describe(ExploredNode node, ExplorerAction action)
    {
        var of = new ReplicaId((byte)action.Of);
        return action.Kind switch
        {
            StepKind.Timeout => DescribeTimeout(node, action),
            StepKind.Quiet => $"quiet {node.Id}: it heard no leader for a time-out",
            StepKind.Beat => $"beat {node.Id}",
            StepKind.Propose => $"propose {node.Id} in {DescribeTerm(node)}",
            StepKind.Read => $"read {node.Id}; {action.Of} is delivered somewhere",
            StepKind.Transfer => $"transfer {node.Id} to {of}",
            StepKind.Reset => $"reset {node.Id}: its link to {of}",
            _ =>
                $"change {node.Id}: {((Change)(action.Of >> 8)) switch { Change.Remove => "remove", Change.AddLearner => "add", _ => "promote" }} {of}",
        };
    }

    protected virtual string DescribeTimeout(ExploredNode node, ExplorerAction action) =>
        action.Of == 1
            ? $"timeout {node.Id}: the transfer took too long"
            : $"timeout {node.Id} ({node.Core.StatusAt(new Instant(node.Now, 0)).Role}, {DescribeTerm(node)})";

    // ---- For the protocols' witness interfaces

    public LogMap? DurableLog(ReplicaId id, ulong directory) =>
        id.Value <= Everybody.Length ? Everybody[id.Value - 1].Disk.Under(Everybody[id.Value - 1].DiskSnap, EntriesAreVotes).Map : null;

    public Promise DurablePromise(ReplicaId id) => Everybody[id.Value - 1]?.DiskPromise ?? default;

    public bool IsDamaged(ReplicaId id, long index) => false;
}
