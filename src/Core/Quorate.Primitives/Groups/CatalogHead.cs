namespace Quorate.Primitives.Groups;

/// <summary>
/// The catalog's header row, which records the partition numbers that were allocated and those that are permanently retired. Every change
/// to the catalog rewrites it, so its version shows whether anything changed.
/// <code>
/// Byte format; Int32 next number; Int32 groups; Int32 a count, then Int32 first, Int32 last for each range of retired numbers
/// </code>
/// </summary>
internal sealed class CatalogHead
{
    private const byte Format = 1;
    private readonly List<(int First, int Last)> _gone = []; // sorted, and never adjacent

    /// <summary>The number of the next partition; the root has 0.</summary>
    public int Next { get; private set; } = 1;

    /// <summary>Gets or sets the number of group rows. A reader that finds fewer is reading a state that is being restored.</summary>
    public int Groups { get; set; }

    public static CatalogHead Read(ReadOnlySpan<byte> value)
    {
        var r = new ByteReader(value);
        bool isKnown = r.Byte() == Format;
        var head = new CatalogHead { Next = r.Int32(), Groups = r.Int32() };
        for (int left = r.Count(8); left > 0; left--)
            head._gone.Add((r.Int32(), r.Int32()));
        return isKnown && r.Ok && r.AtEnd ? head : throw new FunctionException(CatalogRows.NewerRelease);
    }

    public byte[] Encode()
    {
        var w = new ByteWriter(64);
        w.Byte(Format);
        w.Int32(Next);
        w.Int32(Groups);
        w.Int32(_gone.Count);
        foreach (var (first, last) in _gone)
        {
            w.Int32(first);
            w.Int32(last);
        }
        return w.Written.ToArray();
    }

    /// <summary>The gap left above numbers that are known to be lost, because absent members may hold higher ones.</summary>
    private const int NumberGap = 1_000_000;

    /// <summary>Allocates partition numbers that were never used, and returns the first.</summary>
    /// <param name="held">An upper bound of the numbers that were issued before a rollback (partitions.md §4.4), or 0.</param>
    public int AllocateNumbers(int count, int held = 0)
    {
        if (held > Next)
            Next = held > int.MaxValue - NumberGap ? int.MaxValue : held + NumberGap;
        if (Next > int.MaxValue - count)
            throw new FunctionException("the numbers of partitions are used up: no group can begin any more");
        int first = Next;
        Mutants.Swap(Mutant.CatalogueNumberTwice, ref count, count - 1);
        Next += count;
        return first;
    }

    public void AddGone(int first, int count)
    {
        int last = first + count - 1;
        int at = 0;
        while (at < _gone.Count && _gone[at].Last < first - 1)
            at++;
        while (at < _gone.Count && _gone[at].First <= last + 1)
        {
            first = Math.Min(first, _gone[at].First);
            last = Math.Max(last, _gone[at].Last);
            _gone.RemoveAt(at);
        }
        _gone.Insert(at, (first, last));
    }

    /// <summary>Checks whether a number is retired. An unknown one is not, as this state may be stale (partitions.md §4.4).</summary>
    public bool IsGone(int partition)
    {
        bool isGone = false;
        foreach (var (first, last) in _gone)
            isGone |= first <= partition && partition <= last;
        Mutants.Swap(Mutant.CatalogueMissingIsGone, ref isGone, isGone || partition >= Next);
        return isGone;
    }
}
