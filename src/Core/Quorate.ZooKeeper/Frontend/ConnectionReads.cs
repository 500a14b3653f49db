using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>
/// Answers the reads of one connection from the applied tree (zookeeper.md §1.4 to §1.6), directly into the output, or in slices if the
/// response is long. Access is checked with the identities that the connection had when it read the request.
/// </summary>
internal sealed class ConnectionReads(ReplyingConnection client, ConnectionIdentities identities, ConnectionWatches watches)
{
    private readonly ZooKeeperFrontend _frontend = client.Frontend;

    /// <summary>Answers a read, a sync or a request about watches. Returns false for any other operation.</summary>
    public bool TryAnswer(int xid, int op, ref JuteReader r, ushort identityCount)
    {
        switch (op)
        {
            case OpCode.Sync:
                Sync(xid, ref r);
                return true;
            case OpCode.Exists or OpCode.GetData or OpCode.GetAcl:
            case OpCode.GetChildren or OpCode.GetChildren2 or OpCode.GetAllChildrenNumber:
                ReadNode(xid, op, ref r, identityCount);
                return true;
            case OpCode.MultiRead:
                MultiRead(xid, ref r, identityCount);
                return true;
            case OpCode.GetEphemerals:
                GetEphemerals(xid, ref r);
                return true;
            case OpCode.AddWatch:
                watches.AddPersistent(xid, ref r);
                return true;
            case OpCode.CheckWatches or OpCode.RemoveWatches:
                watches.CheckOrRemove(xid, op, ref r);
                return true;
            case OpCode.SetWatches or OpCode.SetWatches2:
                watches.RestoreAll(xid, op, r);
                return true;
            default:
                return false;
        }
    }

#if MUTANTS
    public void RegisterLateWatches() => watches.RegisterLate();
#endif

    /// <summary>Answers a sync by echoing its path, even a null or invalid one.</summary>
    private void Sync(int xid, ref JuteReader r)
    {
        _frontend.Scratch.Clear();
        var path = r.String(_frontend.Scratch, out bool isNull);
        if (r.Failed)
        {
            client.Reply(xid, ErrorCode.MarshallingError);
            return;
        }
        int frame = client.BeginReply(xid);
        client.Out.JuteBuffer(path, isNull);
        client.EndReply(frame);
    }

    /// <summary>Answers a read. Paths are not validated, and the empty string means the root (zookeeper.md §2.1).</summary>
    private void ReadNode(int xid, int op, ref JuteReader r, ushort identityCount)
    {
        _frontend.Scratch.Clear();
        var path = r.String(_frontend.Scratch, out bool isNull);
        bool watch = op is not (OpCode.GetAcl or OpCode.GetAllChildrenNumber) && r.Bool();
        if (isNull || r.Failed)
        {
            client.Reply(xid, ErrorCode.MarshallingError);
            return;
        }
        if (op == OpCode.Exists && path.Contains((byte)0))
        {
            client.Reply(xid, ErrorCode.BadArguments);
            return;
        }
        var tree = _frontend.Tree;
        int node = tree.Find(path);
        int perms = op == OpCode.GetAcl ? TreePerms.Read | TreePerms.Admin : TreePerms.Read;
        if (node != 0 && !identities.Allows(tree.Access(node), perms, identityCount))
        {
            client.Reply(xid, ErrorCode.NoAuth);
            return;
        }
        // The watch is registered atomically with the read. Only exists can watch a missing node (zookeeper.md §1.7).
        var modes = op is OpCode.Exists or OpCode.GetData ? WatchModes.Data : WatchModes.Child;
        if (watch && (node != 0 || op == OpCode.Exists) && !watches.TryAddOneShot(xid, path, modes))
            return;
        if (node == 0)
            client.Reply(xid, ErrorCode.NoNode);
        else if (op == OpCode.GetAllChildrenNumber)
            CountBelow(xid, node, path.IsEmpty);
        else if (op == OpCode.GetAcl)
            GetAcl(xid, node, identityCount, r.Rest);
        else if (!TryBeginLongRead(xid, op, node))
            WriteReply(xid, op, node);
    }

    /// <summary>Begins a response in slices if the node has many children, or more data than the output can take at once.</summary>
    private bool TryBeginLongRead(int xid, int op, int node)
    {
        var tree = _frontend.Tree;
        bool isLong = op switch
        {
            OpCode.GetChildren or OpCode.GetChildren2 => tree.ChildCount(node) >= LongAnswer.ManyRows || HasLongNames(node),
            OpCode.GetData => tree.Data(node).Length > LongAnswer.ShortBytes && !client.HasCapacityFor(tree.Data(node).Length),
            _ => false,
        };
        if (!isLong)
            return false;
        var read = BeginRead(xid, multi: false);
        if (op == OpCode.GetData)
            read.AddData(tree, node);
        else
            read.AddChildren(tree, op, node);
        client.AddLongResponse(read);
        return true;
    }

    private bool HasLongNames(int node)
    {
        var tree = _frontend.Tree;
        long bytes = 0;
        for (int child = tree.FirstChild(node); child != 0; child = tree.NextSibling(child))
            bytes += tree.Name(child).Length;
        return bytes > LongAnswer.ShortBytes;
    }

    private void WriteReply(int xid, int op, int node)
    {
        int frame = client.BeginReply(xid);
        WriteNode(op, node);
        client.EndReply(frame);
    }

    /// <summary>Answers getACL. Digests are masked unless the client has the Admin permission (zookeeper.md §2.5).</summary>
    private void GetAcl(int xid, int node, ushort identityCount, ReadOnlySpan<byte> afterRequest)
    {
        var tree = _frontend.Tree;
        var list = tree.ListOf(tree.Access(node));
        long? owner = afterRequest.SequenceEqual(OpCode.OwnerRequest) ? tree.OwnerOf(node) : null;
        var reply = new AclReply(list.Bytes, !identities.Allows(list, TreePerms.Admin, identityCount), tree.Stat(node), owner);
        if (list.Bytes.Length <= LongAnswer.ShortBytes)
        {
            reply.Write(client.Out, xid, client.LastZxid);
            return;
        }
        var answer = new LongAcl(reply);
        answer.SetHeader(xid, client.LastZxid);
        client.AddLongResponse(answer);
    }

    private LongRead BeginRead(int xid, bool multi)
    {
        var read = _frontend.RentRead();
        read.SetHeader(xid, client.LastZxid);
        read.Begin(multi);
        return read;
    }

    private void WriteNode(int op, int node)
    {
        var w = client.Out;
        var tree = _frontend.Tree;
        switch (op)
        {
            case OpCode.GetData:
                w.JuteBuffer(tree.Data(node), tree.DataIsNull(node));
#if MUTANTS
                if (Mutants.IsByzantine && w.Length > 0)
                    w.WrittenMutable[^1] ^= 1;
#endif
                break;
            case OpCode.GetChildren or OpCode.GetChildren2:
                WriteChildren(node);
                break;
        }
        if (op != OpCode.GetChildren)
            WriteStat(node);
    }

    private void WriteStat(int node) => _frontend.Tree.Stat(node).WriteBigEndian(client.Out.Take(TreeStat.Size));

    private void WriteChildren(int node)
    {
        var w = client.Out;
        var children = _frontend.Tree.SortedChildren(node);
        w.JuteInt(children.Length);
        foreach (int child in children)
            w.JuteBuffer(_frontend.Tree.Name(child));
    }

    /// <summary>
    /// Answers a multiRead. Parts succeed or fail independently, but an unsupported one makes the request malformed. Watch flags are
    /// ignored (zookeeper.md §1.5).
    /// </summary>
    private void MultiRead(int xid, ref JuteReader r, ushort identityCount)
    {
        var tree = _frontend.Tree;
        var read = BeginRead(xid, multi: true);
        _frontend.Scratch.Clear();
        while (true)
        {
            int type = r.Int();
            bool done = r.Bool();
            r.Int();
            if (r.Ok && done)
                break;
            var path = r.String(_frontend.Scratch, out bool isNull);
            r.Bool();
            if (r.Failed || isNull || type is not (OpCode.GetData or OpCode.GetChildren))
            {
                _frontend.Return(read);
                client.Reply(xid, ErrorCode.MarshallingError);
                return;
            }
            tree.Meter.Spend(Work.Lookup);
            int node = tree.Find(path);
            if (node == 0)
                read.AddError(ErrorCode.NoNode);
            else if (!identities.Allows(tree.Access(node), TreePerms.Read, identityCount))
                read.AddError(ErrorCode.NoAuth);
            else if (type == OpCode.GetData)
                read.AddData(tree, node);
            else
                read.AddChildren(tree, type, node);
        }
        client.AddLongResponse(read);
    }

    /// <summary>Lists the session's ephemeral nodes with a string prefix; all if it is blank or the root (zookeeper.md §2.2).</summary>
    private void GetEphemerals(int xid, ref JuteReader r)
    {
        var scratch = _frontend.Scratch;
        scratch.Clear();
        var prefix = r.String(scratch, out _);
        if (r.Failed)
        {
            client.Reply(xid, ErrorCode.MarshallingError);
            return;
        }
        var trimmed = prefix.Trim(" \t\r\n\f\v"u8);
        if (trimmed.IsEmpty || trimmed.SequenceEqual("/"u8))
            prefix = default;
        var answer = new LongEphemerals(_frontend.Tree);
        answer.SetHeader(xid, client.LastZxid);
        answer.Begin(client.SessionId, prefix);
        client.AddLongResponse(answer);
    }

    /// <summary>Answers getAllChildrenNumber. ZooKeeper keeps the root under "" and "/" and counts the latter below the former.</summary>
    private void CountBelow(int xid, int node, bool isEmptyPath)
    {
        int count = _frontend.Tree.CountBelow(node) + (isEmptyPath ? 1 : 0);
        int frame = client.BeginReply(xid);
        client.Out.JuteInt(count);
        client.EndReply(frame);
    }
}
