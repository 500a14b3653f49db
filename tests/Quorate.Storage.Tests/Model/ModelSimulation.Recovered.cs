using System.Text;
using Quorate.Simulation;

namespace Quorate.Storage.Tests;

/// <summary>Opens the store, and checks what it recovered.</summary>
public sealed partial class ModelSimulation
{
    private long _operationsPerStart = 60; // disk operations of the last start

    /// <summary>Opens the store, despite injected crashes. Returns false after an expected refusal, which ends the simulation.</summary>
    private bool TryOpen()
    {
        for (int tries = 0; ; tries++)
        {
            // Crash at any operation, or at one of the last ones, which write the opening.
            if (tries < 5 && _random.Chance(0.25))
                _disk.CrashAfter(_random.Chance(0.5) ? _random.Below(100) : Math.Max(0, _operationsPerStart - _random.Below(10)));
            long began = _disk.Operations;
            if (tries < 5 && _random.Chance(0.05))
                FailSoon();
            try
            {
                _store = MemberStore.Open(_disk, _options, _randomSource, _eventLog);
                _disk.CrashAfter(long.MaxValue);
                DisarmFaults();
                _operationsPerStart = _disk.Operations - began;
                break;
            }
            catch (SimCrash)
            {
                _eventLog.Log(LogEvent.Protocol, Severity.Debug, "stopped while opening");
                StopAgain();
            }
            catch (DiskException e) when (_armed || (_full && e.Failure == DiskFailure.Full))
            {
                _eventLog.Log(LogEvent.Protocol, Severity.Debug, $"the disk failed while opening: {e.Message}");
                if (!_armed)
                    EmptyDisk();
                StopAgain();
            }
            catch (StorageRefusal r)
            {
                if (!_unknownExpected || _options.MayResetDirectory is not null || !r.Message.Contains("offset", StringComparison.Ordinal))
                    throw new ModelViolationException($"refused: {r.Message}");
                Counts.UnknownLosses++;
                return false;
            }
        }
        Counts.Recoveries++;
        _isDamagedBelowUnsynced = false;
        _eventLog.Log(LogEvent.Protocol, Severity.Debug, $"opened: {_store.Identity.Directory:x} run {_store.Identity.Run}");
        CheckIdentity();
        for (int p = 0; p < _models.Length; p++)
            CheckRecovered(p, _models[p]);
        _hits.Clear();
        CheckBatchNumbers();
        return true;
    }

    private void StopAgain()
    {
        if (_random.Chance(0.5) && !_isDamagedBelowUnsynced)
            _disk.Crash();
        else
            _disk.Kill();
        DisarmFaults();
    }

    /// <summary>
    /// Checks that no run is used twice, and that the directory id changes exactly after a loss of unknown content (§2.1, §6.1).
    /// </summary>
    private void CheckIdentity()
    {
        var identity = _store!.Identity;
        if (identity.Run <= _lastRun)
            throw new ModelViolationException($"run {identity.Run} after run {_lastRun}");
        _lastRun = identity.Run;
        bool isNewDirectory = _directory != 0 && identity.Directory != _directory;
        if (isNewDirectory != (_unknownExpected && _directory != 0))
            throw new ModelViolationException(
                isNewDirectory
                    ? "the directory id changed without a loss of unknown content"
                    : "a loss of unknown content did not change the directory id"
            );
        _directory = identity.Directory;
        _key = identity.Key.ToArray();
        if (!isNewDirectory)
            return;
        _unknownExpected = false;
        Counts.UnknownLosses++;
        _hits.Clear();
        _damagedSegments.Clear();
        foreach (var m in _models)
        {
            m.Reset(ModelState.Empty);
            m.Commit = 0;
            m.Stored = default;
            m.BaseLost = false;
        }
        if (_random.Chance(0.5))
            _store.RemoveOldDirectories();
    }

    private void CheckRecovered(int p, Model m)
    {
        var log = LogOf(p);
        CheckSnapshot(p, m, log);
        string? nearest = null;
        int found = -1;
        for (int k = m.Steps.Count - 1; k >= m.DurableStep; k--)
        {
            if (Difference(p, m.Steps[k].State, _hits) is { } d)
            {
                nearest ??= d;
                continue;
            }
            found = k;
            break;
        }
        if (found < 0)
            throw new ModelViolationException(
                $"p{p}: the recovered state matches no step from {m.DurableStep} (durable) to {m.Steps.Count - 1} (last); "
                    + $"difference from the last: {nearest}; from the durable one: {Difference(p, m.Steps[m.DurableStep].State, _hits)}"
            );
        var state = m.Steps[found].State;
        if (log.Map.BeginIndex > state.Begin)
            state = state.BeginAt(log.Map.BeginIndex);
        foreach (long i in MarkOf(log))
        {
            if (!_store!.Damage.Any(d => d.Partition == p && (_damagedSegments.Contains(d.File) || state.Lost.Contains(i))))
                throw new ModelViolationException($"p{p}: no damage report names the file of entry {i}");
            if (!state.Lost.Contains(i))
                Counts.Marks++;
            state = state with { Lost = state.Lost.Add(i) };
        }
        while (state.Staged.Count > 0 && !log.TryReadNow(state.Staged.Keys.Last(), out _, staged: true))
            state = state with { Staged = state.Staged.Remove(state.Staged.Keys.Last()) };
        m.Reset(WithLostRecords(p, state));
        m.Commit = Math.Max(Math.Min(m.Commit, state.Last), state.Begin);
        m.Stored = log.Recover(new ReplicaId(1), 1).Snapshot;
        m.BaseLost = log.BaseLost;
    }

    private static HashSet<long> MarkOf(PartitionLog log) => [.. log.Mark.Select(d => d.Index).Where(i => i > log.Map.BeginIndex)];

    private void CheckSnapshot(int p, Model m, PartitionLog log)
    {
        var body = _store!.Snapshots.Newest(p);
        if (log.BaseLost)
        {
            if (!_store.Damage.Any(d => d.Partition == p && _damagedSnapshots.Contains(d.File)))
                throw new ModelViolationException($"p{p}: the base is lost, but no damage report names the snapshot");
            Counts.Marks++;
            return;
        }
        if (body.Snapshot.Index < log.Map.BeginIndex)
            throw new ModelViolationException($"p{p}: the log begins at {log.Map.BeginIndex}, the snapshot is at {body.Snapshot.Index}");
        if (m.Stored.Index > body.Snapshot.Index && _damagedSnapshots.Count == 0)
            throw new ModelViolationException($"p{p}: the stored snapshot at {m.Stored.Index} is gone, {body.Snapshot.Index} is there");
        if (body.Snapshot.IsNone)
            return;
        var reader = _store.Snapshots.OpenForRestore(body);
        var text = new StringBuilder();
        while (reader.ReadSlice(out var s))
            text.Append(Encoding.UTF8.GetString(s));
        if (reader.Failed || text.ToString() != _snapshots[(p, body.Snapshot.Index)])
            throw new ModelViolationException($"p{p}: the snapshot at {body.Snapshot.Index} does not read back");
    }

    /// <summary>Describes how a partition differs from a state, apart from injected damage. Returns null if it does not.</summary>
    private string? Difference(int p, ModelState s, HashSet<(int Partition, long Index)> hits)
    {
        var log = LogOf(p);
        if (log.Promise != s.Promise)
            return Format($"promise {log.Promise}, expected {s.Promise}");
        if (log.Map.Last != s.Last)
            return Format($"last {log.Map.Last}, expected {s.Last}");
        var mark = MarkOf(log);
        foreach (long i in mark)
            if (!s.Lost.Contains(i) && !hits.Contains((p, i)))
                return Format($"a mark of {i} without damage");
        foreach (long i in s.Lost)
            if (i > log.Map.BeginIndex && !mark.Contains(i))
                return Format($"the mark of {i} is gone");
        if (log.Map.BeginIndex != s.Begin)
        {
            // If an intact snapshot covers damaged entries, the log begins at that snapshot (§2.4).
            bool below = s.Lost.Any(i => i <= log.Map.BeginIndex) || hits.Any(h => h.Partition == p && h.Index <= log.Map.BeginIndex);
            if (!below || log.Map.BeginIndex < s.Begin || log.Map.BeginIndex != _store!.Snapshots.Newest(p).Snapshot.Index)
                return Format($"begin {log.Map.BeginIndex}, expected {s.Begin}");
        }
        for (long i = log.Map.First; i <= log.Map.Last; i++)
        {
            var expected = s.Log[i];
            if (!log.Map.TryTermOf(i, out ulong term) || term != expected.Term)
                return Format($"term {term} at {i}, expected {expected.Term}");
            if (mark.Contains(i))
                continue;
            if (!log.TryReadNow(i, out var e))
                return Format($"entry {i} cannot be read");
            if (TextOf(e) != expected.Text)
                return Format($"entry {i} is {TextOf(e)}, expected {expected.Text}");
        }
        return DifferentConfigurations(s, log) ?? DifferentStaged(p, s, log, hits) ?? DifferentRecords(p, s, hits);
    }

    private static string? DifferentConfigurations(ModelState s, PartitionLog log)
    {
        var above = s.Configurations.Where(c => c.Key > log.Map.BeginIndex).Select(c => (c.Key, c.Value));
        var own = log
            .Configurations.Where(c => c.Index > log.Map.BeginIndex)
            .Select(c => (c.Index, Convert.ToHexString(c.Configuration.Encode())));
        if (!above.SequenceEqual(own))
            return Format(
                $"configurations at {string.Join(',', own.Select(c => c.Index))}, expected {string.Join(',', above.Select(c => c.Key))}"
            );
        long below = s.Configurations.Keys.Where(k => k <= log.Map.BeginIndex).DefaultIfEmpty(0).Max();
        return below > 0 && !log.Configurations.Any(c => c.Index == below) ? Format($"the configuration at {below} is gone") : null;
    }

    private string? DifferentStaged(int p, ModelState s, PartitionLog log, HashSet<(int Partition, long Index)> hits)
    {
        bool cut = false;
        foreach (var (i, expected) in s.Staged)
        {
            bool read = log.TryReadNow(i, out var e, staged: true);
            cut |= !read && hits.Contains((p, i)); // staged entries after a damaged one cannot be adopted
            if (read == cut)
                return Format($"staged {i} {(read ? "follows a damaged entry" : "cannot be read")}");
            if (read && (TextOf(e) != expected.Text || e.Term != expected.Term))
                return Format($"staged {i} is {TextOf(e)}, expected {expected.Text}");
        }
        long first = s.Staged.Count > 0 ? s.Staged.Keys.First() : 0,
            last = s.Staged.Count > 0 ? s.Staged.Keys.Last() : 0;
        for (long i = 1; i <= _highestStaged; i++)
            if ((i < first || i > last) && log.TryReadNow(i, out _, staged: true))
                return Format($"{i} is staged");
        return null;
    }
}
