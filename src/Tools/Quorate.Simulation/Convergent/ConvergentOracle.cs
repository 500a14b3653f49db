using Quorate.Primitives.Convergent;
using Quorate.Wire;

namespace Quorate.Simulation.Convergent;

/// <summary>
/// Records client operations on a gossip group and checks the converged state. The changes of a killed process may be lost; those made
/// before a graceful stop must survive.
/// </summary>
internal sealed class ConvergentOracle
{
    /// <summary>The counter to which only positive amounts are added.</summary>
    public const int Rising = 0;

    private readonly List<(Author By, Dot Dot)> _written = [],
        _removed = [];
    private readonly List<(Author By, int Counter, long Amount)> _counted = [];
    private long _risen;

    /// <summary>The process that made a change.</summary>
    private readonly record struct Author(ConvergentNode Node, int Kills)
    {
        public bool Survived => Node.Kills == Kills;
    }

    public IReadOnlyList<byte[]> Counters { get; } = [.. Enumerable.Range(0, 3).Select(static i => Key(PrimitiveKind.Counter, i))];

    /// <summary>Gets the keys of map entries. Some share a leaf, so that pages end within it.</summary>
    public IReadOnlyList<byte[]> Entries { get; } =
    [.. Enumerable.Range(0, 16).Select(static i => Key(PrimitiveKind.Map, i)), .. InLeafOf(Key(PrimitiveKind.Map, 0)).Take(5)];

    public long Operations { get; private set; }

    public void Wrote(ConvergentNode by, Dot dot) => _written.Add((Record(by), dot));

    public void Removed(ConvergentNode by, List<Dot> dots)
    {
        foreach (var dot in dots)
            _removed.Add((Record(by), dot));
    }

    public void Counted(ConvergentNode by, int counter, long amount)
    {
        _counted.Add((Record(by), counter, amount));
        if (counter == Rising)
            _risen += amount;
    }

    /// <summary>Describes a difference between the members, or returns null if their states are identical.</summary>
    public string? Difference(IReadOnlyList<ConvergentNode> nodes)
    {
        foreach (var node in nodes)
        {
            if (node.State.Tree.Sum != nodes[0].State.Tree.Sum)
                return $"n{node.Number} has different data from n1";
            foreach (byte[] key in Counters.Concat(Entries))
                if (!node.State.Find(key).SequenceEqual(nodes[0].State.Find(key)))
                    throw new BreachException("SumsAreOfTheData", $"n{node.Number} and n1 differ in {Convert.ToHexString(key)}");
        }
        return null;
    }

    /// <summary>Checks, at any time, that a counter has not counted more than was added.</summary>
    public void CheckRising(ConvergentNode node, ReadOnlySpan<byte> siblings)
    {
        if (SumOfAll(siblings) is var sum && sum > _risen)
            throw new BreachException("CountersCount", $"n{node.Number} counts {sum}, and only {_risen} was added");
    }

    /// <summary>Checks a member after all have converged.</summary>
    public void Check(ConvergentNode node)
    {
        var held = HeldAt(node);
        foreach (var (by, dot) in _removed)
            if (by.Survived && held.Contains(dot))
                throw new BreachException("NothingComesBack", $"{dot} was removed by n{by.Node.Number}");
        CheckHolds(node, _written.Count, "NothingIsLost");
        CheckRising(node, node.State.Find(Counters[Rising]));
        if (_counted.Exists(static c => !c.By.Survived))
            return;
        for (int counter = 0; counter < Counters.Count; counter++)
        {
            long sum = SumOfAll(node.State.Find(Counters[counter])),
                added = _counted.Where(c => c.Counter == counter).Sum(c => c.Amount);
            if (sum != added)
                throw new BreachException("CountersCount", $"counter {counter} is {sum}, and {added} was added");
        }
    }

    /// <summary>Gets the number of writes so far, for <see cref="CheckHolds"/>.</summary>
    public int Writes => _written.Count;

    /// <summary>Checks that a member holds each of the first writes, unless it was replaced or removed.</summary>
    public void CheckHolds(ConvergentNode node, int writes, string promise)
    {
        var held = HeldAt(node);
        held.UnionWith(_removed.Select(static r => r.Dot));
        foreach (var (by, dot) in _written.Take(writes))
            if (by.Survived && !held.Contains(dot))
                throw new BreachException(promise, $"n{node.Number} lacks {dot}, which n{by.Node.Number} wrote and no user replaced");
    }

    /// <summary>Makes the converged state the new baseline, none of which may be lost afterwards.</summary>
    public void Settle(ConvergentNode node)
    {
        var author = new Author(node, node.Kills);
        _written.Clear();
        _written.AddRange(HeldAt(node).Select(dot => (author, dot)));
        _removed.RemoveAll(static r => !r.By.Survived);
        _counted.Clear();
        for (int counter = 0; counter < Counters.Count; counter++)
            _counted.Add((author, counter, SumOfAll(node.State.Find(Counters[counter]))));
    }

    private Author Record(ConvergentNode by)
    {
        Operations++;
        return new Author(by, by.Kills);
    }

    private SortedSet<Dot> HeldAt(ConvergentNode node) => [.. Entries.SelectMany(key => Sibling.DotsOf(node.State.Find(key)))];

    /// <summary>Adds up every sibling, as a client of release 0.1 does.</summary>
    private static long SumOfAll(ReadOnlySpan<byte> siblings)
    {
        long sum = 0;
        for (var r = new ByteReader(siblings); !r.AtEnd; )
            sum += GossipCounters.Share(Sibling.Read(ref r).Value);
        return sum;
    }

    private static byte[] Key(PrimitiveKind kind, int number) => [(byte)kind, (byte)'k', 0, .. BitConverter.GetBytes(number)];

    private static IEnumerable<byte[]> InLeafOf(byte[] first)
    {
        int leaf = ConvergentState.LeafOf(first);
        byte[] key = [.. first];
        for (int number = 1_000; ; number++)
            if (BitConverter.TryWriteBytes(key.AsSpan(^sizeof(int)), number) && ConvergentState.LeafOf(key) == leaf)
                yield return [.. key];
    }
}
