using Quorate.Primitives;
using Quorate.Protocols.Zab;
using Quorate.Runtime.Bootstrap;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Network;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Served;

/// <summary>The environment of a simulated member. Both seeded and scripted simulations implement it.</summary>
internal interface IMemberWorld
{
    Schedule Schedule { get; }
    SimFabric Fabric { get; }
    DigestChecker Digests { get; }

    /// <summary>The partition that typed clients use, or 0 for the root.</summary>
    int Partition => 0;

    /// <summary>Returns the state checker of a group partition.</summary>
    DigestChecker DigestsOf(int partition) => Digests;

    /// <summary>Returns the history of a partition that may lose acknowledged writes, or null for other partitions.</summary>
    LossyHistory? LossyHistoryOf(int partition) => null;

    /// <summary>The replication protocol.</summary>
    string Protocol => "raft";

    /// <summary>The election algorithm for ZAB.</summary>
    ElectionKind Election => ElectionKind.Fast;

    /// <summary>The quorum system.</summary>
    QuorumChoice Quorums => QuorumChoice.Majority;

    /// <summary>Whether a majority of the listed members is enough to bootstrap.</summary>
    bool FormWithQuorum => false;

    /// <summary>Whether members and clients announce their presence and watch each other.</summary>
    bool WatchesPeers => false;

    /// <summary>The members' keys, for protocols that sign messages.</summary>
    ServedKeys? Keys => null;

    /// <summary>Returns the member list on the given member's command line.</summary>
    IReadOnlyList<(ReplicaId Id, string Address)> ListedFor(SimMember member);

    /// <summary>Returns the maximum session timeout of the given member.</summary>
    int LongestTimeoutMillis(SimMember member) => SimMember.LongestTimeoutMillis;

    /// <summary>The log size in bytes that triggers a snapshot.</summary>
    long SnapshotBytes { get; }

    /// <summary>The bytes of log that are kept after a snapshot.</summary>
    long TrailingBytes { get; }

    Storage.StorageLevel Level => Storage.StorageLevel.Disk;

    /// <summary>Bytes of journal that stay in memory.</summary>
    long RecentBytes => 32L * 1024 * 1024;

    void OnLogged(SimMember member, Severity level, string text);

    /// <summary>Called when a member has applied a position.</summary>
    void OnApplied(SimMember member, long index) { }

    /// <summary>Called when a member has applied a position in a group partition. Tests inject partition failures here.</summary>
    void OnApplied(SimMember member, int partition, long index) { }

    /// <summary>Called when a member has changed a row in the row store of a partition.</summary>
    void OnRow(int partition, in RowChange change) { }

    /// <summary>Called after every turn of a member.</summary>
    void OnTurn(SimMember member);

    /// <summary>Called when an exception has stopped a partition. It fails the run, unless the simulation planted it.</summary>
    void OnBroken(SimMember member, int partition, Exception broken) =>
        System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(broken);

    /// <summary>Called when a member stops because its journal failed (storage.md §2.5).</summary>
    void OnStopped(SimMember member);
}
