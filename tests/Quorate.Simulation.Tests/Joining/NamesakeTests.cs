using Quorate.Runtime.Joining;
using Quorate.Simulation.Served;

namespace Quorate.Simulation.Tests.Joining;

/// <summary>Tests what happens when two clusters of one name meet (joining.md §7).</summary>
[Trait("Tier", "Slow")]
public class NamesakeTests
{
    private const long Second = 1_000_000;
    private const long LockMicros = SimMember.LongestTimeoutMillis * 1_000L;

    [Fact]
    public void A_restored_cluster_serves_only_when_the_old_one_has_stopped_and_its_locks_have_expired()
    {
        var (fleet, old) = Single();
        var restored = fleet.Restore(old);
        fleet.Keep(() => old.Serves && !restored.Serves, "NoServingBesideRival", 2 * LockMicros);

        old.Kill();

        fleet.Keep(() => !restored.Serves, "OldLocksAwaited", LockMicros);
        fleet.Until(() => restored.Serves, "the restored cluster serves", 5 * Second);
    }

    [Fact]
    public void The_later_of_two_serving_clusters_stops_until_an_operator_chooses()
    {
        var (fleet, old) = Single();
        var later = Meet(fleet, old);
        ulong retired = old.Member.ClusterId;
        Assert.All([old, later], static i => Assert.Matches(@"(s old, formed empty, .*){2}--retire", i.Member.ClusterConflict));

        old.Kill();
        later.LosePower();
        later.Start();
        fleet.Keep(() => !later.Serves, "OneCluster", 2 * LockMicros);
        old.Start();
        fleet.Until(() => old.Serves, "the earlier cluster serves again", 3 * Second);

        fleet.Retire(retired, later.Instance!.Clusters.Sighting!);
        fleet.Keep(() => !later.Serves && !old.Serves, "OldLocksAwaited", LockMicros);
        fleet.UntilSettled(voters: 1);
    }

    [Fact]
    public void A_cluster_keeps_yielding_when_the_only_member_that_reaches_its_rival_restarts()
    {
        var fleet = new Fleet(isDisposable: false) { AllowsSecondCluster = true };
        var faults = new FleetFaults(fleet);
        var old = fleet.AddReady(3);
        faults.SplitDiscovery(old);
        var later = fleet.AddReady(3);
        faults.Heal();
        fleet.Separate(old, later[1..]);
        fleet.Until(() => !Array.Exists(later, static m => m.Serves), "the later cluster yields");

        later[0].Kill();
        later[0].Start();

        fleet.Keep(() => !Array.Exists(later, static m => m.Serves), "OneCluster", 2 * LockMicros);
    }

    [Fact]
    public void A_cluster_that_returns_after_its_restore_never_serves_and_does_not_stop_its_successor()
    {
        var (fleet, old) = Single();
        old.Kill();
        var restored = fleet.Restore(old);
        fleet.Until(() => restored.Serves, "the restored cluster serves");
        fleet.Run(Second);
        fleet.Fabric.Usual = new(200_000, 1_000);

        old.Start();

        fleet.Keep(() => restored.Serves && !old.Serves, "OneCluster", 5 * Second);
        restored.Kill();
        fleet.Keep(() => !old.Serves, "OneCluster", 2 * LockMicros);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_cluster_that_was_confirmed_as_gone_stops_when_it_meets_its_successor(bool wasGivenUp)
    {
        var (fleet, old) = Single();
        var recovered = fleet.Restore(old);
        fleet.Separate([old], [recovered]);
        var between = old.Instance!.Clusters.Sighting! with { Cluster = 1, GivenUp = [old.Member.ClusterId] }; // an earlier recovery
        recovered.Instance!.Clusters.Remember(
            recovered.Instance.Clusters.Sighting! with
            {
                IsConfirmed = true,
                GivenUp = wasGivenUp ? between.Lineage : [],
            }
        );
        fleet.Until(() => recovered.Serves, "the recovered cluster serves");
        fleet.Run(Second);

        fleet.Fabric.Heal();

        fleet.Run(5 * Second);
        fleet.Keep(() => recovered.Serves == wasGivenUp && old.Serves != wasGivenUp, "OneCluster", 2 * LockMicros);
    }

    [Fact]
    public void A_majority_that_returns_after_a_recovery_does_not_stop_the_recovered_cluster()
    {
        var fleet = new Fleet(isDisposable: false) { AllowsSecondCluster = true };
        var all = fleet.AddReady(3);
        var (survivor, lost) = (all[0], all[1..]);
        fleet.Run(Second);
        Array.ForEach(lost, static member => member.Kill());
        fleet.Recover(survivor);
        fleet.Until(() => survivor.Instance!.Clusters.Sighting!.IsSuccessor, "the recovered cluster serves");

        Array.ForEach(lost, static member => member.Start());

        fleet.Keep(() => survivor.Serves && !lost.Any(static member => member.Serves), "HealthyClusterServes", LockMicros);
        survivor.Kill();
        survivor.Start();
        fleet.Until(() => survivor.Serves, "the recovered cluster serves again", 5 * Second);
        Assert.DoesNotContain(fleet.LogLines, static line => line.Contains("member lists"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_recovered_cluster_keeps_serving_when_the_old_majority_is_retired_or_cut_off(bool isRetired)
    {
        var fleet = new Fleet(isDisposable: false) { AllowsSecondCluster = true };
        var all = fleet.AddReady(3);
        var (survivor, lost) = (all[0], all[1..]);
        fleet.Run(Second);
        Array.ForEach(lost, static member => member.Kill());
        fleet.Recover(survivor);
        fleet.Until(() => survivor.Serves, "the recovered cluster serves");
        Array.ForEach(lost, static member => member.Start());
        fleet.Run(6 * Second);

        if (isRetired)
            fleet.Retire(lost[0].Member.ClusterId, survivor.Instance!.Clusters.Sighting!);
        else
            fleet.Filter(all, all, resets: true);

        fleet.Keep(() => survivor.Serves, "HealthyClusterServes", 6 * Second);
    }

    [Theory, InlineData("raft", 0, 4), InlineData("zab", 4, 2)]
    [FullData("raft", 6, 1_000), FullData("zab", 1_006, 100), FullData("multi-paxos", 1_106, 100)]
    public void Single_actions_break_no_promise_about_rivals_or_stops(string protocol, int first, int count) =>
        SeededRun.AssertAllPass((ulong)first, (ulong)count, new SimOptions { World = WorldKind.Fleet, Protocol = protocol });

    [Fact]
    public void A_replaced_cluster_does_not_serve_beside_the_notice_of_its_stopped_successor()
    {
        var (fleet, old) = Single();
        old.Kill();
        var restored = fleet.Restore(old);
        fleet.Until(() => restored.Instance!.Clusters.Sighting!.IsSuccessor, "the restored cluster has served");
        var notice = restored.Instance!.Clusters.Sighting!;
        restored.Kill();
        fleet.Notices = null;

        old.Start();

        fleet.Keep(() => !old.Serves, "OneCluster", Second * 9 / 10);
        fleet.Notices = [notice];
        fleet.Keep(() => !old.Serves, "OneCluster", 2 * LockMicros);
        fleet.Retire(notice.Cluster, old.Instance!.Clusters.Sighting!);
        fleet.Until(() => old.Serves, "the chosen cluster serves");
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_notice_stops_a_serving_cluster_only_if_it_was_given_up(bool wasGivenUp)
    {
        var (fleet, old) = Single();
        var restored = fleet.Restore(old);
        fleet.Separate([old], [restored]);
        fleet.Until(() => restored.Instance!.Clusters.Sighting!.IsSuccessor, "the restored cluster has served");

        fleet.Notices =
        [
            restored.Instance!.Clusters.Sighting! with
            {
                IsConfirmed = true,
                GivenUp = wasGivenUp ? [old.Member.ClusterId] : [],
            },
        ];

        fleet.Run(2 * Second);
        fleet.Keep(() => restored.Serves && old.Serves != wasGivenUp, "OneCluster", LockMicros);
        Assert.Contains(fleet.LogLines, static line => line.Contains("backupDirectory"));
        old.LosePower();
        old.Start();
        fleet.Run(5 * Second);
        fleet.Keep(() => old.Serves != wasGivenUp, "HealthyClusterServes", Second);
    }

    [Fact]
    public void A_member_that_was_cut_off_beside_a_later_cluster_does_not_stop_its_own()
    {
        var fleet = new Fleet(isDisposable: false) { AllowsSecondCluster = true };
        var old = fleet.AddReady(3);
        var isolated = old.First(member => member != fleet.Leader);
        SimInstance[] quorum = [.. old.Except([isolated])];
        var faults = new FleetFaults(fleet);
        faults.SplitDiscovery(old);
        fleet.Settings = fleet.Settings with { Voters = 1 };
        var later = fleet.AddReady(1)[0];
        fleet.Separate([isolated, later], quorum);
        fleet.Run(12 * Second);
        faults.SplitDiscovery(quorum);
        fleet.Until(() => isolated.Instance!.Clusters.Rival is not null, "the member yields");

        faults.Heal();

        fleet.Keep(() => quorum.All(static member => member.Serves), "HealthyClusterServes", 10 * Second);
        fleet.Until(() => isolated.Serves && !later.Serves, "only the earlier cluster serves");
    }

    [Fact]
    public void A_standby_does_not_join_a_cluster_that_formed_beside_its_own()
    {
        var (fleet, old) = Single(maxMembers: 1);
        var standby = fleet.AddReady(1)[0];
        var faults = new FleetFaults(fleet);
        faults.SplitDiscovery([old, standby]);
        fleet.Settings = fleet.Settings with { MaxMembers = 2 };
        var later = fleet.AddReady(1)[0];

        old.Kill();
        faults.Heal();

        fleet.Keep(() => later.Member.Sessions.Configuration.Members.Length == 1, "OneCluster", 5 * Second);
        Assert.Equal(CandidateState.Blocked, standby.Instance!.Candidacy.State);
    }

    [Theory, InlineData("raft", 0, 2), InlineData("zab", 2, 1), InlineData("multi-paxos", 3, 1)]
    [FullData("raft", 4, 100), FullData("zab", 104, 50), FullData("multi-paxos", 154, 50)]
    public void Random_faults_give_no_second_cluster_and_lose_no_write(string protocol, int first, int count) =>
        SeededRun.AssertAllPass((ulong)first, (ulong)count, new SimOptions { World = WorldKind.Joining, Protocol = protocol });

    private static (Fleet Fleet, SimInstance Member) Single(int maxMembers = 7)
    {
        var fleet = new Fleet(isDisposable: false) { AllowsSecondCluster = true };
        fleet.Settings = fleet.Settings with { Voters = 1, MaxMembers = maxMembers };
        var member = fleet.AddReady(1)[0];
        fleet.Run(Second);
        return (fleet, member);
    }

    /// <summary>Forms a second cluster behind wrong DNS answers, and runs until it has met the first.</summary>
    private static SimInstance Meet(Fleet fleet, SimInstance old)
    {
        var faults = new FleetFaults(fleet);
        faults.SplitDiscovery([old]);
        var later = fleet.AddReady(1)[0];
        faults.Heal();
        fleet.Keep(() => old.Serves, "HealthyClusterServes", 4 * Second);
        fleet.Keep(() => !later.Serves, "OneCluster", Second);
        return later;
    }
}
