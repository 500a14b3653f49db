using System.Text;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// Lists what sessions hold and wait for, for one request: their rows, and then their ephemeral nodes. A cursor is valid at every replica.
/// It is a row's key, or a zero byte followed by a node's creation zxid and path hash.
/// </summary>
internal sealed class SessionResources(PartitionStateMachine machine)
{
    private readonly ByteWriter _path = new(256);

    /// <summary>Gets the work done on nodes so far, in bytes.</summary>
    public int Work { get; private set; }

    /// <summary>Gets a few resources without a scan. The cursor only shows whether there are more.</summary>
    public ResourcePage Sample(long session)
    {
        var rows = machine.Store.OwnedBy(session).List([], SessionLimits.ResourcesPerSession);
        List<ResourceRecord> items = [.. rows.Items];
        int node = machine.Tree.FirstEphemeral(session);
        for (; node != 0 && items.Count < SessionLimits.ResourcesPerSession; node = machine.Tree.NextEphemeral(node))
            items.Add(Describe(node));
        return new(items, rows.Next.Length > 0 || node != 0 ? [0] : []);
    }

    public ResourcePage List(long session, ReadOnlySpan<byte> cursor)
    {
        if (cursor is [0, ..])
            return ListNodes(session, new ByteReader(cursor[1..]));
        var rows = machine.Store.OwnedBy(session).List(cursor, SessionLimits.ResourcesPerPage);
        if (rows.Next.Length > 0 || machine.Tree.FirstEphemeral(session) == 0)
            return rows;
        return rows.Items.Count > 0 ? rows with { Next = [0] } : ListNodes(session, default);
    }

    /// <summary>Selects the oldest nodes from the cursor on. The order of a session's list differs between replicas.</summary>
    private ResourcePage ListNodes(long session, ByteReader cursor)
    {
        var tree = machine.Tree;
        var from = new UInt128(cursor.UInt64(), cursor.UInt64());
        var oldest = new PriorityQueue<int, UInt128>();
        int visited = 0;
        for (int node = tree.FirstEphemeral(session); node != 0; node = tree.NextEphemeral(node), visited++)
        {
            var order = new UInt128((ulong)tree.Czxid(node), tree.PathHashOf(node));
            if (order < from)
                continue;
            if (oldest.Count <= SessionLimits.ResourcesPerPage)
                oldest.Enqueue(node, ~order);
            else
                oldest.EnqueueDequeue(node, ~order);
        }
        var items = new List<ResourceRecord>();
        var next = new ByteWriter(32);
        foreach (var (node, _) in oldest.UnorderedItems.OrderByDescending(static item => item.Priority))
        {
            if (items.Count == SessionLimits.ResourcesPerPage || Work > SessionLimits.PageBytes)
            {
                next.Byte(0);
                next.Int64(tree.Czxid(node));
                next.UInt64(tree.PathHashOf(node));
                break;
            }
            items.Add(Describe(node));
        }
        Work += visited * sizeof(long);
        return new(items, next.Written.ToArray());
    }

    private ResourceRecord Describe(int node)
    {
        _path.Clear();
        machine.Tree.WritePath(node, _path);
        Work += _path.Length;
        return new(default, Encoding.UTF8.GetString(_path.Written[..Math.Min(_path.Length, SessionLimits.KeyBytes)]), "", false, 0);
    }
}
