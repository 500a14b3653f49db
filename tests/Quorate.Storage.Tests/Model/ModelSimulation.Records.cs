using System.Text;

namespace Quorate.Storage.Tests;

/// <summary>Generates and checks local records (docs/internals/decisions/0051).</summary>
public sealed partial class ModelSimulation
{
    /// <summary>Writes or releases records. A core that has lost a record writes no more.</summary>
    private void WriteRecord(int p, Model m)
    {
        var now = m.Now;
        if (now.LostRecords.Count > 0)
            return;
        long next = now.FirstRecord + now.Records.Count;
        if (now.Records.Count > 3 && _random.Chance(0.2))
        {
            long first = _random.Between(now.FirstRecord + 1, next + 1);
            m.Outbox.PersistRecordsFrom(first);
            GatherOutbox(p, m, now.RecordsFrom(first));
            return;
        }
        string text = $"p{p} r{next} n{++_nonce} " + new string('r', (int)_random.Below(_random.Chance(0.2) ? 900 : 60));
        m.Outbox.PersistRecord(next, Payload.Of(Encoding.UTF8.GetBytes(text)));
        GatherOutbox(p, m, now.Record(text));
    }

    private string? DifferentRecords(int p, ModelState s, HashSet<(int Partition, long Index)> hits)
    {
        var recordLog = _store!.Journal.Find(p | PartitionLog.RecordsBit);
        long first = recordLog?.Map.First ?? 1,
            last = recordLog?.Map.Last ?? 0;
        if (first != s.FirstRecord || last != s.FirstRecord + s.Records.Count - 1)
            return Format($"records {first} to {last}, expected {s.Records.Count} from {s.FirstRecord}");
        foreach (var (i, text) in s.Records)
        {
            bool read = recordLog!.TryReadNow(i, out var e);
            if (!read && !s.LostRecords.Contains(i) && !hits.Contains((recordLog.Number, i)))
                return Format($"record {i} cannot be read");
            if (read && s.LostRecords.Contains(i))
                return Format($"record {i} was lost and came back");
            if (read && TextOf(e) != text)
                return Format($"record {i} is {TextOf(e)}, expected {text}");
        }
        return null;
    }

    /// <summary>Checks the records that the core receives at startup. One unreadable record must set RecordsLost.</summary>
    private ModelState WithLostRecords(int p, ModelState state)
    {
        var recordLog = _store!.Journal.Find(p | PartitionLog.RecordsBit);
        var lost = state.Records.Keys.Where(i => !recordLog!.TryReadNow(i, out _)).ToList();
        var recovered = LogOf(p).Recover(new ReplicaId(1), 1);
        if (recovered.RecordsLost != lost.Count > 0)
            throw new ModelViolationException(Format($"p{p}: {lost.Count} records are lost, but RecordsLost disagrees"));
        if (
            !recovered.RecordsLost
            && (
                recovered.FirstRecord != state.FirstRecord
                || !recovered.Records.Select(r => Encoding.UTF8.GetString(r.Span)).SequenceEqual(state.Records.Values)
            )
        )
            throw new ModelViolationException($"p{p}: the core receives other records");
        if (lost.Count > 0)
            Counts.RecordsLost++;
        return state with { LostRecords = [.. lost] };
    }
}
