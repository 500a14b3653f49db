using System.Text;
using Quorate.Commands;
using Quorate.Primitives.Tree;
using Quorate.ZooKeeper;

namespace Quorate.Cli.Export;

/// <summary>A request of the ZooKeeper protocol and, once <see cref="ZnodeSession"/> has sent it, its reply.</summary>
internal sealed class ZnodeRequest
{
    public const string TemporaryChild = ".quorate-load";
    public const string AuthAdvice = "If that ACL gives a digest identity the permission, add --auth USER:PASSWORD";
    private const int EphemeralFlag = 1,
        ContainerFlag = 4,
        TtlFlag = 5,
        WrongVersion = -2;

    /// <param name="writeBody">Encodes the body, given the path in UTF-8.</param>
    private ZnodeRequest(int operation, string path, Action<ByteWriter, byte[]>? writeBody = null)
    {
        (Operation, Path) = (operation, path);
        writeBody?.Invoke(Body, Encoding.UTF8.GetBytes(path));
    }

    public int Operation { get; }
    public string Path { get; }
    public ByteWriter Body { get; } = new(64);
    public int Error { get; set; }
    public ReadOnlyMemory<byte> Reply { get; set; }

    /// <summary>Gets or sets whether an earlier attempt, whose reply was lost, may have taken effect.</summary>
    public bool IsRepeated { get; set; }

    public bool IsDenied => FirstError() == ErrorCode.NoAuth;

    /// <summary>Gets the node whose ACL decides the request.</summary>
    public string AclPath =>
        Operation is OpCode.Create or OpCode.CreateContainer or OpCode.CreateTtl or OpCode.Delete ? Znode.ParentOf(Path) : Path;

    // A probe tests a permission on a node. It changes nothing, because it fails after the server has checked the ACL.
    public static ZnodeRequest ProbeWrite(string path) =>
        new(OpCode.SetData, path, static (w, p) => RequestWriter.SetData(w, p, default, WrongVersion, isDataNull: true));

    public static ZnodeRequest ProbeAdmin(string path) =>
        new(OpCode.SetAcl, path, static (w, p) => RequestWriter.SetAcl(w, p, WireAcl.Open, WrongVersion));

    public static ZnodeRequest ProbeDelete(string path) =>
        new(OpCode.Delete, Znode.Combine(path, TemporaryChild), static (w, p) => RequestWriter.Delete(w, p, WrongVersion));

    public static ZnodeRequest ProbeCreate(string path) =>
        Multi(path, Enumerable.Repeat(Create(new(Znode.Combine(path, TemporaryChild), null, [ZnodeAcl.Open])), 2));

    /// <summary>Creates an exists, getData or getChildren2 without a watch.</summary>
    public static ZnodeRequest Read(int operation, string path) => new(operation, path, static (w, p) => RequestWriter.Read(w, p));

    public static ZnodeRequest GetAcl(string path) => new(OpCode.GetAcl, path, static (w, p) => RequestWriter.GetAclAndOwner(w, p));

    public static ZnodeRequest Delete(string path) => new(OpCode.Delete, path, static (w, p) => RequestWriter.Delete(w, p));

    public static ZnodeRequest Sync() => new(OpCode.Sync, "/", static (w, p) => RequestWriter.Sync(w, p));

    public static ZnodeRequest Close() => new(OpCode.CloseSession, "/");

    public static ZnodeRequest Authenticate(string credentials) =>
        new(OpCode.Auth, "/", (w, _) => RequestWriter.Auth(w, "digest", Encoding.UTF8.GetBytes(credentials)));

    public static ZnodeRequest Create(Znode node)
    {
        if (node.Owner == NodeOwner.Container)
            return CreateWith(node, OpCode.CreateContainer, ContainerFlag);
        if (NodeOwner.IsTtl(node.Owner))
            return CreateWith(node, OpCode.CreateTtl, TtlFlag, NodeOwner.Ttl(node.Owner));
        return CreateWith(node, OpCode.Create, flags: 0);
    }

    public static ZnodeRequest CreateEphemeral(Znode node) => CreateWith(node, OpCode.Create, EphemeralFlag);

    public static ZnodeRequest SetData(Znode node) =>
        new(OpCode.SetData, node.Path, (w, p) => RequestWriter.SetData(w, p, node.Data, isDataNull: node.Data is null));

    public static ZnodeRequest SetAcl(Znode node) => new(OpCode.SetAcl, node.Path, (w, p) => RequestWriter.SetAcl(w, p, AclOf(node)));

    public static ZnodeRequest Multi(string path, IEnumerable<ZnodeRequest> parts)
    {
        var multi = new ZnodeRequest(OpCode.Multi, path);
        foreach (var part in parts)
        {
            RequestWriter.BeginMultiPart(multi.Body, part.Operation);
            multi.Body.Bytes(part.Body.Written);
        }
        RequestWriter.EndMulti(multi.Body);
        return multi;
    }

    /// <summary>Reads the Stat with which the reply ends.</summary>
    public (int Sequence, long Owner, int DataLength, int Children) Stat()
    {
        var r = new JuteReader(Checked()[^TreeStat.Size..]);
        r.Bytes(4 * sizeof(long) + sizeof(int));
        int cversion = r.Int();
        r.Int();
        var (owner, length, children) = (r.Long(), r.Int(), r.Int());
        return (Znode.SequenceOf(cversion, children), owner, length, children);
    }

    /// <summary>Reads the names in the reply to getChildren2.</summary>
    public string[] Children()
    {
        var r = new JuteReader(Checked());
        string[] names = new string[r.Count(sizeof(int), out _)];
        for (int i = 0; i < names.Length; i++)
            names[i] = Encoding.UTF8.GetString(r.Buffer(out _));
        return names;
    }

    /// <summary>Reads the entries in the reply to getACL, and returns a reader for what follows them.</summary>
    public ZnodeAcl[] Acl(out JuteReader rest)
    {
        rest = new JuteReader(Checked());
        var acl = new ZnodeAcl[rest.Count(3 * sizeof(int), out _)];
        for (int i = 0; i < acl.Length; i++)
            acl[i] = new(rest.Int(), Encoding.UTF8.GetString(rest.Buffer(out _)), Encoding.UTF8.GetString(rest.Buffer(out _)));
        return acl;
    }

    /// <summary>Gets the body of the reply, or throws if the request failed.</summary>
    public ReadOnlySpan<byte> Checked() =>
        FirstError() is not 0 and var error
            ? throw new CommandException($"cannot access the znode {Path}: {Describe(error)}", 1)
            : Reply.Span;

    private int FirstError()
    {
        int error = Error;
        for (var r = new JuteReader(Reply.Span); Operation == OpCode.Multi && error == 0 && r.Int() == OpCode.Error && !r.Bool(); r.Int())
            error = r.Int();
        return error;
    }

    private static ZnodeRequest CreateWith(Znode node, int operation, int flags, long? ttl = null) =>
        new(operation, node.Path, (w, p) => RequestWriter.Create(w, p, node.Data, AclOf(node), flags, ttl, isDataNull: node.Data is null));

    private static WireAcl[] AclOf(Znode node) => [.. node.Acl.Select(static e => new WireAcl(e.Permissions, e.Scheme, e.Id))];

    private string Describe(int error) =>
        error switch
        {
            ErrorCode.NoAuth => $"the ACL of {AclPath} denies it. {AuthAdvice}",
            ErrorCode.NoNode or ErrorCode.NotEmpty or ErrorCode.NodeExists => "another client changed the subtree",
            ErrorCode.NoChildrenForEphemerals => "its parent is ephemeral",
            ErrorCode.InvalidAcl => "the cluster does not accept its ACL",
            ErrorCode.SystemError => "the members have no disk space or memory for it",
            ErrorCode.Unimplemented => "TTL nodes require extendedTypesEnabled",
            ErrorCode.AuthRequired => "the member requires a ZooKeeper login. With a secret and users, pass the super user with --auth",
            -125 => "a quota is exceeded",
            _ => $"ZooKeeper error {error}",
        };
}
