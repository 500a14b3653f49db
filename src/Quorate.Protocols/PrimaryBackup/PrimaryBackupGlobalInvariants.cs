namespace Quorate.Protocols.PrimaryBackup;

/// <summary>
/// Gives <see cref="PrimaryBackupGlobalInvariants"/> access to the disks and logs of all replicas. The simulator implements it.
/// </summary>
internal interface IPrimaryBackupWitness
{
    /// <summary>The log that a crash now would leave at (member, directory); null when that directory is no more.</summary>
    LogMap? DurableLog(ReplicaId id, ulong directory);

    /// <summary>The log of whoever orders in this term now; null for nobody.</summary>
    LogMap? LogOfPrimary(ulong term);
}

/// <summary>
/// Checks the invariants of primary-backup.md §11 that span the replicas and the view, using a history of all appended and committed
/// entries. The simulator reports events, and a violation throws <see cref="InvariantException"/>.
/// </summary>
internal sealed class PrimaryBackupGlobalInvariants(IPrimaryBackupWitness witness, View founded)
{
    private readonly record struct Written(ulong PrevTerm, EntryKind Kind, uint Checksum);

    private readonly record struct Decided(ulong Term, EntryKind Kind, uint Checksum);

    private SortedDictionary<ulong, ReplicaIncarnation> _primaries = [];
    private SortedDictionary<(long Index, ulong Term), Written> _appended = [];
    private SortedDictionary<byte, long> _delivered = [];
    private List<Decided> _decided = [];

    /// <summary>The newest row.</summary>
    public View Row { get; private set; } = founded;

    /// <summary>The highest index that was ever delivered anywhere.</summary>
    public long DecidedLast => _decided.Count;

    /// <summary>Entries that were delivered somewhere and that the group has no more (PB15); 0 where nothing may be lost.</summary>
    public long Lost { get; private set; }

    private bool MayLose => Row.Mode == ReplicationMode.Async || Row.Losses > 0;

    /// <summary>The same history, to go on by itself: for worlds that are explored in every direction.</summary>
    public PrimaryBackupGlobalInvariants Copy(IPrimaryBackupWitness witness) =>
        new(witness, Row)
        {
            _primaries = new(_primaries), _appended = new(_appended), _delivered = new(_delivered), _decided = [.. _decided], Lost = Lost,
        };

    /// <summary>What of the history can still break a promise.</summary>
    public void AddTo(ref Fingerprint print)
    {
        print.Add(Row.Encode().Span);
        foreach (var d in _decided)
        {
            print.Add(d.Term);
            print.Add((ulong)d.Checksum);
        }
    }

    // ---- The row

    /// <summary>
    /// The management group decided: versions have no gap, terms never fall, and who takes over lacks nothing (PB2, PB3, PB9).
    /// </summary>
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
        if (!lost) HoldCommitted("the row is " + row);
    }

    /// <summary>
    /// PB3: what is decided stands durably at each seat that could take over now. A directory that is gone held it, and never comes back.
    /// </summary>
    private void HoldCommitted(string when)
    {
        if (_decided.Count == 0 || MayLose) return;
        foreach (var incarnation in Row.InSync.Concat(Row.Eligible))
        {
            long last = _decided.Count;
            if (witness.DurableLog(incarnation.Id, incarnation.Directory) is not { } log || log.BeginIndex >= last) continue;
            Invariant.That(log.Matches(last, _decided[^1].Term), "InSyncHasCommitted",
                $"{incarnation} holds {log.Last} of term {log.LastTerm}; ({last}, {_decided[^1].Term}) is committed; {when}");
        }
    }

    // ---- Logs

    /// <summary>A primary's own append: one life for each term (PB1).</summary>
    public void Orders(ReplicaIncarnation incarnation, ulong term)
    {
        if (!_primaries.TryGetValue(term, out var other)) _primaries.Add(term, incarnation);
        else Invariant.That(other == incarnation, "OnePrimaryPerTerm", $"{other} and {incarnation} order in term {term}");
    }

    /// <summary>
    /// An entry was handed to a replica's journal, behind one of term <paramref name="prevTerm"/> (PB4; by induction over the entry
    /// before).
    /// </summary>
    public void Appended(long index, ulong term, ulong prevTerm, EntryKind kind, uint checksum)
    {
        var entry = new Written(prevTerm, kind, checksum);
        if (!_appended.TryGetValue((index, term), out var other)) _appended.Add((index, term), entry);
        else Invariant.That(other == entry, "LogMatching", $"two entries ({index}, {term})");
    }

    // ---- Deliveries

    /// <summary>A replica starts, its state as of this index (of its snapshot).</summary>
    public void Started(ReplicaId id, long index) => _delivered[id.Value] = index;

    /// <summary>A snapshot replaced a replica's state.</summary>
    public void Installed(ReplicaId id, in SnapshotIdentity snapshot)
    {
        Invariant.That(snapshot.Index <= _decided.Count
            && _decided[(int)snapshot.Index - 1].Term == snapshot.Term, "SnapshotSound",
            $"snapshot ({snapshot.Index}, {snapshot.Term}) is of no decided entry");
        _delivered[id.Value] = snapshot.Index;
    }

    /// <summary>
    /// PB6: everybody delivers the same, in order. The first to deliver is the primary that committed it, and then all that could take
    /// over hold it (PB3).
    /// </summary>
    public void Delivered(ReplicaId id, long index, ulong term, EntryKind kind, uint checksum)
    {
        Invariant.That(index == _delivered.GetValueOrDefault(id.Value) + 1, "SameDeliveries",
            $"{id} delivers {index} behind {_delivered.GetValueOrDefault(id.Value)}");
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
        Invariant.That(d == new Decided(term, kind, checksum), "SameDeliveries",
            $"{id} delivers ({index}, {term}), decided was term {d.Term}");
    }

    /// <summary>A primary whose term is open has everything that was ever decided (PB5).</summary>
    public void Opened(PrimaryBackupState primary)
    {
        if (primary.MayLose || _decided.Count == 0 || primary.Log.BeginIndex >= _decided.Count) return;
        bool holds = primary.Log.Matches(_decided.Count, _decided[^1].Term) || primary.Term < Row.Term;
        Invariant.That(holds, "CommittedStays",
            $"{primary.Self} opens term {primary.Term} without ({_decided.Count}, {_decided[^1].Term})");
    }

    // ---- Messages and leases

    /// <summary>PB13: what an acknowledgement claims survives a crash at this instant, and is the primary's.</summary>
    public void OnSend(ReplicaId from, ulong directory, ProtocolMessage message)
    {
        if (message is not AppendReply { Result: AppendResult.Holds, Match: > 0 } m) return;
        var log = witness.DurableLog(from, directory);
        Invariant.That(log is not null && log.Last >= m.Match, "AckIsDurable", $"{from} acknowledges {m.Match}, durable is {log?.Last}");
        if (witness.LogOfPrimary(m.Term) is not { } primarys || m.Match < log!.BeginIndex || m.Match < primarys.BeginIndex) return;
        log.TryTermOf(m.Match, out ulong own);
        Invariant.That(primarys.Matches(m.Match, own), "AckIsDurable",
            $"{from} acknowledges ({m.Match}, {own}), which is not its primary's");
    }

    /// <summary>
    /// PB12, by the world's time: while somebody answers in a term, no primary of an older one may still answer by its lease.
    /// </summary>
    public static void Answers(PrimaryBackupState by, PrimaryBackupCore other, long othersNow)
    {
        var s = other.State;
        if (!s.IsPrimary || s.Term >= by.Term || s.Log.Last < s.TermStart) return;
        Invariant.That(!other.HoldsLeaseAt(othersNow), "LeasesAreDisjoint",
            $"{by.Self} answers in term {by.Term} while {s.Self} holds its lease of term {s.Term}");
    }

    /// <summary>
    /// A replica's permission grew: when it sent what the proof echoes, nobody had answered in a higher term yet (sessions.md §6.2). Both
    /// times are the world's.
    /// </summary>
    public static void OnServePermitted(ReplicaId id, ulong term, long sentAt, ulong higherTerm, long higherAt) =>
        Invariant.That(higherTerm <= term || higherAt >= sentAt, "ServeProven",
            $"{id} serves by a proof of term {term} for {sentAt}, while term {higherTerm} answered from {higherAt}");
}
