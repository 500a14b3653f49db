using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Quorate.Primitives.Tree;

namespace Quorate.Primitives;

/// <summary>
/// A B+ tree of row numbers, ordered by group and then by key. An inner node stores the first row below each child, so no key is stored
/// twice. Leaves are doubly linked.
/// </summary>
internal sealed class SortedRows<TGroup>(StructPool<StoredRow> rows, ByteSlabs bytes)
    where TGroup : struct, IRowGroup
{
    private const int LeafWidth = 64;
    private const int Fanout = 32;
    private const int MaxLevels = 16;
    private readonly Nodes _nodes = new();
    private int _root;
    private int _free;
    private int _levels;

    /// <summary>The leaf in which the last search ended, or 0. Rows are often removed right after they were found.</summary>
    private int _sought;

    /// <summary>The position of the last row that was added. Later changes may move other rows there, so it is only a hint.</summary>
    private Cursor _added;

    /// <summary>A leaf holds row numbers. An inner node holds children, and from slot <see cref="Fanout"/> on their first rows.</summary>
    private struct Node
    {
        public int Count;
        public int Next;
        public int Previous;
        public Slots Slots;
    }

    [InlineArray(LeafWidth)]
    private struct Slots
    {
        private int _first;
    }

    /// <summary>Stores nodes by 1-based number in chunks that never move. The chunks are small because most stores are.</summary>
    private sealed class Nodes
    {
        private const int ChunkBits = 5;
        private Node[]?[] _chunks = new Node[4][];
        private int _last;

        public ref Node this[int node] => ref _chunks[node >> ChunkBits]![node & ((1 << ChunkBits) - 1)];

        public int Extend()
        {
            int chunk = ++_last >> ChunkBits;
            if (chunk == _chunks.Length)
                Array.Resize(ref _chunks, chunk * 2);
            _chunks[chunk] ??= new Node[1 << ChunkBits];
            return _last;
        }

        public void Clear()
        {
            _chunks = new Node[4][];
            _last = 0;
        }
    }

    /// <summary>Gets the number of binary searches in nodes so far.</summary>
    public long Searches { get; private set; }

    /// <summary>A position in the order. It is valid until the order changes.</summary>
    public readonly record struct Cursor(int Leaf, int Slot);

    /// <summary>Returns the row at a position, or 0 at the end.</summary>
    public int At(Cursor cursor) => cursor.Leaf == 0 ? 0 : _nodes[cursor.Leaf].Slots[cursor.Slot];

    public Cursor Next(Cursor cursor)
    {
        ref var leaf = ref _nodes[cursor.Leaf];
        return cursor.Slot + 1 < leaf.Count ? cursor with { Slot = cursor.Slot + 1 } : new Cursor(leaf.Next, 0);
    }

    /// <summary>Returns the previous position. The last row precedes the end, and a position without a row precedes the first.</summary>
    public Cursor Previous(Cursor cursor)
    {
        if (cursor.Slot > 0)
            return cursor with { Slot = cursor.Slot - 1 };
        int leaf = cursor.Leaf == 0 ? LastLeaf() : _nodes[cursor.Leaf].Previous;
        return leaf == 0 ? default : new Cursor(leaf, _nodes[leaf].Count - 1);
    }

    private int LastLeaf()
    {
        int node = _root;
        for (int level = _levels; level > 1; level--)
            node = _nodes[node].Slots[_nodes[node].Count - 1];
        return node;
    }

    /// <summary>Returns the position of the first row at or after this group and key.</summary>
    public Cursor Seek(long group, ReadOnlySpan<byte> key)
    {
        if (_root == 0)
            return default;
        int node = _root;
        for (int level = _levels; level > 1; level--)
        {
            ref var inner = ref _nodes[node];
            node = inner.Slots[Math.Max(0, LowerBound(ref inner, Fanout, group, key, orEqual: true) - 1)];
        }
        ref var leaf = ref _nodes[_sought = node];
        int slot = LowerBound(ref leaf, 0, group, key, orEqual: false);
        return slot < leaf.Count ? new Cursor(node, slot) : new Cursor(leaf.Next, 0);
    }

    /// <summary>Gets the row of the last <see cref="Add(int)"/> if it ends a leaf that another leaf follows, and otherwise 0.</summary>
    public int AddedAtLeafEnd { get; private set; }

    /// <summary>Gets the first row of the new leaf if the last <see cref="Add(int)"/> has split a leaf, and otherwise 0.</summary>
    public int FirstAfterSplit { get; private set; }

    public void Add(int row)
    {
        AddedAtLeafEnd = FirstAfterSplit = 0;
        if (TryAddAfterLast(row))
            return;
        if (_root == 0)
        {
            _root = AllocateNode();
            _levels = 1;
        }
        int sibling = Add(_root, _levels, row, TGroup.Of(rows[row]), KeyOf(row));
        if (sibling == 0)
            return;
        int root = AllocateNode();
        ref var node = ref _nodes[root];
        node.Count = 2;
        node.Slots[0] = _root;
        node.Slots[1] = sibling;
        (node.Slots[Fanout], node.Slots[Fanout + 1]) = (FirstBelow(_root, _levels), FirstBelow(sibling, _levels));
        _root = root;
        _levels++;
        Invariant.That(_levels < MaxLevels, "Space.Order", "the order is too deep");
    }

    /// <summary>Removes a row, which must still have the group and key with which it was added.</summary>
    public void Remove(int row)
    {
        if (TryRemoveFromSought(row))
            return;
        Remove(_root, _levels, row, TGroup.Of(rows[row]), KeyOf(row));
        while (_levels > 1 && _nodes[_root].Count == 1)
        {
            int only = _nodes[_root].Slots[0];
            FreeNode(_root);
            _root = only;
            _levels--;
        }
        if (_nodes[_root].Count > 0)
            return;
        FreeNode(_root);
        _root = _levels = 0;
    }

    public void Clear()
    {
        _nodes.Clear();
        _root = _free = _levels = _sought = 0;
        _added = default;
    }

    /// <summary>Adds a row without a search if it follows the last one, as in queues and bulk loads, and its leaf has space.</summary>
    private bool TryAddAfterLast(int row)
    {
        if (_added.Leaf == 0)
            return false;
        int count = _nodes[_added.Leaf].Count;
        if (count == LeafWidth || _added.Slot >= count)
            return false;
        long group = TGroup.Of(rows[row]);
        var key = KeyOf(row);
        if (Compare(At(_added), group, key) >= 0)
            return false;
        if (At(Next(_added)) is not 0 and var next && Compare(next, group, key) <= 0)
            return false;
        Insert(_added.Leaf, _added.Slot + 1, row, 0, LeafWidth);
        return true;
    }

    /// <summary>Removes a row without a search if no other node changes: its leaf keeps its first row, and is not merged.</summary>
    private bool TryRemoveFromSought(int row)
    {
        if (_sought == 0)
            return false;
        ref var leaf = ref _nodes[_sought];
        int slot = ((Span<int>)leaf.Slots)[..leaf.Count].IndexOf(row);
        if (slot <= 0 || leaf.Count - 1 <= LeafWidth / 4)
            return false;
        Close(ref leaf, slot, 0);
        leaf.Count--;
        return true;
    }

    private ReadOnlySpan<byte> KeyOf(int row) => bytes.Span(rows[row].Key, rows[row].KeyLength);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int Compare(int row, long group, ReadOnlySpan<byte> key)
    {
        ref var stored = ref rows[row];
        int order = TGroup.Of(stored).CompareTo(group);
        return order != 0 ? order : Compare(bytes.Span(stored.Key, stored.KeyLength), key);
    }

    /// <summary>Compares like SequenceCompareTo. Most keys differ within their first words, which needs no call.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Compare(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        const int MaxInlineBytes = 32;
        int last = Math.Min(left.Length, right.Length) - sizeof(ulong);
        if ((uint)last > MaxInlineBytes)
            return left.SequenceCompareTo(right);
        for (int at = 0; ; at = Math.Min(at + sizeof(ulong), last))
        {
            ulong a = BinaryPrimitives.ReadUInt64BigEndian(left[at..]);
            ulong b = BinaryPrimitives.ReadUInt64BigEndian(right[at..]);
            if (a != b)
                return a < b ? -1 : 1;
            if (at == last)
                return left.Length - right.Length;
        }
    }

    /// <summary>Counts the node's rows that precede the key, or with <paramref name="orEqual"/> also equal it.</summary>
    private int LowerBound(ref Node node, int from, long group, ReadOnlySpan<byte> key, bool orEqual)
    {
        Searches++;
        int low = 0;
        int high = node.Count;
        while (low < high)
        {
            int middle = low + high >> 1;
            int order = Compare(node.Slots[from + middle], group, key);
            if (order < 0 || (order == 0 && orEqual))
                low = middle + 1;
            else
                high = middle;
        }
        return low;
    }

    private int FirstBelow(int node, int level) => _nodes[node].Slots[level == 1 ? 0 : Fanout];

    /// <summary>Adds a row below this node. Returns the new right sibling if the node was split.</summary>
    private int Add(int at, int level, int row, long group, ReadOnlySpan<byte> key)
    {
        ref var node = ref _nodes[at];
        if (level == 1)
            return Insert(at, LowerBound(ref node, 0, group, key, orEqual: false), row, 0, LeafWidth);
        int i = Math.Max(0, LowerBound(ref node, Fanout, group, key, orEqual: true) - 1);
        int child = node.Slots[i];
        int sibling = Add(child, level - 1, row, group, key);
        node.Slots[Fanout + i] = FirstBelow(child, level - 1);
        return sibling == 0 ? 0 : Insert(at, i + 1, sibling, FirstBelow(sibling, level - 1), Fanout);
    }

    private int Insert(int at, int slot, int item, int first, int width)
    {
        ref var node = ref _nodes[at];
        int sibling = 0;
        if (node.Count == width)
        {
            // Appending at the end keeps the earlier nodes full.
            int stays = slot == width && node.Next == 0 ? width : width / 2;
            sibling = Split(at, stays, width);
            if (slot > stays || stays == width)
            {
                at = sibling;
                slot = slot - stays;
            }
            node = ref _nodes[at];
        }
        Open(ref node, slot, 0);
        node.Slots[slot] = item;
        if (width == Fanout)
        {
            Open(ref node, slot, Fanout);
            node.Slots[Fanout + slot] = first;
        }
        else
        {
            _added = new Cursor(at, slot);
            if (slot == node.Count && node.Next != 0)
                AddedAtLeafEnd = item;
            if (sibling != 0)
                FirstAfterSplit = _nodes[sibling].Slots[0];
        }
        node.Count++;
        return sibling;
    }

    private static void Open(ref Node node, int slot, int from)
    {
        Span<int> slots = node.Slots;
        slots.Slice(from + slot, node.Count - slot).CopyTo(slots[(from + slot + 1)..]);
    }

    private int Split(int at, int stays, int width)
    {
        int sibling = AllocateNode();
        ref var node = ref _nodes[at];
        ref var next = ref _nodes[sibling];
        Span<int> from = node.Slots;
        Span<int> to = next.Slots;
        int moves = node.Count - stays;
        from.Slice(stays, moves).CopyTo(to);
        if (width == Fanout)
            from.Slice(Fanout + stays, moves).CopyTo(to[Fanout..]);
        node.Count = stays;
        next.Count = moves;
        next.Previous = at;
        next.Next = node.Next;
        if (node.Next != 0)
            _nodes[node.Next].Previous = sibling;
        node.Next = sibling;
        return sibling;
    }

    private void Remove(int at, int level, int row, long group, ReadOnlySpan<byte> key)
    {
        ref var node = ref _nodes[at];
        if (level == 1)
        {
            int slot = LowerBound(ref node, 0, group, key, orEqual: false);
            Invariant.That(slot < node.Count && node.Slots[slot] == row, "Space.Order", "a row is not where its key belongs");
            Close(ref node, slot, 0);
            node.Count--;
            return;
        }
        int i = Math.Max(0, LowerBound(ref node, Fanout, group, key, orEqual: true) - 1);
        int child = node.Slots[i];
        Remove(child, level - 1, row, group, key);
        if (_nodes[child].Count > 0)
            node.Slots[Fanout + i] = FirstBelow(child, level - 1);
        else
            Drop(ref node, i);
        Merge(ref node, i, level - 1);
    }

    /// <summary>Merges a small child with a neighbor if the result is at most three quarters full.</summary>
    private void Merge(ref Node node, int i, int level)
    {
        int width = level == 1 ? LeafWidth : Fanout;
        if (i >= node.Count || _nodes[node.Slots[i]].Count > width / 4)
            return;
        if (i + 1 == node.Count)
            i--;
        if (i < 0)
            return;
        ref var left = ref _nodes[node.Slots[i]];
        ref var right = ref _nodes[node.Slots[i + 1]];
        if (left.Count + right.Count > width * 3 / 4)
            return;
        Span<int> to = left.Slots;
        Span<int> from = right.Slots;
        from[..right.Count].CopyTo(to[left.Count..]);
        if (width == Fanout)
            from.Slice(Fanout, right.Count).CopyTo(to[(Fanout + left.Count)..]);
        left.Count += right.Count;
        Drop(ref node, i + 1);
    }

    /// <summary>Unlinks a child and frees it.</summary>
    private void Drop(ref Node node, int i)
    {
        int child = node.Slots[i];
        Close(ref node, i, 0);
        Close(ref node, i, Fanout);
        node.Count--;
        ref var gone = ref _nodes[child];
        if (gone.Previous != 0)
            _nodes[gone.Previous].Next = gone.Next;
        if (gone.Next != 0)
            _nodes[gone.Next].Previous = gone.Previous;
        FreeNode(child);
    }

    private static void Close(ref Node node, int slot, int from)
    {
        Span<int> slots = node.Slots;
        slots.Slice(from + slot + 1, node.Count - slot - 1).CopyTo(slots[(from + slot)..]);
    }

    private int AllocateNode()
    {
        int node = _free;
        if (node == 0)
            return _nodes.Extend();
        _free = _nodes[node].Next;
        _nodes[node] = default;
        return node;
    }

    private void FreeNode(int node)
    {
        if (node == _sought)
            _sought = 0;
        if (node == _added.Leaf)
            _added = default;
        _nodes[node] = new Node { Next = _free };
        _free = node;
    }
}
