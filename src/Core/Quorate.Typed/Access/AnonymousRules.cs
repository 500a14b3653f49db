using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>The most that a client without a login may do, whatever the users file grants to <see cref="IUsers.Anyone"/>.</summary>
internal enum AnonymousAccess : byte
{
    Unrestricted,

    /// <summary>It may use primitives and messages, but may not manage groups or administer the cluster.</summary>
    DataOnly,
    None,
}

/// <summary>Keeps typed clients without a login from bypassing ZooKeeper's access lists and authentication (access.md §7).</summary>
/// <param name="verifyMember">Verifies the password of <see cref="User.Member"/>, which must log in even without a users file.</param>
internal sealed class AnonymousRules(AnonymousAccess access, bool hasUsers, DataTree tree, Func<string, LoginResult> verifyMember)
{
    private bool _isRootOpen;

    private string Advice =>
        hasUsers
            ? "Log in as a user from the members' users file (--user NAME)"
            : "Create a user with `quorate user add admin --file users --read '*' --write '*' --hold '*' --manage '*'`, "
                + "restart each member with `--users users`, and log in with `--user admin`";

    /// <summary>Returns whether the tree denies anonymous clients new data, and no users file decides that for typed clients.</summary>
    private bool IsTreeClosed()
    {
        if (hasUsers)
            return false;
        // The tree has no root while a snapshot is installed, but other partitions keep serving.
        if (tree.Find("/"u8) is not 0 and var root)
            _isRootOpen = tree.Allows(tree.Access(root), TreePerms.Create, []);
        return !_isRootOpen;
    }

    public LoginResult VerifyMember(string password) => verifyMember(password);

    /// <summary>Returns why a client without a login may not connect, or null if it may.</summary>
    public string? RefuseConnection() =>
        access == AnonymousAccess.None ? "this member enforces authentication, and ZooKeeper logins do not apply here. " + Advice
        : IsTreeClosed() ? "the ACL of the root znode restricts who may create data. " + Advice
        : null;

    /// <summary>Returns why a request needs a login, or null if it does not. A client may always release what it holds.</summary>
    public string? RefuseRequest(in ClientRequest request) =>
        request.Operation switch
        {
            null => null,
            { Permission: Permission.Manage or Permission.Administer or Permission.AdministerAndReadAll } =>
                "administration requires a login at a member with a zoo.cfg or ZooKeeper authentication. " + Advice,
            _ => RefuseConnection() is { } reason && PermissionRules.Missing(UserRights.None, request) is not null ? reason : null,
        };
}
