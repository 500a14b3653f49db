using Quorate.Protocols.Pbft;

namespace Quorate.Simulation.Invariants;

/// <summary>Gives <see cref="PbftGlobalInvariants"/> access to the durable state of simulated replicas.</summary>
internal interface IPbftWitness
{
    /// <summary>
    /// Returns the promise that would survive a crash now. The next two methods do so for the log and for all records, including deleted
    /// ones.
    /// </summary>
    Promise DurablePromise(Signer signer);
    long DurableLast(Signer signer);
    bool HasDurable(Signer signer, PbftFact fact);
}

/// <summary>Kinds of <see cref="PbftFact"/>.</summary>
internal enum PbftFactKind : byte
{
    Assigned,
    Prepared,
    Opened,
    Reached,
}

/// <summary>A fact that a durable record establishes, in a form that the simulator can look up.</summary>
internal readonly record struct PbftFact(PbftFactKind Kind, ulong View, long Slot, Digest Digest)
{
    /// <summary>Returns the facts that a record establishes.</summary>
    public static IEnumerable<PbftFact> Of(PbftRecord record) =>
        record switch
        {
            AssignedRecord r =>
            [
                new PbftFact(PbftFactKind.Assigned, r.Order.Statement.View.Packed, r.Order.Statement.Slot, r.Order.Statement.Digest),
            ],
            PreparedRecord r => [new PbftFact(PbftFactKind.Prepared, r.Certificate.View.Packed, r.Certificate.Slot, r.Certificate.Digest)],
            OpenedRecord r =>
            [
                new PbftFact(PbftFactKind.Opened, r.View.Statement.View.Packed, 0, default),
                .. r.View.Statement.Orders.Select(o => new PbftFact(
                    PbftFactKind.Assigned,
                    o.Statement.View.Packed,
                    o.Statement.Slot,
                    o.Statement.Digest
                )),
            ],
            ReachedRecord r => [new PbftFact(PbftFactKind.Reached, 0, r.State.Slot, r.State.State)],
            _ => [],
        };
}

/// <summary>
/// Checks the global invariants of pbft.md §13 against a history of everything that correct replicas sent, prepared and decided, including
/// before crashes. A violation throws <see cref="InvariantException"/>.
/// </summary>
/// <param name="witness">The source of the replicas' durable state.</param>
/// <param name="recordsVotes">False where replicas abstain after a restart (D3').</param>
internal sealed class PbftGlobalInvariants(IPbftWitness witness, bool recordsVotes = true)
{
    /// <summary>The correct replicas that hold a prepared certificate for one view.</summary>
    private readonly record struct Holder(ulong View, Digest Digest, SortedSet<Signer> Correct);

    private SortedDictionary<(Signer, StatementTag, ulong, long), Digest> _sent = [];
    private SortedDictionary<(ulong, long), Digest> _prepared = [];
    private SortedDictionary<long, List<Holder>> _holders = [];
    private SortedDictionary<long, (ulong View, Digest Digest)> _committed = [];
    private SortedDictionary<long, Digest> _decided = [];
    private SortedDictionary<long, StateAt> _states = [];

    /// <summary>Copies the history, for simulations that branch.</summary>
    public PbftGlobalInvariants Copy()
    {
        var copy = new PbftGlobalInvariants(witness, recordsVotes)
        {
            _sent = new(_sent),
            _prepared = new(_prepared),
            _holders = [],
            _committed = new(_committed),
            _decided = new(_decided),
            _states = new(_states),
        };
        foreach (var (slot, holders) in _holders)
            copy._holders.Add(slot, [.. holders.Select(h => h with { Correct = [.. h.Correct] })]);
        return copy;
    }

    /// <summary>Adds the history that affects later checks: sent votes, certificate holders and decisions.</summary>
    public void AddTo(ref Fingerprint print)
    {
        foreach (var ((signer, tag, view, slot), digest) in _sent)
        {
            print.Add(((ulong)signer.Id.Value << 8) | (ulong)tag);
            print.Add(view);
            print.Add(slot);
            digest.AddTo(ref print);
        }
        foreach (var (slot, holders) in _holders)
        foreach (var h in holders.OrderBy(h => h.View))
        {
            print.Add(slot);
            print.Add(h.View);
            foreach (var who in h.Correct)
                print.Add((ulong)who.Id.Value);
        }
        foreach (var (slot, digest) in _decided)
        {
            print.Add(slot);
            digest.AddTo(ref print);
        }
    }

    public long DecidedLast => _decided.Count == 0 ? 0 : _decided.Last().Key;

    /// <summary>Checks that a correct replica's message would survive a crash (D1 to D8) and contradicts no earlier one.</summary>
    public void OnSend(Signer from, ProtocolMessage message)
    {
        switch (message)
        {
            case Assignment m when m.Order.By == from:
                CheckVote(from, m.Order.Statement, false);
                break; // D2'
            case Signed<Prepare> m when m.By == from:
                CheckVote(from, m.Statement, recordsVotes);
                break;
            case Signed<Commit> m when m.By == from:
                CheckVote(from, m.Statement, false);
                Require(
                    from,
                    new PbftFact(PbftFactKind.Prepared, m.Statement.View.Packed, m.Statement.Slot, m.Statement.Digest),
                    "CommitSentOnlyIfPreparedDurable"
                ); // D4
                break;
            case Signed<Checkpoint> m when m.By == from:
                Require(
                    from,
                    new PbftFact(PbftFactKind.Reached, 0, m.Statement.State.Slot, m.Statement.State.State),
                    "CheckpointSentOnlyIfDurable"
                ); // D6
                Invariant.That(
                    witness.DurableLast(from) >= m.Statement.State.Slot,
                    "CheckpointSentOnlyIfDurable",
                    $"{from} vouches for {m.Statement.State.Slot}, its durable log ends at {witness.DurableLast(from)}"
                ); // §17 H5
                break;
            case Signed<ViewChange> m when m.By == from:
                RequireView(from, m.Statement.View);
                break;
            case Signed<NewView> m when m.By == from:
                Require(from, new PbftFact(PbftFactKind.Opened, m.Statement.View.Packed, 0, default), "NewViewSentOnlyIfDurable"); // D8
                break;
        }
    }

    /// <summary>
    /// Records that a replica holds a durable prepared certificate. The batch is committed once quorum - f correct replicas do (f + 1 of 3f
    /// + 1), because every later quorum of view changes includes one of them.
    /// </summary>
    public void HoldsPrepared(Signer who, PreparedCertificate certificate, Electorate electorate)
    {
        var (view, slot, digest) = (certificate.View.Packed, certificate.Slot, certificate.Digest);
        if (_prepared.TryAdd((view, slot), digest) is false)
            Invariant.That(
                _prepared[(view, slot)] == digest,
                "PreparedUnique",
                $"slot {slot}, view {certificate.View}: {_prepared[(view, slot)]} and {digest}"
            ); // C99 §4.2
        if (_committed.TryGetValue(slot, out var committed) && view >= committed.View)
            Invariant.That(
                committed.Digest == digest,
                "CommittedSurvives",
                $"slot {slot}: {committed.Digest} was committed in view {View.Unpack(committed.View)}, {digest} prepared in {certificate.View}"
            ); // C99 §4.5.1
        if (!_holders.TryGetValue(slot, out var holders))
            _holders.Add(slot, holders = []);
        int at = holders.FindIndex(h => h.View == view);
        if (at < 0)
        {
            at = holders.Count;
            holders.Add(new Holder(view, digest, []));
        }
        holders[at].Correct.Add(who);
        if (
            holders[at].Correct.Count < electorate.Quorum - electorate.WeakQuorum + 1
            || (_committed.TryGetValue(slot, out committed) && committed.View <= view)
        )
            return;
        _committed[slot] = (view, digest);
        foreach (var h in holders)
            if (h.View > view)
                Invariant.That(
                    h.Digest == digest,
                    "CommittedSurvives",
                    $"slot {slot}: {digest} is committed in view {certificate.View}, {h.Digest} prepared in {View.Unpack(h.View)}"
                );
    }

    /// <summary>Records a decision in a correct replica's log and checks agreement.</summary>
    public void Decided(Signer who, Decision decision)
    {
        if (_decided.TryAdd(decision.Slot, decision.Batch.Digest))
            return;
        Invariant.That(
            _decided[decision.Slot] == decision.Batch.Digest,
            "AgreementPerSlot",
            $"{who} decides {decision.Batch.Digest} in slot {decision.Slot}, {_decided[decision.Slot]} was decided"
        ); // C99 §4.5.1
    }

    /// <summary>Checks that correct replicas with undamaged state reach the same state at a checkpoint.</summary>
    public void Reached(Signer who, StateAt state)
    {
        if (_states.TryAdd(state.Slot, state))
            return;
        Invariant.That(_states[state.Slot] == state, "CheckpointDigestsEqual", $"{who} reaches another state at {state.Slot}"); // pbft.md §8.2
    }

    private void CheckVote(Signer from, SlotStatement statement, bool recorded)
    {
        var key = (from, statement.Tag, statement.View.Packed, statement.Slot);
        if (_sent.TryAdd(key, statement.Digest) is false)
            Invariant.That(
                _sent[key] == statement.Digest,
                "NoContradictoryVotes",
                $"{from} says {statement.Tag} for {_sent[key]} and {statement.Digest} in slot {statement.Slot}, view {statement.View}"
            ); // D2, D3
        RequireView(from, statement.View);
        var assigned = new PbftFact(PbftFactKind.Assigned, statement.View.Packed, statement.Slot, statement.Digest);
        if (recorded)
            Require(from, assigned, "PrepareSentOnlyIfPrePrepareDurable"); // D3
        var durable = witness.DurablePromise(from);
        Invariant.That(
            durable.Term > statement.View.Packed || durable is { Vote: 0, Extra: > 0 } || witness.HasDurable(from, assigned),
            "ViewOpenBeforeItsWord",
            $"{from} sends {statement.Tag} in view {statement.View}, which is not durably open"
        ); // D1, D2'
    }

    private void RequireView(Signer from, View view)
    {
        var durable = witness.DurablePromise(from);
        Invariant.That(
            durable.Term >= view.Packed,
            "ViewDurableBeforeItsWord",
            $"{from} sends in view {view}, but its durable view is {View.Unpack(durable.Term)}"
        ); // D1
    }

    private void Require(Signer from, PbftFact fact, string name) =>
        Invariant.That(witness.HasDurable(from, fact), name, $"{from}: {fact} is not durable");
}
