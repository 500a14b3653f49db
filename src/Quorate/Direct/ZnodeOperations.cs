using System.Text;
using Quorate.Primitives.Tree;
using Quorate.Runtime.Certified;

namespace Quorate.Direct;

/// <summary>Validates and encodes the znode operations of direct clients.</summary>
internal static class ZnodeOperations
{
    private const string Scheme = "key";
    private const int AnyVersion = -1;
    private const int SequentialFlag = 2;

    public static string IdentityOf(in PublicKey key) => $"{Scheme}:{key}";

    public static byte[] Get(string path) => DirectOperation.Of(DirectKind.Read, PathOf(path));

    public static byte[] List(string path) => DirectOperation.Of(DirectKind.List, PathOf(path));

    public static byte[] Create(string path, ReadOnlySpan<byte> data, ZnodeCreateOptions options)
    {
        var w = new ByteWriter();
        TreeRequests.Create(w, TreeOp.Create, PathOf(path, options.Sequential), data, false);
        WriteAcl(w, options.Owners);
        TreeRequests.CreateEnd(w, options.Sequential ? SequentialFlag : 0);
        return DirectOperation.Of(DirectKind.Write, w.Written);
    }

    public static byte[] Set(string path, ReadOnlySpan<byte> data, int? expectedVersion)
    {
        var w = new ByteWriter();
        TreeRequests.SetData(w, PathOf(path), data, false, expectedVersion ?? AnyVersion);
        return DirectOperation.Of(DirectKind.Write, w.Written);
    }

    public static byte[] Delete(string path, int? expectedVersion)
    {
        var w = new ByteWriter();
        TreeRequests.Delete(w, PathOf(path), expectedVersion ?? AnyVersion);
        return DirectOperation.Of(DirectKind.Write, w.Written);
    }

    public static byte[] SetOwners(string path, IReadOnlyList<string> owners)
    {
        var w = new ByteWriter();
        TreeRequests.SetAcl(w, PathOf(path));
        WriteAcl(w, owners);
        TreeRequests.SetAclEnd(w, AnyVersion);
        return DirectOperation.Of(DirectKind.Write, w.Written);
    }

    private static byte[] PathOf(string path, bool isSequential = false)
    {
        ArgumentNullException.ThrowIfNull(path);
        byte[] bytes = Encoding.UTF8.GetBytes(path);
        return TreePaths.IsValid(isSequential ? [.. bytes, (byte)'0'] : bytes)
            ? bytes
            : throw new ArgumentException($"'{path}' is not a valid znode path. Write it as in /app/config.", nameof(path));
    }

    private static void WriteAcl(ByteWriter w, IReadOnlyList<string> owners)
    {
        ArgumentNullException.ThrowIfNull(owners);
        TreeRequests.Acls(w, 1 + owners.Count);
        TreeRequests.Acl(w, owners.Count == 0 ? TreePerms.All : TreePerms.Read, "world"u8, "anyone"u8);
        foreach (string owner in owners)
        {
            if (owner?.Split(':') is not [Scheme, var key] || PublicKey.Parse(key) is null)
                throw new ArgumentException($"'{owner}' is not the Identity of a direct client.", nameof(owners));
            TreeRequests.Acl(w, TreePerms.All, Encoding.UTF8.GetBytes(Scheme), Encoding.UTF8.GetBytes(key));
        }
    }
}
