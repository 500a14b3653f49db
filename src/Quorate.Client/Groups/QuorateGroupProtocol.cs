namespace Quorate;

/// <summary>Specifies how a partition group replicates its data.</summary>
public enum QuorateGroupProtocol
{
    /// <summary>Raft, the default. A majority of the replicas acknowledges each write.</summary>
    Raft,

    /// <summary>Multi-Paxos, with the same guarantees as Raft.</summary>
    MultiPaxos,

    /// <summary>ZooKeeper's atomic broadcast, with the same guarantees as Raft.</summary>
    Zab,

    /// <summary>A primary copies each write to its backups.</summary>
    PrimaryBackup,

    /// <summary>Every member accepts writes, and the copies converge. Use the group with <see cref="QuorateClient.GetGossip"/>.</summary>
    Gossip,
}
