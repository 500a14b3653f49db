namespace Quorate.Storage.Tests;

/// <summary>Fetches entries in the background while the log changes. A fetch must return the log's current entry or none.</summary>
public sealed partial class ModelSimulation
{
    private readonly List<(int Partition, long First, long Last, bool Staged, EntryFetch Fetch)> _fetches = [];
    private Prng _fetchRandom; // separate, so that fetches do not affect the other random choices

    private void AdvanceFetches()
    {
        if (_fetches.Count < 3 && _fetchRandom.Chance(0.05))
            BeginFetch();
        for (int i = _fetches.Count - 1; i >= 0; i--)
        {
            var f = _fetches[i];
            bool over = !f.Fetch.IsReading && _fetchRandom.Chance(0.3); // a finished fetch may stay in use for a while
            if (over || _fetchRandom.Chance(0.1))
                CheckFetch(f);
            if (over)
                _fetches.RemoveAt(i);
        }
    }

    private void BeginFetch()
    {
        int p = (int)_fetchRandom.Below(_models.Length);
        var m = _models[p];
        bool staged = m.Now.Staged.Count > 0 && _fetchRandom.Chance(0.3);
        long low = staged ? m.Now.Staged.Keys.First() : m.Now.Begin + 1,
            high = staged ? m.Now.Staged.Keys.Last() : m.Now.Last;
        if (high < low)
            return;
        long first = _fetchRandom.Between(low, high + 1),
            last = Math.Min(high, first + _fetchRandom.Below(60));
        var fetch = new EntryFetch(LogOf(p), staged);
        fetch.Begin(first, last);
        _fetches.Add((p, first, last, staged, fetch));
    }

    private void CheckFetch((int Partition, long First, long Last, bool Staged, EntryFetch Fetch) f)
    {
        var m = _models[f.Partition];
        for (long i = f.First; i <= f.Last; i++)
        {
            var log = f.Staged ? m.Now.Staged : m.Now.Log;
            var read = f.Fetch.Read(i, out var e);
            if (!log.TryGetValue(i, out var expected))
            {
                if (read != EntryRead.Gone)
                    throw new ModelViolationException(Format($"p{f.Partition}: entry {i} is returned although it is not in the log"));
                continue;
            }
            bool lost = m.Now.Lost.Contains(i) || _hits.Contains((f.Partition, i));
            if (read == EntryRead.Gone && !lost)
                throw new ModelViolationException(Format($"p{f.Partition}: entry {i} is reported as gone although it is in the log"));
            if (read != EntryRead.Here)
                continue;
            Counts.Fetched++;
            if (e.Term != expected.Term || TextOf(e) != expected.Text)
                throw new ModelViolationException(
                    Format(
                        $"p{f.Partition}: entry {i} was fetched as {TextOf(e)} of term {e.Term}, expected {expected.Text} of term {expected.Term}"
                    )
                );
        }
    }
}
