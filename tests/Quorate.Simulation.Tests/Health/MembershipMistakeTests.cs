using Quorate.Runtime.Health;
using Quorate.Runtime.Membership;
using Quorate.Simulation.Served;
using static Quorate.Simulation.Tests.Health.MaintenanceSimulation;

namespace Quorate.Simulation.Tests.Health;

/// <summary>Tests members that were never added, were copied or emptied, or do not reach each other.</summary>
[Trait("Tier", "Slow")]
public class MembershipMistakeTests
{
    [Theory, InlineData(true), InlineData(false)]
    public void Members_that_were_never_added_name_the_command(bool isListed)
    {
        var cluster = new OperatedCluster(3);
        cluster.List(1, 1);
        cluster.StartReady(1);
        cluster.Kill(1);
        cluster.List(1, isListed ? [] : [1]);
        cluster.Start();

        string command = $"`quorate members add 2 {cluster[2].PeerAddress}`";
        bool Advises(int id) =>
            cluster[id].Member.MembershipWarnings().Any(w => w.Contains(command))
            && cluster.LogLines.Exists(line => line.Contains($" n{id} ") && line.Contains(command));
        cluster.Until(() => Advises(1) && Advises(2), "both sides name the command");
        cluster.Change(MembershipChange.Add, 2);

        cluster.Until(() => IsReady(cluster[2]), "the member has joined");
        Assert.False(Advises(1) || Advises(2));
    }

    [Theory, InlineData("raft"), InlineData("zab"), FullData("multi-paxos"), FullData("totem")]
    public void All_members_name_the_loss_of_a_majority(string protocol)
    {
        var cluster = new OperatedCluster(3, protocol);
        cluster.StartReady();
        cluster.Kill(2, 3);
        cluster.Wipe(2, 3);
        cluster.Start(2);
        cluster.Keep(() => cluster[1].Member.Health.Quorum.Loss == "", "AbsenceIsNoLoss", 10_000_000);

        cluster.Start(3);

        cluster.Until(() => cluster.Members.All(static m => m.Member.Health.Quorum.Loss != ""), "all members name the loss");
        Assert.All(cluster.Members, static m =>
            Assert.Matches("permanently lost: members 2, 3 .*member 1.*quorate recover", m.Member.Health.Quorum.Loss)
        );
    }

    [Fact]
    public void The_advice_after_a_loss_names_all_members_that_may_have_data()
    {
        var cluster = new OperatedCluster(5);
        cluster.StartReady();
        cluster.Kill(2, 3, 4, 5);
        cluster.Wipe(3, 4, 5);

        cluster.Start(3, 4, 5);

        string? LossAt(int id) => cluster.LogLines.Find(line => line.Contains($" n{id} group lost"));
        cluster.Until(() => LossAt(1) is not null && LossAt(3) is not null, "the members log the loss");
        Assert.EndsWith("--data /data, with `--also DIR` for the directory of each other member that has data (member 2)", LossAt(1));
        Assert.EndsWith("Newer data may be at the unreachable member 2", LossAt(3));
        Assert.Matches("members 1, 2.*quorate recover.*--also DIR", cluster[1].Member.Health.Quorum.Loss);
    }

    [Fact]
    public void A_restarted_survivor_judges_the_loss_by_the_configuration_in_its_log()
    {
        var cluster = new OperatedCluster(2);
        cluster.List(1, 1);
        cluster.StartReady(1);
        cluster.Change(MembershipChange.Add, 2);
        cluster.StartReady(2);
        cluster.Change(MembershipChange.Promote, 2);
        cluster.Kill();
        cluster.Start(1);
        cluster.Until(() => cluster[1].Member.Health.Quorum.Absence is not null, "the member advises on the absence", 70_000_000);
        cluster.Wipe(2);

        cluster.Start(2);

        cluster.Until(() => cluster[1].Member.Health.Quorum.Loss != "", "the survivor names the loss");
    }

    [Fact]
    public void A_member_with_both_a_new_address_and_an_empty_disk_rejoins()
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        cluster.Kill(3);
        var replacement = cluster.AddTwin(3, new SimDisk(11));
        cluster.List(replacement, cluster[1], cluster[2], replacement);

        replacement.Start();

        cluster.Until(() => cluster[1].Member.Sessions.Configuration.IsVoter(new(3), replacement.Directory), "it votes", 5_000_000);
    }

    [Fact]
    public void A_second_process_on_a_copy_of_a_directory_does_not_displace_the_member()
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        cluster.Run(2_000_000);
        ulong directory = cluster[2].Directory;

        cluster.AddTwin(2, cluster[2].Disk.Copy(7)).Start();

        cluster.Keep(() => cluster.Members.All(IsReady), "OriginalKeepsServing", 10_000_000);
        Assert.Equal(directory, cluster[2].Member.Store.Identity.Directory);
        Assert.Contains(cluster.LogLines, static line => line.Contains("a second member 2, with a copy of the same data directory"));
    }

    [Fact]
    public void A_copy_that_was_started_as_often_as_the_member_does_not_displace_it()
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        cluster.Kill(2);
        var twin = cluster.AddTwin(2, cluster[2].Disk.Copy(7));
        cluster.StartReady(2);
        cluster.Run(2_000_000);

        twin.Start();

        Assert.Equal(cluster[2].Member.Store.Identity.Run, twin.Member.Store.Identity.Run);
        cluster.Keep(() => cluster.Members.All(IsReady), "OriginalKeepsServing", 10_000_000);
        Assert.Contains(cluster.LogLines, static line => line.Contains("a second member 2, with a copy of the same data directory"));
        Assert.DoesNotContain(cluster.LogLines, static line => line.Contains("older copy"));
    }

    [Theory, InlineData("raft", false), InlineData("zab", true), FullData("multi-paxos", false), FullData("totem", false)]
    public void Copies_that_a_member_refuses_as_duplicates_form_no_quorum(string protocol, bool areReplacedDisks)
    {
        var cluster = new OperatedCluster(3, protocol);
        cluster.StartReady();
        if (protocol != "totem")
            cluster.CreateGroup(protocol);
        cluster.Kill();
        SimMember[] twins = [cluster.AddTwin(2, cluster[2].Disk.Copy(7)), cluster.AddTwin(3, cluster[3].Disk.Copy(7))];
        cluster.StartReady();
        cluster.Replace(areReplacedDisks ? [2, 3] : []);
        cluster.Write();

        foreach (var twin in twins)
        {
            cluster.List(twin, [cluster[1], .. twins]);
            twin.Start();
        }

        cluster.Keep(() => cluster.Members.All(IsReady) && !twins.Any(OperatedCluster.Serves), "OnlyOriginalsServe", 5_000_000);
        Assert.All(twins, static twin => Assert.StartsWith("another process already runs", twin.Member.MembershipWarnings().First()));
        Assert.Contains(cluster[1].Member.MembershipWarnings(), static w => w.StartsWith("a second process runs as member 2"));
        cluster.Kill(1);
        cluster.Keep(() => !twins.Any(OperatedCluster.Serves), "OnlyOriginalsServe", 8_000_000);

        // The restarted member accepts the copies, because they call first.
        cluster[2].PausedUntil = cluster[3].PausedUntil = cluster.Schedule.NowMicros + 1_000_000;
        cluster.Start(1);
        cluster.Keep(() => twins.All(static twin => twin.Member.IsDuplicate), "OnlyOriginalsServe", 1_000_000);
        cluster.Until(() => cluster.Members.All(IsReady), "the originals have their links back");
    }

    [Fact]
    public void Copies_stay_suspended_if_the_member_that_refused_them_stops_at_once()
    {
        var cluster = WithRefusedTwins(out var twins);

        cluster.Kill(1);

        cluster.Keep(() => !twins.Any(OperatedCluster.Serves), "OnlyOriginalsServe", 10_000_000);
    }

    [Fact]
    public void Copies_stay_suspended_if_they_restart_while_the_member_that_refused_them_is_down()
    {
        var cluster = WithRefusedTwins(out var twins);
        cluster.Run(500_000);
        cluster.Kill(1);

        Array.ForEach(twins, static twin => twin.Kill());
        Array.ForEach(twins, static twin => twin.Start());

        cluster.Keep(() => !twins.Any(OperatedCluster.Serves), "OnlyOriginalsServe", 8_000_000);
    }

    [Fact]
    public void A_refused_copy_replaces_its_member_after_a_restart_although_the_member_that_refused_it_is_gone()
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        cluster.Kill(3);
        cluster.Run(3_000_000);
        var twin = cluster.AddTwin(2, cluster[2].Disk.Copy(7));
        cluster.List(twin, cluster[1], twin, cluster[3]);
        twin.Start();
        cluster.Until(() => twin.Member.IsDuplicate, "the copy is refused");
        cluster.Run(500_000);
        cluster.Kill(1, 2);
        cluster.Start(3);
        cluster.Keep(() => twin.Member.IsDuplicate, "OnlyOriginalsServe", 5_000_000);
        Assert.Equal(twin.Member.Store.Identity.Run - 1, cluster[3].Member.Store.Identity.Seen.Of(new ReplicaId(2))!.Value.Run);

        twin.Kill();
        twin.Start();

        cluster.Until(() => OperatedCluster.Serves(twin), "the copy serves");
    }

    [Fact]
    public void Members_that_restart_get_their_links_back_from_older_copies()
    {
        var cluster = WithRefusedTwins(out _);
        cluster.Kill(2, 3);
        cluster.Run(5_000_000);

        cluster.Start(2, 3);

        cluster.Until(() => cluster.Members.All(IsReady), "the originals have their links back", 20_000_000);
    }

    [Theory, InlineData("raft", true), InlineData("zab", false), FullData("raft", false), FullData("multi-paxos", true)]
    public void A_learner_stops_a_quorum_of_older_copies(string protocol, bool isInCopies)
    {
        var cluster = new OperatedCluster(4, protocol);
        foreach (int id in new[] { 1, 2, 3 })
            cluster.List(id, 1, 2, 3);
        cluster.StartReady(1, 2, 3);
        if (isInCopies)
            AddLearner();
        cluster.Kill(2, 3);
        SimDisk[] copies = [cluster[2].Disk.Copy(7), cluster[3].Disk.Copy(7)];
        cluster.StartReady(2, 3);
        if (!isInCopies)
            AddLearner();
        cluster.Write();
        cluster.Kill(1);

        cluster.RestartOn(copies, 2, 3);

        cluster.Run(isInCopies ? 0 : 2_000_000); // they do not know the learner, which has to dial them
        cluster.Keep(() => !OperatedCluster.Serves(cluster[2]) && !OperatedCluster.Serves(cluster[3]), "CopiesWait", 8_000_000);

        void AddLearner()
        {
            cluster.Change(MembershipChange.Add, 4, at: cluster.Leader.Number);
            cluster.StartReady(4);
        }
    }

    private static OperatedCluster WithRefusedTwins(out SimMember[] twins)
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        cluster.Kill();
        SimMember[] copies = twins = [cluster.AddTwin(2, cluster[2].Disk.Copy(7)), cluster.AddTwin(3, cluster[3].Disk.Copy(7))];
        cluster.StartReady();
        cluster.Write();
        foreach (var twin in copies)
        {
            cluster.List(twin, [cluster[1], .. copies]);
            twin.Start();
        }
        cluster.Until(() => copies.All(static twin => twin.Member.IsDuplicate), "the copies are refused");
        return cluster;
    }

    [Fact]
    public void Members_that_have_moved_keep_serving_when_their_former_processes_wake_up()
    {
        const long PauseMicros = 15_000_000;
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        long wakesAt = cluster[2].PausedUntil = cluster[3].PausedUntil = cluster.Schedule.NowMicros + PauseMicros;
        cluster.Run(100_000);
        SimMember[] moved = [cluster.AddTwin(2, cluster[2].Disk.Copy(7)), cluster.AddTwin(3, cluster[3].Disk.Copy(7))];
        foreach (var member in moved)
        {
            cluster.List(member, [cluster[1], .. moved]);
            member.Start();
        }
        cluster.Until(() => moved.All(m => OperatedCluster.Serves(m) && m.Member.Mesh.IsUpBothWays(new(1))), "they serve", PauseMicros);

        cluster.Run(wakesAt - cluster.Schedule.NowMicros + 8_000_000);

        AssertCurrentProcessesServe();
        cluster.Kill(1);
        cluster.Start(1); // it dials the former processes first
        cluster.Run(8_000_000);
        AssertCurrentProcessesServe();

        void AssertCurrentProcessesServe()
        {
            cluster.Keep(() => moved.Append(cluster[1]).All(OperatedCluster.Serves), "CurrentProcessesServe", 3_000_000);
            Assert.DoesNotContain([cluster[2], cluster[3]], OperatedCluster.Serves);
            Assert.Contains(cluster[1].Member.MembershipWarnings(), w => w.Contains($"it advertises {cluster[2].PeerAddress}"));
        }
    }

    [Theory, InlineData(1), InlineData(2)]
    public void Emptied_members_with_a_short_list_wait_while_their_cluster_expects_them(int count)
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        int[] emptied = [.. Enumerable.Range(4 - count, count)];
        cluster.Kill(emptied);
        cluster.Wipe(emptied);
        int[] others = [.. Enumerable.Range(1, 3 - count)];

        Restart(list: emptied);
        AssertEmptiedWait();
        cluster.Kill(others);
        Restart(list: [1, 2, 3]);
        AssertEmptiedWait();
        Restart(list: emptied);
        cluster.Run(5_000_000); // the calls resume late, but during the wait
        cluster.Start(others);
        AssertEmptiedWait();

        Assert.Contains("expects its own members", cluster[3].Member.ClusterConflict);
        cluster.Kill(others);
        cluster.Until(() => IsReady(cluster[3]), "the new cluster serves");
        cluster.Run(5_000_000);
        cluster.Start(1);
        cluster.Until(() => cluster[3].Member.ClusterConflict.Length > 0, "a later call raises an alert");
        cluster.Keep(() => IsReady(cluster[3]), "ServingClusterContinues", 5_000_000);

        void Restart(int[] list)
        {
            cluster.Kill(emptied);
            Array.ForEach(emptied, id => cluster.List(id, list));
            cluster.Start(emptied);
            cluster.Run(1_000_000);
        }

        void AssertEmptiedWait() =>
            cluster.Keep(() => !emptied.Any(id => OperatedCluster.Serves(cluster[id])), "OneClusterServes", 2 * OperatedCluster.LockMicros);
    }

    [Fact]
    public void A_removed_member_that_keeps_running_stops_no_new_cluster()
    {
        var cluster = new OperatedCluster(4);
        cluster.StartReady();
        cluster.Change(MembershipChange.Remove, cluster.Leader.Number == 4 ? 3 : 4, at: cluster.Leader.Number);
        cluster.Until(() => cluster.Members.Any(static m => m.Member.Removed), "the member knows of its removal");
        int[] others = [.. cluster.Members.Where(static m => !m.Member.Removed).Select(static m => m.Number)];
        cluster.Kill(others);
        cluster.Wipe(others);
        Array.ForEach(others, id => cluster.List(id, others));

        cluster.StartReady(others);

        cluster.Keep(() => others.All(id => IsReady(cluster[id])), "StrangerStopsNothing", 5_000_000);
    }

    [Fact]
    public void A_learner_is_named_as_the_source_for_a_recovery()
    {
        var cluster = new OperatedCluster(4);
        Array.ForEach([1, 2, 3], id => cluster.List(id, 1, 2, 3));
        cluster.StartReady(1, 2, 3);
        cluster.Change(MembershipChange.Add, 4, at: cluster.Leader.Number);
        cluster.StartReady(4);
        cluster.Run(1_000_000);
        cluster.Kill(1, 2, 3);
        cluster.Wipe(1, 2, 3);
        Array.ForEach([1, 2, 3], id => cluster.List(id));

        cluster.Start(1, 2, 3);

        cluster.Until(() => cluster.Members.All(static m => m.Member.Health.Quorum.Loss.Contains("newest data (member 4)")), "all name it");
    }

    [Fact]
    public void A_new_member_does_not_take_replaced_disks_for_a_lost_quorum()
    {
        var cluster = new OperatedCluster(4);
        foreach (int id in new[] { 1, 2, 3 })
            cluster.List(id, 1, 2, 3);
        cluster.StartReady(1, 2, 3);
        cluster.Replace(1, 2, 3);
        var leader = cluster.Leader;
        cluster.Change(MembershipChange.Add, 4, at: leader.Number);
        cluster.Separate(leader, cluster[4]);

        cluster.Start(4);

        cluster.Run(10_000_000);
        Assert.DoesNotContain(cluster.LogLines, static line => line.Contains("group lost"));
        Assert.Empty(ClusterHealth.Of(cluster[4].Member).WithoutVote);
    }

    /// <summary>The restarted follower and the other follower cannot reach each other, as with an outdated DNS answer.</summary>
    [Theory, InlineData(true), InlineData(false)]
    public void A_missing_link_delays_readiness_for_a_bounded_time_and_makes_the_leader_unsafe_to_stop(bool heals)
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        var leader = cluster.Members.Single(static m => m.Member.Sessions.Leading);
        int[] followers = [.. cluster.Members.Where(m => m != leader).Select(static m => m.Number)];
        var restarted = cluster[followers[0]];
        cluster.Kill(restarted.Number);
        cluster.Separate(cluster[followers[0]], cluster[followers[1]]);
        cluster.Start(restarted.Number);
        cluster.Until(() => restarted.Member.Serving, "the follower serves");

        cluster.Keep(() => !IsReady(restarted), "ReadyHasLinks", heals ? 10_000_000 : Readiness.AllLinksMicros - 10_000);
        Assert.Contains("not a connected quorum", ClusterHealth.Of(leader.Member).UnsafeToStopReason);

        Assert.Contains("do not reach each other", Assert.Single(leader.Member.MembershipWarnings()));
        if (heals)
            cluster.Fabric.Heal();

        cluster.Until(() => IsReady(restarted) && ClusterHealth.Of(leader.Member).IsSafeToStop == heals, "the wait ends", 3_000_000);
    }

    [Fact]
    public void A_member_behind_a_broken_link_is_not_taken_for_an_older_release()
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        cluster.Write();

        foreach (var (from, to) in new[] { (1, 2), (2, 1), (1, 3), (3, 1), (2, 3), (3, 2) })
        {
            cluster.Fabric.Block(cluster[from].Network.Number, cluster[to].Network.Number);
            cluster.Run(10_000_000);
            cluster.Fabric.Heal();
            cluster.Run(2_300_000);
        }

        Assert.DoesNotContain(cluster.LogLines, static line => line.Contains("older release"));
    }

    [Fact]
    public void Learners_that_do_not_reach_each_other_cause_no_wait_and_no_warning()
    {
        var cluster = new OperatedCluster(3);
        cluster.List(1, 1);
        cluster.StartReady(1);
        cluster.Change(MembershipChange.Add, 2);
        cluster.Change(MembershipChange.Add, 3);
        cluster.Separate(cluster[2], cluster[3]);

        cluster.Start(2, 3);

        cluster.Until(() => cluster.Members.All(IsReady), "the learners are ready", Readiness.AllLinksMicros / 4);
        cluster.Keep(() => !cluster[1].Member.MembershipWarnings().Any(), "NoNeedlessWarning", 5_000_000);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_dead_member_causes_no_long_wait_for_links(bool isSilent)
    {
        var cluster = new OperatedCluster(5);
        cluster.StartReady();
        foreach (var other in isSilent ? cluster.Members.SkipLast(1) : [])
            cluster.Separate(cluster[5], other);
        cluster.Kill(5, 1);

        cluster.Start(1);

        cluster.Until(() => IsReady(cluster[1]), "the member is ready", Readiness.AllLinksMicros / 4);
    }

    [Fact]
    public void A_member_is_safe_to_stop_if_some_quorum_of_the_others_is_connected()
    {
        var cluster = new OperatedCluster(5);
        cluster.StartReady();
        int leader = cluster.Members.Single(static m => m.Member.Sessions.Leading).Number;
        int[] others = [.. Enumerable.Range(1, 5).Where(id => id != leader)];

        cluster.Separate(cluster[others[0]], cluster[others[1]]);
        cluster.Until(() => cluster[leader].Member.MembershipWarnings().Any(), "the leader knows of the missing link");
        Assert.True(ClusterHealth.Of(cluster[leader].Member).IsSafeToStop);
        cluster.Separate(cluster[others[2]], cluster[others[3]]);

        cluster.Until(() => !ClusterHealth.Of(cluster[leader].Member).IsSafeToStop, "no three of the others reach each other");
    }
}
