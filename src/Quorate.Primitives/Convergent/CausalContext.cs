namespace Quorate.Primitives.Convergent;

/// <summary>
/// Which changes a replica has seen: all of each other replica's up to a number, and some beyond. What it has seen and does not hold was
/// removed; so no list of removed entries is needed, and nothing removed comes back.
/// </summary>
internal sealed class CausalContext
{
    private readonly SortedDictionary<long, long> _all = [];
    private readonly SortedSet<Dot> _beyond = [];

    public int RangeCount => _all.Count + _beyond.Count;

    public bool Has(in Dot dot) => dot.Number <= _all.GetValueOrDefault(dot.Replica) || _beyond.Contains(dot);

    public void Add(in Dot dot)
    {
        if (Has(dot)) return;
        bool isNext = dot.Number == _all.GetValueOrDefault(dot.Replica) + 1;
        Mutants.Swap(Mutant.GapCountsAsSeen, ref isNext, true);
        if (!isNext)
        {
            _beyond.Add(dot);
            return;
        }
        long next = dot.Number;
        while (_beyond.Remove(new Dot(dot.Replica, next + 1))) next++;
        _all[dot.Replica] = next;
    }

    /// <summary>The number of this replica's last change that was seen here.</summary>
    public long LastOf(long replica) => _all.GetValueOrDefault(replica);

    /// <summary>
    /// Takes over all that another one has seen. Only when both hold the same (README.md, rule 6): else what has not come yet would count
    /// as removed.
    /// </summary>
    public void TakeOver(CausalContext other)
    {
        foreach (var (replica, number) in other._all)
            if (number > _all.GetValueOrDefault(replica)) _all[replica] = number;
        foreach (var dot in other._beyond) _beyond.Add(dot);
        _beyond.RemoveWhere(dot => dot.Number <= _all.GetValueOrDefault(dot.Replica));
        foreach (var dot in _beyond.ToArray())
        {
            if (!_beyond.Remove(dot)) continue;
            Add(dot);
        }
    }

    public void Write(ByteWriter into)
    {
        into.Int32(_all.Count);
        foreach (var (replica, number) in _all) new Dot(replica, number).Write(into);
        into.Int32(_beyond.Count);
        foreach (var dot in _beyond) dot.Write(into);
    }

    public static CausalContext Read(scoped ref ByteReader r)
    {
        var context = new CausalContext();
        for (int left = r.Count(Dot.Bytes); left > 0; left--)
        {
            var last = Dot.Read(ref r);
            context._all[last.Replica] = last.Number;
        }
        for (int left = r.Count(Dot.Bytes); left > 0; left--) context._beyond.Add(Dot.Read(ref r));
        return context;
    }
}
