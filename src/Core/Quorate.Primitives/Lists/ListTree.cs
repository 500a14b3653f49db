using System.Buffers.Binary;

namespace Quorate.Primitives.Lists;

/// <summary>
/// Stores the items of a list as the leaves of a counted B-tree (primitives.md §16). A node is a row that holds the id of each child and
/// the number of items below it, so an operation visits one row per level. Callers validate the indexes, and store the head afterward.
/// </summary>
internal struct ListTree(ListHead head, Rows rows)
{
    private const int MaxChildren = 32;
    private const int ChildBytes = 16;

    public ListHead Head = head;

    private readonly record struct Child(long Id, long Count);

    /// <summary>Gets the value of an item.</summary>
    public readonly ReadOnlySpan<byte> Get(long index) => Read(Find(index));

    public readonly void Set(long index, ReadOnlySpan<byte> value) => Write(Find(index), value);

    public void Insert(long index, ReadOnlySpan<byte> value)
    {
        var item = new Child(++Head.LastId, 1);
        Write(item.Id, value);
        var (root, sibling) = Head.Count == 0 ? (item, default) : Insert(new Child(Head.Root, Head.Count), Head.Height, index, item);
        if (sibling != default)
        {
            root = WriteNode(++Head.LastId, [root, sibling]);
            Head.Height++;
        }
        Head.Root = root.Id;
        Head.Count = root.Count;
    }

    public void Remove(long index)
    {
        Remove(new Child(Head.Root, Head.Count--), Head.Height, index);
        Span<Child> children = stackalloc Child[MaxChildren];
        for (; Head.Count > 0 && Head.Height > 0 && ReadNode(Head.Root, children) == 1; Head.Height--)
        {
            Delete(Head.Root);
            Head.Root = children[0].Id;
        }
    }

    private readonly long Find(long index)
    {
        Span<Child> children = stackalloc Child[MaxChildren];
        long id = Head.Root;
        for (long height = Head.Height; height > 0; height--)
            id = children[Locate(children[..ReadNode(id, children)], ref index)].Id;
        return id;
    }

    /// <summary>Inserts an item into a subtree. Returns what replaces the subtree, which has a second part if it was split.</summary>
    private (Child First, Child Second) Insert(Child tree, long height, long index, Child item)
    {
        if (height == 0)
            return index == 0 ? (item, tree) : (tree, item);
        Span<Child> children = stackalloc Child[MaxChildren + 1];
        int count = ReadNode(tree.Id, children);
        int at = Locate(children[..count], ref index);
        (children[at], var sibling) = Insert(children[at], height - 1, index, item);
        if (sibling != default)
        {
            children[(at + 1)..count++].CopyTo(children[(at + 2)..]);
            children[at + 1] = sibling;
        }
        if (count <= MaxChildren)
            return (WriteNode(tree.Id, children[..count]), default);
        return (WriteNode(tree.Id, children[..(count / 2)]), WriteNode(++Head.LastId, children[(count / 2)..count]));
    }

    /// <summary>Removes an item from a subtree. A node is deleted with its last item; nodes are never merged.</summary>
    private readonly void Remove(Child tree, long height, long index)
    {
        if (height > 0)
        {
            Span<Child> children = stackalloc Child[MaxChildren];
            int count = ReadNode(tree.Id, children);
            int at = Locate(children[..count], ref index);
            Remove(children[at], height - 1, index);
            if (children[at].Count > 1)
                children[at] = children[at] with { Count = children[at].Count - 1 };
            else
                children[(at + 1)..count--].CopyTo(children[at..]);
            if (count > 0)
                WriteNode(tree.Id, children[..count]);
        }
        if (tree.Count == 1)
            Delete(tree.Id);
    }

    /// <summary>Finds the child that has an index, or the last child, and makes the index relative to that child.</summary>
    private static int Locate(ReadOnlySpan<Child> children, ref long index)
    {
        int at = 0;
        while (at < children.Length - 1 && index >= children[at].Count)
            index -= children[at++].Count;
        return at;
    }

    /// <summary>Reads the children of a node, and returns their number.</summary>
    private readonly int ReadNode(long id, Span<Child> into)
    {
        int count = 0;
        for (var r = new ByteReader(Read(id)); !r.AtEnd; )
            into[count++] = new Child(r.Int64(), r.Int64());
        return count;
    }

    private readonly Child WriteNode(long id, ReadOnlySpan<Child> children)
    {
        Span<byte> value = stackalloc byte[children.Length * ChildBytes];
        long count = 0;
        for (int i = 0; i < children.Length; i++)
        {
            BinaryPrimitives.WriteInt64LittleEndian(value[(i * ChildBytes)..], children[i].Id);
            BinaryPrimitives.WriteInt64LittleEndian(value[(i * ChildBytes + sizeof(long))..], children[i].Count);
            count += children[i].Count;
        }
        Write(id, value);
        return new Child(id, count);
    }

    private readonly ReadOnlySpan<byte> Read(long id) =>
        rows.TryGet(Head.KeyOf(id, stackalloc byte[ListHead.KeyBytes]), out var row)
            ? row.Value
            : throw new FunctionException("A row of the list is missing. This is a bug in Quorate; please report it.");

    private readonly void Write(long id, ReadOnlySpan<byte> value) => rows.Put(Head.KeyOf(id, stackalloc byte[ListHead.KeyBytes]), value);

    private readonly void Delete(long id) => rows.Delete(Head.KeyOf(id, stackalloc byte[ListHead.KeyBytes]));
}
