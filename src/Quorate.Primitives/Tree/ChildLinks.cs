using System.Runtime.InteropServices;

namespace Quorate.Primitives.Tree;

/// <summary>Links the children of each node, and counts its descendants.</summary>
internal sealed class ChildLinks(StructPool<NodeRow> rows, StructPool<NodeSide> sides)
{
    /// <summary>The descendants other than children, of the nodes that have any. The root's follow from the size of the tree.</summary>
    private readonly Dictionary<int, int> _deeper = [];

    /// <summary>Returns the number of descendants of a node other than the root.</summary>
    public int CountBelow(int node) => rows[node].Side == 0 ? 0 : sides[rows[node].Side].Children + _deeper.GetValueOrDefault(node);

    public void Link(ref NodeSide side, int node)
    {
        ref var row = ref rows[node];
        side.Children++;
        row.Next = 0;
        if (side.FirstChild == 0)
        {
            side.FirstChild = row.Previous = node;
            return;
        }
        ref var first = ref rows[side.FirstChild];
        row.Previous = first.Previous;
        rows[first.Previous].Next = node;
        first.Previous = node;
    }

    public void Unlink(int node)
    {
        ref var row = ref rows[node];
        ref var side = ref sides[rows[row.Parent].Side];
        side.Children--;
        if (side.FirstChild == node)
            side.FirstChild = row.Next;
        else
            rows[row.Previous].Next = row.Next;
        if (row.Next != 0)
            rows[row.Next].Previous = row.Previous;
        else if (side.FirstChild != 0)
            rows[side.FirstChild].Previous = row.Previous;
    }

    /// <summary>Adds to the counts of a node's ancestors, after it was linked or unlinked.</summary>
    public void Count(int node, int delta)
    {
        for (int above = rows[rows[node].Parent].Parent; above > DataTree.Root; above = rows[above].Parent)
            Add(above, delta);
    }

    /// <summary>Adds a restored node's descendants to its parent's. Its own count must be complete.</summary>
    public void CountRestored(int node)
    {
        if (rows[node].Parent != DataTree.Root && CountBelow(node) is > 0 and var below)
            Add(rows[node].Parent, below);
    }

    /// <summary>Records that a node has another row number.</summary>
    public void Renumber(int from, int to)
    {
        if (_deeper.Remove(from, out int count))
            _deeper[to] = count;
    }

    public void Clear() => _deeper.Clear();

    private void Add(int node, int delta)
    {
        if ((CollectionsMarshal.GetValueRefOrAddDefault(_deeper, node, out _) += delta) == 0)
            _deeper.Remove(node);
    }
}
