using Quorate.Runtime.Frontends;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>A typed or gossip connection, as the gate sees it.</summary>
internal interface IGatedClient : IAdmittedClient
{
    /// <summary>Closes the connection because its login is no longer valid. The session, if there is one, is left to expire.</summary>
    void Revoke();
}

/// <summary>
/// Decides which typed, message, gossip and HTTP requests are allowed and audited (docs/internals/design/access.md). It admits each typed
/// or gossip connection, hands it a <see cref="ClientAccess"/>, and checks it again when the users change. The static members keep no
/// state, so that HTTP requests can use them off the event loop.
/// </summary>
internal sealed class AccessGate
{
    private readonly LinkedList<ClientAccess> _clients = new();

    /// <param name="users">The users, or null if every client has all permissions.</param>
    public AccessGate(IUsers? users = null, IAudit? audit = null)
    {
        Users = users;
        Audit = audit;
        if (users is not null)
            users.Changed += Recheck;
    }

    public IUsers? Users { get; }
    public IAudit? Audit { get; }

    /// <summary>Gets the additional rules for clients without a login, or null if there are none.</summary>
    public AnonymousRules? Anonymous { get; init; }

    /// <summary>Counts a new connection against maxClientCnxns and starts its handshake deadline.</summary>
    /// <returns>The connection's access, or <see langword="null"/> if its address has too many connections.</returns>
    public ClientAccess? Admit(IGatedClient client, Connection connection, ClientResources shares)
    {
        if (!shares.Admit(client))
            return null;
        var access = new ClientAccess(this, client, connection);
        if (Users is not null)
            access.Node = _clients.AddLast(access);
        return access;
    }

    /// <summary>Checks that the operation exists, that clients may send it, and that the user has the permissions that it needs.</summary>
    /// <returns>The refusal, or <see langword="null"/> if the request is allowed.</returns>
    public static Refusal? Authorize(User user, in ClientRequest request)
    {
        if (request.Operation is not { } operation)
            return new(
                AnswerCode.Invalid,
                $"this member's release does not know the operation \"{request.OperationName}\": upgrade the member"
            );
        if (operation.Permission == Permission.MemberOnly)
            return new(AnswerCode.NotAllowed, $"only members may send the operation \"{operation.Name}\"");
        Mutants.Swap(Mutant.GossipSkipsGate, ref user, request.Path == RequestPath.Gossip ? User.Unrestricted : user);
        Mutants.Swap(Mutant.MessagesSkipGate, ref user, request.Kind == MessageLimits.Kind ? User.Unrestricted : user);
        Mutants.Swap(Mutant.HttpSkipsGate, ref user, request.Path == RequestPath.Http ? User.Unrestricted : user);
        if (ReferenceEquals(user, User.Unrestricted))
            return null;
        return PermissionRules.Missing(user.Rights, request) is { } missing
            ? new(AnswerCode.NotAllowed, $"user {user.Name} does not have permission to {missing}")
            : null;
    }

    /// <summary>
    /// Checks whether a user that has signed in may use an HTTP route (access.md §4.2). A permission on names is left to the typed requests
    /// that a data route sends as that user. Every other protected route acts with the member's own authority.
    /// </summary>
    /// <returns>The refusal, or <see langword="null"/> if the request is allowed.</returns>
    public static Refusal? AuthorizeRoute(User user, Operation route) =>
        route.Permission switch
        {
            Permission.Read
            or Permission.Write
            or Permission.Hold
            or Permission.ReadOrHold
            or Permission.ReadOrWrite
            or Permission.ReadAndWrite when route.Has(OperationTraits.ServesData) => null,
            Permission.None or Permission.AdministerAndReadAll or Permission.MemberOnly => Authorize(user, new ClientRequest(route)),
            _ => Authorize(user, new ClientRequest(route with { Permission = Permission.Administer })),
        };

    /// <summary>
    /// Checks whether a request gets a line in the audit log. Every write does. A refused HTTP read does too, because HTTP has no login
    /// whose failure could be logged. So does a backup, which reads everything, and a refused read that needs an administrator,
    /// because administrative commands read before they write.
    /// </summary>
    public static bool IsAudited(in ClientRequest request, bool isRefused) =>
        (request.Operation?.Writes ?? request.Path == RequestPath.Command)
        || (isRefused && request.Path == RequestPath.Http)
        || request.Path == RequestPath.Backup
        || (isRefused && request.Operation?.Permission == Permission.Administer);

    /// <summary>Checks a ZooKeeper client's reconfig against the users file. Such a client can be a user only by its certificate.</summary>
    /// <returns>The reason for the refusal, or <see langword="null"/> if the request is allowed.</returns>
    public string? AuthorizeReconfig(string certificate)
    {
        var user =
            Users is null ? User.Unrestricted
            : Users.Find(certificate) is { Proof: Proof.Certificate } named ? named
            : Users.Find(IUsers.Anyone) is { Proof: Proof.None } anyone ? anyone
            : User.Unknown with { Name = IUsers.Anyone };
        return Authorize(user, new ClientRequest(OperationTable.Reconfig))?.Reason;
    }

    internal void Forget(ClientAccess access)
    {
        if (access.Node is { } node)
            _clients.Remove(node);
        access.Node = null;
    }

    private void Recheck()
    {
        var clients = _clients.ToArray();
        Mutants.Swap(Mutant.RevocationSkipsConnections, ref clients, []);
        foreach (var client in clients)
            client.Recheck();
    }
}
