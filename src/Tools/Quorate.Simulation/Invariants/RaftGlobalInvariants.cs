using Quorate.Protocols.Quorums;
using Quorate.Protocols.Raft;

namespace Quorate.Simulation.Invariants;

/// <summary>Gives <see cref="RaftGlobalInvariants"/> access to the disks and logs of all replicas. The simulator implements it.</summary>
internal interface IRaftWitness
{
    /// <summary>Returns the log that would survive a crash in this member's directory, or null if the directory no longer exists.</summary>
    LogMap? DurableLog(ReplicaId id, ulong directory);

    /// <summary>Returns the promise that would survive a crash.</summary>
    Promise DurablePromise(ReplicaId id);

    /// <summary>Returns the log of this term's leader, or null if no replica currently leads the term.</summary>
    LogMap? LogOfLeader(ulong term);

    /// <summary>Returns whether the entry was durable at this replica and has since been marked as damaged.</summary>
    bool IsDamaged(ReplicaId id, long index);
}

/// <summary>
/// Checks the invariants of raft.md §19 that span replicas, using a history of all leaders, appended entries and decisions. The simulator
/// reports events, and a violation throws <see cref="InvariantException"/>.
/// </summary>
internal sealed class RaftGlobalInvariants(IRaftWitness witness)
{
    private readonly record struct Decided(ulong Term, ulong CommitTerm, EntryKind Kind, uint Checksum);

    private Dictionary<ulong, ReplicaId> _leaders = [];
    private AppendedEntries _appended = new();
    private long[] _delivered = new long[8]; // by replica
    private List<Decided> _decided = [];

    /// <summary>Copies the history, so that the explorer can continue each branch independently.</summary>
    public RaftGlobalInvariants Copy() =>
        new(witness)
        {
            _leaders = new(_leaders),
            _appended = _appended.Copy(),
            _delivered = [.. _delivered],
            _decided = [.. _decided],
            HighestTermLed = HighestTermLed,
        };

    /// <summary>
    /// Adds the history that can still affect an invariant: each term's leader and the committed entries. Member ids are mapped through
    /// <paramref name="names"/>.
    /// </summary>
    public void AddTo(ref Fingerprint print, ReadOnlySpan<byte> names)
    {
        for (ulong term = 1; term <= HighestTermLed; term++)
            print.Add(_leaders.TryGetValue(term, out var leader) ? (ulong)names[leader.Value] : 0);
        foreach (var d in _decided)
        {
            print.Add(d.Term);
            print.Add(d.CommitTerm);
            print.Add((ulong)d.Checksum);
        }
    }

    public bool HasLed(ulong term, ReplicaId id) => _leaders.TryGetValue(term, out var leader) && leader == id;

    /// <summary>Gets the highest index that any replica has delivered.</summary>
    public long DecidedLast => _decided.Count;

    /// <summary>Gets the highest term that has had a leader.</summary>
    public ulong HighestTermLed { get; private set; }

    /// <summary>Records that a replica leads a term, and checks its log. Returns true the first time that the term is reported.</summary>
    public bool Led(ReplicaId id, ulong term, LogMap log)
    {
        if (_leaders.TryGetValue(term, out var other))
        {
            Invariant.That(other == id, "ElectionSafety", $"{other} and {id} lead term {term}"); // P Figure 3
            return false;
        }
        _leaders.Add(term, id);
        HighestTermLed = Math.Max(HighestTermLed, term);
        for (long i = log.First; i <= _decided.Count; i++)
        {
            var d = _decided[(int)i - 1];
            if (d.CommitTerm < term)
                Invariant.That(
                    log.Matches(i, d.Term),
                    "LeaderCompleteness",
                    $"{id} leads term {term} without entry ({i}, {d.Term}), committed in term {d.CommitTerm}"
                ); // P §5.4.3
        }
        return true;
    }

    /// <summary>Records a leader, and also checks that it was elected by durable votes.</summary>
    public bool Led(RaftState leader)
    {
        if (!Led(leader.Self, leader.Term, leader.Log))
            return false;
        Elected(leader);
        return true;
    }

    /// <summary>Checks that a quorum of the leader's configuration durably voted for it or is now in a higher term (P §5.2).</summary>
    private void Elected(RaftState leader)
    {
        int voters = 0,
            votes = 0;
        foreach (var m in leader.Configuration.Members)
        {
            if (!m.Voter)
                continue;
            voters++;
            var promise = witness.DurablePromise(m.Id);
            bool lost = witness.DurableLog(m.Id, m.Directory) is null;
            if (lost || promise.Term > leader.Term || (promise.Term == leader.Term && promise.Vote == leader.Self.Value))
                votes++;
        }
        Invariant.That(
            votes >= Majorities.Of(voters),
            "ElectionSafety",
            $"{leader.Self} leads term {leader.Term} by {votes} votes of {voters}"
        );
    }

    /// <summary>Records an entry written to a replica's journal after an entry of term <paramref name="prevTerm"/>.</summary>
    public void Appended(long index, ulong term, ulong prevTerm, EntryKind kind, uint checksum)
    {
        bool matches = _appended.Add(index, term, prevTerm, kind, checksum);
        Invariant.That(matches, "LogMatching", $"two entries ({index}, {term})"); // P §5.3; by induction on the previous entry
    }

    /// <summary>Checks that a replica's active configuration is the last one in its log (P §6; raft.md, bug 46).</summary>
    public void Ruled(RaftState s)
    {
        for (long i = Math.Max(s.Latest.Index, s.Log.BeginIndex) + 1; i <= s.Log.Last; i++)
            if (s.Log.TryTermOf(i, out ulong term))
                Invariant.That(
                    _appended.At(i, term).Kind != EntryKind.Configuration,
                    "ConfigIsLog",
                    $"{s.Self} is ruled by the configuration at {s.Latest.Index}, its log holds one at {i}"
                );
    }

    /// <summary>Records that a replica started from a snapshot at this index.</summary>
    public void Started(ReplicaId id, long index)
    {
        if (id.Value >= _delivered.Length)
            Array.Resize(ref _delivered, id.Value + 8);
        _delivered[id.Value] = index;
    }

    /// <summary>Records that a replica installed a snapshot, and checks that the snapshot is committed.</summary>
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

    /// <summary>Records and checks a delivery. The first replica to deliver an entry is the leader that committed it.</summary>
    public void Delivered(ReplicaId id, ulong currentTerm, long index, ulong term, EntryKind kind, uint checksum)
    {
        Invariant.That(index == _delivered[id.Value] + 1, "StateMachineSafety", $"{id} delivers {index} behind {_delivered[id.Value]}");
        _delivered[id.Value] = index;
        if (index == _decided.Count + 1)
            _decided.Add(new Decided(term, currentTerm, kind, checksum));
        var d = _decided[(int)index - 1];
        Invariant.That(
            d.Term == term && d.Kind == kind && d.Checksum == checksum,
            "StateMachineSafety",
            $"{id} delivers ({index}, {term}), decided was term {d.Term}"
        ); // P Figure 3
    }

    /// <summary>Checks that a majority durably holds the entry at the leader's commit index.</summary>
    public void Committed(RaftState leader)
    {
        long index = leader.Commit;
        leader.Log.TryTermOf(index, out ulong term);
        Check(leader.Configuration.Members);
        if (leader.Configuration.Outgoing.Length > 0)
            Check(leader.Configuration.Outgoing);

        void Check(ConfiguredMember[] members)
        {
            int voters = 0,
                holders = 0;
            foreach (var m in members)
            {
                if (!m.Voter)
                    continue;
                voters++;
                var log = witness.DurableLog(m.Id, m.Directory);
                // A lost directory held what it acknowledged, and never votes again.
                if (log is null || log.BeginIndex >= index || log.Matches(index, term) || witness.IsDamaged(m.Id, index))
                    holders++;
            }
            Invariant.That(
                holders >= Majorities.Of(voters),
                "QuorumDurable",
                $"{leader.Self} commits ({index}, {term}) held by {holders} of {voters}"
            );
        }
    }

    /// <summary>
    /// Checks a replica's current state: no other replica leads its term, its committed entries match the history (P Figure 3), and each
    /// entry still follows the one that it was appended after.
    /// </summary>
    public void Holds(RaftState s, long configurationIndex)
    {
        if (s.Role == Role.Leader)
            Invariant.That(HasLed(s.Term, s.Self), "ElectionSafety", $"{s.Self} leads term {s.Term} unseen");
        Invariant.That(
            configurationIndex <= s.Commit,
            "ConfigIsLog",
            $"{s.Self} applied a configuration at {configurationIndex}, commit {s.Commit}"
        );
        ulong before = s.Log.BeginTerm;
        foreach (var run in s.Log.Runs)
        {
            long last = Math.Min(s.Commit, _decided.Count);
            if (run.First <= last)
                Invariant.That(
                    _decided[(int)run.First - 1].Term == run.Term,
                    "StateMachineSafety",
                    $"{s.Self} holds ({run.First}, {run.Term}) as committed, decided was term {_decided[(int)run.First - 1].Term}"
                );
            var entry = _appended.At(run.First, run.Term);
            Invariant.That(
                entry.Term == run.Term && entry.PrevTerm == before,
                "LogMatching",
                $"{s.Self} holds ({run.First}, {run.Term}) behind term {before}, it was appended behind {entry.PrevTerm}"
            );
            before = run.Term;
        }
        long end = Math.Min(Math.Min(s.Commit, s.Log.Last), _decided.Count);
        if (end > s.Log.BeginIndex)
            Invariant.That(
                s.Log.Matches(end, _decided[(int)end - 1].Term),
                "StateMachineSafety",
                $"{s.Self} holds another entry than the decided one at {end}"
            );
    }

    /// <summary>Checks Log Matching: if two logs share an index and term, they are identical up to that index (P §5.3).</summary>
    public static void Match(RaftState a, RaftState b)
    {
        long from = Math.Max(a.Log.BeginIndex, b.Log.BeginIndex);
        bool same = false;
        // Terms change rarely, so walk backward and compare only where a term ends in either log.
        for (long at = Math.Min(a.Log.Last, b.Log.Last); at > from; )
        {
            a.Log.TryTermOf(at, out ulong mine);
            b.Log.TryTermOf(at, out ulong others);
            Invariant.That(
                !same || mine == others,
                "LogMatching",
                $"{a.Self} and {b.Self} agree above {at} and differ there: {mine} and {others}"
            );
            same |= mine == others;
            at = Math.Max(Math.Max(a.Log.FirstOfTermAt(at), b.Log.FirstOfTermAt(at)), from + 1) - 1;
        }
    }

    /// <summary>Checks that everything an outgoing message claims would survive a crash.</summary>
    public void OnSend(ReplicaId from, ulong directory, ReplicaId to, ProtocolMessage message)
    {
        switch (message)
        {
            case VoteReply { Granted: true } m:
                var promise = witness.DurablePromise(from);
                Invariant.That(
                    promise.Term > m.Term || (promise.Term == m.Term && promise.Vote == to.Value),
                    "VoteBeforeMessage",
                    $"{from} grants {to} term {m.Term}; durable is {promise}"
                ); // P Figure 2
                break;
            case RequestVote m:
                Invariant.That(
                    witness.DurableLog(from, directory) is { } claimed && claimed.Matches(m.LastIndex, m.LastTerm),
                    "ClaimedLogDurable",
                    $"{from} claims ({m.LastIndex}, {m.LastTerm})"
                ); // raft.md §4.5
                break;
            case LossAnswer m:
                Invariant.That(
                    witness.DurablePromise(from).Term >= m.Asked,
                    "LossAnswerDurable",
                    $"{from} answers {to} of term {m.Asked}; durable is {witness.DurablePromise(from)}"
                ); // storage.md §2.4
                break;
            case AppendReply { Match: > 0 } m:
                Acknowledged(from, directory, m.Term, m.Match);
                break;
            case InstallReply { Match: > 0 } m:
                Acknowledged(from, directory, m.Term, m.Match);
                break;
        }
    }

    private void Acknowledged(ReplicaId from, ulong directory, ulong term, long match)
    {
        var log = witness.DurableLog(from, directory);
        Invariant.That(log is not null && log.Last >= match, "AckDurable", $"{from} acknowledges {match}, durable is {log?.Last}"); // bug 2
        if (witness.LogOfLeader(term) is not { } leaders || match < log!.BeginIndex || match < leaders.BeginIndex)
            return;
        log.TryTermOf(match, out ulong own);
        Invariant.That(leaders.Matches(match, own), "AckDurable", $"{from} acknowledges ({match}, {own}), which is not its leader's"); // bug 6
    }

    /// <summary>Checks that a damaged entry cleared without an operator was either restored or never committed (storage.md §2.4).</summary>
    public void OnDamageCleared(ReplicaId id, LogMap log, DamagedEntry entry)
    {
        if (entry.Index > _decided.Count || _decided[(int)entry.Index - 1].Term != entry.Term)
            return;
        Invariant.That(
            log.BeginIndex >= entry.Index || log.Matches(entry.Index, entry.Term),
            "MarkTruth",
            $"{id} forgot that it lost {entry}, which is decided"
        );
    }

    /// <summary>
    /// Checks an extension of the permission to serve: no higher term had a leader when the replica sent the proven timestamp
    /// (sessions.md §6.2). Both times are simulation times.
    /// </summary>
    public static void OnServePermitted(ReplicaId id, ulong term, long sentAt, ulong higherTerm, long higherLedAt) =>
        Invariant.That(
            higherTerm <= term || higherLedAt >= sentAt,
            "ServeProven",
            $"{id} serves by a proof of term {term} for {sentAt}, while term {higherTerm} was led from {higherLedAt}"
        );
}
