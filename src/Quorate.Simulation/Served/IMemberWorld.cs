using Quorate.Primitives;
using Quorate.Protocols.Zab;
using Quorate.Runtime.Bootstrap;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Network;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Served;

/// <summary>
/// The environment that a simulated member needs. Both seeded (<see cref="ServedWorld"/>) and scripted (Scenarios/) simulations implement
/// it.
/// </summary>
internal interface IMemberWorld
{
    Schedule Schedule { get; }
    SimFabric Fabric { get; }
    DigestChecker Digests { get; }

    /// <summary>The partition in which typed clients are; 0: the root.</summary>
    int Partition => 0;

    /// <summary>States of the partitions of groups.</summary>
    DigestChecker DigestsOf(int partition) => Digests;

    /// <summary>Of a partition whose answers may be lost; null: they may not.</summary>
    LossyHistory? LossyHistoryOf(int partition) => null;

    /// <summary>How the members agree.</summary>
    string Protocol => "raft";

    /// <summary>Which of ZAB's elections finds the leaders.</summary>
    ElectionKind Election => ElectionKind.Fast;

    /// <summary>What counts as a quorum.</summary>
    QuorumChoice Quorums => QuorumChoice.Majority;

    /// <summary>Members and clients say that they are there, and watch the others.</summary>
    bool WatchesPeers => false;

    /// <summary>The members' keys, where they sign what they say.</summary>
    ServedKeys? Keys => null;

    /// <summary>Every member as the command line of this one lists it.</summary>
    IReadOnlyList<(ReplicaId Id, string Address)> ListedFor(SimMember member);

    /// <summary>The longest time-out that this member gives to a session.</summary>
    int LongestTimeoutMillis(SimMember member) => SimMember.LongestTimeoutMillis;

    /// <summary>Bytes of log that make a snapshot due.</summary>
    long SnapshotBytes { get; }

    /// <summary>Bytes of log that stay behind a snapshot.</summary>
    long TrailingBytes { get; }

    Storage.StorageLevel Level => Storage.StorageLevel.Disk;

    /// <summary>Bytes of journal that stay in memory.</summary>
    long RecentBytes => 32L * 1024 * 1024;

    void Noted(SimMember member, int level, string text);

    /// <summary>A member has applied this position.</summary>
    void OnApplied(SimMember member, long index)
    {
    }

    /// <summary>The same in the partition of a group: the place to plant what breaks it.</summary>
    void OnApplied(SimMember member, int partition, long index)
    {
    }

    /// <summary>A member has changed a row of the space.</summary>
    void OnRow(in RowChange change)
    {
    }

    /// <summary>After every turn of a member.</summary>
    void OnTurn(SimMember member);

    /// <summary>
    /// A partition of this member ended by what was thrown in it. Here that is a breach, unless the world planted it.
    /// </summary>
    void OnBroken(SimMember member, int partition, Exception broken) =>
        System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(broken);

    /// <summary>Its journal failed, and it stops (storage.md §2.5).</summary>
    void OnStopped(SimMember member);
}
