using Quorate.Runtime.Fencing;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Messages;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>What the member behind the face knows of the others.</summary>
internal interface ICluster
{
    /// <summary>Gets the id of the cluster, or 0 before it is formed.</summary>
    ulong Id { get; }

    /// <summary>HOST:PORT of all members where typed clients connect, with commas; <paramref name="secure"/>: with TLS.</summary>
    string ClientAddresses(bool secure);

    /// <summary>Gets a number that changes when the <see cref="ClientAddresses"/> do. Only the root reports changes.</summary>
    long AddressesVersion => 0;

    /// <summary>
    /// Which member would stop at a typed primitive, or might, and what to do; null: all know them. A client is told this, and so is
    /// the log.
    /// </summary>
    string? WhyNotYet { get; }

    /// <summary>Gets the level of replicated rules that this member may use.</summary>
    RulesWatch Rules { get; }

    /// <summary>Gets the lookups of locks in other partitions, or <see langword="null"/> where groups cannot exist.</summary>
    FenceLookups? Fences { get; }

    /// <summary>Determines whether this member knows that the lock of a fence is in the partition of this face.</summary>
    bool HasLock(ReadOnlySpan<byte> fenceName);

    /// <summary>Which member would know nothing of a partition group; null: they all do, or are away.</summary>
    string? WhyNoGroups => null;

    /// <summary>Why a group need not be deleted by force, and what to do; null: it must be.</summary>
    string? WhyNotForced(string group) => null;

    /// <summary>Explains why the present members cannot carry out a command on groups, or returns <see langword="null"/>.</summary>
    /// <param name="operation">The command.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="groups">The groups as the leader foresees them, or <see langword="null"/> for those that this member knows.</param>
    string? WhyNotPossible(GroupOperation operation, ByteReader arguments, IReadOnlyList<GroupRow>? groups = null) => null;

    /// <summary>Lists the groups, each with everything that this member knows to be wrong with it.</summary>
    IReadOnlyList<GroupRow> ListWithHealth() => [];

    /// <summary>Which member might not be able to read a group that names labels, and what to do; null: all can.</summary>
    string? WhyNoLabels => null;

    /// <summary>Who is there, members and clients; null: nobody watches. Clients are told of it, and nothing else asks.</summary>
    PeerWatch? Peers => null;

    /// <summary>Messages between clients; null: this member passes none on.</summary>
    Messenger? Messages => null;

    /// <summary>Once a turn, while typed primitives are in use: the log says which members cannot follow.</summary>
    void Watch(Instant now);
}
