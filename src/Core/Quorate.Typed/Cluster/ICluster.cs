using Quorate.Runtime.Fencing;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Messages;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Provides a typed frontend with what its member knows about the rest of the cluster.</summary>
internal interface ICluster
{
    /// <summary>Gets the id of the cluster, or 0 before bootstrap.</summary>
    ulong Id { get; }

    /// <summary>Gets the label of the cluster, if it has a name. Only the root states it, because partitions are checked by id.</summary>
    ClusterLabel? Label => null;

    /// <summary>Returns the comma-separated client addresses of all members, with TLS if <paramref name="secure"/> is set.</summary>
    string ClientAddresses(bool secure);

    /// <summary>Gets a number that changes when the <see cref="ClientAddresses"/> do. Only the root reports changes.</summary>
    long AddressesVersion => 0;

    /// <summary>
    /// Gets a message for clients and the log that names a member which may not support typed primitives, or <see langword="null"/> if all
    /// do.
    /// </summary>
    string? TypedUnsupportedReason { get; }

    /// <summary>Gets the level of replicated rules that this member may use.</summary>
    RulesMonitor Rules { get; }

    /// <summary>Gets the holds that delay decisions during a backup. Only the root has them.</summary>
    Runtime.Groups.DecisionHold? Hold => null;

    /// <summary>Gets the keys that this frontend's partition holds, if its group is partitioned by key.</summary>
    KeyShare Keys => default;

    /// <summary>Gets the lookups of key families in other partitions. The root has none.</summary>
    Runtime.Groups.FamilyLookups? Families => null;

    /// <summary>Gets the lookups of locks in other partitions, or <see langword="null"/> where groups cannot exist.</summary>
    FenceLookups? Fences { get; }

    /// <summary>Determines whether this member knows that the lock of a fence is in the partition of this frontend.</summary>
    bool HasLock(ReadOnlySpan<byte> fenceName);

    /// <summary>Gets a message that names a reachable member without support for groups, or <see langword="null"/>.</summary>
    string? GroupsUnsupportedReason => null;

    /// <summary>Explains why a group need not be deleted by force and what to do instead, or returns <see langword="null"/>.</summary>
    string? ValidateForcedDelete(string group) => null;

    /// <summary>Explains why the present members cannot carry out a command on groups, or returns <see langword="null"/>.</summary>
    /// <param name="groups">The groups including the leader's pending changes, or null for those that this member knows.</param>
    string? ValidateGroupCommand(GroupOperation operation, ByteReader arguments, IReadOnlyList<GroupRow>? groups = null) => null;

    /// <summary>Chooses <see cref="GroupRow.Replicas"/> for a new group.</summary>
    int ReplicasOf(GroupRow wanted) => wanted.Replicas;

    /// <summary>Determines whether this member's settings declare a group.</summary>
    bool IsDeclared(string group) => false;

    /// <summary>Lists the groups, each with everything that this member knows to be wrong with it.</summary>
    IReadOnlyList<GroupRow> ListWithHealth() => [];

    /// <summary>Gets a message that names a member which may not support labels in groups, or <see langword="null"/>.</summary>
    string? LabelsUnsupportedReason => null;

    /// <summary>Gets the presence of members and clients, which is only reported to clients, or null if it is not tracked.</summary>
    FailureDetectorHost? Peers => null;

    /// <summary>Gets the relay for messages between clients, or <see langword="null"/> if this member has none.</summary>
    Messenger? Messages => null;

    /// <summary>Logs members whose release is too old for the cluster. Called in each turn while typed primitives are in use.</summary>
    void LogOutdatedMembers(Instant now);
}
