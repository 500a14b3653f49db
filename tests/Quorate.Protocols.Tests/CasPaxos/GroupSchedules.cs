using Quorate.Protocols.CasPaxos;

namespace Quorate.Protocols.Tests.CasPaxos;

/// <summary>
/// The schedules that lose or bring back a state when a rule of README 11 to 14 is left out, step by step. Each returns what a reader sees at the end; the ghost judges every step.
/// GroupTests play them with the true code, GroupMutantTests with the rule's planted bug.
/// </summary>
public static class GroupSchedules
{
    private static string? Answered(RegisterBench w, long proposal, params int[] among)
    {
        w.Pass(1_500_000, among);
        return w.AnswerOf(proposal);
    }

    private static void Grow(RegisterBench w, int newcomer, params int[] among)
    {
        Assert.Equal("Done", Answered(w, w.Add(among[0], newcomer), among));
        w.Pass(2_000_000, among);
    }

    // paxos.md, bug 16: v is with 1 and 2 only; the group grows twice; 3, 4 and 5 are a majority of the third one.
    public static string? Twice_grown()
    {
        var w = new RegisterBench(3, standBy: 2);
        long write = w.Write(1, "v");
        while (w.AnswerOf(write) is null)
        {
            for (int i = 1; i <= 3; i++)
                w.Bench.Complete(i);
            w.Bench.Drop(f => f.Message is RegisterAccept && f.To == 3);
            if (w.Bench.Flying.Count > 0)
                w.Bench.Arrive(w.Bench.Flying[0]);
        }
        Grow(w, 4, 1, 2, 3, 4, 5);
        Grow(w, 5, 1, 2, 3, 4, 5);
        Assert.Equal(5, w.State(3).Voters);
        w.Bench.Crash(1);
        w.Bench.Crash(2);
        return Answered(w, w.Read(4), 3, 4, 5);
    }

    // Bug 16, second form: 1 hears nothing while the group grows from three to five, and then meets 3 alone, who missed the last write. To 1 the two of them are a majority.
    public static string? A_proposer_that_is_behind()
    {
        var w = new RegisterBench(3, standBy: 2);
        w.Write(1, "old");
        w.Bench.Settle();
        Grow(w, 4, 2, 3, 4, 5);
        Grow(w, 5, 2, 3, 4, 5);
        Assert.Equal(5, w.State(2).Voters);
        Assert.Equal(0, w.State(1).Epoch.Number);
        Assert.Equal("Done", Answered(w, w.Write(2, "new"), 2, 4, 5));
        w.Bench.Flying.Clear();
        Answered(w, w.Write(1, "lost"), 1, 3);
        w.Bench.Flying.Clear();
        w.Pass(200_000, 2, 4, 5);
        return Answered(w, w.Read(2), 2, 4, 5);
    }

    // Bug 15: v is with 1 and 2; 2 loses its disk, 1 is not heard; 2 and 3 know nothing.
    public static string? A_lost_disk_under_its_old_name()
    {
        var w = new RegisterBench(3);
        long write = w.Write(1, "v");
        while (w.AnswerOf(write) is null)
        {
            for (int i = 1; i <= 3; i++)
                w.Bench.Complete(i);
            w.Bench.Drop(f => f.Message is RegisterAccept && f.To == 3);
            if (w.Bench.Flying.Count > 0)
                w.Bench.Arrive(w.Bench.Flying[0]);
        }
        w.Bench.Flying.Clear();
        w.Bench.Wipe(2, 0xE2);
        w.Start(2);
        w.Write(3, "w");
        w.Pass(1_500_000, 2, 3);
        w.Pass(3_000_000);
        return Answered(w, w.Read(3));
    }

    // storage.md §6.3: 3 starts without its disk; 1 takes the new one in, and 2, which voted for that, never hears that it was decided; then the old disk is put back, and 3 meets 2 alone.
    public static string? A_disk_that_comes_back()
    {
        var w = new RegisterBench(3);
        w.Write(1, "v");
        w.Bench.Settle();
        var disk = w.Bench.Wipe(3, 0xE3);
        w.Start(3);
        for (int rounds = 0; rounds < 4_000 && w.State(1).Epoch.Number == 0; rounds++)
        {
            w.Bench.NowMicros += 500;
            w.Bench.Wake(1);
            w.Bench.Complete(1);
            w.Bench.Complete(2);
            w.Bench.Drop(f => f.Message is EpochTold);
            if (w.Bench.Flying.Find(f => f.To != 3) is { } next)
                w.Bench.Arrive(next);
        }
        Assert.Equal((1, 0), (w.State(1).Epoch.Number, w.State(2).Epoch.Number));
        w.Bench.Flying.Clear();
        w.Write(1, "w");
        w.Pass(400_000, 1, 3);
        w.Bench.Flying.Clear();
        w.Bench.PutBack(3, disk);
        w.Bench.Start(3);
        Answered(w, w.Write(3, "x"), 2, 3);
        w.Bench.Flying.Clear();
        w.Link(3);
        w.Pass(4_000_000);
        return Answered(w, w.Read(1)) is { } seen && seen.StartsWith("Done ", StringComparison.Ordinal) ? "Done" : "lost";
    }

    // Whoever names its registers for a rescan has the epoch on its disk. 5 leaves {1 2 3 4 5}, then 4; 3 answers the rescan between, loses its power and with it the epoch, and decides x with 4 and 5, who never heard of any change. 1 and 2 are a majority at the end.
    public static string? A_fence_that_a_crash_takes_away()
    {
        var w = new RegisterBench(5);
        w.Write(1, "v");
        w.Bench.Settle();
        long first = w.Remove(1, 5);
        while (w.AnswerOf(first) is null)
        {
            for (int i = 1; i <= 5; i++)
                w.Bench.Complete(i);
            w.Bench.Drop(f => f.Message is EpochTold && f.To >= 4);
            if (w.Bench.Flying.Find(f => f.Message is not EpochTold) is { } next)
                w.Bench.Arrive(next);
        }
        w.Bench.Drop(f => f.Message is EpochTold && f.To >= 4);
        w.Bench.Drop(f => f.Message is not EpochTold);
        foreach (var told in w.Bench.Flying.Where(f => f.From == 1 && f.To <= 3).ToList())
            w.Bench.Arrive(told);
        w.Bench.Flying.Clear();
        w.Bench.Complete(1);
        w.Bench.Complete(2);
        Assert.Equal([1L, 1, 1, 0, 0], Enumerable.Range(1, 5).Select(i => w.State(i).Epoch.Number)); // 3 has it in memory only
        long second = w.Remove(1, 4);
        w.Bench.Arrive(w.Find<RescanRequest>(1, 3));
        w.Bench.Arrive(w.Find<RescanRequest>(1, 2));
        w.Bench.Crash(3);
        w.Bench.Start(3);
        var rescan = w.Bench.Flying.Where(f => f.Message is RescanReply).ToList();
        w.Bench.Flying.Clear();
        Assert.Equal("Done", Answered(w, w.Write(4, "x"), 3, 4, 5));
        w.Bench.Flying.Clear();
        foreach (var reply in rescan)
            w.Bench.Arrive(reply);
        w.Pass(3_000_000, 1, 2, 3);
        Assert.Equal("Done", w.AnswerOf(second));
        return Answered(w, w.Read(1), 1, 2);
    }

    // Bug 18, by a member that was away: 3 leaves with a value; the register is deleted and collected without it; 3 is added again with its old disk.
    public static string? A_member_that_was_away()
    {
        var w = new RegisterBench(3, new CasPaxosOptions { CollectAfterMicros = 20_000 });
        w.Write(1, "a");
        w.Bench.Settle();
        Assert.Equal("Done", Answered(w, w.Remove(1, 3)));
        w.Bench.Crash(3);
        w.Delete(1);
        w.Pass(2_000_000, 1, 2);
        Assert.All([1, 2], i => Assert.False(w.State(i).Registers.ContainsKey("k")));
        Assert.Equal("Done", Answered(w, w.Add(1, 3), 1, 2));
        w.Start(3);
        w.Pass(3_000_000);
        Assert.True(w.State(3).Votes);
        w.Bench.Crash(2);
        return Answered(w, w.Read(1), 1, 3);
    }

    // Bug 9, from its other side: a client asks 1, then 2, where its condition does not hold. The condition holds again when 1 comes to it.
    public static string? A_refusal_that_somebody_does_not_know()
    {
        var w = new RegisterBench(3);
        w.Write(3, "a");
        w.Bench.Settle();
        w.Write(1, "late", ifVersion: 0, client: 7, sequence: 1);
        w.Bench.Flying.Clear();
        long again = w.Write(2, "late", ifVersion: 0, client: 7, sequence: 1);
        Assert.Equal("Refused a", Answered(w, again, 2, 3));
        Assert.Equal("Done", Answered(w, w.Delete(3), 2, 3));
        w.Pass(1_000_000);
        return Answered(w, w.Read(3));
    }
}
