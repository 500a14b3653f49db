using Quorate.Primitives.Tree;

namespace Quorate.Migration.Files;

/// <summary>Applies logged transactions to a tree that may already contain some of their effects (zookeeper-files.md §4).</summary>
internal sealed class TransactionApplier(ImageTree tree)
{
    /// <summary>The size of the version and the digest that follow a transaction since ZooKeeper 3.6.</summary>
    public const int DigestBytes = 12;

    private const int Create = 1;
    private const int Delete = 2;
    private const int SetData = 5;
    private const int SetAcl = 7;
    private const int Check = 13;
    private const int Multi = 14;
    private const int Create2 = 15;
    private const int Reconfig = 16;
    private const int CreateContainer = 19;
    private const int DeleteContainer = 20;
    private const int CreateTtl = 21;
    private const int Error = -1;
    private const int CreateSession = -10;
    private const int CloseSession = -11;

    private bool _rootChanged;

    /// <summary>Applies a transaction, and leaves <paramref name="body"/> at its digest.</summary>
    public void Apply(in TransactionHeader header, ref RecordReader body)
    {
        switch (header.Type)
        {
            case CreateSession:
                tree.Sessions[header.Session] = body.ReadInt();
                break;
            case CloseSession:
                ApplyClose(header, ref body);
                break;
            case Multi:
                ApplyMulti(header, ref body);
                break;
            default:
                ApplyOperation(header, ref body);
                break;
        }
    }

    private void ApplyOperation(in TransactionHeader header, ref RecordReader body)
    {
        switch (header.Type)
        {
            case Create or Create2 or CreateContainer or CreateTtl:
                ApplyCreate(header, ref body);
                break;
            case Delete or DeleteContainer:
                ApplyDelete(body.ReadBuffer(), header.Zxid);
                break;
            case SetData or Reconfig:
                ApplySetData(header, ref body);
                break;
            case SetAcl:
                ApplySetAcl(ref body);
                break;
            case Error:
                body.ReadInt();
                break;
            case Check:
                body.ReadBuffer();
                body.ReadInt();
                break;
            default:
                throw new InvalidDataException($"the transaction type {header.Type} is unknown");
        }
    }

    private void ApplyCreate(in TransactionHeader header, ref RecordReader body)
    {
        var path = body.ReadBuffer();
        var data = body.ReadBuffer(out bool dataIsNull);
        int acl = tree.Acls.Read(ref body);
        long owner = header.Type is Create or Create2 && body.Take(1)[0] != 0 ? header.Session : 0;
        int cversion = header.Type == Create && body.Rest.IsEmpty ? -1 : body.ReadInt(); // absent before ZooKeeper 3.4
        if (header.Type == CreateContainer)
            owner = PersistedStat.ContainerOwner;
        if (header.Type == CreateTtl)
            owner = PersistedStat.TtlOwner | body.ReadLong() & PersistedStat.TtlMask;

        int parent = Find(ImageTree.ParentPath(path));
        if (parent == 0)
            return;
        var parentStat = tree[parent].Stat;
        if (cversion == -1)
            cversion = parentStat.Cversion + 1;
        if (cversion > parentStat.Cversion)
            tree.SetStat(parent, parentStat with { Cversion = cversion, Pzxid = header.Zxid });
        else if (parentStat.Cversion == int.MaxValue)
            tree.Digest.ExpectMismatch("a sequence counter has reached its maximum");

        // An existing node and its descendants are from this or later transactions, so the log has their whole history.
        tree.RemoveChild(parent, TreePaths.Name(path));
        var stat = new PersistedStat(header.Zxid, header.Zxid, header.Time, header.Time, 0, 0, 0, owner, header.Zxid);
        tree.Add(parent, path, data, dataIsNull, acl, stat);
    }

    private void ApplyDelete(ReadOnlySpan<byte> path, long zxid)
    {
        int parent = Find(ImageTree.ParentPath(path));
        if (parent == 0)
            return;
        tree.RemoveChild(parent, TreePaths.Name(path));
        tree.RaisePzxid(parent, zxid);
    }

    private void ApplySetData(in TransactionHeader header, ref RecordReader body)
    {
        var path = body.ReadBuffer();
        var data = body.ReadBuffer(out bool dataIsNull);
        int version = body.ReadInt();
        int node = Find(path);
        if (node == 0)
            return;
        tree.SetData(node, path, data, dataIsNull, tree[node].Stat with { Version = version, Mzxid = header.Zxid, Mtime = header.Time });
    }

    private void ApplySetAcl(ref RecordReader body)
    {
        int node = Find(body.ReadBuffer());
        int acl = tree.Acls.Read(ref body);
        int version = body.ReadInt();
        if (node == 0)
            return;
        tree[node].Acl = acl;
        tree.SetStat(node, tree[node].Stat with { Aversion = version });
    }

    private void ApplyClose(in TransactionHeader header, ref RecordReader body)
    {
        // The list of paths is optional. A digest alone cannot be mistaken for it, because two paths do not fit into its size.
        if (body.Rest is [0, 0, 0, ZooKeeperDigest.Version, ..] and { Length: DigestBytes })
        {
            if (!tree.Digest.IsVerified)
                tree.Digest.ExpectMismatch("closeSessionTxn is disabled and a session ended during the snapshot");
        }
        else if (!body.Rest.IsEmpty)
        {
            for (int count = body.ReadInt(); count > 0; count--)
                ApplyDelete(body.ReadBuffer(), header.Zxid);
        }
        if (tree.KindOf(header.Session) == ZooKeeperNodeKind.Ephemeral)
            tree.RemoveNodesOf(header.Session, header.Zxid);
        tree.Sessions.Remove(header.Session);
    }

    private void ApplyMulti(in TransactionHeader header, ref RecordReader body)
    {
        int count = body.ReadInt();
        var operations = body;
        bool failed = false;
        for (int i = 0; i < count; i++)
        {
            failed |= body.ReadInt() == Error;
            body.ReadBuffer();
        }
        for (int i = 0; i < count && !failed; i++)
        {
            int type = operations.ReadInt();
            var operation = new RecordReader(operations.ReadBuffer());
            ApplyOperation(header with { Type = type }, ref operation);
        }
    }

    /// <summary>Finds a node to change. A leader tracks pending changes of the root under two paths, which confuses its digest.</summary>
    private int Find(ReadOnlySpan<byte> path)
    {
        _rootChanged |= path is [(byte)'/'];
        if (_rootChanged && TreePaths.IsRoot(path))
            tree.Digest.ExpectMismatch("it miscalculates concurrent changes of the root node");
        return tree.Find(path);
    }
}
