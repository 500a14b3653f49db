using Quorate.Protocols.MultiPaxos;
using Quorate.Protocols.Quorums;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Simulation.Invariants;

/// <summary>Gives <see cref="MultiPaxosGlobalInvariants"/> access to the disks of all replicas. The simulator implements it.</summary>
internal interface IMultiPaxosWitness
{
    /// <summary>Returns the log that would survive a crash in this member's directory, or null if the directory no longer exists.</summary>
    LogMap? DurableLog(ReplicaId id, ulong directory);

    /// <summary>Returns the promise that would survive a crash.</summary>
    Promise DurablePromise(ReplicaId id);
}

/// <summary>
/// Checks the invariants of paxos.md §10 that span replicas. It records every proposal and durable vote, so it knows what is chosen even if
/// no replica does. The simulator reports events, and a violation throws <see cref="InvariantException"/>.
/// </summary>
internal sealed class MultiPaxosGlobalInvariants(IMultiPaxosWitness witness)
{
    private readonly record struct Value(EntryKind Kind, uint Checksum);

    private readonly record struct Voter(ReplicaId Id, ulong Directory);

    /// <summary>A value proposed in one slot and ballot, and the voters that durably accepted it.</summary>
    private sealed record Proposal(ulong Ballot, Value Value, Voter[] Votes);

    private readonly record struct Decision(ulong Ballot, Value Value);

    private Dictionary<ulong, ConfigurationAt> _campaigns = []; // the configuration that counts each ballot's votes
    private SortedSet<ulong> _led = [];
    private List<Proposal[]> _slots = [];
    private List<Decision> _chosen = []; // ballot 0 means not chosen yet
    private long[] _delivered = new long[8]; // by replica

    /// <summary>Copies the history, so that the explorer can continue each branch independently.</summary>
    public MultiPaxosGlobalInvariants Copy() =>
        new(witness)
        {
            _campaigns = new(_campaigns),
            _led = new(_led),
            _slots = [.. _slots],
            _chosen = [.. _chosen],
            _delivered = [.. _delivered],
            DeliveredLast = DeliveredLast,
            HighestLed = HighestLed,
        };

    /// <summary>Gets the highest slot that any replica has delivered.</summary>
    public long DeliveredLast { get; private set; }

    /// <summary>Gets the highest ballot that has had a leader.</summary>
    public Ballot HighestLed { get; private set; }

    /// <summary>Adds the history that can still affect an invariant: the proposals and their votes.</summary>
    public void AddTo(ref Fingerprint print)
    {
        print.Add(HighestLed.Term);
        print.Add(DeliveredLast);
        foreach (long last in _delivered)
            print.Add(last);
        foreach (var proposals in _slots)
        {
            print.Add(proposals.Length);
            foreach (var p in proposals)
            {
                print.Add(p.Ballot);
                print.Add((ulong)p.Value.Checksum);
                ulong votes = 0;
                foreach (var v in p.Votes)
                    votes |= 1UL << v.Id.Value;
                print.Add(votes);
            }
        }
    }

    // ---- Ballots

    /// <summary>Checks a candidate or leader after a step. Returns true the first time that it leads this ballot.</summary>
    public bool OnCampaign(MultiPaxosState s)
    {
        ulong ballot = s.Promised.Term;
        if (witness.DurablePromise(s.Self).Term < ballot)
            return false; // the ballot is not announced yet, and a crash may undo it
        if (!_campaigns.TryAdd(ballot, s.ActiveConfig) && s.Role == Role.Candidate)
            Invariant.That(
                _campaigns[ballot].Index == s.ActiveConfigSlot,
                "QuorumsMeet",
                $"{s.Self} stands in {s.Promised} under the configuration at {s.ActiveConfigSlot}, it began under {_campaigns[ballot].Index}"
            );
        if (s.Role != Role.Leader || !_led.Add(ballot))
            return false;
        HighestLed = s.Promised > HighestLed ? s.Promised : HighestLed;
        Invariant.That(
            QuorumSystem.Reached(_campaigns[ballot].Configuration, QuorumPhase.Election, new DurablePromises(witness, ballot)) >= 1,
            "PromiseDurable",
            $"{s.Self} leads {s.Promised} without a quorum of durable promises"
        ); // P1a
        for (long slot = s.Log.First; slot <= Math.Min(s.LastProposed, _chosen.Count); slot++)
            if (
                DecisionAt(slot) is { Ballot: > 0 } decision
                && decision.Ballot < ballot
                && s.Log.TryTermOf(slot, out ulong stamp)
                && Find(slot, stamp) is not null
            )
                Agrees(slot, stamp, "P2c", s.Self); // PMS §2.2; Written checks this step's writes
        return true;
    }

    private readonly struct DurablePromises(IMultiPaxosWitness witness, ulong ballot) : IVoterValues
    {
        // A lost directory can never break a promise.
        public long ValueOf(ConfiguredMember voter) =>
            witness.DurableLog(voter.Id, voter.Directory) is null || witness.DurablePromise(voter.Id).Term >= ballot ? 1 : 0;
    }

    // ---- Votes

    /// <summary>Records and checks an entry that a replica wrote or restamped in this ballot.</summary>
    public void Written(ReplicaId id, long slot, ulong ballot, EntryKind kind, uint checksum)
    {
        var value = new Value(kind, checksum);
        while (_slots.Count <= slot)
            _slots.Add([]);
        if (Find(slot, ballot) is { } known)
            Invariant.That(known.Value == value, "BallotUnique", $"{id} writes another value into ({slot}, {Ballot.Of(ballot)})"); // PTP B1
        else
            _slots[(int)slot] = [.. _slots[(int)slot], new Proposal(ballot, value, [])];
        var decision = DecisionAt(slot);
        if (decision.Ballot != 0 && ballot > decision.Ballot)
            Invariant.That(
                decision.Value == value,
                "ChosenStable",
                $"{id} writes another value into ({slot}, {Ballot.Of(ballot)}), chosen in {Ballot.Of(decision.Ballot)}"
            ); // P2b
        if (witness.DurablePromise(id).Term > ballot)
            Invariant.That(
                decision.Ballot != 0 && decision.Value == value,
                "NoVoteBelowPromise",
                $"{id} accepts ({slot}, {Ballot.Of(ballot)}), and has promised {Ballot.Of(witness.DurablePromise(id).Term)}"
            ); // P1a
    }

    /// <summary>Records that a replica accepted a slot's existing value in another ballot.</summary>
    public void Restamped(ReplicaId id, long slot, ulong from, ulong to)
    {
        var held = Find(slot, from);
        Invariant.That(
            held is not null,
            "BallotUnique",
            $"{id} stamps ({slot}, {Ballot.Of(from)}) with {Ballot.Of(to)}, but no member wrote that"
        );
        Written(id, slot, to, held!.Value.Kind, held.Value.Checksum);
    }

    /// <summary>Records a durable vote. The value is chosen once a write quorum has voted for it in one ballot.</summary>
    public void Voted(ReplicaId id, ulong directory, long slot, ulong ballot)
    {
        if (Find(slot, ballot) is not { } proposal || Array.IndexOf(proposal.Votes, new Voter(id, directory)) >= 0)
            return;
        proposal = proposal with { Votes = [.. proposal.Votes, new Voter(id, directory)] };
        var proposals = _slots[(int)slot];
        _slots[(int)slot] = Array.ConvertAll(proposals, p => p.Ballot == ballot ? proposal : p);
        if (
            !_campaigns.TryGetValue(ballot, out var at)
            || QuorumSystem.Reached(at.Configuration, QuorumPhase.Write, new Votes(proposal)) < 1
        )
            return;
        while (_chosen.Count < slot)
            _chosen.Add(default);
        var decision = _chosen[(int)slot - 1];
        if (decision.Ballot == 0 || ballot < decision.Ballot)
            _chosen[(int)slot - 1] = new Decision(ballot, proposal.Value);
        Invariant.That(
            decision.Ballot == 0 || decision.Value == proposal.Value,
            "ChosenUnique",
            $"slot {slot}: one value is chosen in {Ballot.Of(decision.Ballot)}, another in {Ballot.Of(ballot)}"
        ); // P2
    }

    private readonly struct Votes(Proposal proposal) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => Array.IndexOf(proposal.Votes, new Voter(voter.Id, voter.Directory)) >= 0 ? 1 : 0;
    }

    private Proposal? Find(long slot, ulong ballot)
    {
        if (slot >= _slots.Count)
            return null;
        foreach (var p in _slots[(int)slot])
            if (p.Ballot == ballot)
                return p;
        return null;
    }

    private Decision DecisionAt(long slot) => slot >= 1 && slot <= _chosen.Count ? _chosen[(int)slot - 1] : default;

    // ---- Deliveries

    /// <summary>Records that a replica started from a snapshot at this slot.</summary>
    public void Started(ReplicaId id, long slot)
    {
        if (id.Value >= _delivered.Length)
            Array.Resize(ref _delivered, id.Value + 8);
        _delivered[id.Value] = slot;
    }

    /// <summary>Records that a replica installed a snapshot, and checks that the snapshot is committed.</summary>
    public void Installed(ReplicaId id, in SnapshotIdentity snapshot)
    {
        Invariant.That(
            snapshot.Index > _delivered[id.Value] && DecisionAt(snapshot.Index).Ballot != 0,
            "DeliverInOrder",
            $"{id} goes from {_delivered[id.Value]} to a snapshot at {snapshot.Index}"
        );
        _delivered[id.Value] = snapshot.Index;
    }

    public void Delivered(ReplicaId id, long slot, EntryKind kind, uint checksum)
    {
        Invariant.That(slot == _delivered[id.Value] + 1, "DeliverInOrder", $"{id} delivers {slot} behind {_delivered[id.Value]}");
        _delivered[id.Value] = slot;
        DeliveredLast = Math.Max(DeliveredLast, slot);
        var decision = DecisionAt(slot);
        Invariant.That(decision.Ballot != 0, "DeliveredIsChosen", $"{id} delivers {slot}, which no write quorum holds"); // PMS §2.3
        Invariant.That(
            decision.Value == new Value(kind, checksum),
            "StateMachineSafety",
            $"{id} delivers another value in {slot} than the one chosen in {Ballot.Of(decision.Ballot)}"
        );
    }

    /// <summary>Checks that every slot that a replica considers chosen holds the chosen value.</summary>
    public void Holds(MultiPaxosState s)
    {
        for (long slot = s.Log.First; slot <= s.Chosen; slot++)
            if (s.Log.TryTermOf(slot, out ulong stamp))
                Agrees(slot, stamp, "StateMachineSafety", s.Self);
    }

    // ---- Messages

    /// <summary>Checks that everything an outgoing message claims would survive a crash.</summary>
    public void OnSend(ReplicaId from, ulong directory, ProtocolMessage message)
    {
        switch (message)
        {
            case Prepare m:
                Invariant.That(
                    witness.DurablePromise(from).Term >= m.Ballot.Term,
                    "PromiseDurable",
                    $"{from} asks for {m.Ballot}, its own promise is {Ballot.Of(witness.DurablePromise(from).Term)}"
                ); // paxos.md §2.2
                break;
            case Promised m:
                Invariant.That(
                    witness.DurablePromise(from).Term >= m.Ballot.Term,
                    "PromiseDurable",
                    $"{from} promises {m.Ballot}; durable is {Ballot.Of(witness.DurablePromise(from).Term)}"
                ); // bug 1
                foreach (var run in m.Runs)
                    Holds(from, directory, run.Last, run.Ballot);
                break;
            case Accepted { UpTo: > 0 } m:
                Accepted(from, directory, m.UpTo, m.Ballot.Term);
                break;
            case Installed { UpTo: > 0 } m:
                Accepted(from, directory, m.UpTo, m.Ballot.Term);
                break;
        }
    }

    private void Holds(ReplicaId from, ulong directory, long slot, ulong ballot)
    {
        var log = witness.DurableLog(from, directory);
        Invariant.That(
            log is not null && (log.BeginIndex >= slot || (log.TryTermOf(slot, out ulong stamp) && stamp >= ballot)),
            "PromiseDurable",
            $"{from} reports ({slot}, {Ballot.Of(ballot)}), its durable log ends at {log?.Last}"
        );
    }

    /// <summary>Checks that the acknowledged slots are durable and hold this ballot's value or the chosen one.</summary>
    private void Accepted(ReplicaId from, ulong directory, long upTo, ulong ballot)
    {
        var log = witness.DurableLog(from, directory);
        Invariant.That(log is not null && log.Last >= upTo, "VoteDurable", $"{from} accepted up to {upTo}, durable is {log?.Last}"); // bug 21
        for (long slot = upTo; slot > Math.Max(log!.BeginIndex, upTo - 8); slot--)
            if (log.TryTermOf(slot, out ulong stamp) && stamp != ballot)
                Agrees(slot, stamp, "VoteDurable", from);
    }

    /// <summary>Checks that the value with this slot and stamp is the chosen one.</summary>
    private void Agrees(long slot, ulong stamp, string promise, ReplicaId who)
    {
        var decision = DecisionAt(slot);
        bool same = decision.Ballot != 0 && Find(slot, stamp) is { } held && held.Value == decision.Value;
        Invariant.That(
            same,
            promise,
            $"{who} holds ({slot}, {Ballot.Of(stamp)}), which is not what was chosen in {Ballot.Of(decision.Ballot)}"
        );
    }

    /// <summary>
    /// Checks that a damaged vote was cleared only by an equal or higher vote or a snapshot, unless by an operator (storage.md §2.4).
    /// </summary>
    public static void OnDamageCleared(ReplicaId id, LogMap log, DamagedEntry entry) =>
        Invariant.That(
            log.BeginIndex >= entry.Index || (log.TryTermOf(entry.Index, out ulong stamp) && stamp >= entry.Term),
            "MarkTruth",
            $"{id} forgot that it lost its vote {entry}"
        );

    /// <summary>
    /// Checks an extension of the permission to serve: no higher ballot had a leader when the replica sent the proven timestamp
    /// (sessions.md §6.2). Both times are simulation times.
    /// </summary>
    public static void OnServePermitted(ReplicaId id, Ballot ballot, long sentAt, Ballot higher, long higherLedAt) =>
        Invariant.That(
            higher <= ballot || higherLedAt >= sentAt,
            "ServeProven",
            $"{id} serves by a proof of {ballot} for {sentAt}, while {higher} was led from {higherLedAt}"
        );

    /// <summary>
    /// Checks that no replica starts leading a higher ballot while another holds a lease (paxos.md §4.6.2). A late leader of a lower ballot
    /// is harmless, because it cannot get a value chosen.
    /// </summary>
    public static void Leased(MultiPaxosCore holder, Instant now, MultiPaxosState leader) =>
        Invariant.That(
            !holder.HoldsLeaseAt(now) || holder.State.Promised >= leader.Promised,
            "LeaseExclusion",
            $"{leader.Self} leads {leader.Promised} while {holder.State.Self} holds a lease in {holder.State.Promised}"
        );
}
