using Quorate.Protocols.CasPaxos;

namespace Quorate.Protocols.Tests.CasPaxos;

/// <summary>
/// Contains the schedules that lose or resurrect a state when one of the rules 11 to 14 of caspaxos.md is left out. Each returns
/// what a reader sees at the end. The global invariants are checked at every step.
/// </summary>
public static class GroupSchedules
{
    private static string? Answered(RegisterCluster cluster, long proposal, params int[] among)
    {
        cluster.Pass(1_500_000, among);
        return cluster.AnswerOf(proposal);
    }

    private static void Grow(RegisterCluster cluster, int newcomer, params int[] among)
    {
        Assert.Equal("Done", Answered(cluster, cluster.Add(among[0], newcomer), among));
        cluster.Pass(2_000_000, among);
    }

    // paxos.md, bug 16: only members 1 and 2 hold v. The group grows twice, and 3, 4 and 5 are then a majority.
    public static string? A_value_survives_two_added_members()
    {
        var cluster = new RegisterCluster(3, standBy: 2);
        long write = cluster.Write(1, "v");
        while (cluster.AnswerOf(write) is null)
        {
            for (int i = 1; i <= 3; i++)
                cluster.Cores.Complete(i);
            cluster.Cores.Drop(f => f.Message is RegisterAccept && f.To == 3);
            if (cluster.Cores.InFlight.Count > 0)
                cluster.Cores.Arrive(cluster.Cores.InFlight[0]);
        }
        Grow(cluster, 4, 1, 2, 3, 4, 5);
        Grow(cluster, 5, 1, 2, 3, 4, 5);
        Assert.Equal(5, cluster.State(3).Voters);
        cluster.Cores.Crash(1);
        cluster.Cores.Crash(2);
        return Answered(cluster, cluster.Read(4), 3, 4, 5);
    }

    // Bug 16, second form: member 1 is isolated while the group grows from three to five. It then reaches only member 3, which missed the
    // last write. In the configuration of member 1, the two are a majority.
    public static string? A_proposer_with_an_old_epoch_decides_nothing()
    {
        var cluster = new RegisterCluster(3, standBy: 2);
        cluster.Write(1, "old");
        cluster.Cores.Settle();
        Grow(cluster, 4, 2, 3, 4, 5);
        Grow(cluster, 5, 2, 3, 4, 5);
        Assert.Equal(5, cluster.State(2).Voters);
        Assert.Equal(0, cluster.State(1).Epoch.Number);
        Assert.Equal("Done", Answered(cluster, cluster.Write(2, "new"), 2, 4, 5));
        cluster.Cores.InFlight.Clear();
        Answered(cluster, cluster.Write(1, "lost"), 1, 3);
        cluster.Cores.InFlight.Clear();
        cluster.Pass(200_000, 2, 4, 5);
        return Answered(cluster, cluster.Read(2), 2, 4, 5);
    }

    // Bug 15: only members 1 and 2 hold v. Member 2 loses its disk and member 1 is unreachable, so 2 and 3 know nothing of v.
    public static string? A_member_with_a_new_disk_does_not_vote_as_the_old_one()
    {
        var cluster = new RegisterCluster(3);
        long write = cluster.Write(1, "v");
        while (cluster.AnswerOf(write) is null)
        {
            for (int i = 1; i <= 3; i++)
                cluster.Cores.Complete(i);
            cluster.Cores.Drop(f => f.Message is RegisterAccept && f.To == 3);
            if (cluster.Cores.InFlight.Count > 0)
                cluster.Cores.Arrive(cluster.Cores.InFlight[0]);
        }
        cluster.Cores.InFlight.Clear();
        cluster.Cores.Wipe(2, 0xE2);
        cluster.Start(2);
        cluster.Write(3, "w");
        cluster.Pass(1_500_000, 2, 3);
        cluster.Pass(3_000_000);
        return Answered(cluster, cluster.Read(3));
    }

    // storage.md §6.3: member 3 starts with an empty disk, and member 1 adds the new directory. Member 2 votes for that but never learns
    // the decision. The old disk is then restored, and member 3 reaches only member 2.
    public static string? A_restored_old_disk_loses_no_value()
    {
        var cluster = new RegisterCluster(3);
        cluster.Write(1, "v");
        cluster.Cores.Settle();
        var disk = cluster.Cores.Wipe(3, 0xE3);
        cluster.Start(3);
        for (int rounds = 0; rounds < 4_000 && cluster.State(1).Epoch.Number == 0; rounds++)
        {
            cluster.Cores.NowMicros += 500;
            cluster.Cores.Wake(1);
            cluster.Cores.Complete(1);
            cluster.Cores.Complete(2);
            cluster.Cores.Drop(f => f.Message is EpochTold);
            if (cluster.Cores.InFlight.Find(f => f.To != 3) is { } next)
                cluster.Cores.Arrive(next);
        }
        Assert.Equal((1, 0), (cluster.State(1).Epoch.Number, cluster.State(2).Epoch.Number));
        cluster.Cores.InFlight.Clear();
        cluster.Write(1, "w");
        cluster.Pass(400_000, 1, 3);
        cluster.Cores.InFlight.Clear();
        cluster.Cores.PutBack(3, disk);
        cluster.Cores.Start(3);
        Answered(cluster, cluster.Write(3, "x"), 2, 3);
        cluster.Cores.InFlight.Clear();
        cluster.Link(3);
        cluster.Pass(4_000_000);
        return Answered(cluster, cluster.Read(1)) is { } seen && seen.StartsWith("Done ", StringComparison.Ordinal) ? "Done" : "lost";
    }

    // A member must have the epoch on disk before it lists its registers for a rescan. Members 5 and then 4 leave a group of five. In
    // between, member 3 answers the rescan, loses power and the epoch, and decides x with 4 and 5, which know of no change. At the end, 1
    // and 2 are a majority.
    public static string? A_rescan_reply_waits_until_the_epoch_is_durable()
    {
        var cluster = new RegisterCluster(5);
        cluster.Write(1, "v");
        cluster.Cores.Settle();
        long first = cluster.Remove(1, 5);
        while (cluster.AnswerOf(first) is null)
        {
            for (int i = 1; i <= 5; i++)
                cluster.Cores.Complete(i);
            cluster.Cores.Drop(f => f.Message is EpochTold && f.To >= 4);
            if (cluster.Cores.InFlight.Find(f => f.Message is not EpochTold) is { } next)
                cluster.Cores.Arrive(next);
        }
        cluster.Cores.Drop(f => f.Message is EpochTold && f.To >= 4);
        cluster.Cores.Drop(f => f.Message is not EpochTold);
        foreach (var told in cluster.Cores.InFlight.Where(f => f.From == 1 && f.To <= 3).ToList())
            cluster.Cores.Arrive(told);
        cluster.Cores.InFlight.Clear();
        cluster.Cores.Complete(1);
        cluster.Cores.Complete(2);
        Assert.Equal([1L, 1, 1, 0, 0], Enumerable.Range(1, 5).Select(i => cluster.State(i).Epoch.Number)); // member 3 has the epoch only in memory
        long second = cluster.Remove(1, 4);
        cluster.Cores.Arrive(cluster.Find<RescanRequest>(1, 3));
        cluster.Cores.Arrive(cluster.Find<RescanRequest>(1, 2));
        cluster.Cores.Crash(3);
        cluster.Cores.Start(3);
        var rescan = cluster.Cores.InFlight.Where(f => f.Message is RescanReply).ToList();
        cluster.Cores.InFlight.Clear();
        Assert.Equal("Done", Answered(cluster, cluster.Write(4, "x"), 3, 4, 5));
        cluster.Cores.InFlight.Clear();
        foreach (var reply in rescan)
            cluster.Cores.Arrive(reply);
        cluster.Pass(3_000_000, 1, 2, 3);
        Assert.Equal("Done", cluster.AnswerOf(second));
        return Answered(cluster, cluster.Read(1), 1, 2);
    }

    // Bug 18, caused by a former member: member 3 leaves with a value, the register is deleted and collected without it, and member 3 is
    // added again with its old disk.
    public static string? A_former_member_does_not_resurrect_a_register()
    {
        var cluster = new RegisterCluster(3, new CasPaxosOptions { CollectAfterMicros = 20_000 });
        cluster.Write(1, "a");
        cluster.Cores.Settle();
        Assert.Equal("Done", Answered(cluster, cluster.Remove(1, 3)));
        cluster.Cores.Crash(3);
        cluster.Delete(1);
        cluster.Pass(2_000_000, 1, 2);
        Assert.All([1, 2], i => Assert.False(cluster.State(i).Registers.ContainsKey("k")));
        Assert.Equal("Done", Answered(cluster, cluster.Add(1, 3), 1, 2));
        cluster.Start(3);
        cluster.Pass(3_000_000);
        Assert.True(cluster.State(3).Votes);
        cluster.Cores.Crash(2);
        return Answered(cluster, cluster.Read(1), 1, 3);
    }

    // Bug 9, for a refusal: a client sends a change to member 1 and retries at member 2, where its condition is false. The condition is
    // true again when member 1 processes the first request.
    public static string? A_refused_change_is_not_applied_by_another_member()
    {
        var cluster = new RegisterCluster(3);
        cluster.Write(3, "a");
        cluster.Cores.Settle();
        cluster.Write(1, "late", ifVersion: 0, client: 7, sequence: 1);
        cluster.Cores.InFlight.Clear();
        long again = cluster.Write(2, "late", ifVersion: 0, client: 7, sequence: 1);
        Assert.Equal("Refused a", Answered(cluster, again, 2, 3));
        Assert.Equal("Done", Answered(cluster, cluster.Delete(3), 2, 3));
        cluster.Pass(1_000_000);
        return Answered(cluster, cluster.Read(3));
    }
}
