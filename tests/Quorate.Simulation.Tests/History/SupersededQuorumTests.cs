using Quorate.Runtime.History;
using Quorate.Runtime.Membership;
using Quorate.Simulation.Served;
using Quorate.Simulation.Tests.Groups;
using Quorate.Simulation.Tests.Health;

namespace Quorate.Simulation.Tests.History;

/// <summary>Tests directories that return with an outdated configuration, in which they are a quorum (history.md §7).</summary>
[Trait("Tier", "Slow")]
public class SupersededQuorumTests
{
    [Theory, InlineData("raft"), InlineData("multi-paxos"), FullData("zab"), FullData("totem")]
    public void A_copy_from_when_the_member_was_the_only_voter_is_discarded(string protocol)
    {
        var cluster = Grown(protocol, out var copy);
        cluster[2].PausedUntil = cluster[3].PausedUntil = cluster.Schedule.NowMicros + 200_000;

        cluster.RestartOn([copy], 1);

        cluster.Keep(() => !cluster[1].Member.Host!.Begun, "SoleVoterAsks", 150_000);
        cluster.Until(() => !cluster[1].Alive, "the copy is discarded", 10_000_000);
        cluster.StartReady(1);
    }

    [Theory, InlineData("raft"), FullData("multi-paxos"), FullData("zab"), FullData("totem")]
    public void Such_a_copy_is_kept_while_the_others_have_no_quorum(string protocol)
    {
        var cluster = Grown(protocol, out var copy);
        cluster.Kill(3);

        cluster.RestartOn([copy], 1);

        cluster.Keep(() => cluster[1].Alive && !OperatedCluster.Serves(cluster[1]), "CopyWaits", 8_000_000);
    }

    [Fact]
    public void A_member_that_still_verifies_its_directory_answers_a_request_to_accept_a_loss()
    {
        var cluster = Grown("raft", out var copy);
        cluster.RestartOn([copy], 1);
        var host = cluster[1].Member.Host!;
        AnswerKind? answer = null;

        host.AcceptLoss(new Instant(cluster.Schedule.NowMicros, 0), [1], (kind, _) => answer = kind);

        Assert.False(host.Begun);
        Assert.Equal(AnswerKind.Refused, answer);
    }

    [Fact]
    public void Such_a_copy_is_outvoted_if_it_has_served_alone()
    {
        var cluster = Grown("raft", out var copy);
        cluster.AllowsConflicts = true;
        cluster.List(1, 1);
        cluster.Separate(cluster[1], cluster[2]);
        cluster.Separate(cluster[1], cluster[3]);
        cluster.RestartOn([copy], 1);
        cluster.Write(at: 1);

        cluster.Fabric.Heal();

        bool IsOutvoted() => cluster[1].Member.History.Describe() is [var conflict] && conflict.Contains("confirms the other history");
        cluster.Until(IsOutvoted, "the copy is outvoted", 10_000_000);
        cluster.Keep(IsOutvoted, "CopyWaits", 3_000_000);
    }

    [Theory, InlineData("raft"), InlineData("zab"), FullData("multi-paxos"), FullData("totem")]
    public void Copies_of_replaced_disks_form_no_quorum_even_after_a_restart(string protocol)
    {
        var cluster = WithReplacedDisksBack(protocol, out var newest);
        Assert.Contains("has continued without this data directory", Assert.Single(cluster[2].Member.History.Describe()));
        Assert.Equal([0, 1, 1], cluster.Members.Select(static m => m.Member.History.SupersededCount));
        cluster.Kill();
        cluster.Start(2, 3);
        AssertNoneServes(cluster);

        cluster.RestartOn(newest, 2, 3);
        cluster.StartReady(1);
        cluster.Write();
    }

    /// <summary>A leader has listed both directories as learners, and has failed before it sent them its log.</summary>
    [Fact]
    public void Replaced_disks_that_were_admitted_again_form_no_quorum()
    {
        var cluster = WithReplacedDisksBack("raft", out _);
        var configuration = cluster[1].Member.Sessions.Configuration;
        SimMember[] returned = [cluster[2], cluster[3]];
        foreach (var member in returned)
            configuration = configuration.With(new ConfiguredMember(new ReplicaId((byte)member.Number), member.Directory, false, ""));
        var report = new HistoryReport(cluster[1].Directory, ReportTraits.None, 0, 0, new LogHistory(0, 0))
        {
            ConfigurationIndex = 1_000,
            Configuration = configuration,
        };
        cluster.Kill(1);

        foreach (var member in returned)
            member.Member.FindPartition(0)!.History!.OnReport(new ReplicaId(1), report);

        Assert.All(returned, static member => Assert.False(member.Member.Host!.IsSuspended));
        AssertNoneServes(cluster);
    }

    [Theory, InlineData("raft"), InlineData("multi-paxos"), FullData("zab"), FullData("totem")]
    public void An_original_directory_rejoins_although_most_of_its_voters_were_replaced(string protocol)
    {
        var cluster = new OperatedCluster(3, protocol);
        cluster.StartReady();
        int partition = protocol == "totem" ? 0 : cluster.CreateGroup(protocol);
        var original = cluster.Replace(2, 3)[0];
        cluster.Write(partition);

        cluster.RestartOn([original], 2);

        cluster.Until(() => cluster.Members.All(MaintenanceSimulation.IsReady), "the member has rejoined", 10_000_000);
        Assert.True(cluster[2].Member.FindPartition(partition)!.Sessions.Serving);
        Assert.DoesNotContain(cluster.LogLines, static line => line.Contains("history conflict"));
    }

    [Theory, InlineData("raft", "linked"), InlineData("raft", "stopped"), InlineData("zab", "separated")]
    [FullData("raft", "separated"), FullData("multi-paxos", "linked"), FullData("multi-paxos", "separated"), FullData("zab", "linked")]
    public void Lost_disks_do_not_serve_a_partition_that_was_recovered_without_them(string protocol, string survivorIs)
    {
        var cluster = new GroupCluster(5);
        cluster.Form(1, protocol, replicas: 3);
        int partition = cluster.Group!.Partitions[0].Number;
        SimMember[] holders = [.. cluster.Members.Where(m => m.Member.FindPartition(partition) is not null)];
        var (survivor, lost) = (holders[0], holders[1..]);
        var former = RestartOn(lost, [new SimDisk(11), new SimDisk(12)]);
        Recover(cluster, survivor, lost, partition);
        if (survivorIs == "stopped")
            survivor.Kill();
        foreach (var member in survivorIs == "separated" ? lost : [])
        {
            cluster.Fabric.Block(member.Network.Number, survivor.Network.Number);
            cluster.Fabric.Block(survivor.Network.Number, member.Network.Number);
        }

        var newest = RestartOn(lost, former);

        for (int step = 0; step < 2_000; step++)
        {
            cluster.Run(4_000);
            Assert.DoesNotContain(lost, m => m.Member.FindPartition(partition)!.Sessions.Serving);
        }
        cluster.Fabric.Heal();
        if (!survivor.Alive)
            survivor.Start();
        cluster.Until(() => lost.All(static m => m.Member.History.Describe().Length == 1), "the members name the remedy");
        RestartOn(lost, newest);
        cluster.AwaitWrites(3);
    }

    [Fact]
    public void A_ZAB_member_rejoins_after_the_change_that_made_it_the_only_voter_was_lost()
    {
        var cluster = new OperatedCluster(3, "zab");
        var proposer = LoseChange(cluster, static member => member.Membership.SetVoters([member.Options.Self], static _ => { }));
        cluster.Write();
        bool isChanged = false;
        var leader = cluster.Leader;
        leader.Member.Membership.SetVoters([leader.Member.Options.Self], refusal => isChanged = refusal is null);
        leader.WakeAfter(1);
        cluster.Until(() => isChanged, "the others have changed the voters");

        cluster.StartReady(proposer.Number);
    }

    [Fact]
    public void A_member_that_installs_a_snapshot_does_not_report_a_lost_change_as_committed()
    {
        var cluster = new OperatedCluster(3);
        var proposer = LoseChange(cluster, static member =>
            member.Changes.Execute(MembershipChange.Add, new ReplicaId(4), "m4:1", static _ => { })
        );
        cluster.Write(minWrites: 60);

        cluster.StartReady(proposer.Number);

        Assert.Contains(cluster.LogLines, line => line.Contains($"n{proposer.Number} installing a snapshot"));
        cluster.Kill(proposer.Number, cluster.Leader.Number);
        var last = cluster.Members.Single(static m => m.Alive).Member;
        cluster.Until(() => !last.Serving, "the last member has stopped serving");
        Assert.Equal(3, last.KnownConfiguration.Members.Length);
    }

    [Fact]
    public void A_member_whose_partition_has_moved_in_its_absence_reports_no_conflict()
    {
        var cluster = new GroupCluster(5);
        cluster.Form(1, replicas: 3);
        int partition = cluster.Group!.Partitions[0].Number;
        var leader = cluster.Members.Single(static m => m.Member.Sessions.Leading);
        SimMember[] holders = [.. cluster.Members.Where(m => m.Member.FindPartition(partition) is not null).OrderBy(m => m == leader)];
        var absent = holders[0];
        absent.Kill();
        foreach (var id in new[] { absent, holders[2] }.Select(static m => new ReplicaId((byte)m.Number)))
        {
            leader.Member.Groups!.Drains.Drain(id, drains: true);
            leader.WakeAfter(1);
            cluster.Until(() => !cluster.Group!.Partitions[0].Names(id), "the replica has moved");
        }
        cluster.Fabric.Block(leader.Network.Number, absent.Network.Number);

        absent.Start();

        cluster.Until(() => absent.Member.FindPartition(partition)!.History!.Succession.IsShutOut, "the replica is superseded");
        cluster.Run(3_000_000);
        cluster.Fabric.Heal();
        cluster.Until(() => absent.Member.FindPartition(partition) is null, "the member has learned of the move");
        Assert.DoesNotContain(cluster.LogLines, static line => line.Contains("history conflict"));
    }

    /// <summary>Stops the leader while a configuration is only in its own log, and returns it when the others have a new leader.</summary>
    private static SimMember LoseChange(OperatedCluster cluster, Action<Runtime.Member> propose)
    {
        cluster.StartReady();
        cluster.Write();
        var leader = cluster.Leader;
        int[] others = [.. cluster.Members.Where(m => m != leader).Select(static m => m.Number)];
        foreach (int id in others)
            cluster.Separate(leader, cluster[id]);
        propose(leader.Member);
        leader.WakeAfter(1);
        cluster.Run(30_000);
        Assert.True(leader.Member.Status.ConfigurationIndex > leader.AppliedIndex);
        cluster.Kill();
        cluster.Fabric.Heal();
        cluster.StartReady(others);
        return leader;
    }

    private static void Recover(GroupCluster cluster, SimMember survivor, SimMember[] lost, int partition)
    {
        bool AllVote(ClusterConfiguration configuration) => lost.All(m => configuration.IsVoter(m.Member.Options.Self, m.Directory));
        cluster.Until(() => AllVote(survivor.Member.Sessions.Configuration), "the root lists the new directories");
        cluster.Run(500_000);
        survivor.Kill();
        using (var recovery = new OfflineRecovery(cluster, survivor, partition))
            Assert.True(recovery.IsAllowed && recovery.Run(seed: 1, int.MaxValue));
        survivor.Start();
        cluster.Until(() => AllVote(cluster.Group!.Partitions[0].Present), "the catalog lists the new directories");
        cluster.AwaitWrites(3);
    }

    private static SimDisk[] RestartOn(SimMember[] members, SimDisk[] disks)
    {
        var former = Array.ConvertAll(members, static member => member.Disk);
        foreach (var (member, disk) in members.Zip(disks))
        {
            member.Kill();
            member.Disk = disk;
            member.Start();
        }
        return former;
    }

    private static OperatedCluster Grown(string protocol, out SimDisk copyOfFirst)
    {
        var cluster = new OperatedCluster(3, protocol);
        cluster.List(1, 1);
        cluster.StartReady(1);
        cluster.Write();
        cluster.Kill(1);
        copyOfFirst = cluster[1].Disk.Copy(7);
        cluster.List(1);
        cluster.StartReady(1);
        for (int id = 2; id <= 3; id++)
        {
            cluster.Change(MembershipChange.Add, id);
            cluster.Start(id);
            cluster.Change(MembershipChange.Promote, id);
        }
        cluster.Write();
        return cluster;
    }

    private static OperatedCluster WithReplacedDisksBack(string protocol, out SimDisk[] newest)
    {
        var cluster = new OperatedCluster(3, protocol);
        cluster.StartReady();
        cluster.Kill(2, 3);
        SimDisk[] copies = [cluster[2].Disk.Copy(7), cluster[3].Disk.Copy(7)];
        cluster.StartReady(2, 3);
        cluster.Replace(2, 3, 1); // member 1 would otherwise recognize them as older copies
        cluster.Write();
        newest = cluster.RestartOn(copies, 2, 3);
        AssertNoneServes(cluster);
        return cluster;
    }

    private static void AssertNoneServes(OperatedCluster cluster) =>
        cluster.Keep(() => !cluster.Members.Skip(1).Any(OperatedCluster.Serves), "SupersededQuorumWaits", 6_000_000);
}
