namespace Quorate.Typed;

/// <summary>
/// Finds the followed ranges that hold a key, in logarithmic time for each one found. It is an interval tree: an AVL tree ordered by the
/// start of the ranges, in which each node knows the highest end below it.
/// </summary>
internal sealed class RangeTree
{
    private Node? _root;

    private sealed class Node(FollowedRange range)
    {
        public FollowedRange Range = range;
        public Node? Left;
        public Node? Right;
        public byte[] HighestEnd = range.To;
        public int Height = 1;
    }

    public int Count { get; private set; }

    /// <summary>Gets the number of nodes that searches have visited.</summary>
    public long Visited { get; private set; }

    /// <summary>Returns the range that has the same start and end, or <see langword="null"/>.</summary>
    public FollowedRange? FindEqual(FollowedRange range)
    {
        var node = _root;
        while (node is not null && Compare(range, node.Range) is not 0 and var order)
            node = order < 0 ? node.Left : node.Right;
        return node?.Range;
    }

    /// <summary>Adds a range that differs from all others.</summary>
    public void Add(FollowedRange range)
    {
        _root = Add(_root, range);
        Count = Count + 1;
    }

    /// <summary>Removes a range that was added.</summary>
    public void Remove(FollowedRange range)
    {
        _root = Remove(_root!, range);
        Count = Count - 1;
    }

    /// <summary>Adds the ranges that contain a key, and stops when the list is longer than <paramref name="max"/>.</summary>
    public void FindContaining(ReadOnlySpan<byte> key, List<FollowedRange> into, long max = long.MaxValue) =>
        FindContaining(_root, key, into, max);

    private void FindContaining(Node? node, ReadOnlySpan<byte> key, List<FollowedRange> into, long max)
    {
        for (; node is not null && (node.HighestEnd.Length == 0 || key.SequenceCompareTo(node.HighestEnd) < 0); node = node.Right)
        {
            Visited++;
            FindContaining(node.Left, key, into, max);
            if (into.Count > max || key.SequenceCompareTo(node.Range.From) < 0)
                return;
            if (node.Range.Contains(key))
                into.Add(node.Range);
        }
    }

    private static int Compare(FollowedRange x, FollowedRange y) =>
        x.From.AsSpan().SequenceCompareTo(y.From) is not 0 and var order ? order : x.To.AsSpan().SequenceCompareTo(y.To);

    private static Node Add(Node? node, FollowedRange range)
    {
        if (node is null)
            return new Node(range);
        if (Compare(range, node.Range) < 0)
            node.Left = Add(node.Left, range);
        else
            node.Right = Add(node.Right, range);
        return Balance(node);
    }

    private static Node? Remove(Node node, FollowedRange range)
    {
        int order = Compare(range, node.Range);
        if (order < 0)
            node.Left = Remove(node.Left!, range);
        else if (order > 0)
            node.Right = Remove(node.Right!, range);
        else if (node.Left is null || node.Right is null)
            return node.Left ?? node.Right;
        else
        {
            var next = node.Right;
            while (next.Left is not null)
                next = next.Left;
            node.Range = next.Range;
            node.Right = Remove(node.Right, next.Range);
        }
        return Balance(node);
    }

    private static int BalanceFactor(Node node) => (node.Left?.Height ?? 0) - (node.Right?.Height ?? 0);

    private static Node Balance(Node node)
    {
        if (BalanceFactor(node) > 1)
        {
            if (BalanceFactor(node.Left!) < 0)
                node.Left = RotateLeft(node.Left!);
            return RotateRight(node);
        }
        if (BalanceFactor(node) >= -1)
            return Update(node);
        if (BalanceFactor(node.Right!) > 0)
            node.Right = RotateRight(node.Right!);
        return RotateLeft(node);
    }

    private static Node RotateLeft(Node node)
    {
        var top = node.Right!;
        node.Right = top.Left;
        top.Left = Update(node);
        return Update(top);
    }

    private static Node RotateRight(Node node)
    {
        var top = node.Left!;
        node.Left = top.Right;
        top.Right = Update(node);
        return Update(top);
    }

    private static Node Update(Node node)
    {
        node.Height = 1 + Math.Max(node.Left?.Height ?? 0, node.Right?.Height ?? 0);
        node.HighestEnd = Higher(Higher(node.Range.To, node.Left), node.Right);
        return node;
    }

    /// <summary>An empty end means that the range has none.</summary>
    private static byte[] Higher(byte[] end, Node? node) =>
        node is null || end.Length == 0 || (node.HighestEnd.Length > 0 && node.HighestEnd.AsSpan().SequenceCompareTo(end) <= 0)
            ? end
            : node.HighestEnd;
}
