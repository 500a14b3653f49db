namespace Quorate.Typed;

/// <summary>Finds the permissions of all prefixes of a name, in a time that hardly depends on the number of prefixes.</summary>
internal sealed class PrefixRights
{
    /// <summary>In ascending order. The permissions of each include those of its enclosing prefixes.</summary>
    private readonly List<(byte[] Prefix, Right Right, int Enclosing)> _sorted = [];

    public PrefixRights(IEnumerable<(byte[] Prefix, Right Right)> granted)
    {
        foreach (var (prefix, right) in granted.OrderBy(static grant => grant.Prefix, Order))
        {
            int enclosing = LongestPrefix(prefix, _sorted.Count - 1);
            _sorted.Add((prefix, right | RightAt(enclosing), enclosing));
        }
    }

    public static Comparer<byte[]> Order { get; } = Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b));

    public Right Of(ReadOnlySpan<byte> name)
    {
        int after = 0;
        for (int end = _sorted.Count; after < end; )
        {
            int middle = (after + end) / 2;
            if (name.SequenceCompareTo(_sorted[middle].Prefix) >= 0)
                after = middle + 1;
            else
                end = middle;
        }
        return RightAt(LongestPrefix(name, after - 1));
    }

    /// <summary>Every prefix of a name also encloses the last prefix that is not above the name. Returns -1 if there is none.</summary>
    private int LongestPrefix(ReadOnlySpan<byte> name, int last)
    {
        while (last >= 0 && !name.StartsWith(_sorted[last].Prefix))
            last = _sorted[last].Enclosing;
        return last;
    }

    private Right RightAt(int index) => index < 0 ? Right.None : _sorted[index].Right;
}
