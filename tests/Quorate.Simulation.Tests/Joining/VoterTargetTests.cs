using Quorate.Runtime.Health;
using Quorate.Runtime.Membership;
using Quorate.Simulation.Tests.Health;

namespace Quorate.Simulation.Tests.Joining;

/// <summary>Tests the target number of voters (joining.md §5.1).</summary>
[Trait("Tier", "Slow")]
public class VoterTargetTests
{
    private const long Second = 1_000_000;

    [Fact]
    public void The_setting_of_one_member_only_causes_a_warning()
    {
        var fleet = Formed(3, voters: 3);
        var odd = fleet.Running[2];

        Restart(fleet, odd, voters: 1);
        fleet.Leader!.Member.Host!.Ask(ProposalKind.Transfer, null, odd.Instance!.Id, static (_, _) => { });
        fleet.Until(() => fleet.Leader == odd, "the member leads");

        KeepVoters(fleet, 3);
        Assert.Contains("this member has voters=1", Assert.Single(fleet.Members.SelectMany(static m => m.Member.MembershipWarnings())));
    }

    [Theory, InlineData(3, 5), InlineData(5, 3)]
    public void The_target_changes_when_the_last_member_has_the_new_setting(int before, int after)
    {
        var fleet = Formed(5, before);

        Array.ForEach(fleet.Running[..4], instance => Restart(fleet, instance, after));
        KeepVoters(fleet, before);
        fleet.Settings = fleet.Settings with { Voters = after };
        Restart(fleet, fleet.Running[4], after);

        fleet.UntilSettled(after);
        Assert.Empty(fleet.Members.SelectMany(static m => m.Member.MembershipWarnings()));
    }

    [Theory, InlineData(5, false), InlineData(4, true), FullData(5, true), FullData(4, false)]
    public void An_upgrade_keeps_the_voters_before_and_after_the_level_is_on(int voters, bool isDisposable)
    {
        var fleet = new Fleet(isDisposable: isDisposable) { OnAdmitted = static instance => instance.AnnouncesRules = false };
        fleet.Settings = fleet.Settings with { Voters = voters };
        var old = fleet.AddReady(voters);
        Array.ForEach(old, static instance => instance.Kill());
        Array.ForEach(old, static instance => instance.Settings = instance.Settings with { Voters = 3 });
        Array.ForEach(old, static instance => instance.Start());
        fleet.UntilSettled(voters);
        KeepVoters(fleet, voters);
        Assert.Contains("needs release 0.4.0", SetTarget(fleet, 3));
        (fleet.Settings, fleet.OnAdmitted) = (fleet.Settings with { Voters = 3 }, static _ => { });

        foreach (var instance in old)
        {
            instance.AnnouncesRules = true;
            if (isDisposable)
                fleet.AddReady(1);
            fleet.Stop(instance);
            if (!isDisposable)
                instance.Start();
            fleet.UntilSettled(voters);
        }

        KeepVoters(fleet, voters);
        Assert.Equal(new(voters, 3), fleet.Leader!.Member.Groups!.Catalog.VoterTarget);
    }

    [Fact]
    public void A_command_outlasts_restarts_with_the_old_settings_and_admits_standbys()
    {
        var fleet = Formed(5, voters: 3, maxMembers: 3);
        fleet.Settings = fleet.Settings with { MaxMembers = 5 };

        Assert.Null(SetTarget(fleet, 5));

        fleet.UntilSettled(voters: 5, 10 * Second);
        Array.ForEach(fleet.Running, instance => Restart(fleet, instance, voters: 3));
        KeepVoters(fleet, 5);
        Assert.Null(SetTarget(fleet, 3));
        fleet.UntilSettled(voters: 3);
    }

    [Theory, InlineData(0, 3), InlineData(1, 1), InlineData(7, 7), InlineData(8, 3)]
    public void A_command_accepts_one_to_seven_voters(int voters, int target)
    {
        var fleet = Formed(3, voters: 3);
        fleet.Settings = fleet.Settings with { Voters = target };

        Assert.Equal(voters == target, SetTarget(fleet, voters) is null);

        Assert.All(fleet.Members, m => Assert.Equal(target, m.Member.Groups!.Catalog.VoterTarget.Voters));
    }

    [Theory, InlineData(1, 2), InlineData(3, 3)]
    public void A_manual_promotion_raises_a_recorded_target(int before, int after)
    {
        var cluster = new OperatedCluster(2);
        cluster.List(1, 1);
        cluster.StartReady(1);
        var groups = cluster[1].Member.Groups!;
        groups.Planner.AutopilotRows.SetTarget(new(before, before), static error => Assert.Null(error));
        cluster.Until(() => groups.Catalog.VoterTarget.Voters == before, "the target is recorded");
        cluster.Change(MembershipChange.Add, 2);
        cluster.StartReady(2);

        cluster.Change(MembershipChange.Promote, 2);

        cluster.Run(2 * Second);
        Assert.Equal(after, groups.Catalog.VoterTarget.Voters);
    }

    [Fact]
    public void Too_few_voters_are_a_warning()
    {
        var fleet = Formed(3, voters: 3, isDisposable: true);

        fleet.Stop(fleet.Running[0]);

        fleet.UntilSettled(voters: 2);
        Assert.All(fleet.Members, static m => Assert.Contains("only 2 of 3 voters", Assert.Single(m.Member.MembershipWarnings())));
    }

    [Theory, InlineData(0, 0, 5), InlineData(1, 0, 4), FullData(3, 0, 2), FullData(0, 3, 3)]
    public void A_new_group_follows_the_target_up_to_the_number_of_members(int departed, int requested, int replicas)
    {
        var fleet = Formed(5, voters: 5, isDisposable: departed > 0);
        fleet.Stop(fleet.Running[..departed]);

        fleet.CreateGroup("raft", partitions: 1, requested);

        fleet.Run(2 * Second);
        Assert.Equal(replicas, fleet.Group!.Partitions[0].Present.VoterCount);
        Assert.Equal((replicas - 1) / 2, ClusterHealth.Of(fleet.Leader!.Member).MayFail);
    }

    private static string? SetTarget(Fleet fleet, int voters)
    {
        string? error = "there is no answer";
        fleet
            .Members.First(member => member != fleet.Leader)
            .Instance!.Managed!.Autopilot.Target.Set(voters, answer => error = answer?.Text);
        fleet.Run(Second);
        return error;
    }

    private static void KeepVoters(Fleet fleet, int voters) =>
        fleet.Keep(() => fleet.Members.All(m => m.Member.Sessions.Configuration.VoterCount == voters), "TargetKept", 2 * Second);

    private static void Restart(Fleet fleet, SimInstance instance, int voters)
    {
        fleet.Stop(instance);
        instance.Settings = instance.Settings with { Voters = voters };
        instance.Start();
        fleet.Until(() => instance.IsReady, "the member is ready");
    }

    private static Fleet Formed(int instances, int voters, bool isDisposable = false, int maxMembers = 7)
    {
        var fleet = new Fleet(isDisposable: isDisposable);
        fleet.Settings = fleet.Settings with { Voters = voters, MaxMembers = maxMembers };
        fleet.AddReady(instances);
        fleet.UntilSettled(voters);
        return fleet;
    }
}
