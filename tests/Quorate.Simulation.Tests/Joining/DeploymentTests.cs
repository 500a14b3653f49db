using Quorate.Simulation.Groups;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Joining;

/// <summary>Tests how a cluster follows instances that come and go (joining.md §4 to §6).</summary>
[Trait("Tier", "Slow")]
public class DeploymentTests
{
    private const long Second = 1_000_000;

    [Theory, InlineData("raft", "start first", 4), InlineData("zab", "stop first", 4), InlineData("multi-paxos", "all at once", 1)]
    [FullData("raft", "stop first", 200), FullData("raft", "all at once", 30), FullData("zab", "start first", 60)]
    public void A_deployment_replaces_every_instance_without_a_long_pause(string protocol, string order, int rounds)
    {
        var fleet = Formed(protocol, 3);
        fleet.CreateGroup(protocol, partitions: 2);
        var writers = Writers(fleet);

        for (int round = 0; round < rounds; round++)
        {
            var old = order == "all at once" ? fleet.Running : fleet.Running[..1];
            if (order == "stop first")
                fleet.Stop(old);
            fleet.AddReady(old.Length);
            if (order != "stop first")
                fleet.Stop(old);
        }

        fleet.UntilSettled(voters: 3);
        AssertWritten(fleet, writers);
        Assert.DoesNotContain(fleet.LogLines, static line => line.Contains("leaveTimeoutMs"));
        fleet.Until(
            () => fleet.Group?.Partitions.SelectMany(static p => p.Left).All(left => fleet.Configuration.Find(left.Id) is not null) == true,
            "the catalog has forgotten the removed members"
        );
    }

    [Theory, InlineData("raft", 3), InlineData(GroupRow.PrimaryBackup, 0)]
    public void A_cluster_scales_up_down_to_one_and_up_again(string groupProtocol, int replicas)
    {
        var fleet = Formed("raft", 3);
        fleet.CreateGroup(groupProtocol, partitions: 3, replicas);
        var writers = Writers(fleet);

        fleet.AddReady(9);
        fleet.UntilSettled(voters: 3);
        fleet.Stop([.. fleet.Running.Except([fleet.Members.Except(fleet.Voters).Last()])]);
        fleet.UntilSettled(voters: 1);
        fleet.AddReady(4);
        fleet.UntilSettled(voters: 3);

        fleet.Until(() => fleet.Group!.Partitions.All(static p => p.Present.Members.Length == 3 && !p.IsMoving), "all replicas are back");
        AssertWritten(fleet, writers);
    }

    /// <summary>The handover takes longer than the timeout, but no single move does. The times are simulated.</summary>
    [Fact]
    public void A_departure_moves_many_replicas_quickly_and_continues_while_they_move()
    {
        var (fleet, old) = WithSuccessors(partitions: 32, leaveTimeout: 3 * Second / 2);
        long begun = fleet.Schedule.NowMicros;

        fleet.Stop(old);

        Assert.DoesNotContain(fleet.LogLines, static line => line.Contains("leaveTimeoutMs"));
        Assert.InRange(fleet.Schedule.NowMicros - begun, 2 * Second, 5 * Second);
        AssertWritten(fleet, Writers(fleet));
    }

    [Fact, Trait("Tier", "Full")]
    public void A_departure_ends_after_ten_timeouts_even_if_replicas_still_move()
    {
        var (fleet, old) = WithSuccessors(partitions: 48, leaveTimeout: 2 * Second);
        long begun = fleet.Schedule.NowMicros;
        Array.ForEach(old, static instance => instance.Stop());
        fleet.Until(() => fleet.LogLines.Exists(static line => line.Contains("has moved to another member")), "a replica has moved");

        fleet.Fabric.Usual = new(40_000, 1_000);
        fleet.Until(() => !old.Any(static instance => instance.Alive), "the members have given up");

        Assert.Contains(fleet.LogLines, static line => line.Contains("leaveTimeoutMs"));
        Assert.InRange(fleet.Schedule.NowMicros - begun, 20 * Second, 23 * Second);
    }

    [Fact]
    public void A_new_member_does_not_log_the_changes_before_its_admission()
    {
        var fleet = Formed("raft", 4);
        fleet.Stop(fleet.Running[..1]);
        fleet.LogLines.Clear();

        var added = fleet.AddReady(1)[0];

        Assert.All(fleet.LogLines.Where(static line => line.Contains("configuration at index")).DefaultIfEmpty(""), line =>
            Assert.Contains(added.PeerAddress, line)
        );
    }

    [Fact]
    public void A_new_member_that_knows_only_older_configurations_keeps_its_identity()
    {
        var fleet = Formed("raft", 3, isDisposable: false);
        var members = fleet.Running;
        fleet.OnAdmitted = instance => fleet.Separate([instance], members);
        var added = fleet.Add();
        ulong directory = added.Instance!.Directory.Directory;
        fleet.Until(() => added.IsMember, "the instance is admitted");

        fleet.Run(2 * Second);

        Assert.Equal(directory, added.Instance!.Directory.Directory);
    }

    [Fact]
    public void Standbys_take_over_when_all_members_depart()
    {
        var fleet = Formed("raft", 3, maxMembers: 3);
        var members = fleet.Members;
        fleet.CreateGroup("raft", partitions: 2);
        fleet.AddReady(3);

        fleet.Stop(members);

        fleet.UntilSettled(voters: 3, 5 * Second);
        AssertWritten(fleet, Writers(fleet));
    }

    [Fact]
    public void A_standby_that_stops_together_with_a_member_is_not_admitted()
    {
        var fleet = Formed("raft", 3, maxMembers: 3);
        var standby = fleet.AddReady(1)[0];
        fleet.Run(2 * Second);

        standby.LosePower();
        fleet.Stop(fleet.Members.First(member => member != fleet.Leader));

        Assert.DoesNotContain(fleet.LogLines, line => line.Contains($"admitting {standby.PeerAddress}"));
    }

    /// <summary>Each exchange costs a TLS handshake. Hundreds per second have starved the elections of real processes.</summary>
    [Fact]
    public void Members_that_depart_together_exchange_few_cards()
    {
        var fleet = Formed("raft", 7);
        var all = fleet.Running;
        all[0].Kill(); // it may return, so the others wait
        long begun = fleet.Schedule.NowMicros;
        HashSet<(Runtime.Joining.Contact, long)> exchanges = [];
        void Count() => exchanges.UnionWith(all[1..].SelectMany(static i => i.Instance!.View.Contacts).Select(static c => (c, c.HeardAt)));
        Count();
        int before = exchanges.Count;

        Array.ForEach(all[1..], static instance => instance.Stop());
        for (; fleet.Schedule.NowMicros < begun + 2 * Second; fleet.Run(10_000))
            Count();

        Assert.InRange(exchanges.Count - before, 0, 30);
    }

    /// <summary>An exchange takes at least 150 ms here, so the pause is 1.2 s instead of 250 ms.</summary>
    [Fact]
    public void A_candidate_asks_less_often_when_its_exchanges_are_slow()
    {
        var fleet = Formed("raft", 3);
        Array.ForEach(fleet.Running[1..], static instance => instance.Kill());
        fleet.Fabric.Usual = new(50_000, 1_000);
        var candidate = fleet.Add();
        fleet.Run(3 * Second);
        HashSet<long> answers = [];

        for (long end = fleet.Schedule.NowMicros + 6 * Second; fleet.Schedule.NowMicros < end; fleet.Run(10_000))
            answers.Add(candidate.Instance!.View.Contacts.Max(static contact => contact.HeardAt));

        Assert.InRange(answers.Count, 3, 8);
    }

    [Fact]
    public void A_pause_outlasts_its_leader_and_stops_all_automatic_changes()
    {
        var fleet = Formed("raft", 4);
        fleet.CreateGroup("raft", partitions: 2);
        Pause(fleet, isPaused: true);
        var before = (fleet.Leader!.Member.Sessions.ConfigurationIndex, Moves: fleet.Group!.Partitions.Sum(static p => p.Moves));

        fleet.Leader.Kill();
        var added = fleet.Add();
        fleet.Run(15 * Second);

        Assert.Equal(before, (fleet.Leader.Member.Sessions.ConfigurationIndex, fleet.Group.Partitions.Sum(static p => p.Moves)));
        Assert.All(fleet.Running, static instance => Assert.EndsWith(Runtime.Joining.Autopilot.Paused, instance.Instance!.Activity));
        Pause(fleet, isPaused: false);
        fleet.UntilSettled(voters: 3, 10 * Second);
        Assert.True(added.IsMember);
    }

    [Fact]
    public void A_member_that_fails_during_its_departure_does_not_end_the_pause()
    {
        var fleet = Formed("raft", 4);
        fleet.CreateGroup("raft", partitions: 4);
        Pause(fleet, isPaused: true);
        var departing = fleet.Voters.First(voter => voter != fleet.Leader);
        departing.Stop();
        fleet.Until(() => !fleet.Voters.Contains(departing), "the member has handed over its vote");

        departing.Kill();
        fleet.Run(10 * Second);

        var added = fleet.Add();
        fleet.Keep(() => !added.IsMember, "NoAdmissionDuringPause", 3 * Second);
    }

    [Fact]
    public void A_member_departs_during_a_pause()
    {
        var fleet = Formed("raft", 3);
        Pause(fleet, isPaused: true);
        fleet.Add();

        fleet.Running[0].Stop();

        fleet.UntilSettled(voters: 3, 10 * Second);
    }

    [Fact]
    public void Departures_wait_for_a_member_that_is_restarting()
    {
        var fleet = Formed("raft", 3);
        var all = fleet.Running;
        all[0].Kill();
        Array.ForEach(all[1..], static instance => instance.Stop());
        fleet.Run(3 * Second);

        all[0].Start();

        fleet.UntilSettled(voters: 1);
    }

    [Theory, InlineData(1), InlineData(3)]
    public void The_last_instances_stop_promptly(int count)
    {
        var fleet = Formed("raft", count, voters: count);

        Array.ForEach(fleet.Running, static instance => instance.Stop());

        fleet.Until(() => fleet.Running.Length == 0, "all have stopped", 4 * Second);
    }

    [Fact]
    public void A_stop_with_a_persistent_disk_changes_no_membership()
    {
        var fleet = Formed("raft", 3, isDisposable: false);
        long index = fleet.Leader!.Member.Sessions.ConfigurationIndex;

        foreach (var instance in fleet.Running)
        {
            fleet.Stop(instance);
            fleet.Run(8 * Second); // longer than replaceAfter, but there is no spare
            instance.Start();
            fleet.UntilSettled(voters: 3);
        }

        Assert.Equal(index, fleet.Leader!.Member.Sessions.ConfigurationIndex);
    }

    [Fact]
    public void Members_find_each_other_after_all_have_moved_with_their_disks()
    {
        var fleet = Formed("raft", 3, isDisposable: false);
        var old = fleet.Running;
        Array.ForEach(old, static instance => instance.Kill());

        var moved = Array.ConvertAll(old, instance => fleet.Add(disk: instance.Disk));

        fleet.UntilSettled(voters: 3, 5 * Second);
        fleet.Until(() => moved.All(i => fleet.Configuration.Find(i.Instance!.Id)!.Address == i.PeerAddress), "the addresses are recorded");
    }

    [Theory, InlineData("raft"), FullData("zab"), FullData("multi-paxos")]
    public void A_spare_replaces_a_killed_voter_whose_disk_then_joins_again(string protocol)
    {
        var fleet = Formed(protocol, 4);
        fleet.CreateGroup(protocol, partitions: 4);
        var victim = fleet.Leader!;
        ulong directory = victim.Instance!.Directory.Directory;

        victim.Kill();

        fleet.UntilSettled(voters: 3, 20 * Second);
        Assert.Equal(1, Runtime.Health.ClusterHealth.Of(fleet.Leader!.Member).MayFail);
        victim.Start();
        fleet.UntilSettled(voters: 3, 10 * Second);
        Assert.NotEqual(directory, victim.Instance!.Directory.Directory);
        Assert.Contains(victim.Disk.Paths, path => path.EndsWith($"identity.{directory:x16}", StringComparison.Ordinal));
    }

    [Fact]
    public void An_empty_disk_at_the_address_of_a_voter_replaces_it_at_once()
    {
        var fleet = new Fleet(isDisposable: false);
        fleet.Settings = fleet.Settings with { ReplaceAfterMicros = 600 * Second, MaxMembers = 3 };
        var victim = fleet.AddReady(3)[1];
        victim.Kill();
        victim.Disk = new SimDisk(11);

        victim.Start();

        fleet.UntilSettled(voters: 3, 5 * Second);
    }

    [Fact]
    public void A_departure_beside_a_dead_voter_keeps_the_quorum()
    {
        var fleet = Formed("raft", 3);
        fleet.CreateGroup("raft", partitions: 1);
        var writers = Writers(fleet);
        var followers = fleet.Members.Except([fleet.Leader!]).ToArray();
        followers[0].Kill();

        fleet.Stop(followers[1]);

        fleet.UntilSettled(voters: 1);
        AssertWritten(fleet, writers, longestMicros: 2 * Second);
    }

    [Fact]
    public void A_lost_member_with_the_only_copy_of_a_partition_is_never_removed()
    {
        var fleet = Formed("raft", 5);
        fleet.CreateGroup("raft", partitions: 1, replicas: 1);
        var holder = fleet.Members.Single(static instance => instance.Member.Groups!.All.Count > 0);
        var id = holder.Instance!.Id;

        holder.Kill();

        fleet.Run(30 * Second);
        Assert.Contains($"member {id.Value} is lost, and is removed when its data has moved", fleet.Leader!.Instance!.Activity);
        holder.Start();
        AssertWritten(fleet, Writers(fleet), longestMicros: 10 * Second);
    }

    [Fact]
    public void Voters_spread_over_the_zones_and_then_stay()
    {
        var fleet = new Fleet(isDisposable: false);
        Array.ForEach(["a", "a", "a"], zone => fleet.Add(zone));
        fleet.UntilSettled(voters: 3);

        Array.ForEach(["b", "c", "d"], zone => fleet.Add(zone));

        fleet.Until(
            () => fleet.Voters.DistinctBy(static v => v.Labels[0]).Count() == 3 && fleet.Configuration.VoterCount == 3,
            "three zones vote"
        );
        fleet.UntilSettled(voters: 3);
        long index = fleet.Leader!.Member.Sessions.ConfigurationIndex;
        fleet.Keep(() => fleet.Leader!.Member.Sessions.ConfigurationIndex == index, "NoOscillation", 5 * Second);
    }

    [Fact]
    public void A_full_cluster_admits_one_standby_from_a_zone_that_needs_a_voter()
    {
        var fleet = new Fleet(isDisposable: false);
        fleet.Settings = fleet.Settings with { MaxMembers = 3 };
        Array.ForEach(["a", "a", "b"], zone => fleet.Add(zone));
        fleet.UntilSettled(voters: 3);

        Array.ForEach(["a", "c", "c", "d"], zone => fleet.Add(zone));

        fleet.Until(() => fleet.Voters.DistinctBy(static v => v.Labels[0]).Count() == 3, "three zones vote");
        fleet.Keep(() => fleet.Members.Length == 4, "OneMemberBeyondTheLimit", 5 * Second);
    }

    [Fact]
    public void Groups_are_balanced_over_new_members()
    {
        var fleet = Formed("raft", 3);
        fleet.CreateGroup("raft", partitions: 4);

        fleet.AddReady(3);

        fleet.Until(() => fleet.Members.All(static instance => instance.Member.Groups!.All.Count == 2), "every member has two replicas");
    }

    [Fact]
    public void A_former_owner_of_an_id_gets_no_link_and_joins_again()
    {
        var fleet = Formed("raft", 4, isDisposable: false);
        var former = fleet.Members.Except(fleet.Voters).Single();
        var id = former.Instance!.Id;
        former.Kill();
        fleet.UntilSettled(voters: 3);
        fleet.Run(61 * Second);
        var owner = fleet.AddReady(1)[0];
        Assert.Equal(id, owner.Instance!.Id);
        owner.Kill();
        fleet.Run(Second / 10);

        former.Start();

        fleet.Keep(() => fleet.Voters.All(v => v.Member.Mesh.AdvertisedBy(id) is null), "OneDirectoryPerId", Second);
        owner.Start();
        fleet.UntilSettled(voters: 3);
        Assert.Equal(id, owner.Instance!.Id);
    }

    /// <summary>At most one instance is down at a time, and a killed one sometimes returns with its disk.</summary>
    [Theory, InlineData(4, 1), FullData(20, 12), FullData(200, 1)]
    public void Random_deployments_with_kills_and_partitions_lose_no_write(int steps, int seeds)
    {
        for (int seed = 1; seed <= seeds; seed++)
        {
            var fleet = Formed(new[] { "raft", "zab", "multi-paxos" }[seed % 3], 5, seed: (ulong)seed);
            fleet.CreateGroup("raft", partitions: 2);
            var writers = Writers(fleet);
            for (int step = 0; step < steps; step++)
            {
                Disturb(fleet);
                fleet.UntilSettled(voters: 3, 120 * Second);
                fleet.Until(() => fleet.Group!.Partitions.All(static p => p.Present.VoterCount == 3 && !p.IsMoving), "the group is whole");
            }
            AssertWritten(fleet, writers, longestMicros: 30 * Second);
        }
    }

    /// <summary>Replaces an instance, and lets one instance fail at some point of that.</summary>
    private static void Disturb(Fleet fleet)
    {
        var departing = fleet.Running[fleet.Below(fleet.Running.Length)];
        fleet.Add();
        departing.Stop();
        fleet.Run(fleet.Below(2 * Second));
        var victim = fleet.Running[fleet.Below(fleet.Running.Length)];
        long fault = fleet.Below(3);
        if (fault == 0)
            fleet.Separate([victim], fleet.Running.Except([victim]));
        else
            victim.LosePower();
        fleet.Run(fleet.Below(12 * Second));
        fleet.Fabric.Heal();
        if (fault == 1)
            victim.Start();
        while (fleet.Running.Count(static instance => !instance.IsStopping) < 5)
            fleet.Add();
    }

    internal static void Pause(Fleet fleet, bool isPaused)
    {
        string? error = "there is no answer";
        fleet
            .Members.First(member => member != fleet.Leader)
            .Member.Groups!.Planner.AutopilotRows.Pause(isPaused, answer => error = answer?.Text);
        fleet.Run(Second);
        Assert.Null(error);
    }

    private static Fleet Formed(
        string protocol,
        int instances,
        int voters = 3,
        int maxMembers = 7,
        bool isDisposable = true,
        ulong seed = 1
    )
    {
        var fleet = new Fleet(protocol, seed, isDisposable);
        fleet.Settings = fleet.Settings with { Voters = voters, MaxMembers = maxMembers };
        fleet.AddReady(instances);
        fleet.UntilSettled(voters);
        return fleet;
    }

    private static (Fleet Fleet, SimInstance[] Old) WithSuccessors(int partitions, long leaveTimeout)
    {
        var fleet = new Fleet();
        fleet.Settings = fleet.Settings with { LeaveTimeoutMicros = leaveTimeout };
        var old = fleet.AddReady(3);
        fleet.UntilSettled(voters: 3);
        fleet.CreateGroup("raft", partitions);
        fleet.AddReady(3);
        return (fleet, old);
    }

    internal static PartitionWriter[] Writers(Fleet fleet)
    {
        var root = fleet.NewWriter(0, null);
        PartitionWriter[] writers = [root, .. fleet.Group!.Partitions.Select(p => fleet.NewWriter(p.Number, root))];
        fleet.Until(() => writers.All(static writer => writer.Written > 0), "all clients have written");
        Array.ForEach(writers, static writer => writer.LongestMicros = 0);
        return writers;
    }

    /// <summary>The digests show that no replica has lost a write, so it remains to check that writes continue.</summary>
    internal static void AssertWritten(Fleet fleet, PartitionWriter[] writers, long longestMicros = Second)
    {
        long[] before = Array.ConvertAll(writers, static writer => writer.Written);
        fleet.Until(() => writers.Select((writer, i) => writer.Written > before[i]).All(static more => more), "all clients write");
        long longest = writers.Max(static writer => writer.LongestMicros);
        Assert.True(longest <= longestMicros, $"a write took {longest} µs: {fleet.EndOfLog()}");
    }
}
