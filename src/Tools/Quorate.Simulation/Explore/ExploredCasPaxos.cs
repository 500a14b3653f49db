using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.Paxos;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Explore;

/// <summary>
/// Adapts CASPaxos to the explorer, with one register. Any member can receive a read, a new write or a retried write. A timeout fires the
/// core's next deadline. Ballots break ties by member id, so members are not interchangeable. Requests never time out and nothing is
/// deleted.
/// </summary>
internal sealed class ExploredCasPaxos : ExploredProtocol, ICasPaxosWitness
{
    private const string Key = "k";
    private const long Forever = 1_000_000_000_000;

    private readonly CasPaxosOptions _options = new() { RequestTimeoutMicros = Forever, CollectAfterMicros = Forever };
    private readonly ConfigurationAt _formed;
    private readonly int _proposals;
    private readonly bool _changes;
    private ExploredNode[] _members = [];

    /// <summary>The history that the protocol's global invariants depend on.</summary>
    private sealed class RegisterHistory(CasPaxosGlobalInvariants all, long known) : History
    {
        public CasPaxosGlobalInvariants All { get; } = all;
        public override long Known { get; } = known;

        public override void AddTo(ref Fingerprint print, ReadOnlySpan<byte> names)
        {
            All.AddTo(ref print);
            print.Add(Known);
        }
    }

    public ExploredCasPaxos(ExploreBounds bounds)
    {
        _proposals = bounds.Proposals;
        _changes = bounds.Changes > 0;
        _formed = new ConfigurationAt(0, new ClusterConfiguration(Enumerable.Range(1, bounds.Members).Select(i => Member((byte)i, true))));
    }

    private static ConfiguredMember Member(byte id, bool votes) => new(new ReplicaId(id), id, votes, "", !votes);

    public override IProtocolCodec Codec { get; } = new CasPaxosCodec();
    public override int Members => _formed.Configuration.Members.Length + (_changes ? 1 : 0); // one standby member

    public override IProtocolCore CreateCore() => new CasPaxosCore(_options);

    public override IEnumerable<ConfigurationAt> FormedOf(ReplicaId id) => [_formed];

    public override IReadOnlyList<Payload> RecordsOf(ExploredNode node) =>
        [.. node.Disk.Slots.Where(s => s.Entry.Kind == EntryKind.Command).Select(s => s.Entry.Payload)];

    /// <summary>Reports all links as up, because a membership change needs to know which members are reachable.</summary>
    public override void Begun(ExploredNode node, ExploredStep host)
    {
        for (byte other = 1; _changes && other <= Members; other++)
            if (other != node.Id.Value)
                host.Receive(node, Sender.Host, new LinkUp(new ReplicaId(other), other, 1));
    }

    public override void AddActions(ExploredNode node, ExploredState state, List<ExplorerAction> acts)
    {
        byte id = node.Id.Value;
        if (state.Left[StepKind.Timeout] > 0 && node.Core.NextWake < Forever / 2)
            acts.Add(new ExplorerAction(StepKind.Timeout, id, 0));
        var core = (CasPaxosCore)node.Core;
        for (byte other = 1; state.Left[StepKind.Change] > 0 && core.State.Votes && other <= Members; other++)
            acts.Add(new ExplorerAction(StepKind.Change, id, other));
        if (core.State.InactiveReason is not null)
            return;
        if (state.Left[StepKind.Read] > 0)
            acts.Add(new ExplorerAction(StepKind.Read, id, (short)state.History.Known));
        if (state.Left[StepKind.Propose] == 0)
            return;
        int number = _proposals - state.Left[StepKind.Propose] + 1;
        acts.Add(new ExplorerAction(StepKind.Propose, id, (short)number));
        if (number > 1)
            acts.Add(new ExplorerAction(StepKind.Propose, id, (short)(number - 1))); // a retry of the previous write
    }

    public override void Do(ExploredNode node, ExplorerAction action, ExploredStep host)
    {
        switch (action.Kind)
        {
            case StepKind.Timeout:
                node.Now = Math.Max(node.Now, node.Core.NextWake);
                host.Wake(node);
                break;
            case StepKind.Propose:
                host.Propose(
                    node,
                    new Proposal(
                        ++node.LastProposal,
                        ProposalKind.Change,
                        new RegisterChange(
                            ChangeKind.Write,
                            Key,
                            Payload.Of([(byte)action.Of]),
                            Client: (ulong)action.Of,
                            Sequence: 1
                        ).Encode()
                    )
                );
                break;
            case StepKind.Read:
                host.Ask(node, action.Of, id => new Proposal(id, ProposalKind.Change, new RegisterChange(ChangeKind.Read, Key).Encode()));
                break;
            case StepKind.Change:
                var present = ((CasPaxosCore)node.Core).Configuration;
                var of = new ReplicaId((byte)action.Of);
                host.Propose(
                    node,
                    new Proposal(
                        ++node.LastProposal,
                        ProposalKind.Configuration,
                        Configuration: present.Find(of) is null ? present.With(Member(of.Value, false)) : present.Without(of)
                    )
                );
                break;
            default:
                throw new InvalidOperationException($"CASPaxos does not support the step {action.Kind}");
        }
    }

    /// <summary>Adds the core's fingerprint and its query tokens, which responses in flight refer to.</summary>
    public override void AddCore(ref Fingerprint print, ExploredNode node, ReadOnlySpan<byte> names)
    {
        var core = (CasPaxosCore)node.Core;
        core.AddTo(ref print, ExploredStep.Time(node), node.Durable);
        print.Add(core.State.LastToken);
        foreach (var (_, proposer) in core.State.Proposers)
            print.Add(proposer.Round?.Token ?? 0);
    }

    public override History Begin() => new RegisterHistory(new CasPaxosGlobalInvariants(this, _formed.Configuration), 0);

    public override void Survived(ExploredWrite write, List<Event> events)
    {
        foreach (var slot in write.Entries)
            if (slot.Entry.Kind == EntryKind.Command)
                events.Add(new Event(EventKind.Recorded, Entry: slot.Entry));
    }

    public override void See(ExploredNode node, in OutboxAction action, List<Event> events)
    {
        if (
            action is { Kind: OutboxActionKind.Send, Message: RegisterPromise or RegisterVote or RegisterAccept }
            && action.Ticket <= node.Durable
        )
            events.Add(new Event(EventKind.Claimed));
        if (
            action is not { Kind: OutboxActionKind.Answer, Answer: AnswerKind.Value }
            || RegisterResult.Decode(action.Result.Span) is not { } result
        )
            return;
        foreach (var r in node.Reads)
            if (r.Proposal == action.Proposal)
                Invariant.That(
                    result.Version >= r.Fresh,
                    "ReadFresh",
                    $"{node.Id} read version {result.Version}, but {r.Fresh} was answered before the read began"
                );
        events.Add(new Event(EventKind.Told, result.Version));
    }

    public override void Stepped(ExploredNode? before, ExploredNode node, List<Event> events)
    {
        if (before is not null && EpochOf(before).Number != EpochOf(node).Number)
            events.Add(new Event(EventKind.Entered));
    }

    private static Epoch EpochOf(ExploredNode node) => ((CasPaxosCore)node.Core).State.Epoch;

    public override History Verify(History history, NodeStep step, ExploredNode[] members)
    {
        _members = members;
        if (!step.Remembers)
            return history;
        if (step.Histories.TryGetValue(history, out var known))
            return known;
        var all = ((RegisterHistory)history).All.Copy();
        long told = history.Known;
        int left = 0;
        foreach (ref readonly var e in step.Events.AsSpan())
        {
            switch (e.Kind)
            {
                case EventKind.Recorded:
                    string key = RegisterRecord.Read(e.Entry.Payload, out var acceptor, out var ages);
                    if (ages is null)
                        all.Recorded(step.After.Id, step.After.Id.Value, key, acceptor, default);
                    break;
                case EventKind.Entered:
                    all.Entered(EpochOf(step.After));
                    break;
                case EventKind.Left:
                    all.OnSend(step.After.Id, step.After.Id.Value, step.Left[left++].Message);
                    break;
                case EventKind.Told:
                    told = Math.Max(told, e.Index);
                    break;
            }
        }
        return Intern(history, step, new RegisterHistory(all, told));
    }

    public Acceptor? DurableAcceptor(ReplicaId id, string key)
    {
        var slots = _members[id.Value - 1].Disk.Slots;
        for (int i = slots.Length - 1; i >= 0; i--)
            if (slots[i].Entry.Kind == EntryKind.Command && RegisterRecord.Read(slots[i].Entry.Payload, out var acceptor, out _) == key)
                return acceptor;
        return null;
    }

    public Ballot? HeldBy(ReplicaId id, ulong directory, string key) => DurableAcceptor(id, key)?.Accepted ?? Ballot.None;

    public override string Describe(ExploredNode node, ExplorerAction action) =>
        action.Kind switch
        {
            StepKind.Timeout => $"timeout {node.Id}",
            StepKind.Change =>
                $"change {node.Id}: {(((CasPaxosCore)node.Core).Configuration.Find(new ReplicaId((byte)action.Of)) is null ? "add" : "remove")} {action.Of}",
            StepKind.Read => $"read {node.Id}; version {action.Of} was answered",
            _ => $"propose {node.Id}: change {action.Of}",
        };

    public override string Describe(ProtocolMessage message) =>
        message switch
        {
            RegisterPrepare m => $"Prepare {m.Ballot}",
            RegisterPromise m => $"Promise {m.Ballot}, voted in {m.Accepted}",
            RegisterAccept m => $"Accept {m.Ballot}, next {m.Next}",
            RegisterVote m => $"Vote {m.Ballot}",
            RegisterConflict m => $"Conflict {m.Ballot}, promised {m.Promised}",
            RegisterQuery m => $"Query {m.Token}",
            EpochTold m => $"Epoch {m.Epoch.Number}",
            RescanRequest m => $"Rescan {m.Epoch}, {m.Token}",
            RescanReply m => $"Holds {m.Held.Length}, {m.Token}",
            RegisterReport m => $"Report {m.Token}, voted in {m.Accepted}",
            _ => message.ToString()!,
        };
}
