using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Joining;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Tests.Rivals;

/// <summary>Checks the decision about the clusters that answer in a member list, for every combination of evidence (storage.md §6.6).</summary>
public class ListRulesTests
{
    private const long Now = 10_000_000;
    private const long LockMicros = 5_000_000;
    private const ulong Old = 1;
    private const ulong Other = 2;

    private static readonly ClusterOrigin s_origin = new(Old, [1, 2, 3]);
    private static readonly RivalDecision s_serving = new(RivalReason.None, ClusterWait.None, 0, IsAsking: false);

    private static bool[] Both => [false, true];

    /// <summary>Gets every situation of a member that has asked its list, and that one member of another cluster has answered.</summary>
    private static IEnumerable<HandshakeEvidence> Meetings =>
        from isRestored in Both
        from isMinority in Both
        from hasServed in Both
        from cluster in new[] { Old, Other }
        from hasQuorum in Both
        from defers in Both
        from lists in Both
        from hasCard in Both
        select new HandshakeEvidence([new(new(new(1), cluster, 0, hasQuorum, defers, lists), Calls: false, hasCard)], [], 3)
        {
            Origin = isRestored ? s_origin : null,
            IsMinority = isMinority,
            HasServed = hasServed,
            HasDialedAll = true,
            LockMicros = LockMicros,
        };

    [Fact]
    public void Two_clusters_in_one_list_never_both_keep_serving_if_one_is_a_minority_or_a_copy()
    {
        var sides = (from isMinority in Both from hasServed in Both select (IsMinority: isMinority, HasServed: hasServed)).ToArray();
        foreach (var (old, other, isCopy) in from a in sides from b in sides from isCopy in Both select (a, b, isCopy))
        {
            bool oldServes = Serves(Side(old, null, ClaimOf(other, Other, isCopy ? Old : 0)));
            bool otherServes = Serves(Side(other, isCopy ? s_origin : null, ClaimOf(old, Old, 0)));

            Assert.Equal(!old.IsMinority && !other.IsMinority && !isCopy, oldServes && otherServes);
            bool isTie = old.IsMinority && other.IsMinority && old.HasServed == other.HasServed;
            bool isCopyOfMinority = isCopy && old.IsMinority && !(old.HasServed && other is (true, false));
            Assert.Equal(isTie || isCopyOfMinority, !oldServes && !otherServes);
        }

        static ClusterClaim ClaimOf((bool IsMinority, bool HasServed) side, ulong cluster, ulong origin) =>
            new(new(1), cluster, origin, HasQuorum: true, Defers: side is (true, false), ListsCaller: true);

        static HandshakeEvidence Side((bool IsMinority, bool HasServed) side, ClusterOrigin? origin, ClusterClaim other) =>
            new([new(other, false, false)], [], 3)
            {
                Origin = origin,
                IsMinority = side.IsMinority,
                HasServed = side.HasServed,
            };
    }

    [Fact]
    public void Neither_a_stranger_nor_one_member_without_a_quorum_stops_a_cluster() =>
        Assert.All(Meetings.Where(static seen => !IsRival(seen) || !seen.Claims[0].Claim.HasQuorum), static seen =>
            Assert.True(Serves(seen))
        );

    [Fact]
    public void Handshakes_stop_a_managed_member_only_for_a_cluster_without_cards() =>
        Assert.All(Meetings, static seen =>
            Assert.Equal(
                Serves(seen) || seen.Claims[0].HasCard,
                RivalRules.Decide(seen, new(null, false, 0, false), s_serving, Now).Verdict == RivalVerdict.Serve
            )
        );

    [Fact]
    public void A_member_that_has_yielded_waits_for_the_locks_and_so_does_a_peer_that_starts()
    {
        foreach (var seen in Meetings.Where(static seen => !Serves(seen)))
        {
            var (yielded, alone) = (Decide(seen, s_serving), seen with { Claims = [] });

            Assert.Equal(RivalReason.RivalLocks, Decide(alone, yielded, Now + LockMicros - 1).Reason);
            Assert.Equal(s_serving, Decide(alone, yielded, Now + LockMicros));
            var waiting = Decide(alone, yielded).Findings;
            Assert.Equal(
                seen.HasServed ? RivalReason.None : RivalReason.PeerAwaitsLocks,
                Decide(alone with { Reports = [waiting] }, s_serving).Reason
            );
            Assert.Equal(RivalReason.PeerYields, Decide(alone with { Reports = [yielded.Findings] }, s_serving).Reason);
        }
    }

    [Fact]
    public void Any_rival_restarts_the_hold_back_of_a_new_cluster() =>
        Assert.All(Meetings, static seen =>
            Assert.Equal(IsRival(seen), Decide(seen with { IsHeldBack = true }, s_serving).RestartsHoldBack)
        );

    [Fact]
    public void A_member_that_may_have_to_yield_first_asks_its_list()
    {
        foreach (var seen in Meetings.Select(static seen => seen with { Claims = [], HasDialedAll = false, AsksUntil = Now + 1 }))
        {
            var starting = s_serving with { IsAsking = true };
            Assert.Equal(seen.IsMinority || seen.Origin is not null, Decide(seen, starting).Verdict == RivalVerdict.KeepAsking);
            Assert.Equal(RivalVerdict.Serve, Decide(seen, starting, Now + 1).Verdict);
        }
    }

    [Fact]
    public void A_cluster_that_was_formed_by_the_members_of_another_yields_until_it_is_neither_called_nor_fully_listed()
    {
        var quiet = new HandshakeEvidence([], [], 3) { LockMicros = LockMicros };
        var called = quiet with { IsCalled = true, IsCalledSinceFormation = true };
        var alone = Decide(called, s_serving);
        Assert.Equal(RivalVerdict.Serve, alone.Verdict);
        var unwanted = Decide(called with { Reports = [alone.Findings] }, s_serving);

        foreach (var (isCalled, listsStranger) in from a in Both from b in Both select (a, b))
            Assert.Equal(
                isCalled || listsStranger ? RivalReason.Unwanted : RivalReason.RivalLocks,
                Decide(quiet with { IsCalled = isCalled, ListsStranger = listsStranger }, unwanted).Reason
            );
    }

    [Fact]
    public void A_foreign_list_means_the_wrong_directory_and_a_keyed_group_yields_to_no_claim() => Assert.All(Meetings, static seen =>
        {
            Assert.Equal(RivalVerdict.WrongDirectory, Decide(seen with { HasForeignList = true }, s_serving).Verdict);
            Assert.True(Serves(seen with { TrustsClaims = false }));
        });

    private static bool IsRival(HandshakeEvidence seen) =>
        seen.Claims[0].Claim is var claim && (claim.ListsCaller || claim.Cluster == seen.Origin?.Cluster);

    private static bool Serves(HandshakeEvidence seen) => Decide(seen, s_serving).Verdict == RivalVerdict.Serve;

    private static RivalDecision Decide(HandshakeEvidence seen, RivalDecision before, long now = Now) =>
        RivalRules.Decide(seen, null, before, now);
}
