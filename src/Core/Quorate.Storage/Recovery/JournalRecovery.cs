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
    private readonly List<StorageDamage> _unknown = [];
    private readonly List<string> _warnings = [];
    private readonly List<FoundBatch> _live = []; // by number: what is needed and not cut

    /// <summary>Gets the assignments. Records of ended partitions remain while others pin their segments, and are skipped.</summary>
    public ReplicaAssignments Assignments { get; init; } = new();

    public IReadOnlyList<Segment> Segments => _segments;

    /// <summary>Gets the damaged entries whose header survived.</summary>
    public List<StorageDamage> Damage { get; } = [];

    /// <summary>Gets the damage of unknown content, after which this journal must not vote, promise or acknowledge (§2.1).</summary>
    public IReadOnlyList<StorageDamage> Unknown => _unknown;
    public IReadOnlyList<string> Warnings => _warnings;
    public SortedDictionary<int, RecoveredPartition> Partitions { get; } = [];
    public IReadOnlyList<FoundBatch> Live => _live;

    /// <summary>Gets the highest batch number found, or 0 if the journal is empty.</summary>
    public ulong Highest => Top?.Header.Number ?? 0;

    /// <summary>Gets the highest batch number that is kept.</summary>
    public ulong Named { get; private set; }
    public uint NamedChecksum { get; private set; }
    public ulong Needed { get; private set; } = 1;
    public FoundBatch? Top { get; private set; }
    public bool TopIsTorn { get; private set; }

    /// <summary>Gets whether the journal has records of a partition other than the root.</summary>
    public bool HasGroups => Partitions.Keys.Any(static number => (number & ~PartitionLog.RecordsBit) != 0);

    /// <summary>Gets a length that every segment exceeds, whatever the settings of earlier starts were (§1.1).</summary>
    private long MinSegmentLength => 4L * Math.Min(options.MaxEntryBytes, Limits.MaxEntryBytes);

    /// <summary>Performs steps 1 to 3.</summary>
    /// <param name="begun">Whether the journal has been started.</param>
    /// <param name="lastBatch">A batch that is known to have been durable, or 0.</param>
    public void Read(bool begun, ulong lastBatch)
    {
        foreach (string name in disk.List(folder))
        {
            if (!StorePaths.TrySegmentNumber(name, out ulong number))
                continue;
            string path = StorePaths.Join(folder, name);
            var file = disk.Open(path, create: false);
            _segments.Add(new Segment(number, path, file, (int)Math.Min(int.MaxValue, Math.Max(file.Length, options.SegmentBytes))));
            if (file.Length < MinSegmentLength)
                _unknown.Add(new StorageDamage(path, file.Length, -1, 0, 0, "a segment of the journal is truncated"));
        }
        foreach (var segment in _segments)
        {
#if MUTANTS
            if (Mutants.On(Mutant.SparesNotSearched) && _scan.LooksSpare(segment))
                continue;
#endif
            _scan.Read(segment);
        }
#if MUTANTS
        if (Mutants.On(Mutant.HigherHeadersNotSearched))
            _scan.StopAtGap();
#endif
        foreach (var found in _scan.Found.Values)
        {
            Top = found; // the last one is the highest
            Needed = Math.Max(Needed, found.Header.Needed);
            found.Segment.LastBatch = Math.Max(found.Segment.LastBatch, found.Header.Number);
        }
        if (Top is null)
        {
            string problem = _segments.Count == 0 ? "the journal's segment files are missing" : "no batch of the journal can be read";
            if (begun)
                _unknown.Add(new StorageDamage(folder, 0, -1, 0, 0, problem));
            return;
        }
        CheckEnd(lastBatch);
        CheckLastBatch();
        WalkDown();
#if MUTANTS
        if (Mutants.On(Mutant.OldBatchesRead))
            AddOld();
#endif
        foreach (var batch in _live)
            Replay(batch);
        foreach (var p in Partitions.Values)
            Finish(p);
        // One warning covers all damaged runs, including those that are no longer needed (§2.1).
        int bad = _live.Count(static b => !b.RegionIntact);
        if (bad > 0 && Partitions.Count > 0)
            _warnings.Add(Format($"{folder}: {bad} batches hold damaged entries; those that are still needed are reported separately"));
    }

    /// <summary>Detects that the newest segment is gone or cut short, which the remaining batches cannot show (§2.6).</summary>
    private void CheckEnd(ulong lastBatch)
    {
        Mutants.Swap(Mutant.JournalEndUnchecked, ref lastBatch, 0ul);
        if (Highest >= lastBatch)
            return;
        var (file, offset) = LocationOf(Highest + 1);
        string problem = Format($"the journal ends at batch {Highest} instead of {lastBatch}, so a segment is missing, truncated or older");
        if (options.AcceptsOlderJournal)
            _warnings.Add($"{file}: {problem}, as in a copy of a running member. The later writes are not recovered");
        else
            _unknown.Add(new StorageDamage(file, offset, -1, 0, 0, problem));
    }

    /// <summary>Discards the highest batch with a valid header if it is torn. No other batch can be torn (§2.1).</summary>
    private void CheckLastBatch()
    {
        _scan.Verify(Top!);
        var h = Top!.Header;
        TopIsTorn = !Top.RegionIntact;
#if MUTANTS
        if (TopIsTorn && Mutants.On(Mutant.TornTakenForDamage))
        {
            TopIsTorn = false;
            _unknown.Add(new StorageDamage(Top.Segment.Path, h.Offset, -1, 0, 0, Format($"batch {h.Number} is damaged")));
        }
#endif
        Named = TopIsTorn ? h.Previous : h.Number;
        NamedChecksum = TopIsTorn ? h.PreviousChecksum : h.Checksum;
#if MUTANTS
        if (Mutants.On(Mutant.DamageTakenForTorn))
            CutAtFirstBad();
#endif
        Rules.Reached(Rule.TornBatchCut, TopIsTorn);
        if (TopIsTorn)
            _warnings.Add(
                Format($"{Top.Segment.Path}: the last batch ({h.Number}) at offset {h.Offset} was torn and is discarded")
                    + "; this is expected after a crash during a write"
            );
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
                Mutants.Swap(Mutant.CutReadAgain, ref number, found.Header.Number - 1);
                Mutants.Swap(Mutant.CutReadAgain, ref checksumKnown, false);
                continue;
            }
            Rules.Reached(Rule.BatchWithoutHeader);
            var (file, offset) = LocationOf(number);
            _unknown.Add(
                new StorageDamage(
                    file,
                    offset,
                    -1,
                    0,
                    0,
                    Format($"batch {number} of the journal cannot be read: both copies of its header are damaged")
                )
            );
            checksumKnown = false;
            number--;
        }
        _live.Reverse();
    }

#if MUTANTS
    /// <summary>Mutant: ends the log at the first damaged batch.</summary>
    private void CutAtFirstBad()
    {
        foreach (var f in _scan.Found.Values)
        {
            if (f.Header.Number < Needed || f == Top)
                continue;
            _scan.Verify(f);
            if (f.RegionIntact)
                continue;
            TopIsTorn = true;
            Named = f.Header.Previous;
            NamedChecksum = f.Header.PreviousChecksum;
            return;
        }
    }

    /// <summary>Mutant: also replays batches below the oldest one still needed.</summary>
    private void AddOld()
    {
        int at = 0;
        foreach (var f in _scan.Found.Values)
        {
            if (f.Header.Number >= Needed)
                break;
            _scan.Verify(f);
            _live.Insert(at++, f);
        }
        if (at > 0)
            Needed = _live[0].Header.Number;
    }
#endif

    /// <summary>Estimates the location of a missing batch from its neighbors.</summary>
    private (string File, long Offset) LocationOf(ulong number)
    {
        FoundBatch? before = null;
        foreach (var f in _scan.Found.Values)
        {
            if (f.Header.Number >= number)
                break;
            if (f.Header.Number + 1 == number)
                before = f;
        }
        if (before is not null)
            return (before.Segment.Path, before.Header.Offset + before.Header.Length);
        foreach (var f in _scan.Found.Values)
            if (f.Header.Number > number)
                return (f.Segment.Path, f.Header.Offset);
        return (folder, 0);
    }

    private void Replay(FoundBatch batch)
    {
        bool unloads = batch.IsUnloaded;
        if (batch != Top)
            _scan.Verify(batch);
        var h = batch.Header;
        for (int i = 0; i < h.Ops.Length; i++)
        {
            ref readonly var op = ref h.Ops[i];
            bool isOver = Assignments.IsObsolete(op.Partition, h.Number);
            Mutants.Swap(Mutant.OverReadAgain, ref isOver, false);
            if (isOver)
                continue;
            if (!Partitions.TryGetValue(op.Partition, out var p))
                Partitions.Add(op.Partition, p = new RecoveredPartition(op.Partition));
            p.Facts.Apply(op);
            p.Log.Apply(op, h.Number, op.HasBytes ? batch.Runs[i] : null);
        }
        if (unloads)
            batch.Unload();
        if (!batch.FrontIntact || !batch.BackIntact)
            _warnings.Add(
                Format($"{batch.Segment.Path}: the header {(batch.FrontIntact ? "after" : "before")} batch {h.Number} ")
                    + Format($"at offset {h.Offset} is damaged; the other copy was used")
            );
    }

    private void Finish(RecoveredPartition p)
    {
        p.Log.Begin(p.Facts.BeginIndex);
        foreach (var e in p.Log.Log.Where(static e => e.IsDamaged))
        {
            for (long i = e.First; i <= e.Last; i++)
                p.Facts.AddDamage(e.Term, i);
            ReportDamage(p.Facts.Partition, e, "entries");
        }
        foreach (var e in p.Log.Staged.Where(static e => e.IsDamaged))
            ReportDamage(p.Facts.Partition, e, "staged entries");
        if (_unknown.Count == 0 && p.Log.HoleFrom(p.Facts.BeginIndex + 1) is var hole && hole != 0)
            _unknown.Add(
                new StorageDamage(
                    folder,
                    0,
                    p.Facts.Partition & ~PartitionLog.RecordsBit,
                    hole,
                    0,
                    Format($"{PartitionLog.NameOf(p.Facts.Partition)}: the log has no entry {hole}")
                )
            );
    }

    private void ReportDamage(int partition, Extent e, string what)
    {
        var (file, offset) = _scan.Found.TryGetValue(e.Batch, out var f) ? (f.Segment.Path, f.Header.Offset) : (folder, 0L);
        Damage.Add(
            new StorageDamage(
                file,
                offset,
                partition & ~PartitionLog.RecordsBit,
                e.First,
                e.Last,
                Format($"{PartitionLog.NameOf(partition)}: {what} {e.First} to {e.Last} of term {e.Term} are damaged in batch {e.Batch}")
            )
        );
    }

    public void CloseFiles()
    {
        foreach (var s in _segments)
            s.File.Dispose();
    }

    private static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
