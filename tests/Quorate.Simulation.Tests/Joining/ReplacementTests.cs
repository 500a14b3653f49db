using Quorate.Runtime.Health;
using Quorate.Runtime.Joining;
using Quorate.Simulation.Groups;
using Quorate.Wire;
using static Quorate.Simulation.Tests.Joining.DeploymentTests;

namespace Quorate.Simulation.Tests.Joining;

/// <summary>Tests an orchestrator that knows only readiness and the stop signal (joining.md §5, §5.2).</summary>
[Trait("Tier", "Slow")]
public class ReplacementTests
{
    private const long Second = 1_000_000;

    public enum Order
    {
        SameAddress,
        StopFirst,
        StartFirst,
        PowerLoss,
    }

    public static TheoryData<Order, bool, int, string, string> AllDeployments
    {
        get
        {
            TheoryData<Order, bool, int, string, string> all = [];
            foreach (var order in Enum.GetValues<Order>())
            foreach (bool isDisposable in (bool[])[false, true])
            foreach (int maxMembers in (int[])[3, 7])
            {
                all.Add(order, isDisposable, maxMembers, "raft", GroupRow.PrimaryBackup);
                all.Add(order, isDisposable, maxMembers, "zab", "multi-paxos");
                all.Add(order, isDisposable, maxMembers, "multi-paxos", "zab");
            }
            return all;
        }
    }

    [Theory, MemberData(nameof(AllDeployments)), Trait("Tier", "Full")]
    public void Every_kind_of_deployment_keeps_all_quorums(Order order, bool isDisposable, int maxMembers, string root, string group) =>
        Deploy(Formed(3, isDisposable, maxMembers, root), order, group);

    [Theory, InlineData(Order.SameAddress, 7), FullData(Order.StopFirst, 7), InlineData(Order.StartFirst, 7)]
    [InlineData(Order.StopFirst, 3)]
    public void Replacing_persistent_disks_keeps_all_quorums(Order order, int maxMembers) =>
        Deploy(Formed(3, maxMembers: maxMembers), order, "raft");

    [Fact]
    public void A_successor_is_ready_when_it_has_the_vote_of_an_absent_member()
    {
        var fleet = Formed(3);
        var absent = Follower(fleet);
        var id = absent.Instance!.Id;
        fleet.Stop(absent);

        var successor = fleet.AddReady(1)[0];

        Assert.Contains(successor, fleet.Voters);
        Assert.False(fleet.Configuration.Find(id)!.Voter);
    }

    [Fact]
    public void A_successor_that_restarts_still_waits_for_its_replicas()
    {
        var fleet = Formed(3);
        fleet.CreateGroup("raft", partitions: 2);
        fleet.Stop(Follower(fleet));
        var successor = fleet.Add();
        fleet.Until(() => successor.Serves, "the successor serves");

        successor.Kill();
        successor.Start();

        fleet.Until(() => successor.IsReady, "the successor is ready");
        Assert.Equal(1, ClusterHealth.Of(successor.Member).MayFail);
    }

    [Fact]
    public void A_standby_waits_for_a_successor_that_starts_slowly_and_takes_its_place_if_it_never_does()
    {
        var fleet = Formed(3, maxMembers: 3);
        fleet.Stop(Follower(fleet));
        var slow = fleet.Add();
        fleet.OnAdmitted = static admitted => admitted.Kill();
        fleet.Until(() => !slow.Alive, "the successor is admitted");
        fleet.OnAdmitted = static _ => { };

        var standby = fleet.Add();

        fleet.Keep(() => !standby.IsReady && !standby.IsMember, "ReadyMeansReplaced", 13 * Second);
        fleet.Until(() => standby.IsReady, "the standby is ready");
        Assert.Contains(standby, fleet.Voters);
    }

    [Theory, InlineData(7), FullData(4)]
    public void Restarts_beside_spares_and_standbys_move_no_data(int maxMembers)
    {
        var fleet = Formed(5, maxMembers: maxMembers);
        fleet.Run(11 * Second); // past the rebalancing
        fleet.CreateGroup("raft", partitions: 1);
        var absent = fleet.Members.First(static member => member.Member.Groups!.All.Count > 0);
        var restarted = fleet.Members.First(static member => member.Member.Groups!.All.Count == 0);
        fleet.Stop(absent);
        fleet.Run(5 * Second);

        fleet.Stop(restarted);
        restarted.Start();

        fleet.Until(() => restarted.IsReady, "the restarted member is ready");
        fleet.Run(4 * Second);
        Assert.Equal(0, fleet.Group!.Partitions[0].Moves);
    }

    /// <summary>The lost member is in more partitions than may move at a time. Some of them have no other copy.</summary>
    [Fact]
    public void A_successor_does_not_wait_for_partitions_that_cannot_move()
    {
        var fleet = Formed(3);
        fleet.CreateGroup("raft", partitions: 12, replicas: 1);
        Operator(fleet).Create("stock", "raft", 1);
        fleet.Until(() => fleet.Leader!.Member.Groups!.Catalog.Groups is [_, { State: GroupState.Listed }], "both groups are listed");
        fleet.Run(Second);
        Follower(fleet).Kill();

        var successor = fleet.AddReady(1)[0];

        Assert.Equal(1, ClusterHealth.Of(successor.Member).Groups[1].MayFail);
    }

    [Fact]
    public void Stop_signals_that_arrive_after_all_successors_are_ready_lose_no_quorum()
    {
        var fleet = Formed(3);
        var old = fleet.Running;
        fleet.CreateGroup("raft", partitions: 2);
        var writers = Writers(fleet);
        fleet.AddReady(3);

        foreach (var instance in old.Reverse())
        {
            instance.Stop();
            fleet.Run(Second / 2);
        }

        fleet.Until(() => !old.Any(static instance => instance.Alive), "the old instances have stopped", 20 * Second);
        AssertWritten(fleet, writers, longestMicros: 5 * Second);
    }

    [Fact]
    public void A_successor_waits_for_a_member_whose_application_is_still_stopping()
    {
        var fleet = Formed(3);
        var old = Follower(fleet);
        old.Drain();

        var successor = fleet.Add();

        fleet.Keep(() => !successor.IsReady, "ReadyMeansReplaced", 4 * Second);
        fleet.Stop(old);
        fleet.Until(() => successor.IsReady, "the successor is ready");
    }

    [Fact]
    public void A_successor_is_not_ready_while_a_partition_is_down_to_its_last_copy()
    {
        var fleet = Formed(3);
        fleet.CreateGroup("raft", partitions: 1, replicas: 2);
        Writers(fleet);
        var holder = fleet.Members.First(static member => member.Member.Groups!.All.Count > 0);
        holder.Kill();

        var successor = fleet.Add();

        fleet.Keep(() => !successor.IsReady, "ReadyMeansReplaced", 8 * Second);
        Assert.Contains("a quorum in group shop", successor.Member.Health.Readiness.WaitingFor);
        holder.Start();
        fleet.Until(() => successor.IsReady && holder.IsReady, "both are ready");
    }

    [Theory, InlineData(1, 7), FullData(2, 7), FullData(1, 3)]
    public void A_member_hands_a_partition_that_needs_it_to_its_successor(int replicas, int maxMembers) =>
        Deploy(Formed(3, maxMembers: maxMembers), Order.StartFirst, "raft", replicas);

    [Fact]
    public void A_member_hands_over_to_a_successor_that_starts_while_its_application_stops()
    {
        var fleet = Formed(3);
        fleet.CreateGroup("raft", partitions: 1, replicas: 1);
        var writers = Writers(fleet);
        var holder = fleet.Members.Single(static member => member.Member.Groups!.All.Count > 0);
        holder.Drain();
        var successor = fleet.Add();
        fleet.Until(() => successor.Serves, "the successor serves");

        fleet.Stop(holder);

        AssertWritten(fleet, writers, longestMicros: 5 * Second);
    }

    /// <summary>A partition that has lost its data begins again under another number.</summary>
    [Theory, InlineData(Order.SameAddress), InlineData(Order.StartFirst), Trait("Tier", "Full")]
    public void A_group_in_memory_keeps_its_partitions(Order order)
    {
        var fleet = Formed(3);
        Operator(fleet).Create("shop", "raft", partitions: 2, storage: GroupRow.Memory);
        fleet.Until(() => fleet.Group is { State: GroupState.Listed }, "the group is listed");
        var writers = Writers(fleet);

        Array.ForEach(fleet.Running, old => Replace(fleet, old, order));

        fleet.Until(() => fleet.Running.Length == 3, "the old instances have stopped");
        AssertWritten(fleet, writers, longestMicros: 10 * Second);
    }

    [Theory, InlineData(false), InlineData(true), Trait("Tier", "Full")]
    public void Five_voters_with_a_group_lose_two_machines_twice(bool isDisposable)
    {
        var fleet = new Fleet(isDisposable: isDisposable);
        fleet.Settings = fleet.Settings with { Voters = 5, ReplaceAfterMicros = 600 * Second };
        fleet.AddReady(5);
        fleet.CreateGroup("raft", partitions: 3);
        var writers = Writers(fleet);

        for (int round = 0; round < 2; round++)
        {
            Array.ForEach(fleet.Running[..2], static instance => instance.LosePower());
            fleet.AddReady(1);
            fleet.AddReady(1);
        }

        Assert.Equal(2, ClusterHealth.Of(fleet.Running[^1].Member).MayFail);
        AssertWritten(fleet, writers, longestMicros: 10 * Second);
    }

    [Fact]
    public void Stopping_all_instances_after_a_scale_up_changes_no_membership()
    {
        var fleet = Formed(3);
        fleet.AddReady(2);
        var (all, index) = (fleet.Running, fleet.Leader!.Member.Sessions.ConfigurationIndex);

        fleet.Stop(all);

        Array.ForEach(all, static instance => instance.Start());
        fleet.UntilSettled(voters: 3);
        Assert.Equal(index, fleet.Leader!.Member.Sessions.ConfigurationIndex);
    }

    [Theory, InlineData(-5, true), InlineData(5, false), Trait("Tier", "Full")]
    public void An_instance_counts_as_a_successor_for_ten_minutes(int seconds, bool handsOver)
    {
        var fleet = new Fleet(isDisposable: false);
        fleet.Settings = fleet.Settings with { Voters = 1 };
        var old = fleet.AddReady(1);
        fleet.AddReady(1);
        fleet.Run(PersistentStop.SuccessorMicros + seconds * Second);

        fleet.Stop(old);

        Assert.Equal(handsOver, fleet.Leader is not null);
    }

    [Theory, InlineData("raft"), FullData("zab"), FullData("multi-paxos")]
    public void A_spare_that_fails_at_its_promotion_does_not_cost_the_quorum(string protocol)
    {
        var fleet = Formed(4, protocol: protocol, replaceAfter: 5 * Second);
        var spare = fleet.Members.Except(fleet.Voters).Single();
        string promotion = $"promoting member {spare.Instance!.Id.Value}";
        Follower(fleet).Kill();

        LosePowerWhen(fleet, spare, () => fleet.Leader?.Instance!.Activity.StartsWith(promotion, StringComparison.Ordinal) == true);

        fleet.AddReady(1);
        fleet.UntilSettled(voters: 3);
    }

    [Theory, InlineData("raft"), FullData("zab"), FullData("multi-paxos")]
    public void A_replica_that_fails_at_its_promotion_does_not_cost_the_quorum(string protocol)
    {
        var fleet = Formed(3, replaceAfter: 5 * Second);
        fleet.CreateGroup(protocol, partitions: 1);
        var writers = Writers(fleet);
        var spare = fleet.AddReady(1)[0];
        var id = spare.Instance!.Id;
        Follower(fleet).Kill();

        LosePowerWhen(fleet, spare, () =>
            fleet.Members.Any(m =>
                m.Member.Groups!.All is [var p] && m.Member.Store.LatestConfiguration(p.Number)?.Find(id) is { Voter: true }
            )
        );

        AssertWritten(fleet, writers, longestMicros: 5 * Second);
        Assert.Equal(1, ClusterHealth.Of(fleet.AddReady(1)[0].Member).MayFail);
    }

    private static void LosePowerWhen(Fleet fleet, SimInstance victim, Func<bool> isPromoted)
    {
        for (long end = fleet.Schedule.NowMicros + 20 * Second; !isPromoted(); fleet.Run(100))
            Assert.True(fleet.Schedule.NowMicros < end, "there was no promotion");
        victim.LosePower();
        fleet.Run(2 * Second);
    }

    private static void Deploy(Fleet fleet, Order order, string groupProtocol, int replicas = 0)
    {
        fleet.CreateGroup(groupProtocol, partitions: 2, replicas);
        var writers = Writers(fleet);

        foreach (var old in fleet.Running)
            Replace(fleet, old, order);

        fleet.Until(() => fleet.Running.Length == 3, "the old instances have stopped");
        AssertWritten(fleet, writers, longestMicros: 10 * Second);
        Assert.DoesNotContain(fleet.LogLines, static line => line.Contains("leaveTimeoutMs"));
    }

    /// <summary>Waits for the old process only if its successor needs its address.</summary>
    private static void Replace(Fleet fleet, SimInstance old, Order order)
    {
        if (order == Order.SameAddress)
        {
            fleet.Stop(old);
            old.Disk = new SimDisk((ulong)old.Number);
            old.Start();
            fleet.Until(() => old.IsReady, "the successor is ready");
            return;
        }
        if (order == Order.StopFirst)
            old.Stop();
        if (order == Order.PowerLoss)
            old.LosePower();
        fleet.AddReady(1);
        if (order == Order.StartFirst)
            old.Stop();
    }

    private static GroupOperator Operator(Fleet fleet) => new(fleet.Fabric, [fleet.Leader!.ClientAddress], fleet.Leader.Clock);

    private static SimInstance Follower(Fleet fleet) => fleet.Voters.First(voter => voter != fleet.Leader);

    private static Fleet Formed(
        int instances,
        bool isDisposable = false,
        int maxMembers = 7,
        string protocol = "raft",
        long replaceAfter = 600 * Second
    )
    {
        var fleet = new Fleet(protocol, isDisposable: isDisposable);
        fleet.Settings = fleet.Settings with { MaxMembers = maxMembers, ReplaceAfterMicros = replaceAfter };
        fleet.AddReady(instances);
        fleet.UntilSettled(voters: 3);
        return fleet;
    }
}
