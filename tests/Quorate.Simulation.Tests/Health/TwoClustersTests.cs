using Quorate.Runtime.Membership;
using Quorate.Simulation.Served;
using Quorate.Wire;
using static Quorate.Simulation.Tests.Health.OperatedCluster;

namespace Quorate.Simulation.Tests.Health;

/// <summary>Tests the mistakes after which two clusters answer in one member list (storage.md §6.6).</summary>
[Trait("Tier", "Slow")]
public class TwoClustersTests
{
    private const string OneCluster = "OneClusterServes";

    [Theory, InlineData("raft", 2), FullData("totem", 1), FullData("zab", 2), FullData("multi-paxos", 1)]
    public void A_recovered_member_waits_while_old_members_answer_and_then_for_their_locks(string protocol, int oldMembers)
    {
        var cluster = Recovered(3, protocol);
        int[] old = [.. Enumerable.Range(2, oldMembers)];
        cluster.Start([1, .. old]);

        cluster.Keep(() => !Serves(cluster[1]), OneCluster, 2 * LockMicros);
        Assert.Contains("from which this cluster was restored or recovered", cluster[1].Member.ClusterConflict);
        Assert.Contains("which was restored or recovered from this cluster", cluster[2].Member.ClusterConflict);
        cluster.Kill([1, .. old]);
        cluster.Wipe(2, 3);
        cluster.Start();

        cluster.Keep(() => !Serves(cluster[1]), OneCluster, LockMicros);
        cluster.Until(() => cluster.Members.All(MaintenanceSimulation.IsHealthy), "the new cluster is complete");
        Assert.All(cluster.Members, static m => Assert.Equal("", m.Member.ClusterConflict));
    }

    [Fact]
    public void Later_one_old_member_is_an_alert_and_an_old_quorum_stops_the_cluster_until_its_locks_expire()
    {
        var cluster = Recovered(3, "raft", groupProtocol: "raft");
        SimMember[] elsewhere = [cluster.AddTwin(2, cluster[2].Disk), cluster.AddTwin(3, cluster[3].Disk)];
        cluster.Wipe(2, 3);
        cluster.StartReady();
        foreach (var old in elsewhere)
            cluster.Separate(old, cluster[5 - old.Number]); // only member 1 sees both

        elsewhere[0].Start();
        cluster.Keep(() => cluster[1].Member.Serving, "OldMinorityStopsNothing", 2 * ClusterAnswers.AnswerMicros);
        Assert.StartsWith("two clusters answer in one member list: member 2 ", cluster[1].Member.ClusterConflict);

        elsewhere[1].Start();
        cluster.Until(() => !cluster.Members.Any(Serves), "the new cluster stops serving", 1_000_000);
        cluster.Keep(() => !cluster.Members.Any(Serves), OneCluster, ClusterAnswers.AnswerMicros);
        foreach (var old in elsewhere)
            old.Kill();

        cluster.Keep(() => !cluster.Members.Any(Serves), OneCluster, LockMicros);
        cluster.Until(() => cluster.Members.All(MaintenanceSimulation.IsHealthy), "the new cluster serves again");
    }

    [Fact]
    public void A_member_that_has_joined_a_recovered_cluster_also_yields_to_the_old_quorum()
    {
        var cluster = Recovered(5, "zab");
        cluster.Wipe(2);
        cluster.StartReady(1, 2);
        cluster.Start(3, 4);
        cluster.Keep(() => cluster[1].Member.Serving, "OldMinorityStopsNothing", ClusterAnswers.AnswerMicros);

        cluster.Start(5);

        cluster.Keep(() => cluster.Members.Where(Serves).DistinctBy(static m => m.Member.ClusterId).Count() < 2, OneCluster, 2_000_000);
        Assert.False(Serves(cluster[1]) || Serves(cluster[2]));
        Assert.Contains("from which this cluster was restored or recovered", cluster[2].Member.ClusterConflict);
        cluster.Until(() => cluster[3].Member.Serving, "the old cluster serves");
    }

    [Theory, InlineData(false), InlineData(true)]
    public void The_wait_for_locks_includes_members_that_join_or_restart(bool restarts)
    {
        var cluster = Recovered(3, "zab");
        cluster.StartReady(1);
        cluster.StartReady(2, 3);
        cluster.Kill(2, 3);
        cluster.Wipe(2, 3);
        cluster.Run(ClusterAnswers.AnswerMicros + 1_000_000);
        if (restarts)
            cluster.Kill(1);

        cluster.Start(restarts ? [1, 2, 3] : [2, 3]);

        cluster.Keep(() => !cluster.Members.Any(Serves), OneCluster, LockMicros - ClusterAnswers.AnswerMicros - 1_000_000);
        cluster.Until(() => cluster.Members.All(MaintenanceSimulation.IsHealthy), "the new cluster serves again");
        cluster.Run(1_000_000);
        cluster.Kill();
        cluster.Start();
        cluster.Until(() => cluster.Members.All(Serves), "it serves without another wait", LockMicros / 4);
    }

    [Fact]
    public void A_cluster_that_has_shrunk_serves_although_its_old_addresses_are_reused()
    {
        var cluster = new OperatedCluster(2);
        cluster.List(1, 1);
        cluster.StartReady(1);
        cluster.Change(MembershipChange.Add, 2);
        cluster.StartReady(2);
        cluster.Change(MembershipChange.Remove, 2);
        cluster.Kill();
        cluster.List(1);
        cluster.StartReady(1);
        cluster.Wipe(2);
        cluster.List(2, 2);

        cluster.StartReady(2);

        cluster.Keep(() => cluster.Members.All(Serves), "StrangerStopsNothing", ClusterAnswers.AnswerMicros);
        Assert.Contains("If an address has passed to the other cluster", cluster[1].Member.ClusterConflict);
        cluster.Kill(1);
        cluster.Start(1);
        cluster.Until(() => Serves(cluster[1]), "it serves after a restart", ClusterAnswers.AnswerMicros + 1_000_000);
        cluster.Keep(() => cluster.Members.All(Serves), "StrangerStopsNothing", ClusterAnswers.AnswerMicros);
    }

    [Fact]
    public void A_recovered_member_serves_although_another_cluster_has_taken_over_the_lost_addresses()
    {
        var cluster = Recovered(3, "zab");
        cluster.Wipe(2, 3);
        cluster.List(2, 2, 3);
        cluster.List(3, 2, 3);

        cluster.StartReady();

        cluster.Keep(() => cluster.Members.All(Serves), "StrangerStopsNothing", ClusterAnswers.AnswerMicros);
    }

    [Fact]
    public void A_serving_member_keeps_serving_when_a_member_with_other_data_is_added()
    {
        var cluster = new OperatedCluster(2);
        cluster.List(1, 1);
        cluster.List(2, 2);
        cluster.StartReady();
        cluster.Kill(2);
        cluster.List(2);
        cluster.Change(MembershipChange.Add, 2);

        cluster.Start(2);

        cluster.Keep(() => Serves(cluster[1]) && !Serves(cluster[2]), "NewcomerStopsNothing", 2 * ClusterAnswers.AnswerMicros);
        Assert.All(cluster.Members, static m => Assert.NotEqual("", m.Member.ClusterConflict));
    }

    [Fact]
    public void Two_members_that_began_to_serve_without_contact_both_stop_when_they_meet()
    {
        var cluster = new OperatedCluster(2);
        cluster.List(1, 1);
        cluster.List(2, 2);
        cluster.StartReady();
        cluster.Kill();
        cluster.List(1);
        cluster.List(2);
        cluster.Separate(cluster[1], cluster[2]);
        cluster.StartReady();

        cluster.Fabric.Heal();

        cluster.Until(() => !cluster.Members.Any(Serves), "both stop", ClusterAnswers.AnswerMicros);
        cluster.Keep(() => !cluster.Members.Any(Serves), OneCluster, 2 * LockMicros);
    }

    [Fact]
    public void A_member_that_ran_alone_does_not_serve_with_the_list_of_a_cluster_that_has_not_added_it()
    {
        var cluster = new OperatedCluster(3);
        cluster.List(1, 1);
        cluster.List(2, 2, 3);
        cluster.List(3, 2, 3);
        cluster.StartReady();
        cluster.Kill(1);
        cluster.List(1);

        cluster.Start(1);

        cluster.Keep(() => !Serves(cluster[1]) && Serves(cluster[2]), OneCluster, 2 * ClusterAnswers.AnswerMicros);
        Assert.Equal("", cluster[2].Member.ClusterConflict);
    }

    [Fact]
    public void Members_whose_directories_were_swapped_between_clusters_do_not_serve()
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        var neighbor = cluster.StartNeighbor();
        SimMember[] swapped = [cluster[3], neighbor[2]];
        SimMember[] intact = [cluster[1], cluster[2], neighbor[0], neighbor[1]];
        void Swap()
        {
            Array.ForEach(swapped, static m => m.Kill());
            cluster.Until(() => intact.Count(static m => m.Member.Sessions.Leading) == 2 && intact.All(Serves), "the others serve");
            (swapped[0].Disk, swapped[1].Disk) = (swapped[1].Disk, swapped[0].Disk);
            Array.ForEach(swapped, static m => m.Start());
        }

        Swap();

        cluster.Keep(() => !swapped.Any(Serves) && intact.All(Serves), OneCluster, 2 * ClusterAnswers.AnswerMicros);
        Assert.All(swapped, static m => Assert.Contains("with the correct --data and --members", m.Member.ClusterConflict));
        Swap();
        cluster.Until(() => swapped.Concat(intact).All(MaintenanceSimulation.IsHealthy), "both clusters are complete", LockMicros / 2);
    }

    [Fact]
    public void A_swapped_directory_is_also_detected_if_the_listed_members_start_later()
    {
        var cluster = new OperatedCluster(3);
        cluster.StartReady();
        var neighbor = cluster.StartNeighbor();
        cluster.Kill();
        neighbor[2].Kill();
        (cluster[3].Disk, neighbor[2].Disk) = (neighbor[2].Disk, cluster[3].Disk);
        cluster.StartReady(3);

        cluster.Start(1, 2);

        cluster.Until(() => cluster[3].Member.ConflictWait == OtherClusters.Restart && !Serves(cluster[3]), "the member stops", 1_000_000);
    }

    [Fact]
    public void A_quorum_of_new_members_forms_no_cluster_beside_an_existing_one()
    {
        var cluster = new OperatedCluster(3) { FormWithQuorum = true };
        cluster.List(3, 3);
        cluster.StartReady(3);
        cluster.Fabric.Slow(cluster[1].Network.Number, cluster[3].Network.Number, new(300_000, 1));

        cluster.Start(1, 2);

        cluster.Keep(() => !cluster[1].Member.Formed, OneCluster, 5_000_000);
    }

    [Fact]
    public void A_restarted_member_asks_its_list_before_it_serves()
    {
        var cluster = Recovered(3, "zab");
        cluster.StartReady(1);
        cluster.Kill(1);
        cluster.StartReady(2, 3);
        cluster.Fabric.Usual = new(100_000, 1);

        cluster.Start(1);

        cluster.Keep(() => !Serves(cluster[1]), OneCluster, 2 * ClusterAnswers.AnswerMicros);
    }

    [Fact]
    public void Two_survivors_that_were_recovered_separately_do_not_serve()
    {
        var cluster = Recovered(3, "raft");
        cluster.Recover(2);

        cluster.Start(1, 2);

        cluster.Keep(() => !cluster.Members.Any(Serves), OneCluster, 2 * LockMicros);
        Assert.Contains("choose the cluster to keep", cluster[2].Member.ClusterConflict);
    }

    [Fact]
    public void Members_that_each_ran_alone_stop_when_they_are_given_one_list()
    {
        var cluster = new OperatedCluster(3);
        foreach (var member in cluster.Members)
            cluster.List(member.Number, member.Number);
        cluster.StartReady();
        cluster.Kill();
        foreach (var member in cluster.Members)
            cluster.List(member.Number);

        cluster.Start();

        cluster.Keep(() => !cluster.Members.Any(Serves), OneCluster, 2 * ClusterAnswers.AnswerMicros);
    }

    [Fact]
    public void A_member_with_the_directory_of_another_cluster_stops_only_itself()
    {
        var cluster = new OperatedCluster(3);
        cluster.List(1, 1);
        cluster.StartReady(1);
        cluster.Kill(1);
        var alone = cluster[1].Disk;
        cluster.Wipe(1);
        cluster.List(1);
        cluster.StartReady();
        cluster.Kill(1);
        cluster.Run(2_000_000);
        cluster[1].Disk = alone;

        cluster.Start(1);

        cluster.Keep(() => !Serves(cluster[1]) && Serves(cluster[2]), OneCluster, 2 * ClusterAnswers.AnswerMicros);
        Assert.All(cluster.Members, static m => Assert.NotEqual("", m.Member.ClusterConflict));
    }

    [Fact]
    public void An_emptied_member_joins_the_new_cluster_although_an_old_member_answers_first()
    {
        var cluster = Recovered(3, "raft");
        cluster.Wipe(2);
        cluster.Start(1, 3);
        cluster.Run(1_000_000);
        cluster.Fabric.Slow(cluster[1].Network.Number, cluster[2].Network.Number, new(50_000, 1));

        cluster.Start(2);

        cluster.Until(() => cluster[2].Member.Formed, "the member has joined");
        Assert.Equal(cluster[1].Member.ClusterId, cluster[2].Member.ClusterId);
    }

    [Fact]
    public void A_member_that_joins_one_cluster_keeps_no_link_to_the_other()
    {
        var cluster = Recovered(5, "raft");
        cluster.Wipe(2);
        cluster.Start(1, 3, 4, 5);
        cluster.Run(2_000_000);
        cluster.Fabric.Usual = new(5_000, 1);

        cluster.Start(2);

        cluster.Until(() => cluster[2].Member.Formed, "the member has joined");
        cluster.Run(1_000_000);
        Assert.All(cluster.Members.Where(static m => m.Number != 2), m =>
            Assert.Equal(m.Member.ClusterId == cluster[2].Member.ClusterId, m.Member.Mesh.IsUp(new ReplicaId(2)))
        );
    }

    /// <summary>Forms a cluster, stops it, and recovers member 1. The other members keep their directories.</summary>
    private static OperatedCluster Recovered(int members, string protocol, string groupProtocol = GroupRow.PrimaryBackup)
    {
        var cluster = new OperatedCluster(members, protocol);
        cluster.StartReady();
        if (protocol == "raft")
            cluster.Write(cluster.CreateGroup(groupProtocol));
        cluster.Kill();
        cluster.Recover(1);
        return cluster;
    }
}
