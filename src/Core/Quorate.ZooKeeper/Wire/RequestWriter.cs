namespace Quorate.ZooKeeper;

/// <summary>An entry of an access control list, as requests carry it.</summary>
internal sealed record WireAcl(int Perms, string Scheme, string Id)
{
    /// <summary>Gets the list that grants all permissions to world:anyone.</summary>
    public static IReadOnlyList<WireAcl> Open { get; } = [new(31, "world", "anyone")];
}

/// <summary>
/// Encodes the requests of a ZooKeeper client (zookeeper.md §1.2 to §1.5), for the commands, benchmarks and simulations that act as one.
/// The methods that are named for an operation write only its body, so that it can also be part of a multi.
/// </summary>
internal static class RequestWriter
{
    public const int AnyVersion = -1;

    /// <summary>Writes the first frame of a connection. The session is 0 for a new one.</summary>
    public static void ConnectFrame(
        ByteWriter w,
        long lastZxidSeen,
        int timeoutMillis,
        long session,
        ReadOnlySpan<byte> password,
        bool hasReadOnlyByte = true
    )
    {
        int frame = w.BeginFrame();
        w.JuteInt(0); // the protocol version
        w.JuteLong(lastZxidSeen);
        w.JuteInt(timeoutMillis);
        w.JuteLong(session);
        w.JuteBuffer(password);
        if (hasReadOnlyByte)
            w.JuteBool(false);
        w.EndFrame(frame);
    }

    /// <summary>Writes the header of a request. Write its body next, and pass the result to <see cref="JuteWriter.EndFrame"/>.</summary>
    public static int Begin(ByteWriter w, int xid, int op)
    {
        int frame = w.BeginFrame();
        w.JuteInt(xid);
        w.JuteInt(op);
        return frame;
    }

    /// <summary>Writes a request whose body is already encoded.</summary>
    public static void Frame(ByteWriter w, int xid, int op, ReadOnlySpan<byte> body)
    {
        int frame = Begin(w, xid, op);
        w.Bytes(body);
        w.EndFrame(frame);
    }

    /// <summary>Writes any of the create operations. Only createTTL has a time to live.</summary>
    public static void Create(
        ByteWriter w,
        ReadOnlySpan<byte> path,
        ReadOnlySpan<byte> data,
        IReadOnlyList<WireAcl> acl,
        int flags,
        long? ttlMillis = null,
        bool isDataNull = false
    )
    {
        w.JuteBuffer(path);
        w.JuteBuffer(data, isDataNull);
        Acl(w, acl);
        w.JuteInt(flags);
        if (ttlMillis is { } millis)
            w.JuteLong(millis);
    }

    public static void Delete(ByteWriter w, ReadOnlySpan<byte> path, int version = AnyVersion)
    {
        w.JuteBuffer(path);
        w.JuteInt(version);
    }

    public static void SetData(
        ByteWriter w,
        ReadOnlySpan<byte> path,
        ReadOnlySpan<byte> data,
        int version = AnyVersion,
        bool isDataNull = false
    )
    {
        w.JuteBuffer(path);
        w.JuteBuffer(data, isDataNull);
        w.JuteInt(version);
    }

    public static void SetAcl(ByteWriter w, ReadOnlySpan<byte> path, IReadOnlyList<WireAcl> acl, int version = AnyVersion)
    {
        w.JuteBuffer(path);
        Acl(w, acl);
        w.JuteInt(version);
    }

    /// <summary>Writes exists, getData, getChildren or getChildren2.</summary>
    public static void Read(ByteWriter w, ReadOnlySpan<byte> path, bool watch = false)
    {
        w.JuteBuffer(path);
        w.JuteBool(watch);
    }

    /// <summary>Writes a getACL whose reply also carries the node's owner (<see cref="OpCode.OwnerRequest"/>).</summary>
    public static void GetAclAndOwner(ByteWriter w, ReadOnlySpan<byte> path)
    {
        w.JuteBuffer(path);
        w.Bytes(OpCode.OwnerRequest);
    }

    public static void Sync(ByteWriter w, ReadOnlySpan<byte> path) => w.JuteBuffer(path);

    /// <summary>Writes addWatch. Mode 1 makes the watch recursive; mode 0 does not.</summary>
    public static void AddWatch(ByteWriter w, ReadOnlySpan<byte> path, int mode)
    {
        w.JuteBuffer(path);
        w.JuteInt(mode);
    }

    /// <summary>Writes setWatches with three lists of paths, or setWatches2 with five.</summary>
    public static void SetWatches(ByteWriter w, long lastZxidSeen, ReadOnlySpan<List<string>> lists)
    {
        w.JuteLong(lastZxidSeen);
        foreach (var paths in lists)
        {
            w.JuteInt(paths.Count);
            foreach (string path in paths)
                w.JuteString(path);
        }
    }

    public static void Auth(ByteWriter w, string scheme, ReadOnlySpan<byte> proof)
    {
        w.JuteInt(0); // the type, which servers ignore
        w.JuteString(scheme);
        w.JuteBuffer(proof);
    }

    /// <summary>Writes the header of one part of a multi. The part's body follows.</summary>
    public static void BeginMultiPart(ByteWriter w, int op) => w.MultiHeader(op, false, -1);

    public static void EndMulti(ByteWriter w) => w.MultiHeader(-1, true, -1);

    public static void Acl(ByteWriter w, IReadOnlyList<WireAcl> acl)
    {
        w.JuteInt(acl.Count);
        for (int i = 0; i < acl.Count; i++)
        {
            w.JuteInt(acl[i].Perms);
            w.JuteString(acl[i].Scheme);
            w.JuteString(acl[i].Id);
        }
    }
}
