using Quorate.Runtime.Faces;

namespace Quorate.Typed;

/// <summary>A typed or gossip connection, as the gate sees it.</summary>
internal interface IGatedClient : IAdmittedClient
{
    /// <summary>Closes the connection because its login is no longer valid. The session, if there is one, is left to expire.</summary>
    void Revoke();
}

/// <summary>
/// The one way into a member for typed, message and gossip clients (docs/design/access.md). It admits each connection and hands it a
/// <see cref="ClientAccess"/>, which authenticates, authorizes and audits its requests. When the users change, it checks every open
/// connection again.
/// </summary>
internal sealed class AccessGate
{
    private readonly LinkedList<ClientAccess> _clients = new();

    /// <param name="users">The users; null if every client may do everything.</param>
    /// <param name="audit">The audit log; null if there is none.</param>
    public AccessGate(IUsers? users = null, IAudit? audit = null)
    {
        (Users, Audit) = (users, audit);
        if (users is not null) users.Changed += Recheck;
    }

    public IUsers? Users { get; }
    public IAudit? Audit { get; }

    /// <summary>Counts a new connection against maxClientCnxns and starts its handshake deadline.</summary>
    /// <returns>The connection's access, or <see langword="null"/> if its address has too many connections.</returns>
    public ClientAccess? Admit(IGatedClient client, Connection connection, ClientShares shares)
    {
        if (!shares.Admit(client)) return null;
        var access = new ClientAccess(this, client, connection);
        if (Users is not null) access.Node = _clients.AddLast(access);
        return access;
    }

    internal void Forget(ClientAccess access)
    {
        if (access.Node is { } node) _clients.Remove(node);
        access.Node = null;
    }

    private void Recheck()
    {
        foreach (var client in _clients.ToArray()) client.Recheck();
    }
}
