using System.Text;
using Quorate.Storage;

namespace Quorate.Storage.Tests;

/// <summary>Records beside a log (docs/decisions/0051).</summary>
public sealed partial class ModelWorld
{
    /// <summary>Who lost one writes none any more.</summary>
    private void KeepRecord(int p, Model m)
    {
        var now = m.Now;
        if (now.LostRecords.Count > 0)
            return;
        long next = now.FirstRecord + now.Records.Count;
        if (now.Records.Count > 3 && _chance.Chance(0.2))
        {
            long first = _chance.Between(now.FirstRecord + 1, next + 1);
            m.Box.PersistRecordsFrom(first);
            Hand(p, m, now.RecordsFrom(first));
            return;
        }
        string text = $"p{p} r{next} n{++_nonce} " + new string('r', (int)_chance.Below(_chance.Chance(0.2) ? 900 : 60));
        m.Box.PersistRecord(next, Payload.Of(Encoding.UTF8.GetBytes(text)));
        Hand(p, m, now.Record(text));
    }

    private string? DifferentRecords(int p, ModelState s, HashSet<(int Partition, long Index)> hits)
    {
        var beside = _store!.Journal.Find(p | PartitionLog.RecordsBit);
        long first = beside?.Map.First ?? 1,
            last = beside?.Map.Last ?? 0;
        if (first != s.FirstRecord || last != s.FirstRecord + s.Records.Count - 1)
            return Say($"records {first} to {last}, expected {s.Records.Count} from {s.FirstRecord}");
        foreach (var (i, text) in s.Records)
        {
            bool read = beside!.TryReadNow(i, out var e);
            if (!read && !s.LostRecords.Contains(i) && !hits.Contains((beside.Number, i)))
                return Say($"record {i} cannot be read");
            if (read && s.LostRecords.Contains(i))
                return Say($"record {i} was lost and came back");
            if (read && TextOf(e) != text)
                return Say($"record {i} is {TextOf(e)}, expected {text}");
        }
        return null;
    }

    /// <summary>What Start is told is the same, and one lost record is enough to say so.</summary>
    private ModelState WithLostRecords(int p, ModelState state)
    {
        var beside = _store!.Journal.Find(p | PartitionLog.RecordsBit);
        var lost = state.Records.Keys.Where(i => !beside!.TryReadNow(i, out _)).ToList();
        var told = LogOf(p).Recover(new ReplicaId(1), 1);
        if (told.RecordsLost != lost.Count > 0)
            throw new BrokenPromise(Say($"p{p}: {lost.Count} records are lost, and Start is told otherwise"));
        if (
            !told.RecordsLost
            && (
                told.FirstRecord != state.FirstRecord
                || !told.Records.Select(r => Encoding.UTF8.GetString(r.Span)).SequenceEqual(state.Records.Values)
            )
        )
            throw new BrokenPromise($"p{p}: Start is told of other records");
        if (lost.Count > 0)
            RecordsLost++;
        return state with { LostRecords = [.. lost] };
    }
}
