using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>Selects the children of a znode whose names contain a string, from a name on. All values are UTF-8.</summary>
internal sealed class ChildQuery(byte[] parent, byte[] from, byte[] contains)
{
    public byte[] Parent => parent;
    public byte[] From => from;
    public byte[] Contains => contains;

    public bool IsSameAs(ChildQuery other) =>
        parent.AsSpan().SequenceEqual(other.Parent)
        && from.AsSpan().SequenceEqual(other.From)
        && contains.AsSpan().SequenceEqual(other.Contains);

    public byte[] PathOf(ReadOnlySpan<byte> name) => TreePaths.IsRoot(parent) ? [(byte)'/', .. name] : [.. parent, (byte)'/', .. name];
}

/// <summary>
/// Keeps the lowest names that a query selects, in order. One scan in slices fills it, and the tree's events keep it current. After the
/// scan, it holds exactly the selected names below <see cref="Bound"/>.
/// </summary>
internal sealed class ChildWindow
{
    public const int MaxNames = 2_048,
        MaxBytes = 256 * 1024;

    /// <summary>The budget that visiting a child and keeping a name consume, in addition to the bytes of the name.</summary>
    private const int VisitCost = 64,
        KeepCost = 512;

    private readonly DataTree _tree;
    private readonly List<byte[]> _names = [];
    private byte[] _nextName = [];
    private int _next,
        _bytes;

    public ChildWindow(DataTree tree, ChildQuery query)
    {
        (_tree, Query) = (tree, query);
        Rewind();
    }

    public ChildQuery Query { get; }

    public IReadOnlyList<byte[]> Names => _names;

    /// <summary>Gets the lowest name that did not fit, or null if all names fit.</summary>
    public byte[]? Bound { get; private set; }

    public long UsedAt { get; set; }

    /// <summary>Checks whether deletions have left less than a page although more names may follow.</summary>
    public bool IsDrained(int pageSize) => _next == 0 && Bound is not null && _names.Count < pageSize && _bytes < MaxBytes / 2;

    /// <summary>Continues the scan. Returns true when it is complete.</summary>
    public bool Scan(ref long budget)
    {
        // Compaction gives a row another number and makes it the last sibling. That loses the position only if it moves this row.
        if (_next != 0 && _tree.Find(Query.PathOf(_nextName)) != _next)
            Rewind();
        int row = _next;
        for (; row != 0 && budget > 0; row = _tree.NextSibling(row))
        {
            var name = _tree.Name(row);
            budget -= Update(name, exists: true);
        }
        MoveTo(row);
        return row == 0;
    }

    /// <summary>Moves the scan past a row that is about to be deleted.</summary>
    public void Removing(int row)
    {
        if (row == _next && _tree.Find(Query.PathOf(_nextName)) == row)
            MoveTo(_tree.NextSibling(row));
    }

    /// <summary>Adds or removes a name, and returns the budget that this has consumed.</summary>
    public int Update(ReadOnlySpan<byte> name, bool exists) => name.Length + ((exists ? Add(name) : Remove(name)) ? KeepCost : VisitCost);

    private bool Add(ReadOnlySpan<byte> name)
    {
        if (!Covers(name) || IndexOf(name) is not (< 0 and var place))
            return false;
        _names.Insert(~place, name.ToArray());
        _bytes += name.Length;
        while (_names.Count > MaxNames || _bytes - _names[^1].Length >= MaxBytes)
        {
            Bound = _names[^1];
            RemoveAt(_names.Count - 1);
        }
        return true;
    }

    private bool Remove(ReadOnlySpan<byte> name)
    {
        if (!Covers(name) || IndexOf(name) is not (>= 0 and var place))
            return false;
        RemoveAt(place);
        return true;
    }

    private bool Covers(ReadOnlySpan<byte> name) =>
        (Bound is null || name.SequenceCompareTo(Bound) < 0)
        && name.SequenceCompareTo(Query.From) >= 0
        && name.IndexOf(Query.Contains) >= 0;

    private void Rewind() => MoveTo(_tree.FirstChild(_tree.Find(Query.Parent)));

    private void MoveTo(int row)
    {
        _next = row;
        _nextName = row == 0 ? [] : _tree.Name(row).ToArray();
    }

    private void RemoveAt(int place)
    {
        _bytes -= _names[place].Length;
        _names.RemoveAt(place);
    }

    /// <summary>Returns the index of a name, or the complement of the index at which it belongs.</summary>
    private int IndexOf(ReadOnlySpan<byte> name)
    {
        int low = 0;
        for (int high = _names.Count; low < high; )
        {
            int middle = (low + high) / 2,
                order = name.SequenceCompareTo(_names[middle]);
            if (order == 0)
                return middle;
            if (order < 0)
                high = middle;
            else
                low = middle + 1;
        }
        return ~low;
    }
}
