namespace Quorate;

/// <summary>Specifies the replication protocol of a cluster.</summary>
public enum QuorateProtocol
{
    /// <summary>Raft, the default. A majority of the replicas acknowledges each write.</summary>
    Raft,

    /// <summary>Multi-Paxos, with the same guarantees as Raft.</summary>
    MultiPaxos,

    /// <summary>ZooKeeper's atomic broadcast, with the same guarantees as Raft.</summary>
    Zab,

    /// <summary>Totem, which orders writes with a token on a ring.</summary>
    Totem,

    /// <summary>PBFT, which tolerates members that lie. It requires <see cref="QuorateOptions.Keys"/>.</summary>
    Pbft,

    /// <summary>CASPaxos, which offers only registers, and serves no <see cref="QuorateClient"/>.</summary>
    CasPaxos,
}

/// <summary>Specifies which callers may make changes over HTTP.</summary>
public enum QuorateHttpWriters
{
    /// <summary>Callers that send the operator key, or that the application authorizes. This is the default.</summary>
    Operator,

    /// <summary>Operators, and the <see cref="QuorateOptions.Users"/> that sign in.</summary>
    Users,

    /// <summary>Every caller that can reach the port.</summary>
    Anyone,
}

/// <summary>Specifies whether TLS clients must present a certificate.</summary>
public enum QuorateClientCertificates
{
    /// <summary>A certificate is required if <see cref="QuorateOptions.TlsAuthority"/> is set.</summary>
    Default,

    /// <summary>No certificate is requested.</summary>
    None,

    /// <summary>A certificate is optional.</summary>
    Want,

    /// <summary>A certificate is required.</summary>
    Need,
}

/// <summary>Specifies ZAB's election algorithm.</summary>
public enum QuorateZabElection
{
    /// <summary>ZooKeeper's FastLeaderElection, the default.</summary>
    Fast,

    /// <summary>ZooKeeper's LeaderElection.</summary>
    Leader,

    /// <summary>ZooKeeper's AuthFastLeaderElection.</summary>
    Auth,
}

/// <summary>Specifies what the Totem protocol provides.</summary>
public enum QuorateTotemMode
{
    /// <summary>A durable log that serves clients. This is the default.</summary>
    Log,

    /// <summary>Only messages in a total order.</summary>
    Agreed,

    /// <summary>Only messages in a total order, each delivered after every member has received it.</summary>
    Safe,
}
