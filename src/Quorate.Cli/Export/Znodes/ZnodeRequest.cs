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
        AnyVersion = -1,
        WrongVersion = -2;

    private ZnodeRequest(int operation, string path)
    {
        (Operation, Path) = (operation, path);
        if (operation is not (OpCode.Multi or OpCode.Auth or OpCode.CloseSession))
            Body.JuteString(path);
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
    public static ZnodeRequest ProbeWrite(string path) => WithWrongVersion(SetData(new(path, null, [])));

    public static ZnodeRequest ProbeAdmin(string path) => WithWrongVersion(SetAcl(new(path, null, [ZnodeAcl.Open])));

    public static ZnodeRequest ProbeDelete(string path) => WithWrongVersion(Delete(Znode.Combine(path, TemporaryChild)));

    public static ZnodeRequest ProbeCreate(string path) =>
        Multi(path, Enumerable.Repeat(Create(new(Znode.Combine(path, TemporaryChild), null, [ZnodeAcl.Open])), 2));

    /// <summary>Creates an exists, getData or getChildren2 without a watch.</summary>
    public static ZnodeRequest Read(int operation, string path) => Of(operation, path, static w => w.JuteBool(false));

    public static ZnodeRequest GetAcl(string path) => Of(OpCode.GetAcl, path, static w => w.Bytes(OpCode.OwnerRequest));

    public static ZnodeRequest Delete(string path) => Of(OpCode.Delete, path, static w => w.JuteInt(AnyVersion));

    public static ZnodeRequest Sync() => new(OpCode.Sync, "/");

    public static ZnodeRequest Close() => new(OpCode.CloseSession, "/");

    public static ZnodeRequest Authenticate(string credentials) => Of(OpCode.Auth, "/", w =>
        {
            w.JuteInt(0);
            w.JuteString("digest");
            w.JuteString(credentials);
        });

    public static ZnodeRequest Create(Znode node)
    {
        var (operation, flags) =
            node.Owner == NodeOwner.Container ? (OpCode.CreateContainer, ContainerFlag)
            : NodeOwner.IsTtl(node.Owner) ? (OpCode.CreateTtl, TtlFlag)
            : (OpCode.Create, 0);
        return Of(operation, node.Path, w =>
        {
            w.JuteBuffer(node.Data, node.Data is null);
            node.WriteAcl(w);
            w.JuteInt(flags);
            if (flags == TtlFlag)
                w.JuteLong(NodeOwner.Ttl(node.Owner));
        });
    }

    public static ZnodeRequest CreateEphemeral(Znode node) => Of(OpCode.Create, node.Path, w =>
        {
            w.JuteBuffer(node.Data, node.Data is null);
            node.WriteAcl(w);
            w.JuteInt(EphemeralFlag);
        });

    public static ZnodeRequest SetData(Znode node) => Of(OpCode.SetData, node.Path, w =>
        {
            w.JuteBuffer(node.Data, node.Data is null);
            w.JuteInt(AnyVersion);
        });

    public static ZnodeRequest SetAcl(Znode node) => Of(OpCode.SetAcl, node.Path, w =>
        {
            node.WriteAcl(w);
            w.JuteInt(AnyVersion);
        });

    public static ZnodeRequest Multi(string path, IEnumerable<ZnodeRequest> parts) => Of(OpCode.Multi, path, w =>
        {
            foreach (var part in parts)
            {
                w.MultiHeader(part.Operation, false, -1);
                w.Bytes(part.Body.Written);
            }
            w.MultiHeader(-1, true, -1);
        });

    /// <summary>Reads the Stat with which the reply ends. The sequence is the stored cversion (zookeeper.md §2.2).</summary>
    public (int Sequence, long Owner, int DataLength, int Children) Stat()
    {
        var r = new JuteReader(Checked()[^TreeStat.Size..]);
        r.Bytes(4 * sizeof(long) + sizeof(int));
        int cversion = r.Int();
        r.Int();
        var (owner, length, children) = (r.Long(), r.Int(), r.Int());
        return (unchecked(cversion + children) >>> 1, owner, length, children);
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

    private static ZnodeRequest WithWrongVersion(ZnodeRequest request)
    {
        request.Body.PatchInt32Big(request.Body.Length - sizeof(int), WrongVersion);
        return request;
    }

    private static ZnodeRequest Of(int operation, string path, Action<ByteWriter> rest)
    {
        var request = new ZnodeRequest(operation, path);
        rest(request.Body);
        return request;
    }

    private string Describe(int error) =>
        error switch
        {
            ErrorCode.NoAuth => $"the ACL of {AclPath} denies it. {AuthAdvice}",
            ErrorCode.NoNode or ErrorCode.NotEmpty or ErrorCode.NodeExists => "another client changed the subtree",
            ErrorCode.NoChildrenForEphemerals => "its parent is ephemeral",
            ErrorCode.InvalidAcl => "the cluster does not accept its ACL",
            ErrorCode.SystemError => "the members have no disk space or memory for it",
            ErrorCode.Unimplemented => "TTL nodes require extendedTypesEnabled",
            -125 => "a quota is exceeded",
            _ => $"ZooKeeper error {error}",
        };
}
