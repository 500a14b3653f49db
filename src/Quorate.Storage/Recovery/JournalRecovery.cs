using System.Globalization;

namespace Quorate.Storage;

/// <summary>The recovered state of one partition, before it is loaded into a <see cref="PartitionLog"/>.</summary>
internal sealed class RecoveredPartition(int number)
{
    public PartitionFacts Facts { get; } = new(number);
    public RecoveringLog Log { get; } = new();
}

/// <summary>
/// Recovers the journal in five steps (storage.md §2). 1. Find every header in every segment. 2. Check whether the highest batch is torn;
/// any other bad batch is damage. 3. Replay the batches from the oldest one still needed. 4. Make what was read durable. 5. Write the
/// opening. Steps 1 to 3 write nothing, so a refusal leaves the disk unchanged.
/// </summary>
internal sealed partial class JournalRecovery(IDisk disk, StorageOptions options, string folder, byte[] key)
{
    private readonly JournalScan _scan = new(key, options.MaxEntries / 8);
    private readonly List<Segment> _segments = [];
    private readonly List<StorageDamage> _damage = [];
    private readonly List<StorageDamage> _unknown = [];
    private readonly List<string> _warnings = [];
    private readonly SortedDictionary<int, RecoveredPartition> _partitions = [];
    private readonly List<FoundBatch> _live = []; // by number: what is needed and not cut
    private FoundBatch? _top;

    /// <summary>Gets the assignments. Records of ended partitions remain while others pin their segments, and are skipped.</summary>
    public ReplicaAssignments Assignments { get; init; } = new();

    public IReadOnlyList<Segment> Segments => _segments;

    /// <summary>Damaged entries whose header survived.</summary>
    public List<StorageDamage> Damage => _damage;

    /// <summary>Gets the damage of unknown content, after which this journal must not vote, promise or acknowledge (§2.1).</summary>
    public IReadOnlyList<StorageDamage> Unknown => _unknown;
    public IReadOnlyList<string> Warnings => _warnings;
    public SortedDictionary<int, RecoveredPartition> Partitions => _partitions;
    public IReadOnlyList<FoundBatch> Live => _live;

    /// <summary>The highest number found anywhere; 0 in an empty journal.</summary>
    public ulong Highest => _top?.Header.Number ?? 0;

    /// <summary>The highest number that is not cut.</summary>
    public ulong Named { get; private set; }
    public uint NamedChecksum { get; private set; }
    public ulong Needed { get; private set; } = 1;
    public FoundBatch? Top => _top;
    public bool TopIsTorn { get; private set; }

    /// <summary>Steps 1 to 3.</summary>
    public void Read(bool begun)
    {
        foreach (string name in disk.List(folder))
        {
            if (!StorePaths.TrySegmentNumber(name, out ulong number)) continue;
            string path = Path.Join(folder, name);
            var file = disk.Open(path, create: false);
            _segments.Add(new Segment(number, path, file, (int)Math.Min(int.MaxValue, Math.Max(file.Length, options.SegmentBytes))));
        }
        foreach (var segment in _segments)
        {
#if MUTANTS
            if (Mutants.On(Mutant.SparesNotSearched) && _scan.LooksSpare(segment)) continue;
#endif
            _scan.Read(segment);
        }
#if MUTANTS
        if (Mutants.On(Mutant.HigherHeadersNotSearched)) _scan.StopAtGap();
#endif
        foreach (var found in _scan.Found.Values)
        {
            _top = found; // the last one is the highest
            Needed = Math.Max(Needed, found.Header.Needed);
            found.Segment.LastBatch = Math.Max(found.Segment.LastBatch, found.Header.Number);
        }
        if (_top is null)
        {
            if (begun) _unknown.Add(new StorageDamage(folder, 0, -1, 0, 0, _segments.Count == 0 ? "the journal's segments are gone" : "no batch of the journal can be read"));
            return;
        }
        CheckLastBatch();
        WalkDown();
#if MUTANTS
        if (Mutants.On(Mutant.OldBatchesRead)) AddOld();
#endif
        foreach (var batch in _live) Replay(batch);
        foreach (var p in _partitions.Values) Finish(p);
    }

    /// <summary>Only the highest-numbered batch of which a valid header is found can be torn; then it is cut (§2.1).</summary>
    private void CheckLastBatch()
    {
        JournalScan.Verify(_top!);
        var h = _top!.Header;
        TopIsTorn = !_top.RegionIntact;
#if MUTANTS
        if (TopIsTorn && Mutants.On(Mutant.TornTakenForDamage))
        {
            TopIsTorn = false;
            _unknown.Add(new StorageDamage(_top.Segment.Path, h.Offset, -1, 0, 0, Format($"batch {h.Number} is damaged")));
        }
#endif
        Named = TopIsTorn ? h.Previous : h.Number;
        NamedChecksum = TopIsTorn ? h.PreviousChecksum : h.Checksum;
#if MUTANTS
        if (Mutants.On(Mutant.DamageTakenForTorn)) CutAtFirstBad();
#endif
        Rules.Reached(Rule.TornBatchCut, TopIsTorn);
        if (TopIsTorn)
            _warnings.Add(Format($"{_top.Segment.Path}: the last batch ({h.Number}) at offset {h.Offset} was torn and is discarded")
                + "; this is expected after a crash during a write");
    }

    /// <summary>
    /// Follows the chain of batches from the highest one kept down to the oldest one needed, skipping what earlier recoveries discarded. A
    /// missing header, or one whose checksum differs from what its successor recorded, is damage of unknown content.
    /// </summary>
    private void WalkDown()
    {
        ulong number = Named;
        uint expected = NamedChecksum;
        bool checksumKnown = true;
        while (number >= Needed && number > 0)
        {
            Mutants.Swap(Mutant.PreviousChecksumUnchecked, ref checksumKnown, false);
            if (_scan.Found.TryGetValue(number, out var found) && (!checksumKnown || found.Header.Checksum == expected))
            {
                Rules.Reached(Rule.CutPassedOver, found.Header.Previous + 1 < number);
                _live.Add(found);
                number = found.Header.Previous;
                expected = found.Header.PreviousChecksum;
                checksumKnown = true;
#if MUTANTS
                if (Mutants.On(Mutant.CutReadAgain)) (number, checksumKnown) = (found.Header.Number - 1, false);
#endif
                continue;
            }
            Rules.Reached(Rule.BatchWithoutHeader);
            var (file, offset) = LocationOf(number);
            _unknown.Add(new StorageDamage(file, offset, -1, 0, 0,
                Format($"batch {number} of the journal cannot be read: both copies of its header are damaged")));
            checksumKnown = false;
            number--;
        }
        _live.Reverse();
    }

#if MUTANTS
    /// <summary>Mutant: whatever is bad ends the log.</summary>
    private void CutAtFirstBad()
    {
        foreach (var f in _scan.Found.Values)
        {
            if (f.Header.Number < Needed || f == _top) continue;
            JournalScan.Verify(f);
            if (f.RegionIntact) continue;
            (TopIsTorn, Named, NamedChecksum) = (true, f.Header.Previous, f.Header.PreviousChecksum);
            return;
        }
    }

    /// <summary>Mutant: also replays batches below the oldest one still needed.</summary>
    private void AddOld()
    {
        int at = 0;
        foreach (var f in _scan.Found.Values)
        {
            if (f.Header.Number >= Needed) break;
            JournalScan.Verify(f);
            _live.Insert(at++, f);
        }
        if (at > 0) Needed = _live[0].Header.Number;
    }
#endif

    /// <summary>Estimates the location of a missing batch from its neighbors.</summary>
    private (string File, long Offset) LocationOf(ulong number)
    {
        FoundBatch? before = null;
        foreach (var f in _scan.Found.Values)
        {
            if (f.Header.Number >= number) break;
            if (f.Header.Number + 1 == number) before = f;
        }
        if (before is not null) return (before.Segment.Path, before.Header.Offset + before.Header.Length);
        foreach (var f in _scan.Found.Values)
            if (f.Header.Number > number) return (f.Segment.Path, f.Header.Offset);
        return (folder, 0);
    }

    private void Replay(FoundBatch batch)
    {
        bool unloads = batch.IsUnloaded;
        if (batch != _top) JournalScan.Verify(batch);
        var h = batch.Header;
        for (int i = 0; i < h.Ops.Length; i++)
        {
            ref readonly var op = ref h.Ops[i];
            bool isOver = Assignments.IsObsolete(op.Partition, h.Number);
            Mutants.Swap(Mutant.OverReadAgain, ref isOver, false);
            if (isOver) continue;
            if (!_partitions.TryGetValue(op.Partition, out var p)) _partitions.Add(op.Partition, p = new RecoveredPartition(op.Partition));
            p.Facts.Apply(op);
            p.Log.Apply(op, h.Number, op.HasBytes ? batch.Runs[i] : null);
        }
        if (unloads) batch.Unload();
        if (!batch.FrontIntact || !batch.BackIntact)
            _warnings.Add(Format($"{batch.Segment.Path}: the header {(batch.FrontIntact ? "after" : "before")} batch {h.Number} ")
                + Format($"at offset {h.Offset} is damaged; the other copy was used"));
    }

    private void Finish(RecoveredPartition p)
    {
        p.Log.Begin(p.Facts.BeginIndex);
        foreach (var e in p.Log.Log)
        {
            if (!e.IsDamaged) continue;
            for (long i = e.First; i <= e.Last; i++) p.Facts.AddDamage(e.Term, i);
            var at = _scan.Found.TryGetValue(e.Batch, out var f) ? (f.Segment.Path, f.Header.Offset) : (folder, 0L);
            _damage.Add(new StorageDamage(at.Item1, at.Item2, p.Facts.Partition & ~PartitionLog.RecordsBit, e.First, e.Last, Format($"{PartitionLog.NameOf(p.Facts.Partition)}: entries {e.First} to {e.Last} of term {e.Term} are damaged in batch {e.Batch}")));
        }
        foreach (var e in p.Log.Staged)
        {
            if (!e.IsDamaged) continue;
            var at = _scan.Found.TryGetValue(e.Batch, out var f) ? (f.Segment.Path, f.Header.Offset) : (folder, 0L);
            _damage.Add(new StorageDamage(at.Item1, at.Item2, p.Facts.Partition & ~PartitionLog.RecordsBit, e.First, e.Last, Format($"{PartitionLog.NameOf(p.Facts.Partition)}: staged entries {e.First} to {e.Last} of term {e.Term} are damaged in batch {e.Batch}")));
        }
        if (_unknown.Count == 0 && p.Log.HoleFrom(p.Facts.BeginIndex + 1) is var hole && hole != 0)
            _unknown.Add(new StorageDamage(folder, 0, p.Facts.Partition & ~PartitionLog.RecordsBit, hole, 0, Format($"{PartitionLog.NameOf(p.Facts.Partition)}: the log has no entry {hole}")));
        WarnOfUnneeded();
    }

    /// <summary>Reports all damaged runs in one warning, including those that are no longer needed (§2.1).</summary>
    private void WarnOfUnneeded()
    {
        if (_warned) return;
        _warned = true;
        int bad = 0;
        foreach (var b in _live)
            if (!b.RegionIntact) bad++;
        if (bad > 0) _warnings.Add(Format($"{folder}: {bad} batches hold damaged entries; those still needed are reported separately"));
    }

    public void CloseFiles()
    {
        foreach (var s in _segments) s.File.Dispose();
    }

    private bool _warned;

    private static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
