using Quorate.Protocols.Pbft;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Explore;

/// <summary>
/// Adapts PBFT to the explorer, with a window of one slot and, from four voters on, one Byzantine member. That member has no core: at any
/// time it may send anything that it can sign and replay what others have signed (ExploredPbft.Byzantine.cs). Signatures cannot be forged,
/// and a core's messages are signed when they are sent. A timeout gives up on the primary or on a view that does not start. Messages that
/// heartbeats would repeat stay in flight until delivered, and status messages convey only the sender's desired view.
/// Views determine their primaries, so members are not interchangeable.
/// </summary>
internal sealed partial class ExploredPbft : ExploredProtocol, IPbftWitness
{
    private const long Long = 1_000_000_000_000; // longer than any timeout after backoff

    private readonly PbftOptions _options;
    private readonly PbftCodec _codec = new();
    private readonly ConfigurationAt _formed;
    private readonly Electorate _voters;
    private readonly Signer? _byzantine;
    private readonly View _first;
    private readonly int _proposals;
    private readonly bool _crashes;

    public ExploredPbft(ExploreBounds bounds)
    {
        _formed = new ConfigurationAt(
            0,
            new ClusterConfiguration(
                Enumerable.Range(1, bounds.Members).Select(i => new ConfiguredMember(new ReplicaId((byte)i), (ulong)i, true, ""))
            )
        );
        _voters = new Electorate(0, 0, _formed.Configuration);
        if (_voters.WeakQuorum > 1)
            _byzantine = _voters.Voters[^1];
        _first = new View(0, _byzantine is null ? 0 : (ulong)(bounds.Members - (bounds.Led ? 2 : 1)));
        (_proposals, _crashes) = (bounds.Proposals, bounds.Crashes > 0);
        _options = new PbftOptions
        {
            Window = 1,
            MaxBatchBytes = 1,
            MonitorsPrimary = false,
            MaxCountedGapMicros = long.MaxValue / 2,
            MaxTimeoutMicros = Long,
        };
    }

    public override IProtocolCodec Codec => _codec;
    public override int Members => _voters.Voters.Length - (_byzantine is null ? 0 : 1);
    public override Promise FirstPromise => new(_first.Packed, 0, 0);
    public override bool IsAtOnce => !_crashes;
    public override bool SendsByReceiver => true;

    public override IProtocolCore CreateCore() => new PbftCore(_options);

    public override IEnumerable<ConfigurationAt> FormedOf(ReplicaId id) => [_formed];

    public override IReadOnlyList<Payload> RecordsOf(ExploredNode node) => node.DiskRecords;

    private static PbftState StateOf(ExploredNode node) => ((PbftCore)node.Core).State;

    public override ProtocolMessage? Sent(ExploredNode node, ProtocolMessage message) =>
        message is Status m ? Wish(m) : SignatureClaims.Sign(message, default, static _ => s_signed);

    private static readonly byte[] s_signed = [1];

    /// <summary>
    /// Reduces a status to the desired view and whether it has started. The round grows with both, so stale ones are ignored.
    /// </summary>
    private Status? Wish(Status m)
    {
        var view = m.Complains ? m.View.Next : m.View;
        bool active = m.Active && !m.Complains;
        return view == _first ? null : WishFor(view, active, active ? m.OpenedUpTo : 0, 2 * (long)view.Number + (active ? 1 : 0));
    }

    private static Status WishFor(View view, bool active, long openedUpTo, long round, bool complains = false) =>
        new()
        {
            View = view,
            Active = active,
            Complains = complains,
            OpenedUpTo = openedUpTo,
            Stable = 0,
            Decided = 0,
            First = 1,
            Snapshot = 0,
            LowSpace = false,
            Round = round,
            Echo = 0,
            EchoTo = 0,
            ViewChanges = 0,
            Slots = [],
        };

    public override bool IsDead(ProtocolMessage message, in Promise durable) =>
        ViewOf(message) is { } view && view < View.Unpack(durable.Term);

    private static View? ViewOf(ProtocolMessage message) =>
        message switch
        {
            Assignment m => m.Order.Statement.View,
            Signed<Prepare> m => m.Statement.View,
            Signed<Commit> m => m.Statement.View,
            Signed<ViewChange> m => m.Statement.View,
            Signed<NewView> m => m.Statement.View,
            Status m => m.View,
            _ => null,
        };

    /// <summary>Duplicates have no effect, and neither do messages about decided slots.</summary>
    public override bool IsPast(ProtocolMessage message, ReplicaId from, ExploredNode receiver)
    {
        var s = StateOf(receiver);
        if (ViewOf(message) is { } view && view < s.View)
            return true;
        bool entered = s.Active && ViewOf(message) == s.View;
        return message switch
        {
            Assignment m => IsDone(s, m.Order.Statement)
                || (entered && s.Find(m.Order.Statement.Slot)?.Order?.Statement.Digest == m.Order.Statement.Digest),
            Signed<Prepare> m => IsDone(s, m.Statement) || (entered && s.Find(m.Statement.Slot) is { Prepared: true }),
            Signed<Commit> m => IsDone(s, m.Statement),
            Signed<ViewChange> m => entered
                || s.Electorate.PrimaryOf(m.Statement.View) != s.Self
                || (s.View == m.Statement.View && s.OpensView)
                || s.ViewChanges[s.Electorate.IndexOf(m.By)]?.Statement.View >= m.Statement.View,
            Signed<NewView> => entered,
            Status m => entered || (m.View == s.View && !m.Active),
            Request m => Array.TrueForAll(m.Envelopes, e => s.Queues.Knows(e.Id)),
            Body m => m.Slot <= s.Log.Last || s.Find(m.Slot)?.BatchOf(m.Batch.Digest) is not null,
            Decisions m => m.Last <= s.Log.Last,
            _ => false,
        };
    }

    private static bool IsDone(PbftState s, SlotStatement m) => m.Slot <= s.Log.Last;

    public override bool CountsOnce(ProtocolMessage message) => true;

    public override ulong KindOf(ProtocolMessage message)
    {
        if (message is not (Signed<Prepare> or Signed<Commit> or Status { Active: true }))
            return 0;
        var print = new Fingerprint();
        print.Add(ViewOf(message)!.Value.Packed);
        if (message is Signed<Prepare> p)
            AddTo(ref print, p.Statement);
        if (message is Signed<Commit> c)
            AddTo(ref print, c.Statement);
        return print.Value | 1;
    }

    private static void AddTo(ref Fingerprint print, SlotStatement m)
    {
        print.Add((ulong)m.Tag);
        print.Add(m.Slot);
        m.Digest.AddTo(ref print);
    }

    /// <summary>
    /// The Byzantine member always complains, so one correct complaint suffices. A missing complaint would equal a late one.
    /// </summary>
    public override void Begun(ExploredNode node, ExploredStep host)
    {
        if (_byzantine is { } liar)
            host.Receive(
                node,
                SenderOf(liar),
                WishFor(_first with { Number = _first.Number + (ulong)ExploreBounds.Most }, true, 0, long.MaxValue / 2, complains: true)
            );
    }

    public override void AddActions(ExploredNode node, ExploredState state, List<ExplorerAction> acts)
    {
        var s = StateOf(node);
        if (state.Left[StepKind.Propose] > 0)
            acts.Add(new ExplorerAction(StepKind.Propose, node.Id.Value, (short)(_proposals - state.Left[StepKind.Propose] + 1)));
        if (state.Left[StepKind.Timeout] > 0 && CompanyOf(s, state) is >= 0 and var company)
            acts.Add(new ExplorerAction(StepKind.Timeout, node.Id.Value, (short)company));
        if (_byzantine is not null)
            AddByzantineActions(node, s, (PbftHistory)state.History, acts);
    }

    /// <summary>
    /// Returns a bit mask of the members that have reached the pending view, whose timer starts at a quorum. Returns 0 in an active view,
    /// and -1 if there is no quorum.
    /// </summary>
    private int CompanyOf(PbftState s, ExploredState state)
    {
        if (s.Active)
            return 0;
        int there = 0,
            count = 1 + (_byzantine is null ? 0 : 1);
        foreach (var other in state.Nodes)
            if (other.Id != s.Self.Id && StateOf(other).View >= s.View)
            {
                there |= 1 << other.Id.Value;
                count++;
            }
        return count >= s.Electorate.Quorum ? there : -1;
    }

    public override bool KeepsItsPlace(ExplorerAction action) =>
        action is { Kind: StepKind.Timeout, Of: > 0 } || (action.Kind == StepKind.Lie && RestsOnOthers(_words[action.Of]));

    public override void Do(ExploredNode node, ExplorerAction action, ExploredStep host)
    {
        switch (action.Kind)
        {
            case StepKind.Timeout:
                TimeOut(node, action.Of, host);
                break;
            case StepKind.Propose:
                host.Propose(node, new Proposal(1, ProposalKind.Command, EnvelopeOf(node.Id.Value, (byte)action.Of).ToPayload()));
                break;
            case StepKind.Lie:
                host.Receive(node, SenderOf(_byzantine!.Value), _words[action.Of]);
                break;
            default:
                throw new InvalidOperationException($"PBFT does not support the step {action.Kind}");
        }
    }

    private static void TimeOut(ExploredNode node, int company, ExploredStep host)
    {
        var s = StateOf(node);
        if (company != 0)
        {
            for (byte id = 1; id < 16; id++)
                if ((company & 1 << id) != 0)
                    host.Receive(node, new Sender(new ReplicaId(id), id, 1), WishFor(s.View, false, 0, 2 * (long)s.View.Number));
            Wait(node, host); // the next heartbeat sees the quorum and starts the view's timer
        }
        Wait(node, host);
    }

    private static void Wait(ExploredNode node, ExploredStep host)
    {
        node.Now += Long;
        host.Wake(node);
    }

    private static Sender SenderOf(Signer who) => new(who.Id, who.Directory, 1);

    private static Envelope EnvelopeOf(ulong origin, byte what) =>
        new(EnvelopeKind.Request, origin, Digest.Of([what]), new[] { what }, s_signed);

    public override string Describe(ProtocolMessage message) => Pbft.PbftMessageFormatter.Of(message);

    public override string Describe(ExploredNode node, ExplorerAction action) =>
        action.Kind switch
        {
            StepKind.Timeout => action.Of == 0
                ? $"timeout {node.Id}: it has waited long enough for {StateOf(node).Primary}"
                : $"timeout {node.Id}: view {StateOf(node).View} does not open",
            StepKind.Lie => $"lie {_byzantine} to {node.Id}: {Describe(_words[action.Of])}",
            _ => $"propose {node.Id}: {action.Of}",
        };
}
