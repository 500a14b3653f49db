using Quorate.Protocols.PrimaryBackup;

namespace Quorate.Simulation.Invariants;

/// <summary>
/// Gives <see cref="PrimaryBackupGlobalInvariants"/> access to the disks and logs of all replicas. The simulator implements it.
/// </summary>
internal interface IPrimaryBackupWitness
{
    /// <summary>Returns the log that would survive a crash in this member's directory, or null if the directory no longer exists.</summary>
    LogMap? DurableLog(ReplicaId id, ulong directory);

    /// <summary>Returns the log of this term's primary, or null if the term currently has none.</summary>
    LogMap? LogOfPrimary(ulong term);
}

/// <summary>
/// Checks the invariants of primary-backup.md §11 that span the replicas and the view, using a history of all appended and committed
/// entries. The simulator reports events, and a violation throws <see cref="InvariantException"/>.
/// </summary>
internal sealed class PrimaryBackupGlobalInvariants(IPrimaryBackupWitness witness, View founded)
{
    private readonly record struct Decided(ulong Term, EntryKind Kind, uint Checksum);

    private SortedDictionary<ulong, ReplicaIncarnation> _primaries = [];
    private AppendedEntries _appended = new();
    private SortedDictionary<byte, long> _delivered = [];
    private List<Decided> _decided = [];

    /// <summary>Gets the latest view.</summary>
    public View Row { get; private set; } = founded;

    /// <summary>Gets the highest index that any replica has delivered.</summary>
    public long DecidedLast => _decided.Count;

    /// <summary>Gets the number of delivered entries that the group has lost (PB15). It is 0 unless losses are allowed.</summary>
    public long Lost { get; private set; }

    private bool MayLose => Row.Mode == ReplicationMode.Async || Row.Losses > 0;

    /// <summary>Copies the history, so that the explorer can continue each branch independently.</summary>
    public PrimaryBackupGlobalInvariants Copy(IPrimaryBackupWitness witness) =>
        new(witness, Row)
        {
            _primaries = new(_primaries),
            _appended = _appended.Copy(),
            _delivered = new(_delivered),
            _decided = [.. _decided],
            Lost = Lost,
        };

    /// <summary>Adds the history that can still affect an invariant: the view and the committed entries.</summary>
    public void AddTo(ref Fingerprint print)
    {
        print.Add(Row.Encode().Span);
        foreach (var d in _decided)
        {
            print.Add(d.Term);
            print.Add((ulong)d.Checksum);
        }
    }

    // ---- Views

    /// <summary>Checks a new view: versions are consecutive, terms never decrease, and a new primary is in sync (PB2, PB3, PB9).</summary>
    public void Ruled(View row)
    {
        var before = Row;
        if (row.Version == before.Version)
        {
            Invariant.That(row.Equals(before), "ViewsAreOrdered", $"two rows of one version: {before}; {row}");
            return;
        }
        Invariant.That(row.Version == before.Version + 1 && row.Term >= before.Term, "ViewsAreOrdered", $"{row} behind {before}");
        bool lost = row.Losses > before.Losses;
        if (row.Primary != before.Primary && !row.Primary.IsNone && !lost)
        {
            Invariant.That(row.Term > before.Term, "OnePrimaryPerTerm", $"{row.Primary} follows {before.Primary} in term {row.Term}");
            Invariant.That(row.IsInSync(row.Primary), "ElectFromInSync", $"{row}");
        }
        Row = row;
        if (!lost)
            HoldCommitted("the row is " + row);
    }

    /// <summary>
    /// Checks that every replica that could take over durably holds the committed entries (PB3). A lost directory is skipped, because it
    /// never returns.
    /// </summary>
    private void HoldCommitted(string when)
    {
        if (_decided.Count == 0 || MayLose)
            return;
        foreach (var incarnation in Row.InSync.Concat(Row.Eligible))
        {
            long last = _decided.Count;
            if (witness.DurableLog(incarnation.Id, incarnation.Directory) is not { } log || log.BeginIndex >= last)
                continue;
            Invariant.That(
                log.Matches(last, _decided[^1].Term),
                "InSyncHasCommitted",
                $"{incarnation} holds {log.Last} of term {log.LastTerm}; ({last}, {_decided[^1].Term}) is committed; {when}"
            );
        }
    }

    // ---- Logs

    /// <summary>Records an append by a primary, and checks that only one incarnation appends in each term (PB1).</summary>
    public void Orders(ReplicaIncarnation incarnation, ulong term)
    {
        if (!_primaries.TryGetValue(term, out var other))
            _primaries.Add(term, incarnation);
        else
            Invariant.That(other == incarnation, "OnePrimaryPerTerm", $"{other} and {incarnation} order in term {term}");
    }

    /// <summary>
    /// Records an entry written to a replica's journal after an entry of term <paramref name="prevTerm"/>. PB4 follows by induction on the
    /// previous entry.
    /// </summary>
    public void Appended(long index, ulong term, ulong prevTerm, EntryKind kind, uint checksum) =>
        Invariant.That(_appended.Add(index, term, prevTerm, kind, checksum), "LogMatching", $"two entries ({index}, {term})");

    // ---- Deliveries

    /// <summary>Records that a replica started from a snapshot at this index.</summary>
    public void Started(ReplicaId id, long index) => _delivered[id.Value] = index;

    /// <summary>Records that a replica installed a snapshot, and checks that the snapshot is committed.</summary>
    public void Installed(ReplicaId id, in SnapshotIdentity snapshot)
    {
        Invariant.That(
            snapshot.Index <= _decided.Count && _decided[(int)snapshot.Index - 1].Term == snapshot.Term,
            "SnapshotSound",
            $"snapshot ({snapshot.Index}, {snapshot.Term}) is of no decided entry"
        );
        _delivered[id.Value] = snapshot.Index;
    }

    /// <summary>
    /// Checks that all replicas deliver the same entries in order (PB6). The first to deliver an entry is the primary that committed it,
    /// and by then every replica that could take over must hold it (PB3).
    /// </summary>
    public void Delivered(ReplicaId id, long index, ulong term, EntryKind kind, uint checksum)
    {
        Invariant.That(
            index == _delivered.GetValueOrDefault(id.Value) + 1,
            "SameDeliveries",
            $"{id} delivers {index} behind {_delivered.GetValueOrDefault(id.Value)}"
        );
        _delivered[id.Value] = index;
        if (MayLose && index <= _decided.Count && term > _decided[(int)index - 1].Term)
        {
            Lost += _decided.Count - index + 1;
            _decided.RemoveRange((int)index - 1, _decided.Count - (int)index + 1);
        }
        if (index == _decided.Count + 1)
        {
            _decided.Add(new Decided(term, kind, checksum));
            HoldCommitted($"{id} delivers it");
        }
        var d = _decided[(int)index - 1];
        Invariant.That(
            d == new Decided(term, kind, checksum),
            "SameDeliveries",
            $"{id} delivers ({index}, {term}), decided was term {d.Term}"
        );
    }

    /// <summary>Checks that a primary whose term is open has every committed entry (PB5).</summary>
    public void Opened(PrimaryBackupState primary)
    {
        if (primary.MayLose || _decided.Count == 0 || primary.Log.BeginIndex >= _decided.Count)
            return;
        bool holds = primary.Log.Matches(_decided.Count, _decided[^1].Term) || primary.Term < Row.Term;
        Invariant.That(
            holds,
            "CommittedStays",
            $"{primary.Self} opens term {primary.Term} without ({_decided.Count}, {_decided[^1].Term})"
        );
    }

    // ---- Messages and leases

    /// <summary>Checks that the entries covered by an outgoing acknowledgment are durable and match the primary's (PB13).</summary>
    public void OnSend(ReplicaId from, ulong directory, ProtocolMessage message)
    {
        if (message is not AppendReply { Result: AppendResult.Holds, Match: > 0 } m)
            return;
        var log = witness.DurableLog(from, directory);
        Invariant.That(log is not null && log.Last >= m.Match, "AckIsDurable", $"{from} acknowledges {m.Match}, durable is {log?.Last}");
        if (witness.LogOfPrimary(m.Term) is not { } primaryLog || m.Match < log!.BeginIndex || m.Match < primaryLog.BeginIndex)
            return;
        log.TryTermOf(m.Match, out ulong own);
        Invariant.That(
            primaryLog.Matches(m.Match, own),
            "AckIsDurable",
            $"{from} acknowledges ({m.Match}, {own}), which is not its primary's"
        );
    }

    /// <summary>Checks that no primary of an older term holds a lease at the simulation time when a newer primary answers (PB12).</summary>
    public static void Answers(PrimaryBackupState by, PrimaryBackupCore other, long othersNow)
    {
        var s = other.State;
        if (!s.IsPrimary || s.Term >= by.Term || s.Log.Last < s.TermStart)
            return;
        Invariant.That(
            !other.HoldsLeaseAt(othersNow),
            "LeasesAreDisjoint",
            $"{by.Self} answers in term {by.Term} while {s.Self} holds its lease of term {s.Term}"
        );
    }

    /// <summary>
    /// Checks an extension of the permission to serve: no primary of a higher term had answered when the replica sent the proven timestamp
    /// (sessions.md §6.2). Both times are simulation times.
    /// </summary>
    public static void OnServePermitted(ReplicaId id, ulong term, long sentAt, ulong higherTerm, long higherAt) =>
        Invariant.That(
            higherTerm <= term || higherAt >= sentAt,
            "ServeProven",
            $"{id} serves by a proof of term {term} for {sentAt}, while term {higherTerm} answered from {higherAt}"
        );
}
