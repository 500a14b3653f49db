using Microsoft.AspNetCore.Http;
using Quorate.Primitives.Tree;

namespace Quorate.Http.Znodes;

/// <summary>Creates the exceptions that become the error responses of the znode routes.</summary>
internal static class ZnodeErrors
{
    public static BadHttpRequestException Unavailable(string reason) => new(reason + "; nothing was changed", 503);

    public static BadHttpRequestException NotServing() =>
        new("this member cannot serve znodes, because it has no quorum or is catching up; try again, or use another member", 503);

    public static BadHttpRequestException Missing(string path) => new($"the znode {path} does not exist", 404);

    public static BadHttpRequestException Changed(string path) =>
        new($"another client has changed {path} since it was read, so nothing was changed; read it again", 412);

    public static BadHttpRequestException Denied(string path, int permission)
    {
        string name = permission switch
        {
            TreePerms.Write => "write",
            TreePerms.Create => "create",
            TreePerms.Delete => "delete",
            TreePerms.Admin => "admin",
            _ => "read",
        };
        return new($"the ACL of {path} does not grant the {name} permission; add a ZooKeeper identity that has it", 403);
    }

    /// <summary>Describes an error that the tree returned for a write.</summary>
    public static BadHttpRequestException Of(int error, TreeOp operation, ZnodePath path) =>
        (error, operation) switch
        {
            (TreeError.NoAuth, TreeOp.SetAcl) => Denied(path.Text, TreePerms.Admin),
            (TreeError.NoAuth, _) => new($"an ACL denies the change of {path}; add a ZooKeeper identity that has the permission", 403),
            (TreeError.BadVersion, _) or (TreeError.NoNode or TreeError.NotEmpty, TreeOp.Multi) => Changed(path.Text),
            (TreeError.NoNode, TreeOp.Create or TreeOp.CreateContainer) => Missing(path.Parent.Text),
            (TreeError.NoNode, _) => Missing(path.Text),
            (TreeError.NodeExists, _) => new($"the znode {path} already exists", 409),
            (TreeError.NotEmpty, _) => new($"the znode {path} has children; delete them first, or delete the subtree", 409),
            (TreeError.NoChildrenForEphemerals, _) => new($"the znode {path.Parent} is ephemeral, so it cannot have children", 409),
            (TreeError.QuotaExceeded, _) => new($"the change of {path} would exceed a quota; delete data, or raise the quota", 409),
            (TreeError.InvalidAcl, _) => new(
                "the ACL is invalid: use world:anyone, digest:USER:HASH, ip:ADDRESS[/BITS], auth with a "
                    + "ZooKeeper identity, or sasl and x509 if the members enable them",
                400
            ),
            (TreeError.SystemError, _) => Unavailable("the disks of the members are full"),
            (TreeError.Marshalling, _) => TooLarge(path),
            _ => new($"the change of {path} failed with ZooKeeper error {error}", 400),
        };

    public static BadHttpRequestException TooLarge(ZnodePath path) =>
        new($"the change of {path} exceeds jute.maxbuffer; make it smaller, or raise that setting at every member", 413);
}
