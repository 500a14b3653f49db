using Quorate.Protocols.Quorums;
using Quorate.Protocols.Totem;

namespace Quorate.Simulation.Invariants;

/// <summary>Gives <see cref="TotemGlobalInvariants"/> access to the durable state of simulated replicas.</summary>
internal interface ITotemWitness
{
    /// <summary>Returns the log that would survive a crash now, or null if the directory no longer exists.</summary>
    LogMap? DurableLog(ReplicaId id, ulong directory);

    /// <summary>Returns the promise that would survive a crash now.</summary>
    Promise DurablePromise(ReplicaId id);

    /// <summary>Returns whether an entry was durable at a member and has since been found damaged.</summary>
    bool IsDamaged(ReplicaId id, long index);
}

/// <summary>
/// Checks the global invariants against a history of all epochs and all appended and decided entries. A violation throws
/// <see cref="InvariantException"/>.
/// </summary>
internal sealed class TotemGlobalInvariants(ITotemWitness witness)
{
    private readonly record struct Decided(ulong Term, ulong Epoch);

    private SortedDictionary<ulong, (RingId Ring, EpochPlan Plan, ReplicaId First)> _epochs = [];
    private AppendedEntries _appended = new();
    private List<Decided> _decided = [];
    private long[] _delivered = new long[8]; // the last delivered index of each replica

    /// <summary>Copies the history, for simulations that branch.</summary>
    public TotemGlobalInvariants Copy() =>
        new(witness)
        {
            _epochs = new(_epochs),
            _appended = _appended.Copy(),
            _decided = [.. _decided],
            _delivered = [.. _delivered],
            DecidedEpoch = DecidedEpoch,
        };

    /// <summary>Adds the history that affects later checks: the initial log of each epoch and the decided entries.</summary>
    public void AddTo(ref Fingerprint print)
    {
        foreach (var (epoch, (_, plan, _)) in _epochs)
        {
            print.Add(epoch);
            print.Add(plan.Claim.Term);
            print.Add(plan.Claim.Last);
            print.Add((ulong)plan.Best.Value);
        }
        foreach (var d in _decided)
        {
            print.Add(d.Term);
            print.Add(d.Epoch);
        }
    }

    /// <summary>The highest index that any replica has known to be decided.</summary>
    public long DecidedLast => _decided.Count;

    /// <summary>The newest epoch in which anything was decided.</summary>
    public ulong DecidedEpoch { get; private set; }

    /// <summary>
    /// Checks a planned epoch: its number belongs to one ring, and its initial log is the same on all replicas and contains every earlier
    /// decision (totem.md, "Why it is safe").
    /// </summary>
    public void Planned(ReplicaId id, RingId ring, EpochPlan plan, LogMap? bestLog)
    {
        if (!_epochs.TryAdd(ring.Number, (ring, plan, id)))
        {
            var (other, same, first) = _epochs[ring.Number];
            Invariant.That(
                other == ring && same.Claim == plan.Claim && same.Best == plan.Best,
                "OneLogPerEpoch",
                $"epoch {ring.Number}: {id} begins with {plan.Claim} of {plan.Best} on {ring}, {first} with {same.Claim} of {same.Best} on {other}"
            );
        }
        if (bestLog is null)
            return;
        for (long i = Math.Max(bestLog.First, 1); i <= _decided.Count; i++)
        {
            var d = _decided[(int)i - 1];
            if (d.Epoch < ring.Number)
                Invariant.That(
                    bestLog.Matches(i, d.Term),
                    "DecidedLogsArePrefixes",
                    $"epoch {ring.Number} begins without entry ({i}, {d.Term}), decided in {d.Epoch}"
                ); // totem.md §10 P8
        }
    }

    /// <summary>Records an entry passed to a replica's journal after one of term <paramref name="prevTerm"/>.</summary>
    public void Appended(long index, ulong term, ulong prevTerm, EntryKind kind, uint checksum)
    {
        bool matches = _appended.Add(index, term, prevTerm, kind, checksum);
        Invariant.That(matches, "LogMatching", $"two entries ({index}, {term})"); // by induction on the previous entry
    }

    /// <summary>Records that a replica started from a snapshot at the given index.</summary>
    public void Started(ReplicaId id, long index)
    {
        if (id.Value >= _delivered.Length)
            Array.Resize(ref _delivered, id.Value + 8);
        _delivered[id.Value] = index;
    }

    /// <summary>Checks a snapshot that replaced a replica's state.</summary>
    public void Installed(ReplicaId id, in SnapshotIdentity snapshot)
    {
        Invariant.That(
            snapshot.Index <= _decided.Count && _decided[(int)snapshot.Index - 1].Term == snapshot.Term,
            "SnapshotSound",
            $"snapshot ({snapshot.Index}, {snapshot.Term}) is of no decided entry"
        );
        Invariant.That(
            snapshot.Index > _delivered[id.Value],
            "StateMachineSafety",
            $"{id} goes back from {_delivered[id.Value]} to {snapshot.Index}"
        );
        _delivered[id.Value] = snapshot.Index;
    }

    /// <summary>Checks a replica's newly committed entries. At its first commit, an entry must be durable at a quorum.</summary>
    public void Committed(TotemState s, long from)
    {
        for (long i = Math.Max(from, s.Log.BeginIndex) + 1; i <= s.Commit; i++)
        {
            s.Log.TryTermOf(i, out ulong term);
            if (i == _decided.Count + 1)
            {
                _decided.Add(new Decided(term, s.CommittedIn));
                DecidedEpoch = Math.Max(DecidedEpoch, s.CommittedIn);
                Held(s.Self, s.CommittedIn, i, term);
            }
            Invariant.That(
                _decided[(int)i - 1].Term == term,
                "StateMachineSafety",
                $"{s.Self} commits ({i}, {term}), decided was term {_decided[(int)i - 1].Term}"
            );
        }
    }

    /// <summary>Checks an entry that a replica applies.</summary>
    public void Delivered(ReplicaId id, long index, ulong term, EntryKind kind, uint checksum)
    {
        Invariant.That(index == _delivered[id.Value] + 1, "StateMachineSafety", $"{id} delivers {index} behind {_delivered[id.Value]}");
        _delivered[id.Value] = index;
        Invariant.That(
            index <= _decided.Count && _decided[(int)index - 1].Term == term,
            "StateMachineSafety",
            $"{id} delivers ({index}, {term}), which no member knew to be decided"
        );
        var entry = _appended.At(index, term);
        Invariant.That(
            entry.Kind == kind && entry.Checksum == checksum,
            "StateMachineSafety",
            $"{id} delivers another ({index}, {term}) than was appended"
        );
    }

    private void Held(ReplicaId id, ulong epoch, long index, ulong term)
    {
        Invariant.That(
            _epochs.TryGetValue(epoch, out var known),
            "NoDeliverOutsideActiveEpoch",
            $"{id} delivers {index} in epoch {epoch}, which no member planned"
        );
        var holds = new DurableHolders(witness, index, term);
        Invariant.That(
            QuorumSystem.Reached(known.Plan.Configuration, QuorumPhase.Write, holds) >= 1,
            "DecidedIsDurableAtMajority",
            $"{id} delivers ({index}, {term}) in epoch {epoch}, and no quorum holds it"
        );
    }

    private readonly struct DurableHolders(ITotemWitness witness, long index, ulong term) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter)
        {
            var log = witness.DurableLog(voter.Id, voter.Directory);
            // A lost directory is assumed to have held what it reported, and never counts again.
            return log is null || log.BeginIndex >= index || log.Matches(index, term) || witness.IsDamaged(voter.Id, index) ? 1 : 0;
        }
    }

    /// <summary>Checks that the claims of an outgoing message would survive a crash now.</summary>
    public void OnSend(ReplicaId from, ulong directory, ProtocolMessage message)
    {
        switch (message)
        {
            case Held { Mark: > 0 } m:
                Claims(from, directory, m.Ring.Number, m.Mark);
                break;
            case Regular { Content: RingContent.LogWord } m
                when m.Origin == from && LogReport.Decode(m.Entries[0].Payload.Span) is { } word:
                Invariant.That(
                    witness.DurablePromise(from).Term >= m.Ring.Number,
                    "RingSeqGrowsAndIsDurable",
                    $"{from} reports on ring {m.Ring.Number}, durable is {witness.DurablePromise(from).Term}"
                ); // totem.md §9, race 4
                Invariant.That(
                    !word.IsIntact
                        || witness.DurableLog(from, directory) is { } log
                            && (log.LastTerm > word.Claim.Term || log.Last >= word.Claim.Last),
                    "ClaimedLogDurable",
                    $"{from} claims {word.Claim}"
                );
                break;
        }
    }

    private void Claims(ReplicaId from, ulong directory, ulong epoch, long held)
    {
        var log = witness.DurableLog(from, directory);
        Invariant.That(
            log is not null && log.Last >= held && log.LastTerm >= epoch,
            "DurableAruNotAboveDurable",
            $"{from} reports {held} in epoch {epoch}, but its durable log ends at ({log?.Last}, {log?.LastTerm})"
        ); // P2, race 22
    }

    /// <summary>Checks that a replica's log matches the history and that its committed entries are the decided ones.</summary>
    public void Holds(TotemState s)
    {
        ulong before = s.Log.BeginTerm;
        foreach (var run in s.Log.Runs)
        {
            var entry = _appended.At(run.First, run.Term);
            Invariant.That(
                entry.Term == run.Term && entry.PrevTerm == before,
                "LogMatching",
                $"{s.Self} holds ({run.First}, {run.Term}) behind term {before}, it was appended behind {entry.PrevTerm}"
            );
            before = run.Term;
        }
        long end = Math.Min(s.Commit, _decided.Count);
        if (end > s.Log.BeginIndex)
            Invariant.That(
                s.Log.Matches(end, _decided[(int)end - 1].Term),
                "StateMachineSafety",
                $"{s.Self} holds another entry than the decided one at {end}"
            );
    }

    /// <summary>
    /// Checks an extended permission to serve: no newer epoch had decided anything when the echoed message was sent (sessions.md §6.2).
    /// Both times are in simulation time.
    /// </summary>
    public static void Permitted(ReplicaId id, ulong epoch, long sentAt, ulong newerEpoch, long newerAt) =>
        Invariant.That(
            newerEpoch <= epoch || newerAt >= sentAt,
            "ServeProven",
            $"{id} serves by a proof of epoch {epoch} for {sentAt}, while epoch {newerEpoch} decided from {newerAt}"
        );
}
