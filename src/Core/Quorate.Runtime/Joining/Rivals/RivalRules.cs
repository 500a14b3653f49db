using Quorate.Storage;

namespace Quorate.Runtime.Joining;

/// <summary>
/// Decides whether a cluster may serve beside another one, which could grant the same locks (joining.md §7). <see cref="FindRival"/> judges
/// cards and notices, and its result is stored. <see cref="Decide"/> combines that with the handshakes. Both are pure.
/// </summary>
internal static class RivalRules
{
    /// <summary>How long no member must have been seen serving before the cluster is dormant.</summary>
    public const long DormantMicros = 10_000_000;

    /// <summary>How long the card of an instance that is running may take to arrive.</summary>
    public const long CardMicros = 2_000_000;

    /// <param name="cards">The finding of a managed member, or <see langword="null"/> for a member with a fixed list.</param>
    public static RivalDecision Decide(HandshakeEvidence seen, CardFinding? cards, in RivalDecision before, long now)
    {
        var reported = seen.TrustsClaims ? seen.Reports.Aggregate(ConflictFindings.None, static (all, one) => all | one) : default;
        var claimed = JudgeClaims(seen, cards, now);
        var own = FindingsOf(seen, claimed, before.Wait) | (cards?.Findings ?? ConflictFindings.None);
        bool isUnwanted = IsUnwanted(seen, own, before.Wait);
        var yields =
            seen.IsHeldBack ? RivalReason.None
            : cards?.Rival is not null ? RivalReason.Namesake
            : isUnwanted ? RivalReason.Unwanted
            : claimed != RivalReason.None ? claimed
            : reported.HasFlag(ConflictFindings.Yields) && (MayYield(seen) || cards is not null) ? RivalReason.PeerYields
            : RivalReason.None;
        long expiry = yields != RivalReason.None && (seen.HasLocks || isUnwanted) ? now + seen.LockMicros : before.LocksExpireAt;
        Mutants.Swap(Mutant.OtherClustersLocksNotAwaited, ref expiry, 0);
        bool awaitsLocks = now < expiry;
        bool joinsWait = !seen.HasServed && reported.HasFlag(ConflictFindings.AwaitsLocks);
        Mutants.Swap(Mutant.JoinerSkipsLockWait, ref joinsWait, false);
        bool isAsking = before.IsAsking && MustAskList(seen, now);
        bool restartsHoldBack = seen.IsHeldBack && (own | reported).HasFlag(ConflictFindings.HasRival);
        Mutants.Swap(Mutant.NewClusterIgnoresOldMembers, ref restartsHoldBack, false);
        var reason =
            seen.HasForeignList ? RivalReason.ForeignList
            : yields != RivalReason.None ? yields
            : awaitsLocks ? RivalReason.RivalLocks
            : joinsWait ? RivalReason.PeerAwaitsLocks
            : isAsking || cards is { IsAsking: true } ? RivalReason.FirstAnswers
            : RivalReason.None;
        var wait = isUnwanted || before.Wait == ClusterWait.Unwanted ? ClusterWait.Unwanted : ClusterWait.Locks;
        return new(reason, awaitsLocks ? wait : ClusterWait.None, awaitsLocks ? expiry : 0, isAsking)
        {
            Findings = awaitsLocks ? own | ConflictFindings.AwaitsLocks : own,
            IsUnwanted = isUnwanted,
            RestartsHoldBack = restartsHoldBack,
        };
    }

    /// <summary>Returns the cluster of this name to which a managed member yields, if any.</summary>
    public static CardFinding FindRival(CardEvidence seen, CardFinding before, long now)
    {
        var found = before with { IsAsking = before.IsAsking && MustAskAddresses(seen, now) };
        if (found.Rival is { } known)
            found = found with { Rival = Reconsider(seen, found, known) };
        bool isActive = now - seen.ServedAt < DormantMicros;
        if (
            found.Rival is null
            && (FindStoppingCard(seen, isActive) ?? FindStoppingNotice(seen, !isActive && !found.IsAsking)) is { } rival
        )
            found = found with { Rival = rival, StopsPeers = isActive, YieldedAt = now };
        bool wouldStopIfActive = found.Rival is not null && FindStoppingCard(seen, isActive: true) is not null;
        Mutants.Swap(Mutant.DormantWitnessLetsPeersServe, ref wouldStopIfActive, false);
        found = found with { StopsPeers = found.StopsPeers || wouldStopIfActive };
        var answering = seen
            .Cards.Where(static card => card is { IsMember: true, Sighting.HasLog: true })
            .MinBy(static card => card.Sighting.Cluster); // a fixed choice, so that two rivals do not alternate in the log
        return found with { Reported = found.Rival ?? answering?.Sighting ?? seen.Successor };
    }

    /// <summary>
    /// Determines whether a member of another cluster is told that it has been removed, because its release does not yield. A dormant
    /// successor leaves the choice to an operator, because the other cluster may have served in its place for a long time.
    /// </summary>
    public static bool Dismisses(ClusterSighting own, long servedAt, RivalCard card, long now) =>
        card is { IsMember: true, IsOfEarlierRelease: true } && own.Supersedes(card.Sighting) && now - servedAt < DormantMicros;

    /// <summary>Determines whether a cluster was restored while this one kept serving, without being named as its replacement.</summary>
    public static bool IsDrill(ClusterSighting notice, ClusterSighting own, long servingSinceMillis) =>
        !notice.Supersedes(own) && notice.CreatedMillis >= servingSinceMillis;

    /// <summary>Determines whether cards decide about a cluster that has appeared in a handshake. They may arrive a little later.</summary>
    public static bool IsLeftToCards(RivalClaim claim, HandshakeEvidence seen, CardFinding? cards, long now)
    {
        bool isLeft = cards is not null && (claim.HasCard || now < seen.FirstAnswerAt + CardMicros);
        Mutants.Swap(Mutant.YieldingVotersStopSuccessor, ref isLeft, false);
        return isLeft;
    }

    public static bool IsFoundByMajority(HandshakeEvidence seen, ConflictFindings own, ConflictFindings finding) =>
        2 * seen.Reports.Append(own).Count(findings => findings.HasFlag(finding)) > seen.Members;

    private static bool MustAskAddresses(CardEvidence seen, long now)
    {
        bool hasReadNotices = seen.HasReadNotices;
        Mutants.Swap(Mutant.ServedBeforeNoticesRead, ref hasReadNotices, true);
        bool mustAsk = now < seen.AsksUntil && seen.ServedAt == CardEvidence.LongAgo && !(seen.HasAskedAll && hasReadNotices);
        Mutants.Swap(Mutant.ServedBeforeDiscovery, ref mustAsk, false);
        return mustAsk;
    }

    private static ClusterSighting? FindStoppingCard(CardEvidence seen, bool isActive)
    {
        Func<CardEvidence, RivalCard, bool> stops =
            isActive ? StopsActiveCluster
            : seen.Own.HasServed ? StopsDormantCluster
            : StopsNewCluster;
        return Array.Find(seen.Cards, card => card.Sighting.HasLog && stops(seen, card))?.Sighting;
    }

    private static bool StopsNewCluster(CardEvidence seen, RivalCard card)
    {
        bool stops = card.IsMember || (!seen.ReplacesLostCluster && seen.Own.WasFormedBeside(card.Sighting));
        Mutants.Swap(Mutant.NewClusterServesBesideNamesake, ref stops, false);
        return stops;
    }

    private static bool StopsActiveCluster(CardEvidence seen, RivalCard card)
    {
        var (own, other) = (seen.Own, card.Sighting);
        bool comesFirst = card.IsServing && other.Precedes(own) && (card.IsOfEarlierRelease || !own.Supersedes(other));
        bool stops = card is { IsMember: true, Yields: false } && (other.Supersedes(own) || comesFirst);
        Mutants.Swap(Mutant.LaterNamesakeKeepsServing, ref stops, false);
        return stops;
    }

    private static bool StopsDormantCluster(CardEvidence seen, RivalCard card)
    {
        bool stops =
            card is { IsMember: true, Yields: false, Sighting: { HasServed: true } other }
            && (card.HasQuorum || card.IsServing || (other.IsSuccessor && seen.Own.Precedes(other)));
        Mutants.Swap(Mutant.DormantClusterServesBesideNamesake, ref stops, false);
        return stops;
    }

    private static ClusterSighting? FindStoppingNotice(CardEvidence seen, bool isDormant)
    {
        Mutants.Swap(Mutant.DormantClusterIgnoresNotice, ref isDormant, false);
        bool wasGivenUp = seen.Successor?.Supersedes(seen.Own) == true;
        Mutants.Swap(Mutant.GivenUpClusterIgnoresNotice, ref wasGivenUp, false);
        return isDormant || wasGivenUp ? seen.Successor : null;
    }

    /// <summary>Returns the rival with what its cards add, or <see langword="null"/> if the member stops yielding.</summary>
    private static ClusterSighting? Reconsider(CardEvidence seen, CardFinding found, ClusterSighting known)
    {
        var rival = seen
            .Cards.Where(static card => card.Sighting.HasLog)
            .Aggregate(known, static (all, card) => all.MergedWith(card.Sighting));
        bool endsWithRival =
            seen.ReplacesLostCluster
            || (rival.HasServed ? seen.Own.Origin != 0 && rival.Precedes(seen.Own) : seen.Own.Origin != 0 || rival.Origin == 0);
        Mutants.Swap(Mutant.NamesakeForgotten, ref endsWithRival, true);
        bool isOverruled = !found.StopsPeers && seen.ServedAt > found.YieldedAt;
        return isOverruled || (endsWithRival && IsGone(seen, rival)) ? null : rival;
    }

    private static bool IsGone(CardEvidence seen, ClusterSighting rival) =>
        seen.HasAskedAll
        && !Array.Exists(seen.Cards, card => card.Sighting.Cluster == rival.Cluster && StopsNewCluster(seen, card))
        && !Array.Exists(seen.Silent, silent =>
            silent.Cluster is { } last
                ? last == rival.Cluster
                : Array.Exists(rival.Members.Configuration.Members, m => m.Address == silent.Address)
        );

    private static bool MayYield(HandshakeEvidence seen) => seen.TrustsClaims && (seen.Origin is not null || seen.IsMinority);

    private static bool MustAskList(HandshakeEvidence seen, long now)
    {
        bool hasAsked = seen.HasDialedAll && (seen.Claims.Length == 0 || !seen.IsMinority);
        Mutants.Swap(Mutant.NewClusterServesUnasked, ref hasAsked, true);
        return now < seen.AsksUntil && (MayYield(seen) || seen.HasMoved) && !hasAsked;
    }

    /// <summary>Determines whether a cluster may have the same clients as this one. Any other has merely taken over an address.</summary>
    private static bool IsRival(HandshakeEvidence seen, RivalClaim other)
    {
        bool isRelated = seen.Origin is { } origin && (other.Claim.Cluster == origin.Cluster || other.Claim.Origin == origin.Cluster);
        bool isRival = isRelated || other.Claim.ListsCaller || other.Calls || seen is { HasServed: false, HasAlwaysBeenAlone: true };
        Mutants.Swap(Mutant.AnyClusterIsARival, ref isRival, true);
        return isRival;
    }

    /// <summary>Older releases make no claim about their quorum, so the voters of the origin that answer are counted too.</summary>
    private static RivalReason JudgeClaims(HandshakeEvidence seen, CardFinding? cards, long now)
    {
        if (!MayYield(seen) || !Array.Exists(seen.Claims, other => IsRival(seen, other)))
            return RivalReason.None;
        var rivals = seen
            .Claims.Where(other => IsRival(seen, other) && !IsLeftToCards(other, seen, cards, now))
            .Select(static other => other.Claim);
        var ofOrigin = rivals.Where(claim => claim.Cluster == seen.Origin?.Cluster);
        bool yieldsToOrigin =
            ofOrigin.Any(static c => c.HasQuorum) || seen.Origin?.IsMajority(ofOrigin.Select(static c => c.Member)) == true;
        Mutants.Swap(Mutant.NewClusterIgnoresOldQuorum, ref yieldsToOrigin, false);
        Mutants.Swap(Mutant.NewClusterYieldsToOneMember, ref yieldsToOrigin, true);
        bool wasFirst = seen.HasServed;
        Mutants.Swap(Mutant.ServingClusterYieldsToNewcomer, ref wasFirst, false);
        bool yieldsToList = seen.IsMinority && rivals.Any(c => c.HasQuorum && !(wasFirst && c.Defers));
        Mutants.Swap(Mutant.MinorityOfListServes, ref yieldsToList, false);
        return yieldsToOrigin ? RivalReason.OriginHasQuorum
            : yieldsToList ? RivalReason.MinorityOfList
            : RivalReason.None;
    }

    private static ConflictFindings FindingsOf(HandshakeEvidence seen, RivalReason claimed, ClusterWait wait) =>
        (seen.Claims.Length > 0 || seen.HasForeignList ? ConflictFindings.Answers : default)
        | (Array.Exists(seen.Claims, other => IsRival(seen, other)) ? ConflictFindings.HasRival : default)
        | (claimed != RivalReason.None ? ConflictFindings.Yields : default)
        | (seen.IsCalled ? ConflictFindings.IsExpected : default)
        | (seen.IsCalled && (wait == ClusterWait.Unwanted || seen.IsCalledSinceFormation) ? ConflictFindings.WasAlwaysExpected : default);

    /// <summary>An unwanted member stays so while it is called or has the corrected list, because its data is still the wrong one.</summary>
    private static bool IsUnwanted(HandshakeEvidence seen, ConflictFindings own, ClusterWait wait)
    {
        bool hasFullList = seen.ListsStranger;
        Mutants.Swap(Mutant.CorrectedListEndsWait, ref hasFullList, false);
        bool isUnwanted =
            (wait == ClusterWait.Unwanted && (hasFullList || seen.IsCalled))
            || IsFoundByMajority(seen, own, ConflictFindings.WasAlwaysExpected);
        Mutants.Swap(Mutant.ShortListFormsSecondCluster, ref isUnwanted, false);
        return isUnwanted;
    }
}
