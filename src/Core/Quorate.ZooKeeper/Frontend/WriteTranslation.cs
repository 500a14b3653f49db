using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>
/// Translates a ZooKeeper write into a tree request while decoding it, so Jute never leaves the frontend (DESIGN §2). Checks that depend on
/// state are left to the tree.
/// </summary>
internal static class WriteTranslation
{
    public static bool IsWrite(int op) =>
        op
            is OpCode.Create
                or OpCode.Create2
                or OpCode.CreateContainer
                or OpCode.CreateTtl
                or OpCode.SetData
                or OpCode.SetAcl
                or OpCode.Multi
                or OpCode.Delete;

    /// <summary>
    /// Appends the request to <paramref name="into"/>. Returns an error for a malformed body, which is then not numbered.
    /// </summary>
    public static int Translate(int op, ref JuteReader r, ReadOnlySpan<byte> identities, ByteWriter into, ByteWriter scratch)
    {
        TreeRequests.Begin(into, identities);
        bool whole = op == OpCode.Multi ? Multi(ref r, into, scratch) : One(op, ref r, into, scratch, inMulti: false);
        return whole && r.Ok ? ErrorCode.Ok : ErrorCode.MarshallingError;
    }

    private static bool One(int op, ref JuteReader r, ByteWriter into, ByteWriter scratch, bool inMulti)
    {
        var path = r.String(scratch, out bool isNull);
        if (isNull || r.Failed)
            return false;
        switch (op)
        {
            case OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl:
                return Create(op, path, ref r, into, scratch, inMulti);
            case OpCode.Delete:
                TreeRequests.Delete(into, path, r.Int());
                return true;
            case OpCode.Check when inMulti:
                TreeRequests.Check(into, path, r.Int());
                return true;
            case OpCode.SetData:
                var data = r.Buffer(out bool dataIsNull);
                TreeRequests.SetData(into, path, data, dataIsNull, r.Int());
                return true;
            case OpCode.SetAcl when !inMulti:
                TreeRequests.SetAcl(into, path);
                Acls(ref r, into, scratch);
                TreeRequests.SetAclEnd(into, r.Int());
                return true;
            default:
                return false;
        }
    }

    private static bool Create(int op, ReadOnlySpan<byte> path, ref JuteReader r, ByteWriter into, ByteWriter scratch, bool inMulti)
    {
        var data = r.Buffer(out bool dataIsNull);
        int kindAt = into.Length;
        var kind = (TreeOp)op;
        TreeRequests.Create(into, kind, path, data, dataIsNull);
        bool hasList = Acls(ref r, into, scratch);
        int flags = r.Int();
        long ttl = op == OpCode.CreateTtl ? r.Long() : -1;
        if (inMulti)
        {
            if (!InMulti(ref kind, ref flags, hasList))
                return false;
            into.WrittenMutable[kindAt] = (byte)kind;
        }
        TreeRequests.CreateEnd(into, flags, ttl);
        return true;
    }

    /// <summary>
    /// Applies ZooKeeper's rules for a create inside a multi (MultiOperationRecord and Op in 3.9.5): the flags determine the kind of node.
    /// Returns false if the whole multi is malformed.
    /// </summary>
    private static bool InMulti(ref TreeOp kind, ref int flags, bool hasList)
    {
        bool isTtl = flags is 5 or 6;
        if (kind != TreeOp.CreateTtl)
        {
            if (!hasList || isTtl || flags is < 0 or > 6)
                return false;
            if (flags == 4)
                kind = TreeOp.CreateContainer;
            return true;
        }
        if (isTtl)
            return true;
        if (flags is < 0 or > 6)
            flags = 0; // still a TTL node, now without a TTL's flags: the tree refuses this entry alone, with -8
        else
            kind = flags == 4 ? TreeOp.CreateContainer : TreeOp.Create;
        return true;
    }

    /// <summary>Translates an access list. Returns false if the list is null.</summary>
    private static bool Acls(ref JuteReader r, ByteWriter into, ByteWriter scratch)
    {
        int count = r.Count(12, out bool isNull);
        TreeRequests.Acls(into, isNull ? -1 : count);
        for (int i = 0; i < count && r.Ok; i++)
        {
            int perms = r.Int();
            var scheme = r.String(scratch, out _);
            var id = r.String(scratch, out _);
            TreeRequests.Acl(into, perms, scheme, id);
        }
        return !isNull;
    }

    private static bool Multi(ref JuteReader r, ByteWriter into, ByteWriter scratch)
    {
        int at = TreeRequests.Multi(into),
            count = 0;
        while (true)
        {
            int type = r.Int();
            bool done = r.Bool();
            r.Int();
            if (r.Failed)
                return false;
            if (done)
                break;
            if (
                type
                is not (
                    OpCode.Create
                    or OpCode.Create2
                    or OpCode.CreateContainer
                    or OpCode.CreateTtl
                    or OpCode.Delete
                    or OpCode.SetData
                    or OpCode.Check
                )
            )
                return false;
            if (!One(type, ref r, into, scratch, inMulti: true) || r.Failed)
                return false;
            count++;
        }
        TreeRequests.MultiEnd(into, at, count);
        return true;
    }
}
