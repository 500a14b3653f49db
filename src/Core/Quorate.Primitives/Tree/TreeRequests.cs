namespace Quorate.Primitives.Tree;

/// <summary>
/// Writes tree requests. Fields are in Jute's order, so a frontend can translate while it decodes. Paths are UTF-8 as received; the
/// frontend rejects a null path (-5). Null data and null lists are distinct from empty ones.
/// <code>
/// Begin(w, identities)
/// Create(w, op, path, data, isNull); Acls(w, count) { Acl(w, perms, scheme, id) }; CreateEnd(w, flags, ttl)
/// Delete(w, path, version) | SetData(w, path, data, isNull, version) | Check(w, path, version) | DeleteContainer(w, path)
/// SetAcl(w, path); Acls(w, count) { Acl(...) }; SetAclEnd(w, version)
/// int at = Multi(w); any create, delete, setData or check as above, without Begin; MultiEnd(w, at, count)
/// </code>
/// </summary>
internal static class TreeRequests
{
    /// <summary>The maximum number of operations in one multi. The frame size is normally the tighter limit.</summary>
    public const int MaxMultiOps = 100_000;

    public const int MaxAclEntries = 10_000;

    /// <summary>Begins a request with the client's identities (<see cref="Identities.Encode"/>), which include its address.</summary>
    public static void Begin(ByteWriter w, ReadOnlySpan<byte> identities) => w.Sized(identities);

    /// <param name="op">Create, Create2, CreateContainer or CreateTtl.</param>
    public static void Create(ByteWriter w, TreeOp op, ReadOnlySpan<byte> path, ReadOnlySpan<byte> data, bool dataIsNull)
    {
        w.Byte((byte)op);
        w.Sized(path);
        Data(w, data, dataIsNull);
    }

    /// <summary>Ends a create. <paramref name="ttl"/> counts for CreateTtl only.</summary>
    public static void CreateEnd(ByteWriter w, int flags, long ttl = -1)
    {
        w.Int32(flags);
        w.Int64(ttl);
    }

    /// <summary>Begins an access list of <paramref name="count"/> entries. A negative count is the null list.</summary>
    public static void Acls(ByteWriter w, int count) => w.Int32(count);

    /// <summary>Writes one entry. A null scheme or id is written as empty.</summary>
    public static void Acl(ByteWriter w, int perms, ReadOnlySpan<byte> scheme, ReadOnlySpan<byte> id)
    {
        w.Int32(perms);
        w.Sized(scheme);
        w.Sized(id);
    }

    public static void Delete(ByteWriter w, ReadOnlySpan<byte> path, int version)
    {
        w.Byte((byte)TreeOp.Delete);
        w.Sized(path);
        w.Int32(version);
    }

    public static void SetData(ByteWriter w, ReadOnlySpan<byte> path, ReadOnlySpan<byte> data, bool dataIsNull, int version)
    {
        w.Byte((byte)TreeOp.SetData);
        w.Sized(path);
        Data(w, data, dataIsNull);
        w.Int32(version);
    }

    public static void SetAcl(ByteWriter w, ReadOnlySpan<byte> path)
    {
        w.Byte((byte)TreeOp.SetAcl);
        w.Sized(path);
    }

    public static void SetAclEnd(ByteWriter w, int version) => w.Int32(version);

    public static void Check(ByteWriter w, ReadOnlySpan<byte> path, int version)
    {
        w.Byte((byte)TreeOp.Check);
        w.Sized(path);
        w.Int32(version);
    }

    public static void DeleteContainer(ByteWriter w, ReadOnlySpan<byte> path)
    {
        w.Byte((byte)TreeOp.DeleteContainer);
        w.Sized(path);
    }

    /// <summary>Begins a multi; hand the returned position to <see cref="MultiEnd"/>.</summary>
    public static int Multi(ByteWriter w)
    {
        w.Byte((byte)TreeOp.Multi);
        int at = w.Length;
        w.Int32(0);
        return at;
    }

    public static void MultiEnd(ByteWriter w, int at, int count) => w.PatchInt32(at, count);

    internal static void Data(ByteWriter w, ReadOnlySpan<byte> data, bool isNull)
    {
        if (isNull)
            w.Int32(-1);
        else
            w.Sized(data);
    }

    /// <summary>Encodes the whole request that deletes an emptied container or an expired TTL node.</summary>
    public static byte[] Sweep(ReadOnlySpan<byte> path)
    {
        var w = new ByteWriter(64);
        Begin(w, Identities.Encode([]));
        DeleteContainer(w, path);
        return w.Written.ToArray();
    }
}
