using Quorate.Protocols.Quorums;
using Quorate.Protocols.Zab;

namespace Quorate.Simulation.Invariants;

/// <summary>Gives <see cref="ZabGlobalInvariants"/> access to the disks and logs of all members. The simulator implements it.</summary>
internal interface IZabWitness
{
    /// <summary>Returns the log that would survive a crash in this member's directory, or null if the directory no longer exists.</summary>
    LogMap? DurableLog(ReplicaId id, ulong directory);

    /// <summary>Returns the accepted epoch that would survive a crash.</summary>
    Promise DurablePromise(ReplicaId id);

    /// <summary>Returns the log of this epoch's leader, or null if no member currently leads the epoch.</summary>
    LogMap? LogOfLeader(ulong epoch);

    /// <summary>Returns whether the entry was durable at this replica and has since been marked as damaged.</summary>
    bool IsDamaged(ReplicaId id, long index);
}

/// <summary>
/// Checks the invariants of zab.md §2.4 that span members, using a history of all leaders, proposals and decisions. The simulator reports
/// events, and a violation throws <see cref="InvariantException"/>.
/// </summary>
internal sealed class ZabGlobalInvariants(IZabWitness witness)
{
    /// <summary>A committed entry, the epoch in which it was committed, and the zxid after it is applied.</summary>
    private readonly record struct Decided(ulong Epoch, ulong DecidedIn, EntryKind Kind, uint Checksum, ulong ZxidEpoch, long Counter);

    private Dictionary<ulong, ReplicaId> _leaders = [];
    private AppendedEntries _appended = new();
    private Dictionary<(long Index, ulong Epoch), long> _numbered = []; // the zxid counter that the leader assigned to each proposal
    private long[] _delivered = new long[8]; // by member
    private List<Decided> _decided = [];

    /// <summary>Copies the history, so that the explorer can continue each branch independently.</summary>
    public ZabGlobalInvariants Copy() =>
        new(witness)
        {
            _leaders = new(_leaders),
            _appended = _appended.Copy(),
            _numbered = new(_numbered),
            _delivered = [.. _delivered],
            _decided = [.. _decided],
            HighestEpochLed = HighestEpochLed,
        };

    /// <summary>Adds the history that can still affect an invariant: each epoch's leader and the committed entries.</summary>
    public void AddTo(ref Fingerprint print)
    {
        for (ulong epoch = 1; epoch <= HighestEpochLed; epoch++)
            print.Add(_leaders.TryGetValue(epoch, out var leader) ? (ulong)leader.Value : 0);
        foreach (var d in _decided)
        {
            print.Add(d.Epoch);
            print.Add(d.DecidedIn);
            print.Add((ulong)d.Checksum);
        }
    }

    public bool HasLed(ulong epoch, ReplicaId id) => _leaders.TryGetValue(epoch, out var leader) && leader == id;

    /// <summary>Gets the highest index that any replica has delivered.</summary>
    public long DecidedLast => _decided.Count;

    public ulong HighestEpochLed { get; private set; }

    // ---- Leading

    /// <summary>Records a leader after each of its steps. Returns true the first time that the epoch is reported.</summary>
    public bool Led(ZabState leader)
    {
        ulong epoch = leader.Accepted;
        if (_leaders.TryGetValue(epoch, out var other))
        {
            Invariant.That(other == leader.Self, "Z-LEADER-ONE", $"{other} and {leader.Self} lead epoch {epoch}"); // TLA-P Leadership1, 2
            return false;
        }
        _leaders.Add(epoch, leader.Self);
        HighestEpochLed = Math.Max(HighestEpochLed, epoch);
        CheckPromises(leader);
        for (long i = leader.Log.First; i <= _decided.Count; i++)
        {
            var d = _decided[(int)i - 1];
            if (d.DecidedIn < epoch)
                Invariant.That(
                    leader.Log.Matches(i, d.Epoch),
                    "Z-PRIMARY-INT",
                    $"{leader.Self} leads epoch {epoch} without entry ({i}, {d.Epoch}), decided in epoch {d.DecidedIn}"
                ); // DSN'11 §III
        }
        return true;
    }

    /// <summary>Checks that a quorum durably promised the leader its epoch, and that none of them had a more recent history.</summary>
    private void CheckPromises(ZabState leader)
    {
        var promised = new PromisedValues(witness, leader);
        Invariant.That(
            leader.Reached(QuorumPhase.Election, promised) >= 1,
            "Z-EPOCH-ONE",
            $"{leader.Self} leads epoch {leader.Accepted} without a quorum that promised it"
        ); // DSN'11, invariant 1
        leader.Log.TryTermOf(leader.EpochStart - 1, out ulong before);
        var history = new LogEnd(before, leader.EpochStart - 1);
        foreach (var m in leader.Configuration.Members)
        {
            if (
                !m.Voter
                || m.Id == leader.Self
                || leader.Learner(m.Id) is not { Promised: true }
                || witness.DurableLog(m.Id, m.Directory) is not { } log
            )
                continue;
            if (witness.DurablePromise(m.Id).Term != leader.Accepted)
                continue; // the member has since accepted another epoch
            Invariant.That(
                !history.IsBehind(new LogEnd(log.LastTerm, log.Last)),
                "Z-ELECT-BEST",
                $"{leader.Self} leads with a history to {history}, {m.Id} of its quorum has ({log.LastTerm}, {log.Last})"
            ); // Leader.waitForEpochAck
        }
    }

    /// <summary>Supplies 1 for each voter that durably promised this leader its epoch, or has since accepted a higher one.</summary>
    private readonly struct PromisedValues(IZabWitness witness, ZabState leader) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter)
        {
            // A lost directory may have promised, and never promises again.
            if (witness.DurableLog(voter.Id, voter.Directory) is null)
                return 1;
            var promise = witness.DurablePromise(voter.Id);
            return promise.Term > leader.Accepted || (promise.Term == leader.Accepted && promise.Vote == leader.Self.Value) ? 1 : 0;
        }
    }

    // ---- Writing

    /// <summary>Records an entry written to a member's journal after an entry of epoch <paramref name="prevEpoch"/>.</summary>
    public void Appended(long index, ulong epoch, ulong prevEpoch, EntryKind kind, uint checksum)
    {
        bool matches = _appended.Add(index, epoch, prevEpoch, kind, checksum);
        // By induction on the previous entry, an equal index and epoch imply an equal history.
        Invariant.That(matches, "Z-INTEGRITY", $"two entries ({index}, {epoch})");
        Invariant.That(
            (kind == EntryKind.TermOpened) == (prevEpoch != epoch),
            "Z-LOG-SHAPE",
            $"{kind} of epoch {epoch} behind epoch {prevEpoch} at {index}"
        ); // each epoch starts with exactly one opening
    }

    /// <summary>
    /// Records the zxids of proposed entries. <paramref name="counter"/> is the leader's counter after the last entry, and
    /// <paramref name="counts"/> indicates which entries consumed a zxid.
    /// </summary>
    public void Numbered(long first, ulong epoch, ReadOnlySpan<bool> counts, long counter)
    {
        for (int i = counts.Length - 1; i >= 0; i--)
        {
            _numbered[(first + i, epoch)] = counter;
            if (counts[i])
                counter--;
        }
    }

    // ---- Committing

    /// <summary>Records that a member started from a snapshot at this index.</summary>
    public void Started(ReplicaId id, long index)
    {
        if (id.Value >= _delivered.Length)
            Array.Resize(ref _delivered, id.Value + 8);
        _delivered[id.Value] = index;
    }

    /// <summary>Records that a member installed a snapshot, and checks that the snapshot is committed.</summary>
    public void Installed(ReplicaId id, in SnapshotIdentity snapshot)
    {
        Invariant.That(
            snapshot.Index <= _decided.Count && _decided[(int)snapshot.Index - 1].Epoch == snapshot.Term,
            "Z-SNAPSHOT",
            $"snapshot ({snapshot.Index}, {snapshot.Term}) is of no decided entry"
        );
        Invariant.That(
            snapshot.Index > _delivered[id.Value],
            "Z-PREFIX",
            $"{id} goes back from {_delivered[id.Value]} to {snapshot.Index}"
        );
        _delivered[id.Value] = snapshot.Index;
    }

    /// <summary>
    /// Records and checks a delivery. <paramref name="counts"/> indicates whether the entry consumes a zxid when it is applied. The first
    /// member to deliver an entry is the leader that committed it.
    /// </summary>
    public void Delivered(ReplicaId id, ulong accepted, long index, ulong epoch, EntryKind kind, uint checksum, bool counts)
    {
        Invariant.That(index == _delivered[id.Value] + 1, "Z-TOTAL", $"{id} delivers {index} behind {_delivered[id.Value]}");
        _delivered[id.Value] = index;
        if (index == _decided.Count + 1)
            _decided.Add(Number(index, new Decided(epoch, accepted, kind, checksum, 0, 0), counts));
        var d = _decided[(int)index - 1];
        Invariant.That(
            d.Epoch == epoch && d.Kind == kind && d.Checksum == checksum,
            "Z-PREFIX",
            $"{id} delivers ({index}, {epoch}), decided was epoch {d.Epoch}"
        ); // TLA-P PrefixConsistency
        if (index > 1)
            Invariant.That(
                epoch >= _decided[(int)index - 2].Epoch,
                "Z-GLOBAL-PO",
                $"{id} delivers epoch {epoch} behind {_decided[(int)index - 2].Epoch}"
            ); // DSN'11 §III
    }

    /// <summary>
    /// Computes an entry's zxid as the state machine does, and checks that it equals the one that the leader assigned (zab.md §9 H1).
    /// "Epoch opened" raises the epoch and resets the counter to 0, and each counted transaction adds 1 (sessions.md §3.3).
    /// </summary>
    private Decided Number(long index, Decided entry, bool counts)
    {
        var (epoch, counter) = index > 1 ? (_decided[(int)index - 2].ZxidEpoch, _decided[(int)index - 2].Counter) : (0UL, 0L);
        if (entry.Kind == EntryKind.TermOpened)
            (epoch, counter) = (Math.Max(entry.Epoch, epoch + 1), 0);
        if (counts)
            counter++;
        Invariant.That(
            epoch == entry.Epoch && (!_numbered.TryGetValue((index, entry.Epoch), out long given) || given == counter),
            "Z-ZXID",
            $"entry ({index}, {entry.Epoch}) is <{epoch},{counter}> for apply, and not for its leader"
        );
        return entry with { ZxidEpoch = epoch, Counter = counter };
    }

    /// <summary>
    /// Checks that the leader's commit index is not before its epoch's first entry, and that a quorum of the configuration at that index
    /// holds the entry.
    /// </summary>
    public void Committed(ZabState leader)
    {
        long index = leader.Commit;
        Invariant.That(
            index >= leader.EpochStart,
            "Z-COMMIT-QUORUM",
            $"{leader.Self} decides {index}, its epoch opened at {leader.EpochStart}"
        );
        leader.Log.TryTermOf(index, out ulong epoch);
        Invariant.That(
            QuorumSystem.Reached(leader.ConfigurationAsOf(index).Configuration, QuorumPhase.Write, new HolderValues(witness, index, epoch))
                >= 1,
            "Z-COMMIT-SAFE",
            $"{leader.Self} decides ({index}, {epoch}), which no quorum holds"
        );
    }

    /// <summary>Checks that a quorum of the previous configuration also holds a committed configuration entry (ATC'12).</summary>
    public void ConfigurationCommitted(ReplicaId leader, in ConfigurationAt before, long index, ulong epoch) =>
        Invariant.That(
            QuorumSystem.Reached(before.Configuration, QuorumPhase.Write, new HolderValues(witness, index, epoch)) >= 1,
            "Z-COMMIT-QUORUM",
            $"{leader} decides the configuration at {index} without a quorum of the one at {before.Index}"
        );

    private readonly struct HolderValues(IZabWitness witness, long index, ulong epoch, ReplicaId but = default) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter)
        {
            if (voter.Id == but)
                return 0;
            var log = witness.DurableLog(voter.Id, voter.Directory);
            return log is null || log.BeginIndex >= index || log.Matches(index, epoch) || witness.IsDamaged(voter.Id, index) ? 1 : 0; // a lost directory held what it acknowledged
        }
    }

    /// <summary>Checks that a member's latest configuration is the last one in its log.</summary>
    public void Ruled(ZabState s)
    {
        for (long i = Math.Max(s.Latest.Index, s.Log.BeginIndex) + 1; i <= s.Log.Last; i++)
            if (s.Log.TryTermOf(i, out ulong epoch))
                Invariant.That(
                    _appended.At(i, epoch).Kind != EntryKind.Configuration,
                    "Z-CONFIG-LOG",
                    $"{s.Self} is ruled by the configuration at {s.Latest.Index}, its log holds one at {i}"
                );
    }

    /// <summary>Checks that every entry that a member considers committed matches the history.</summary>
    public void Holds(ZabState s)
    {
        for (long i = s.Log.First; i <= Math.Min(s.Commit, _decided.Count); i++)
            Invariant.That(
                s.Log.Matches(i, _decided[(int)i - 1].Epoch),
                "Z-PREFIX",
                $"{s.Self} has another entry at {i} than the one of epoch {_decided[(int)i - 1].Epoch}, which is decided"
            );
    }

    // ---- Messages

    /// <summary>Checks that everything an outgoing message claims would survive a crash.</summary>
    public void OnSend(ReplicaId from, ulong directory, ReplicaId to, ProtocolMessage message)
    {
        switch (message)
        {
            case NewEpoch m:
                Invariant.That(
                    witness.DurablePromise(from).Term >= m.Epoch,
                    "Z-FOLLOW-ONE",
                    $"{from} names epoch {m.Epoch}; durable is {witness.DurablePromise(from)}"
                ); // L2
                break;
            case AckEpoch m:
                var promise = witness.DurablePromise(from);
                bool kept =
                    promise.Term > m.Epoch || (promise.Term == m.Epoch && (m.Answer != EpochAnswer.Promised || promise.Vote == to.Value));
                Invariant.That(kept, "Z-EPOCH-ONE", $"{from} promises {to} epoch {m.Epoch}; durable is {promise}"); // F3
                break;
            case LossAnswer m:
                Invariant.That(
                    witness.DurablePromise(from).Term >= m.Asked,
                    "Z-MARK",
                    $"{from} answers {to} of epoch {m.Asked}; durable is {witness.DurablePromise(from)}"
                ); // storage.md §2.4
                break;
            case Ack { Match: > 0 } m:
                Acknowledged(from, directory, m);
                break;
        }
    }

    /// <summary>Checks that the entries covered by ACK or ACK-LD are durable and match the leader's (F7, F9).</summary>
    private void Acknowledged(ReplicaId from, ulong directory, Ack m)
    {
        var log = witness.DurableLog(from, directory);
        Invariant.That(log is not null && log.Last >= m.Match, "Z-ACK-DURABLE", $"{from} acknowledges {m.Match}, durable is {log?.Last}"); // ZOOKEEPER-3911, 4646
        if (witness.LogOfLeader(m.Epoch) is not { } leaders || m.Match < log!.BeginIndex || m.Match < leaders.BeginIndex)
            return;
        log.TryTermOf(m.Match, out ulong own);
        Invariant.That(leaders.Matches(m.Match, own), "Z-SYNC-EQUAL", $"{from} acknowledges ({m.Match}, {own}), which is not its leader's"); // ZOOKEEPER-1154
    }

    /// <summary>
    /// Checks that a damaged entry cleared without an operator was restored, was never committed, or was committed later by a quorum of
    /// other members (storage.md §2.4).
    /// </summary>
    public void OnDamageCleared(ZabState s, DamagedEntry entry)
    {
        if (
            entry.Index > _decided.Count
            || _decided[(int)entry.Index - 1].Epoch != entry.Term
            || s.Log.BeginIndex >= entry.Index
            || s.Log.Matches(entry.Index, entry.Term)
        )
            return;
        var others = new HolderValues(witness, entry.Index, entry.Term, s.Self);
        Invariant.That(
            QuorumSystem.Reached(s.ConfigurationAsOf(entry.Index).Configuration, QuorumPhase.Write, others) >= 1,
            "Z-MARK",
            $"{s.Self} forgot that it lost {entry}, which is decided, and no quorum of others holds it"
        );
    }

    /// <summary>
    /// Checks an extension of the permission to serve: no higher epoch had a leader when the member sent the proven timestamp
    /// (sessions.md §6.2, zab.md §9 H4). Both times are simulation times.
    /// </summary>
    public static void OnServePermitted(ReplicaId id, ulong epoch, long sentAt, ulong higherEpoch, long higherLedAt) =>
        Invariant.That(
            higherEpoch <= epoch || higherLedAt >= sentAt,
            "Z-SERVE-PROVEN",
            $"{id} serves by a proof of epoch {epoch} for {sentAt}, while epoch {higherEpoch} was led from {higherLedAt}"
        );
}
