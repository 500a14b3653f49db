namespace Quorate.Primitives.Convergent;

/// <summary>
/// The changes that a replica has seen: all of each replica's up to a number, and ranges beyond. A change that it has seen and does not
/// hold was removed, so no tombstones are needed. Sending only a part of a context is safe: the receiver then concludes less.
/// </summary>
internal sealed class CausalContext
{
    private const int RangeBytes = 3 * sizeof(long);

    private readonly SortedDictionary<long, long> _all = [];
    private readonly SortedSet<DotRange> _beyond = [];

    /// <summary>Consecutive dots of one replica. Ranges that overlap compare as equal, so a set finds the range of a dot.</summary>
    private readonly record struct DotRange(long Replica, long First, long Last) : IComparable<DotRange>
    {
        public int CompareTo(DotRange other) =>
            Replica != other.Replica ? Replica.CompareTo(other.Replica)
            : Last < other.First ? -1
            : First > other.Last ? 1
            : 0;
    }

    public int RangeCount => _all.Count + _beyond.Count;

    /// <summary>Returns whether the dot was seen. A dot that no replica can issue counts as seen, so it is never stored.</summary>
    public bool Has(in Dot dot) =>
        dot.Number <= LastOf(dot.Replica)
        || dot.Number > Dot.MaxNumber
        || _beyond.Contains(new DotRange(dot.Replica, dot.Number, dot.Number));

    public void Add(in Dot dot) => Add(dot.Replica, dot.Number, dot.Number);

    /// <summary>Returns the number up to which all changes of this replica were seen.</summary>
    public long LastOf(long replica) => _all.GetValueOrDefault(replica);

    /// <summary>
    /// Adds all that another replica had seen. The caller must have received all that the other one held (README.md, rule 6); otherwise
    /// what has not arrived yet would count as removed.
    /// </summary>
    public void TakeOver(CausalContext other)
    {
        foreach (var (replica, number) in other._all)
            Add(replica, 1, number);
        foreach (var (replica, first, last) in other._beyond)
            Add(replica, first, last);
    }

    /// <summary>Writes as many ranges as fit into these bytes, those without a gap before them first.</summary>
    public void WriteRanges(ByteWriter into, int maxBytes)
    {
        int count = Math.Min(RangeCount, maxBytes / RangeBytes);
        into.Int32(count);
        foreach (var (replica, first, last) in _all.Select(static a => new DotRange(a.Key, 1, a.Value)).Concat(_beyond).Take(count))
        {
            into.Int64(replica);
            into.Int64(first);
            into.Int64(last);
        }
    }

    public static CausalContext ReadRanges(scoped ref ByteReader r)
    {
        var context = new CausalContext();
        for (int left = r.Count(RangeBytes); left > 0; left--)
            context.Add(r.Int64(), r.Int64(), r.Int64());
        return context;
    }

    /// <summary>
    /// Writes the format of release 0.1, which names each dot beyond a gap. It has as many as fit into these bytes, and then
    /// <paramref name="needed"/>, which must have been seen.
    /// </summary>
    public void WriteDots(ByteWriter into, int maxBytes, IEnumerable<Dot> needed)
    {
        int room = maxBytes / Dot.Bytes;
        Dot[] all = [.. _all.Take(room).Select(static a => new Dot(a.Key, a.Value))];
        Dot.WriteList(into, all);
        Dot.WriteList(into, [.. DotsBeyond().Take(room - all.Length), .. needed]);
    }

    public static CausalContext ReadDots(scoped ref ByteReader r)
    {
        var context = new CausalContext();
        foreach (var last in Dot.ReadList(ref r))
            context.Add(last.Replica, 1, last.Number);
        foreach (var dot in Dot.ReadList(ref r))
            context.Add(dot);
        return context;
    }

    private IEnumerable<Dot> DotsBeyond()
    {
        foreach (var (replica, first, last) in _beyond)
            for (long number = first; number <= last; number++)
                yield return new Dot(replica, number);
    }

    private void Add(long replica, long first, long last)
    {
        long all = LastOf(replica);
        if (first < 1 || last < first || last <= all || last > Dot.MaxNumber)
            return;
        while (_beyond.TryGetValue(new DotRange(replica, first - 1, last + 1), out var touching))
        {
            _beyond.Remove(touching);
            first = Math.Min(first, touching.First);
            last = Math.Max(last, touching.Last);
        }
        bool isNext = first <= all + 1;
        Mutants.Swap(Mutant.GapCountsAsSeen, ref isNext, true);
        if (isNext)
            _all[replica] = last;
        else
            _beyond.Add(new DotRange(replica, first, last));
    }
}
