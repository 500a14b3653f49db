using System.Runtime.InteropServices;

namespace Quorate.Primitives.Tree;

/// <summary>Links the children of each node, and counts its descendants and their data.</summary>
internal sealed class ChildLinks(StructPool<NodeRow> rows, StructPool<NodeSide> sides)
{
    /// <summary>The totals of the nodes other than the root that have any.</summary>
    private readonly Dictionary<int, Totals> _below = [];
    private long _bytesBelowRoot;

    /// <param name="Deeper">The descendants other than children.</param>
    /// <param name="Bytes">The data of all descendants.</param>
    private readonly record struct Totals(int Deeper, long Bytes);

    /// <summary>Returns the number of descendants of a node other than the root.</summary>
    public int CountBelow(int node) => rows[node].Side == 0 ? 0 : sides[rows[node].Side].Children + _below.GetValueOrDefault(node).Deeper;

    /// <summary>Returns the size of the data of a node and its descendants.</summary>
    public long BytesOf(int node) =>
        rows[node].StoredLength
        + (
            node == DataTree.Root ? _bytesBelowRoot
            : rows[node].Side == 0 ? 0
            : _below.GetValueOrDefault(node).Bytes
        );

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

    /// <summary>Adds to the totals of a node's ancestors, after it was linked, changed or unlinked.</summary>
    public void Count(int node, int nodes, long bytes)
    {
        if (node == DataTree.Root || (nodes == 0 && bytes == 0))
            return;
        int parent = rows[node].Parent;
        Add(parent, 0, bytes);
        for (int above = rows[parent].Parent; above != 0; above = rows[above].Parent)
            Add(above, nodes, bytes);
    }

    /// <summary>Adds a restored node's totals to its parent's. Its own must be complete.</summary>
    public void CountRestored(int node) => Add(rows[node].Parent, CountBelow(node), BytesOf(node));

    /// <summary>Records that a node has another row number.</summary>
    public void Renumber(int from, int to)
    {
        if (_below.Remove(from, out var totals))
            _below[to] = totals;
    }

    public void Clear()
    {
        _below.Clear();
        _bytesBelowRoot = 0;
    }

    private void Add(int node, int deeper, long bytes)
    {
        if (node == DataTree.Root)
            _bytesBelowRoot += bytes;
        else if (deeper != 0 || bytes != 0)
        {
            ref var totals = ref CollectionsMarshal.GetValueRefOrAddDefault(_below, node, out _);
            if ((totals = new(totals.Deeper + deeper, totals.Bytes + bytes)) == default)
                _below.Remove(node);
        }
    }
}
