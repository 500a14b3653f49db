using Quorate.Primitives.Tree;
using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>
/// Answers reads from the applied tree (zookeeper.md §1.4 to §1.6), directly into the output or in slices if the response is long.
/// </summary>
internal sealed partial class ZooKeeperConnection
{
    /// <summary>The number of nodes or watches from which a response is written in slices. Shorter responses fit into one turn.</summary>
    internal const int ManyRows = 1024;

    /// <summary>The data size up to which a response is written at once, regardless of unsent output.</summary>
    private const int ShortData = 64 * 1024;

    private static bool IsKnown(int op) =>
        op
            is (>= OpCode.Exists and <= OpCode.GetData)
                or OpCode.GetAcl
                or OpCode.GetChildren
                or OpCode.Sync
                or OpCode.Ping
                or OpCode.GetChildren2
                or (>= OpCode.Reconfig and <= OpCode.RemoveWatches)
                or OpCode.DeleteContainer
                or OpCode.MultiRead
                or OpCode.SetWatches
                or (>= OpCode.GetEphemerals and <= OpCode.WhoAmI);

    private void Execute(int xid, int op, JuteReader r, ushort identities)
    {
#if MUTANTS
        RegisterLate();
#endif
        switch (op)
        {
            case OpCode.Ping:
                Out.HeaderFrame(-2, _sessions.LastZxid, ErrorCode.Ok);
                return;
            case OpCode.Sync:
                Sync(xid, ref r);
                return;
            case OpCode.Exists
            or OpCode.GetData
            or OpCode.GetAcl
            or OpCode.GetChildren
            or OpCode.GetChildren2
            or OpCode.GetAllChildrenNumber:
                ReadNode(xid, op, ref r, identities);
                return;
            case OpCode.MultiRead:
                MultiRead(xid, ref r, identities);
                return;
            case OpCode.GetEphemerals:
                GetEphemerals(xid, ref r);
                return;
            case OpCode.WhoAmI:
                WhoAmI(xid, identities);
                return;
            case OpCode.AddWatch:
                AddWatch(xid, ref r);
                return;
            case OpCode.CheckWatches or OpCode.RemoveWatches:
                CheckWatches(xid, op, ref r);
                return;
            case OpCode.SetWatches or OpCode.SetWatches2:
                SetWatches(xid, op, r);
                return;
            case OpCode.Reconfig:
                if (_frontend.Reconfig is { } calls)
                    calls.WriteAnswer(this, Out);
                else
                    Refuse(xid, ErrorCode.ReconfigDisabled);
                return;
            case OpCode.DeleteContainer:
                Refuse(xid, ErrorCode.BadArguments);
                return;
            default:
                Out.HeaderFrame(xid, -1, ErrorCode.Unimplemented);
                Refuse(2, ClosingReasons.UnknownOperation, string.Create(s_invariant, $": {op}"));
                return;
        }
    }

    private void Refuse(int xid, int error) => Out.HeaderFrame(xid, _sessions.LastZxid, error);

    private int BeginReply(int xid)
    {
        int frame = Out.BeginFrame();
        Out.ReplyHeader(xid, _sessions.LastZxid, ErrorCode.Ok);
        return frame;
    }

    private void EndReply(int frame) => Out.EndFrame(frame);

    /// <summary>Answers a sync by echoing its path, even a null or invalid one.</summary>
    private void Sync(int xid, ref JuteReader r)
    {
        _frontend.Scratch.Clear();
        var path = r.String(_frontend.Scratch, out bool isNull);
        if (r.Failed)
        {
            Refuse(xid, ErrorCode.MarshallingError);
            return;
        }
        int frame = BeginReply(xid);
        Out.JuteBuffer(path, isNull);
        EndReply(frame);
    }

    /// <summary>Answers a read. Paths are not validated, and the empty string means the root (zookeeper.md §2.1).</summary>
    private void ReadNode(int xid, int op, ref JuteReader r, ushort identities)
    {
        _frontend.Scratch.Clear();
        var path = r.String(_frontend.Scratch, out bool isNull);
        bool watch = op is not (OpCode.GetAcl or OpCode.GetAllChildrenNumber) && r.Bool();
        if (isNull || r.Failed)
        {
            Refuse(xid, ErrorCode.MarshallingError);
            return;
        }
        if (op == OpCode.Exists && path.Contains((byte)0))
        {
            Refuse(xid, ErrorCode.BadArguments);
            return;
        }
        var tree = _frontend.Tree;
        int node = tree.Find(path);
        if (node != 0 && !Allowed(tree.Access(node), op == OpCode.GetAcl ? TreePerms.Read | TreePerms.Admin : TreePerms.Read, identities))
        {
            Refuse(xid, ErrorCode.NoAuth);
            return;
        }
        if (watch && (node != 0 || op == OpCode.Exists) && !MayWatch(xid, path))
            return;
        // The watch is registered atomically with the read. Only exists can watch a missing node (zookeeper.md §1.7).
#if MUTANTS
        if (watch && Mutants.On(Mutant.WatchRegisteredLate) && (node != 0 || op == OpCode.Exists))
        {
            _unregistered.Add((path.ToArray(), op is OpCode.Exists or OpCode.GetData ? WatchModes.Data : WatchModes.Child));
            watch = false;
        }
#endif
        if (watch && (node != 0 || op == OpCode.Exists))
            _frontend.Watches.Add(Slot, path, op is OpCode.Exists or OpCode.GetData ? WatchModes.Data : WatchModes.Child);
        if (node == 0)
        {
            Refuse(xid, ErrorCode.NoNode);
            return;
        }
        if (op is OpCode.GetChildren or OpCode.GetChildren2 && tree.ChildCount(node) >= ManyRows)
        {
            var children = BeginRead(xid, multi: false);
            children.AddChildren(tree, op, node);
            Begin(children);
            return;
        }
        if (op == OpCode.GetData && tree.Data(node).Length > ShortData && !Fits(tree.Data(node).Length))
        {
            var data = BeginRead(xid, multi: false);
            data.AddData(tree, node);
            Begin(data);
            return;
        }
        if (op == OpCode.GetAllChildrenNumber)
        {
            CountBelow(xid, node, path.IsEmpty);
            return;
        }
        int frame = BeginReply(xid);
        WriteNode(op, node, identities);
        if (op == OpCode.GetAcl && r.Rest.SequenceEqual(OpCode.OwnerRequest))
            Out.JuteLong(tree.OwnerOf(node));
        EndReply(frame);
    }

    private bool Fits(int length) => _long is null && _connection.Unsent + length <= _shares.Backlog.CapacityPerConnection;

    private LongRead BeginRead(int xid, bool multi)
    {
        var read = _frontend.RentRead();
        read.SetHeader(xid, _sessions.LastZxid);
        read.Begin(multi);
        return read;
    }

    private void WriteNode(int op, int node, ushort identities)
    {
        var w = Out;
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
            case OpCode.GetAcl:
                WriteAcl(tree.Access(node), identities);
                break;
        }
        if (op != OpCode.GetChildren)
            WriteStat(node);
    }

    private void WriteStat(int node) => _frontend.Tree.Stat(node).WriteBigEndian(Out.Take(TreeStat.Size));

    private void WriteChildren(int node)
    {
        var w = Out;
        var children = _frontend.Tree.SortedChildren(node);
        w.JuteInt(children.Length);
        foreach (int child in children)
            w.JuteBuffer(_frontend.Tree.Name(child));
    }

    /// <summary>Writes an access list. Digests are masked unless the client has the Admin permission (zookeeper.md §2.5).</summary>
    private void WriteAcl(int access, ushort identities)
    {
        var w = Out;
        bool masked = !Allowed(access, TreePerms.Admin, identities);
        var acl = _frontend.Tree.Acl(access);
        w.JuteInt(acl.Count);
        while (acl.Next())
        {
            w.JuteInt(acl.Perms);
            w.JuteBuffer(acl.Scheme);
            int colon = masked && acl.Scheme.SequenceEqual("digest"u8) ? acl.Id.IndexOf((byte)':') : -1;
            if (colon < 0)
            {
                w.JuteBuffer(acl.Id);
                continue;
            }
            w.JuteInt(colon + 2);
            w.Bytes(acl.Id[..(colon + 1)]);
            w.Byte((byte)'x');
        }
    }

    /// <summary>
    /// Answers a multiRead. Parts succeed or fail independently, but an unsupported one makes the request malformed. Watch flags are
    /// ignored (zookeeper.md §1.5).
    /// </summary>
    private void MultiRead(int xid, ref JuteReader r, ushort identities)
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
                Refuse(xid, ErrorCode.MarshallingError);
                return;
            }
            int node = tree.Find(path);
            if (node == 0)
                read.AddError(ErrorCode.NoNode);
            else if (!Allowed(tree.Access(node), TreePerms.Read, identities))
                read.AddError(ErrorCode.NoAuth);
            else if (type == OpCode.GetData)
                read.AddData(tree, node);
            else
                read.AddChildren(tree, type, node);
        }
        Begin(read);
    }

    /// <summary>Lists the session's ephemeral nodes with a string prefix; all if it is blank or the root (zookeeper.md §2.2).</summary>
    private void GetEphemerals(int xid, ref JuteReader r)
    {
        var scratch = _frontend.Scratch;
        scratch.Clear();
        var prefix = r.String(scratch, out _);
        if (r.Failed)
        {
            Refuse(xid, ErrorCode.MarshallingError);
            return;
        }
        var trimmed = prefix.Trim(" \t\r\n\f\v"u8);
        if (trimmed.IsEmpty || trimmed.SequenceEqual("/"u8))
            prefix = default;
        var answer = new LongEphemerals(_frontend.Tree);
        answer.SetHeader(xid, _sessions.LastZxid);
        answer.Begin(_sessionId, prefix);
        Begin(answer);
    }

    /// <summary>getAllChildrenNumber. ZooKeeper keeps the root under "" and "/" and counts the latter below the former.</summary>
    private void CountBelow(int xid, int node, bool isEmptyPath)
    {
        var tree = _frontend.Tree;
        int count = 0,
            at = node;
        if (tree.ParentOf(node) == 0)
            count = tree.NodeCount - (isEmptyPath ? 0 : 1);
        else
            while (count <= ManyRows && (at = tree.NextInSubtree(at, node)) != 0)
                count++;
        if (count > ManyRows && tree.ParentOf(node) != 0)
        {
            var answer = new LongCount(node);
            answer.SetHeader(xid, _sessions.LastZxid);
            Begin(answer);
            return;
        }
        int frame = BeginReply(xid);
        Out.JuteInt(count);
        EndReply(frame);
    }
}
