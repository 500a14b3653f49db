namespace Quorate.Primitives.Tree;

/// <summary>Chains the tree's rows by bucket. It exists only while there is a bucket watcher.</summary>
internal sealed class TreeBuckets(StructPool<NodeRow> rows, IBucketWatcher watcher)
{
    private const int Bits = 14;
    public const int Count = 1 << Bits;
    private readonly int[] _first = new int[Count];
    private readonly StructPool<int> _next = new();

    public int First(int bucket) => _first[bucket];

    public int Next(int node) => _next[node];

    public void Changing(int node) => watcher.Changing(Of(node));

    public void Add(int node)
    {
        Changing(node);
        Link(node);
    }

    /// <summary>Adds a row without changing the content of its bucket: the node had another row number before.</summary>
    public void Link(int node)
    {
        int bucket = Of(node);
        _next.Cover(node);
        _next[node] = _first[bucket];
        _first[bucket] = node;
    }

    public void Remove(int node)
    {
        ref int link = ref _first[Of(node)];
        while (link != node)
            link = ref _next[link];
        link = _next[node];
    }

    public void Clear()
    {
        for (int bucket = 0; bucket < Count; bucket++)
        {
            if (_first[bucket] == 0)
                continue;
            watcher.Changing(bucket);
            _first[bucket] = 0;
        }
    }

    // Uses the high bits, because the hash index uses the low ones.
    private int Of(int node) => (int)(rows[node].PathHash >> (64 - Bits));
}
