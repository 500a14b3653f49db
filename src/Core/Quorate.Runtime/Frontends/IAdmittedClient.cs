namespace Quorate.Runtime.Frontends;

/// <summary>A connection that counts against maxClientCnxns and has a handshake deadline (<see cref="ClientResources.Admit"/>).</summary>
internal interface IAdmittedClient
{
    /// <summary>The client's address without its port.</summary>
    string Address { get; }

    bool IsSecure { get; }

    /// <summary>Whether it is a channel. Only the channel's socket counts against maxClientCnxns and is charged for TLS.</summary>
    bool IsChannel => false;

    /// <summary>Whether the connection is open and has not completed its first message.</summary>
    bool IsFresh { get; }

    /// <summary>Closes the connection because the handshake deadline has passed.</summary>
    void EndHandshake();
}
