using Quorate.Protocols.CasPaxos;

namespace Quorate.Protocols.Tests.CasPaxos;

/// <summary>
/// Tests membership changes step by step (paxos.md §8.6, bugs 15 and 16), including the schedules that lose a chosen state when a rule is
/// left out.
/// </summary>
public class GroupTests
{
    private static string MembersAt(RegisterCluster cluster, int node) =>
        string.Join(' ', cluster.State(node).Epoch.Configuration.Members.Select(m => m.Id.Value + (m.Voter ? "" : "?")));

    private static string? Answered(RegisterCluster cluster, long proposal, params int[] among)
    {
        cluster.Pass(2_000_000, among);
        return cluster.AnswerOf(proposal);
    }

    [Fact]
    public void A_group_grows_from_three_to_five_and_shrinks_to_three()
    {
        var cluster = new RegisterCluster(3, standBy: 2);
        cluster.Write(1, "a");
        cluster.Cores.Settle();
        foreach (int newcomer in (int[])[4, 5])
        {
            Assert.Equal("Done", Answered(cluster, cluster.Add(1, newcomer)));
            cluster.Pass(3_000_000); // the new member catches up and becomes a voter
            Assert.True(cluster.State(newcomer).Votes);
            Assert.True(cluster.State(newcomer).Registers.ContainsKey("k"));
            Assert.Equal("Done", Answered(cluster, cluster.Write(newcomer, "by " + newcomer)));
        }
        Assert.All(Enumerable.Range(1, 5), i => Assert.Equal("1 2 3 4 5", MembersAt(cluster, i)));
        cluster.Cores.Crash(1);
        cluster.Cores.Crash(2);
        Assert.Equal("Done by 5", Answered(cluster, cluster.Read(3)));
        cluster.Start(1);
        cluster.Start(2);
        Assert.Equal("Done", Answered(cluster, cluster.Remove(4, 1)));
        Assert.Equal("Done", Answered(cluster, cluster.Remove(3, 2)));
        Assert.Equal("3 4 5", MembersAt(cluster, 1)); // the removed member was notified
        Assert.Equal("Refused", cluster.AnswerOf(cluster.Read(1)));
        cluster.Cores.Crash(3);
        Assert.Equal("Done by 5", Answered(cluster, cluster.Read(4)));
    }

    [Fact]
    public void A_member_that_lost_its_disk_rejoins_automatically()
    {
        var cluster = new RegisterCluster(3);
        cluster.Write(1, "a");
        cluster.Cores.Settle();
        cluster.Cores.Wipe(3, 0xE3);
        cluster.Cores.Start(3);
        Assert.NotNull(cluster.State(3).InactiveReason);
        Assert.Equal("Refused", cluster.AnswerOf(cluster.Read(3)));
        cluster.Link(3);
        cluster.Pass(3_000_000);
        Assert.Equal("1 2 3", MembersAt(cluster, 1));
        Assert.Equal(2, cluster.State(1).Epoch.Number); // two changes, never one
        Assert.True(cluster.State(3).Votes);
        cluster.Cores.Crash(1);
        Assert.Equal("Done a", Answered(cluster, cluster.Read(3)));
        Assert.Equal("Done", Answered(cluster, cluster.Write(3, "b")));
    }

    [Fact]
    public void An_invalid_change_is_refused_with_a_reason()
    {
        var cluster = new RegisterCluster(3, standBy: 1);
        string? Reason(long proposal) => cluster.Cores.Answers.Find(a => a.Proposal == proposal)?.Reason;
        Assert.Contains(
            "one voter",
            Reason(cluster.Change(1, c => c.Without(new ReplicaId(1)).Without(new ReplicaId(2)))),
            StringComparison.Ordinal
        );
        Assert.Contains("last voter", Reason(cluster.Change(1, _ => ClusterConfiguration.None)), StringComparison.Ordinal);
        Assert.Contains(
            "cannot be demoted",
            Reason(cluster.Change(1, c => c.With(c.Members[1] with { Voter = false }))),
            StringComparison.Ordinal
        );
        Assert.Contains("not participating", Reason(cluster.Change(4, c => c)), StringComparison.Ordinal);
        cluster.Cores.Crash(3);
        cluster.Cores.Notify(1, new LinkDown(new ReplicaId(3)));
        Assert.Contains("no majority", Reason(cluster.Remove(1, 2)), StringComparison.Ordinal);
        long first = cluster.Remove(1, 3),
            second = cluster.Add(1, 4);
        Assert.Contains("in progress", Reason(second), StringComparison.Ordinal);
        Assert.Equal("Done", Answered(cluster, first, 1, 2));
    }

    // The decision is never announced, so the members that voted for it must discover it.
    [Fact]
    public void A_change_takes_effect_although_its_proposer_crashed()
    {
        var cluster = new RegisterCluster(3, standBy: 1);
        long added = cluster.Add(1, 4);
        while (cluster.State(1).Epoch.Number == 0)
        {
            for (int i = 1; i <= 3; i++)
                cluster.Cores.Complete(i);
            if (cluster.Cores.InFlight.FirstOrDefault(f => f.Message is not EpochTold) is { } next)
                cluster.Cores.Arrive(next);
        }
        Assert.Equal("Done", cluster.AnswerOf(added));
        cluster.Cores.Crash(1);
        cluster.Cores.Drop(f => f.Message is EpochTold);
        Assert.All([2, 3], i => Assert.Equal(0, cluster.State(i).Epoch.Number));
        cluster.Pass(4_000_000, 2, 3, 4);
        Assert.All([2, 3, 4], i => Assert.Equal("1 2 3 4", MembersAt(cluster, i)));
    }

    [Fact]
    public void An_interrupted_change_is_completed_later()
    {
        var cluster = new RegisterCluster(3);
        cluster.Cores.Wipe(3, 0xE3);
        cluster.Start(3);
        while (cluster.State(1).Change is null && cluster.State(2).Change is null)
        {
            cluster.Cores.NowMicros += 1_000;
            cluster.Cores.Wake(1);
            cluster.Cores.Wake(2);
        }
        int driver = cluster.State(1).Change is null ? 2 : 1;
        cluster.Cores.Crash(driver);
        cluster.Cores.InFlight.Clear();
        cluster.Pass(1_000_000);
        cluster.Start(driver);
        cluster.Pass(4_000_000);
        Assert.All([1, 2, 3], i => Assert.True(cluster.State(i).Votes));
    }

    [Fact]
    public void A_value_survives_two_added_members() => Assert.Equal("Done v", GroupSchedules.A_value_survives_two_added_members());

    [Fact]
    public void A_proposer_with_an_old_epoch_decides_nothing() =>
        Assert.Equal("Done new", GroupSchedules.A_proposer_with_an_old_epoch_decides_nothing());

    [Fact]
    public void A_member_with_a_new_disk_does_not_vote_as_the_old_one() =>
        Assert.Equal("Done w", GroupSchedules.A_member_with_a_new_disk_does_not_vote_as_the_old_one()); // w was written on top of v

    [Fact]
    public void A_restored_old_disk_loses_no_value() => Assert.Equal("Done", GroupSchedules.A_restored_old_disk_loses_no_value());

    [Fact]
    public void A_rescan_reply_waits_until_the_epoch_is_durable() =>
        Assert.Equal("Done x", GroupSchedules.A_rescan_reply_waits_until_the_epoch_is_durable());

    [Fact]
    public void A_former_member_does_not_resurrect_a_register() =>
        Assert.Equal("NotFound", GroupSchedules.A_former_member_does_not_resurrect_a_register());

    [Fact]
    public void A_refused_change_is_not_applied_by_another_member() =>
        Assert.Equal("NotFound", GroupSchedules.A_refused_change_is_not_applied_by_another_member());
}
