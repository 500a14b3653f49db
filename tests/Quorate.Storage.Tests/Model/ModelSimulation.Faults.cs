using Quorate.Simulation;

namespace Quorate.Storage.Tests;

/// <summary>Injects a full disk, failing operations and corruption, and records what storage must then report.</summary>
public sealed partial class ModelSimulation
{
    private static readonly HashSet<(int Partition, long Index)> NoHits = [];
    private readonly HashSet<(int Partition, long Index)> _hits = []; // entries in a run that was corrupted
    private readonly HashSet<string> _damagedSnapshots = [];
    private readonly HashSet<string> _damagedSegments = [];
    private readonly Dictionary<(ulong Directory, ulong Number), uint> _numbers = [];
    private bool _full,
        _armed;
    private bool _unknownExpected;
    private bool _isDamagedBelowUnsynced; // a power failure could drop the unsynced highest batch, and leave a damaged one on top

    private ulong _directory,
        _lastRun;
    private byte[] _key = [];

    private string Folder => StorePaths.Folder("/data/disk", _directory);

    private void FailSoon()
    {
        _armed = true;
        Counts.Failures++;
        var ops = _random.Chance(0.5) ? SimDiskOp.Sync : SimDiskOp.Write;
        _eventLog.Log(LogEvent.Protocol, Severity.Debug, $"one {ops} will fail");
        _disk.FailOnce(ops, _random.Below(60), DiskFailure.Broken, _random.Chance(0.7) ? ".segment" : "");
    }

    private void DisarmFaults()
    {
        _armed = false;
        _disk.FailOnce(SimDiskOp.None, 0, DiskFailure.Broken);
    }

    private void FillOrEmptyDisk()
    {
        if (!_full)
        {
            _full = _wasFull = true;
            Counts.FullDisks++;
            _disk.Capacity = _disk.UsedBytes + _random.Below(150_000);
            _eventLog.Log(LogEvent.Protocol, Severity.Debug, "the disk is full");
            return;
        }
        EmptyDisk();
        // The journal must resume automatically (§3.1).
        for (int i = 0; i < 100 && _store!.Failed is null; i++)
            Advance(50_000);
        if (_store!.Failed is not null)
            return;
        if (_store.Journal.LowSpace)
            throw new ModelViolationException("the journal reports low space although the disk has space");
        for (int p = 0; p < _models.Length; p++)
            if (_models[p].DurableStep != _models[p].Steps.Count - 1)
                throw new ModelViolationException($"p{p}: waiting writes are not durable although the disk has space");
    }

    private void EmptyDisk()
    {
        _full = false;
        _disk.Capacity = long.MaxValue;
        _eventLog.Log(LogEvent.Protocol, Severity.Debug, "the disk has space");
    }

    /// <summary>
    /// Corrupts some bits or blocks, and works out which damage recovery must report. It spares the highest batch, because damage to that
    /// batch cannot be distinguished from a torn write (storage.md §2.4).
    /// </summary>
    private void InjectDamage()
    {
        if (_directory == 0)
            return;
        var before = Analyze();
        int count = (int)_random.Between(1, 4);
        var bad = new List<(string Path, long From, long To)>();
        bool identity = false;
        for (int i = 0; i < count; i++)
        {
            switch (_random.Below(8))
            {
                case 0 when before.Live.Count > 1:
                    var b = before.Live[(int)_random.Below(before.Live.Count)];
                    Corrupt(before, bad, b.Segment.Path, b.Header.Offset + _random.Below(b.Header.HeaderLength));
                    Corrupt(before, bad, b.Segment.Path, b.Header.Offset + b.Header.BackOffset + _random.Below(b.Header.HeaderLength));
                    break;
                case 1:
                    CorruptSnapshot();
                    break;
                case 2:
                    if (!identity && _random.Chance(0.3))
                        CorruptIdentity();
                    identity = true; // one slot, not both
                    break;
                default:
                    if (before.Found.Count == 0)
                        break;
                    var at = before.Found[(int)_random.Below(before.Found.Count)];
                    Corrupt(before, bad, at.Segment.Path, at.Header.Offset + _random.Below(at.Header.Length));
                    break;
            }
        }
        foreach (var b in before.Live)
        {
            if (b == before.Top)
                continue;
            var h = b.Header;
            bool front = b.FrontIntact && !Hit(bad, b.Segment.Path, h.Offset, h.HeaderLength),
                back = b.BackIntact && !Hit(bad, b.Segment.Path, h.Offset + h.BackOffset, h.HeaderLength);
            if (!front && !back)
                _unknownExpected = true;
            foreach (var op in h.Ops)
                if (op.HasBytes && Hit(bad, b.Segment.Path, h.Offset + h.RegionOffset + op.Offset, op.Length))
                    for (long k = op.First; k <= op.Last; k++)
                        _hits.Add((op.Partition, k));
        }
    }

    private sealed record Analysis(FoundBatch? Top, List<FoundBatch> Live, List<FoundBatch> Found);

    /// <summary>
    /// Reads the journal with steps 1 to 3 of recovery (§2), which change nothing on the disk, and without any planted bug.
    /// </summary>
    private Analysis Analyze()
    {
#if MUTANTS
        return PlantedBug.With(Mutant.None, ReadJournal);
#else
        return ReadJournal();
#endif
    }

    private Analysis ReadJournal()
    {
        var recovery = new JournalRecovery(_disk, _options, Folder, _key);
        recovery.Read(begun: true, lastBatch: 0);
        var found = new List<FoundBatch>();
        foreach (var segment in recovery.Segments)
        {
            var scan = new JournalScan(_key);
            scan.Read(segment);
            found.AddRange(scan.Found.Values);
        }
        return new Analysis(recovery.Top, [.. recovery.Live], found);
    }

    private void Corrupt(Analysis before, List<(string, long, long)> bad, string path, long offset)
    {
        bool block = _random.Chance(0.2);
        long from = block ? offset & -Limits.BlockBytes : offset,
            to = block ? from + Limits.BlockBytes : offset + 1;
        if (before.Top is { } top && top.Segment.Path == path && from < top.Header.Offset + top.Header.Length && to > top.Header.Offset)
            return;
        if (bad.Contains((path, from, to)))
            return; // a second flip would restore the bit
        if (block)
            _disk.MakeUnreadable(path, offset);
        else
            _disk.FlipBit(path, offset, (int)_random.Below(8));
        _eventLog.Log(
            LogEvent.Protocol,
            Severity.Debug,
            Format($"corruption in {path} at {offset}{(block ? ", the block cannot be read" : "")}")
        );
        bad.Add((path, from, to));
        _damagedSegments.Add(path);
        Counts.Corruptions++;
    }

    private void CorruptSnapshot()
    {
        var files = _disk
            .Paths.Where(f =>
                f.StartsWith(Folder, StringComparison.Ordinal) && f.EndsWith(".snapshot", StringComparison.Ordinal) && _disk.LengthOf(f) > 0
            )
            .ToArray();
        if (files.Length == 0)
            return;
        string path = files[_random.Below(files.Length)];
        long offset = _random.Below(_disk.LengthOf(path));
        _disk.FlipBit(path, offset, (int)_random.Below(8));
        _eventLog.Log(LogEvent.Protocol, Severity.Debug, Format($"corruption in {path} at {offset}"));
        _damagedSnapshots.Add(path);
        Counts.Corruptions++;
    }

    private void CorruptIdentity()
    {
        _disk.FlipBit("/data/disk/identity", _random.Below(2) * Limits.BlockBytes + _random.Below(120), (int)_random.Below(8));
        _eventLog.Log(LogEvent.Protocol, Severity.Debug, "corruption in one slot of the identity");
        Counts.Corruptions++;
    }

    private static bool Hit(List<(string Path, long From, long To)> bad, string path, long at, long length) =>
        bad.Exists(x => x.Path == path && x.From < at + length && x.To > at);

    /// <summary>Returns every readable copy of a header, and checks that no two batches have the same number (§1.2).</summary>
    private List<BatchHeader> Headers()
    {
        var all = new List<BatchHeader>();
        foreach (string path in _disk.Paths.ToArray())
        {
            if (SimDisk.Directory(path) != Folder || !StorePaths.TrySegmentNumber(Path.GetFileName(path), out ulong segment))
                continue;
            var bytes = _disk.Peek(path);
            for (int at = 0; at + BatchHeader.FixedBytes <= bytes.Length; at += Limits.BlockBytes)
            {
                int length = BatchHeader.Probe(bytes.AsSpan(at), _key);
                if (length == 0 || at + length > bytes.Length || BatchHeader.Parse(bytes.AsSpan(at, length), segment, at) is not { } h)
                    continue;
                if (
                    all.Find(o => o.Number == h.Number && (o.Checksum != h.Checksum || o.Segment != h.Segment || o.Offset != h.Offset))
                    is not null
                )
                    throw new ModelViolationException(Format($"two batches have the number {h.Number}"));
                all.Add(h);
            }
        }
        return all;
    }

    /// <summary>Checks that no batch number was ever used twice. Everything that is visible on the disk must be durable.</summary>
    private void CheckBatchNumbers()
    {
        foreach (var h in Headers())
        {
            if (!_numbers.TryGetValue((_directory, h.Number), out uint checksum))
                _numbers.Add((_directory, h.Number), h.Checksum);
            else if (checksum != h.Checksum)
                throw new ModelViolationException(Format($"the number {h.Number} was used twice"));
        }
    }
}
