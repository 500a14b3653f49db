using System.Text;

namespace Quorate.Storage.Tests;

/// <summary>Generates the writes of the partitions' cores.</summary>
public sealed partial class ModelSimulation
{
    private void Step()
    {
        // The last partition writes rarely, so its entries must be moved to free old segments.
        int p = (int)
            _random.Below(_random.Chance(_usesAllKinds ? 0.12 : 0.05) || _models.Length == 1 ? _models.Length : _models.Length - 1);
        var m = _models[p];
        if (_writesRecords && _random.Chance(0.2))
        {
            WriteRecord(p, m);
            return;
        }
        if (_random.Chance(0.03))
            _disk.Stall(DiskQueue.Journal, _now + _random.Between(1_000, 10_000)); // so that several batches wait
        if (_random.Chance(0.01))
            FillOrEmptyDisk();
        switch (_random.Below(24))
        {
            case < 9:
                Append(p, m);
                break;
            case 9:
                m.Term += (ulong)_random.Between(1, 3);
                var promise = new Promise(m.Term, (ulong)_random.Below(3) + 1, 9);
                m.Outbox.PersistPromise(promise);
                GatherOutbox(p, m, m.Now with { Promise = promise });
                break;
            case 10 when m.Now.Last > m.Commit && _random.Chance(0.3):
                long cut = _random.Between(m.Commit, m.Now.Last);
                m.Outbox.PersistCut(cut);
                GatherOutbox(p, m, m.Now.Cut(cut));
                break;
            case 11:
                Commit(m);
                break;
            case 12 or 20 when _keepsLogsShort || _random.Chance(0.5):
                if (_keepsLogsShort)
                    Commit(m);
                Snapshot(p, m);
                break;
            case 13 or 21 when !m.BaseLost && m.Stored.Index > m.Now.Begin && m.Stored.Index <= m.Now.Last:
                long begin = _keepsLogsShort
                    ? m.Stored.Index
                    : _random.Between(Math.Max(m.Now.Begin + 1, m.Stored.Index - 10), m.Stored.Index + 1);
                m.Outbox.PersistLogBegin(begin, m.Now.Log[begin].Term, m.Stored);
                GatherOutbox(p, m, m.Now.BeginAt(begin));
                m.Commit = Math.Max(m.Commit, begin);
                break;
            case 14 or 18 or 19 when _usesAllKinds:
                OtherKind(p, m);
                break;
            case 15 when m.BaseLost || _random.Chance(0.2):
                Install(p, m);
                break;
            case 16 when m.Now.Lost.Count > 0:
                Repair(p, m);
                break;
            case 17 when _random.Chance(0.1):
                StayIdle();
                break;
            default:
                Advance(_random.Chance(0.1) ? _random.Between(0, 300_000) : _random.Between(0, 600));
                break;
        }
        if (_random.Chance(0.02))
            CheckAllLogs();
    }

    private void Append(int p, Model m)
    {
        long first = m.Now.Last + 1;
        if (_random.Chance(0.1) && m.Now.Last > m.Commit)
            first = _random.Between(m.Commit + 1, m.Now.Last + 1);
        var (entries, models) = Entries(p, m, first);
        m.Outbox.PersistAppend(first, m.Term, entries);
        GatherOutbox(p, m, null);
        // One write may be split across batches, so each entry is a separate step.
        for (int i = 0; i < entries.Length; i++)
            m.Steps.Add((m.Outbox.LastTicket, m.Now.Append(first + i, models[i])));
    }

    private (Entry[] Entries, ModelEntry[] Models) Entries(int p, Model m, long first)
    {
        int count = (int)_random.Between(1, p > 0 && p == _models.Length - 1 ? 2 : 6);
        var entries = new Entry[count];
        var models = new ModelEntry[count];
        for (int i = 0; i < count; i++)
        {
            if (_random.Chance(0.03))
            {
                var c = new ClusterConfiguration([
                    new(new ReplicaId(1), (ulong)++_nonce, true, "a:1"),
                    new(new ReplicaId(2), 2, true, "a:2"),
                    new(new ReplicaId(3), 3, true, "a:3"),
                ]);
                entries[i] = new Entry(EntryKind.Configuration, Payload.Of(c.Encode()));
                models[i] = new ModelEntry(m.Term, Convert.ToHexString(c.Encode()), true);
                continue;
            }
            string text =
                $"p{p} i{first + i} t{m.Term} n{++_nonce} "
                + new string('.', (int)_random.Below(_random.Chance(_writesMuch ? 0.8 : 0.1) ? 900 : 100));
            entries[i] = new Entry(EntryKind.Command, Payload.Of(Encoding.UTF8.GetBytes(text)));
            models[i] = new ModelEntry(m.Term, text, false);
        }
        return (entries, models);
    }

    /// <summary>Gathers the writes in the outbox, and records the resulting state if the caller specifies one.</summary>
    private void GatherOutbox(int p, Model m, ModelState? next)
    {
        foreach (ref readonly var v in m.Outbox.Actions)
            LogOf(p).Gather(v, m.Outbox.EntriesOf(v));
        m.Outbox.Clear();
        if (next is not null)
            m.Steps.Add((m.Outbox.LastTicket, next));
    }

    /// <summary>Commits the durable entries. The simulation has no peers to wait for.</summary>
    private static void Commit(Model m)
    {
        var durable = m.Steps[m.DurableStep].State;
        long at = Math.Max(m.Commit, m.Now.Begin);
        while (m.Now.Log.TryGetValue(at + 1, out var now) && durable.Log.TryGetValue(at + 1, out var then) && now == then)
            at++;
        if (at <= durable.Last)
            m.Commit = Math.Max(m.Commit, at);
    }

    private void Advance(long micros)
    {
        _now += micros;
        _disk.RunDue(_now);
        _store!.Poll(new Instant(_now, 0));
        if (_store.Failed is { } failed && !_armed)
            throw new ModelViolationException($"the journal failed: {failed.Message}");
        AdvanceFetches();
        TakeSnapshotEvents();
        for (int p = 0; p < _models.Length; p++)
        {
            var m = _models[p];
            var durable = LogOf(p).Durable;
            while (m.DurableStep + 1 < m.Steps.Count && m.Steps[m.DurableStep + 1].Ticket <= durable)
                m.DurableStep++;
        }
    }

    /// <summary>Stays idle for a while, and checks that an empty batch follows the last real one (storage.md §1.6).</summary>
    private void StayIdle()
    {
        long written = -1;
        for (int i = 0, still = 0; i < 100 && still < 6 && _store!.Failed is null; i++)
        {
            still = written == _store.Journal.BatchesWritten && _store.Journal.IsQuiet ? still + 1 : 0;
            written = _store.Journal.BatchesWritten;
            Advance(30_000);
        }
        if (_store!.Failed is not null || !_store.Journal.IsQuiet || _full)
            return;
        var all = Headers();
        var top = all.MaxBy(h => h.Number);
        if (top is not null && all.Count(h => h.Number == top.Number) != 2)
            throw new ModelViolationException(Format($"batch {top.Number} does not have two headers"));
        if (top is not null && !top.Is(BatchFlags.Empty) && !top.Is(BatchFlags.Recovery))
            throw new ModelViolationException(Format($"batch {top.Number} is not followed by an empty batch"));
    }

    private void CheckAllLogs()
    {
        for (int p = 0; p < _models.Length; p++)
            if (Difference(p, _models[p].Now, NoHits) is { } d)
                throw new ModelViolationException($"live: {d}");
    }
}
