using Quorate.Runtime.Bootstrap;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Joining;

/// <summary>What a member has itself seen of other clusters. It reports this to its peers.</summary>
[Flags]
internal enum ConflictFindings : byte
{
    None = 0,

    /// <summary>Another cluster answers.</summary>
    Answers = 1,

    /// <summary>That cluster is a rival: it may have the same clients.</summary>
    HasRival = 2,

    /// <summary>This cluster must not serve beside its rival.</summary>
    Yields = 4,

    /// <summary>The member has yielded, and locks of the rival may still be valid.</summary>
    AwaitsLocks = 8,

    /// <summary>An unlisted cluster expects its own member at this member's address.</summary>
    IsExpected = 16,

    /// <summary>It has done so since this cluster was formed.</summary>
    WasAlwaysExpected = 32,
}

/// <summary>The card of an instance that knows another cluster with this name. The flags are those of <see cref="MemberCard"/>.</summary>
internal sealed record RivalCard(
    ClusterSighting Sighting,
    bool IsMember,
    bool IsServing,
    bool HasQuorum,
    bool Yields,
    bool IsOfEarlierRelease
)
{
    public static RivalCard Of(InstanceCard card) =>
        card.Member is { } m
            ? new(card.Sighting!, true, m.IsServing, m.HasQuorum, m.Rival is not null, m.IsOfEarlierRelease)
            : new(card.Sighting!, false, false, false, false, false);
}

/// <summary>What a managed member has learned from cards and notices (joining.md §7).</summary>
/// <param name="ServedAt">When this process last saw a member of its cluster serve, or <see cref="LongAgo"/>.</param>
internal sealed record CardEvidence(ClusterSighting Own, RivalCard[] Cards, long ServedAt)
{
    public const long LongAgo = long.MinValue / 2;

    /// <summary>Gets the newest notice of a cluster that may have replaced this one.</summary>
    public ClusterSighting? Successor { get; init; }

    /// <summary>Gets the resolved addresses that neither answer nor refuse, with the cluster of their last card if there was one.</summary>
    public (string Address, ulong? Cluster)[] Silent { get; init; } = [];

    /// <summary>Gets the time at which a starting member gives up waiting for the first answers.</summary>
    public long AsksUntil { get; init; }

    public bool HasAskedAll { get; init; }

    public bool HasReadNotices { get; init; }

    /// <inheritdoc cref="JoinSettings.ReplacesLostCluster"/>
    public bool ReplacesLostCluster { get; init; }
}

/// <summary>What follows from the cards and notices so far.</summary>
/// <param name="Rival">The cluster to which the member yields. It is stored, so that it outlasts the evidence and a restart.</param>
/// <param name="StopsPeers">Whether the peers must yield too. Otherwise the finding rests on this member's history.</param>
/// <param name="IsAsking">Whether the member has started, and does not know yet whether a rival answers.</param>
/// <param name="Reported">The cluster of which the operator is warned, whichever of the two yields.</param>
internal sealed record CardFinding(ClusterSighting? Rival, bool StopsPeers, long YieldedAt, bool IsAsking, ClusterSighting? Reported = null)
{
    public ConflictFindings Findings =>
        (Reported is null ? ConflictFindings.None : ConflictFindings.Answers)
        | (Rival is null ? ConflictFindings.None : ConflictFindings.HasRival)
        | (Rival is not null && StopsPeers ? ConflictFindings.Yields : ConflictFindings.None);
}

/// <summary>The claim of a member of another cluster in a handshake.</summary>
/// <param name="Calls">Whether its cluster dials this member.</param>
/// <param name="HasCard">Whether its cluster has sent a card, and is of a release that yields or has been dismissed.</param>
internal readonly record struct RivalClaim(ClusterClaim Claim, bool Calls, bool HasCard);

/// <summary>What a member has learned from handshakes and its peers' reports, and its own situation (storage.md §6.6).</summary>
/// <param name="Reports">The findings of its peers.</param>
/// <param name="Members">The size of its configuration.</param>
internal sealed record HandshakeEvidence(RivalClaim[] Claims, ConflictFindings[] Reports, int Members)
{
    public long FirstAnswerAt { get; init; }

    public ClusterOrigin? Origin { get; init; }

    /// <summary>Gets a value indicating whether a claim can stop this member. A keyed group trusts no single member.</summary>
    public bool TrustsClaims { get; init; } = true;

    /// <summary>Gets a value indicating whether at most half of the members in this member's list have joined its cluster.</summary>
    public bool IsMinority { get; init; }

    /// <summary>Gets a value indicating whether the member has served since its start.</summary>
    public bool HasServed { get; init; }

    /// <summary>Gets a value indicating whether the cluster has never had another member, so that its list cannot be outdated.</summary>
    public bool HasAlwaysBeenAlone { get; init; }

    /// <summary>Gets a value indicating whether the settings list a member that this cluster's configuration lacks.</summary>
    public bool ListsStranger { get; init; }

    /// <summary>Gets a value indicating whether the member has moved, and its list belongs to another cluster.</summary>
    public bool HasForeignList { get; init; }

    /// <summary>Gets a value indicating whether the member has moved, and may therefore have the directory of another cluster.</summary>
    public bool HasMoved { get; init; }

    /// <summary>Gets a value indicating whether an unlisted cluster expects its own member at this address.</summary>
    public bool IsCalled { get; init; }

    public bool IsCalledSinceFormation { get; init; }

    /// <summary>Gets the time at which a starting member gives up waiting for the first answers.</summary>
    public long AsksUntil { get; init; }

    public bool HasDialedAll { get; init; }

    /// <summary>Gets a value indicating whether a new cluster still holds its clients back, and so needs no other wait.</summary>
    public bool IsHeldBack { get; init; }

    /// <summary>Gets a value indicating whether the cluster grants locks, which a register group does not.</summary>
    public bool HasLocks { get; init; } = true;

    /// <summary>Gets how long a lock can outlast the cluster that has granted it.</summary>
    public long LockMicros { get; init; }
}

internal enum RivalVerdict : byte
{
    Serve,
    KeepAsking,
    Yield,
    WaitForLocks,
    WrongDirectory,
}

/// <summary>Why a member may not serve, in the order of precedence. The table in joining.md §7 has the conditions.</summary>
internal enum RivalReason : byte
{
    None,
    ForeignList,
    Namesake,
    Unwanted,
    OriginHasQuorum,
    MinorityOfList,
    PeerYields,
    RivalLocks,
    PeerAwaitsLocks,
    FirstAnswers,
}

/// <summary>Whether a member may serve, and what it remembers and reports.</summary>
/// <param name="Wait">The wait that the identity file records.</param>
/// <param name="LocksExpireAt">The end of the wait for the locks of a rival, or 0.</param>
/// <param name="IsAsking">Whether the member has started, and still waits for the first answers of its list.</param>
internal readonly record struct RivalDecision(RivalReason Reason, ClusterWait Wait, long LocksExpireAt, bool IsAsking)
{
    /// <summary>Gets what the member tells its peers.</summary>
    public ConflictFindings Findings { get; init; }

    /// <summary>Gets a value indicating whether this cluster was formed by members that another one still counts as its own.</summary>
    public bool IsUnwanted { get; init; }

    /// <summary>Gets a value indicating whether the hold-back of a new cluster begins again.</summary>
    public bool RestartsHoldBack { get; init; }

    public RivalVerdict Verdict =>
        Reason switch
        {
            RivalReason.None => RivalVerdict.Serve,
            RivalReason.FirstAnswers => RivalVerdict.KeepAsking,
            RivalReason.RivalLocks or RivalReason.PeerAwaitsLocks => RivalVerdict.WaitForLocks,
            RivalReason.ForeignList => RivalVerdict.WrongDirectory,
            _ => RivalVerdict.Yield,
        };
}
