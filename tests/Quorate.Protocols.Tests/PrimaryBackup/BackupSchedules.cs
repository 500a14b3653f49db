using Quorate.Protocols.PrimaryBackup;

namespace Quorate.Protocols.Tests.PrimaryBackup;

/// <summary>
/// Races of primary-backup.md §12 that seeds seldom meet, step by step on a bench that judges every promise. BackupTests play them with
/// the true code, and with the planted bug that leaves the rule out: something must break then.
/// </summary>
public static class BackupSchedules
{
    /// <summary>1 orders, all is level, and everybody holds one command.</summary>
    private static BackupBench Level(int members, byte minInSync = 1, ReplicationMode mode = ReplicationMode.Sync)
    {
        var b = new BackupBench(members, minInSync, mode);
        b.Write(1, 1);
        b.Settle();
        b.Pass(100_000);
        Assert.All(b.Nodes, n => Assert.Equal(b[1].State.Log.Last, n.Delivered));
        return b;
    }

    // The notes' own promise: all but one die, one by one, and the last serves with everything.
    public static void All_but_one_die_one_by_one()
    {
        var b = Level(4);
        for (int dead = 1; dead <= 3; dead++)
        {
            long last = b.Write(dead, (byte)dead);
            b.Settle();
            Assert.Equal(last, b[dead].Delivered);
            b.Crash(dead);
            b.TakeOver(dead + 1);
            Assert.True(b[dead + 1].Delivered > last);
        }
        b.Write(4, 9);
        long read = b.Read(4);
        b.Pass(50_000);
        Assert.Equal(b[4].State.Log.Last, b[4].Delivered);
        Assert.Equal(AnswerKind.ReadAt, b.AnswerOf(read)!.Value.Kind);
        Assert.Equal([b[4].Seat], b.Row.InSync);
        for (int back = 1; back <= 3; back++)
            b.Start(back);
        b.Pass(1_000_000);
        Assert.Equal(4, b.Row.InSync.Length);
        Assert.All(b.Nodes, n => Assert.Equal(b[4].Digest, n.Digest));
    }

    // §5.2, two quick elections: 1 holds its lease by 2. 2 takes over and waits; 3, who promised 1 nothing, may not join and take over
    // meanwhile.
    public static void Nobody_joins_while_an_old_lease_may_hold()
    {
        var b = Level(3);
        b.Pass(400_000, 1, 2); // 3 is cut off, and taken out
        Assert.Equal(2, b.Row.InSync.Length);
        b.Settle(1, 2);
        b.Elect(2);
        b.Pass(100_000, 2, 3); // 1 is cut off now, and reads by its lease
        Assert.Equal(AnswerKind.ReadAt, b.AnswerOf(b.Read(1))!.Value.Kind);
        Assert.DoesNotContain(b.Row.InSync, s => s.Id == b[3].Id);
    }

    // §5.2: 2 promised 1 to keep still, and takes over. It takes 1 out meanwhile, and still waits.
    public static void A_successor_keeps_its_promise()
    {
        var b = Level(2);
        b.Elect(2);
        WaitsForTheLease(b);
    }

    // The same, and 2 has forgotten what it promised.
    public static void A_promise_outlives_a_restart()
    {
        var b = Level(2);
        b.Crash(2);
        b.Start(2);
        b.Settle(2);
        b.Elect(2);
        WaitsForTheLease(b);
    }

    private static void WaitsForTheLease(BackupBench b)
    {
        b.Pass(200_000, 2);
        Assert.Equal([b[2].Seat], b.Row.InSync);
        Assert.True(b[1].Core.HoldsLeaseAt(b.Now));
        Assert.False(b[2].State.TermIsOpen);
        b.Pass(200_000, 2);
        Assert.True(b[2].State.TermIsOpen);
    }

    // Race 12: what 2 said to a beacon comes 0.2 s later. It is worth as much as it was then.
    public static void A_late_answer_gives_no_longer_lease()
    {
        var b = Level(2);
        b.Beat(1);
        b.Deliver(f => f.To == 2);
        var late = b.Keep(f => f is { To: 1, Message: AppendReply });
        b.PassAlone(220_000, 1);
        b.Return(late);
        b.Deliver(f => f.To == 1);
        b.Elect(2);
        b.Pass(200_000, 2);
        Assert.True(b[2].State.TermIsOpen);
    }

    // Race 22: 2's network is well and its disk hangs.
    public static void A_disk_that_hangs_is_no_backup()
    {
        var b = Level(2);
        long last = b.Write(1, 2);
        for (int i = 0; i < 120 && b[1].Delivered < last; i++)
            b.PassWithoutDisk(5_000, 2);
        Assert.Equal(last, b[1].Delivered);
        Assert.Equal([b[1].Seat], b.Row.InSync);
    }

    // Race 22 at the primary: nothing is committed without its own disk. It says so, and another one orders.
    public static void A_primary_whose_disk_hangs_is_relieved()
    {
        var b = Level(2);
        b.Write(1, 2);
        b.PassWithoutDisk(700_000, 1);
        var watch = new ViewWatch(b.Now, 250_000);
        foreach (var report in b.Reports.Values)
            watch.Receive(b.Now, report);
        var proposed = watch.Next(b.Now, b.Row);
        Assert.Equal(b[2].Seat, proposed?.Of);
        Assert.Null(b.Judge(proposed!).Refusal);
        b.PassWithoutDisk(1_500_000, 1);
        Assert.True(b[2].State.TermIsOpen);
        Assert.Null(watch.Next(b.Now, b.Row)); // what the old one said was of its own term
    }

    // §13: the root's leader may be the only one that a primary does not reach, and a new one has heard nobody yet.
    public static void One_silent_primary_needs_a_second_word_against_it()
    {
        var seats = Enumerable.Range(1, 2).Select(i => new ReplicaIncarnation(new ReplicaId((byte)i), (ulong)i, 1)).ToArray();
        var row = new View
        {
            Term = 1,
            Version = 4,
            Primary = seats[0],
            InSync = seats,
        };
        var watch = new ViewWatch(0, 100);
        watch.Receive(50, new ViewRequest(ViewRequestKind.Report, seats[1]));
        Assert.Null(watch.Next(60, row)); // it took office lately: it would have heard nobody yet
        watch.Receive(190, new ViewRequest(ViewRequestKind.Report, seats[1]) { Well = true });
        Assert.Null(watch.Next(200, row));
        watch.Receive(210, new ViewRequest(ViewRequestKind.Report, seats[1]));
        Assert.Equal(seats[1], watch.Next(220, row)!.Of);
        watch.Receive(230, new ViewRequest(ViewRequestKind.Report, seats[0]) { Well = true });
        Assert.Null(watch.Next(240, row));
    }

    // Race 24: 2 loses its disk; what its new life holds says nothing of what the former one had.
    public static void A_namesake_does_not_vouch()
    {
        var b = Level(2, new PrimaryBackupOptions { IsDurable = false });
        b.Crash(2);
        b[2].Wipe(2);
        b.Start(2);
        b.Settle(2); // its new life is registered; 1 has not heard of that
        b.Write(1, 2);
        b.Settle(false);
        Assert.True(b[1].Delivered < b[1].State.Log.Last);
        b.Settle();
        b.Pass(300_000);
        Assert.Equal(b[1].State.Log.Last, b[2].Delivered);
        Assert.Equal(2, b.Row.InSync.Length);
    }

    // Race 11: 1 asks both; 2 took over since, and took 3 out of the set or not: one answer is not enough.
    public static void One_answer_confirms_no_read()
    {
        var b = Level(3);
        b.PassAlone(400_000, 1); // its lease is over, and nobody took it out
        b.Elect(2);
        b.Pass(700_000, 2);
        long written = b.Write(2, 2);
        b.Settle(2);
        Assert.Equal(written, b[2].Delivered);
        long read = b.Read(1);
        b.Pass(60_000, false, 1, 3);
        Assert.Null(b.AnswerOf(read));
    }

    // Race 5: 1 answers at once, whoever has it; cut off from everybody it must stop.
    public static void Asynchronous_answers_need_the_lease()
    {
        var b = Level(2, mode: ReplicationMode.Async);
        long at = b.Write(1, 2);
        b.SyncDisk(1);
        Assert.Equal(at, b[1].Delivered); // 2 has nothing of it yet
        b.PassAlone(400_000, 1);
        long late = b.Write(1, 3);
        b.SyncDisk(1);
        Assert.True(b[1].Delivered < late);
    }

    // §7: what only the old primary had is lost, counted, and gone there too; its state comes anew.
    public static void What_only_the_primary_had_is_counted()
    {
        var b = Level(2, mode: ReplicationMode.Async);
        long shared = b[1].State.Log.Last;
        for (byte i = 0; i < 3; i++)
            b.Write(1, i);
        b.SyncDisk(1);
        Assert.Equal(shared + 3, b[1].Delivered);
        b.PassAlone(50_000, 1);
        b.TakeOver(2, 2);
        b.Write(2, 9);
        b.Settle();
        b.Pass(50_000);
        Assert.True(b[2].Core.StatusAt(default).WantsSnapshot);
        b.TakeSnapshot(2);
        b.Pass(300_000);
        Assert.Equal(3, b.All.Lost);
        Assert.Equal(3, b[1].State.Lost);
        Assert.Equal(b[2].Digest, b[1].Digest);
        Assert.Equal(2, b.Row.InSync.Length);
    }

    // §7: 2 had less than 3 when it still heard 1. By now it has more.
    public static void Whoever_lacks_least_takes_over()
    {
        var seats = Enumerable.Range(1, 3).Select(i => new ReplicaIncarnation(new ReplicaId((byte)i), (ulong)i, 1)).ToArray();
        var row = new View
        {
            Term = 1,
            Version = 4,
            Primary = seats[0],
            InSync = seats,
            Mode = ReplicationMode.Async,
        };
        ViewRequest Report(int member, long last, bool hears) =>
            new(ViewRequestKind.Report, seats[member - 1])
            {
                Term = 1,
                LastTerm = 1,
                Last = last,
                Well = hears,
            };
        var watch = new ViewWatch(0, 100);
        watch.Receive(900, Report(2, 10, hears: true));
        watch.Receive(910, Report(3, 12, hears: false));
        Assert.Null(watch.Next(920, row));
        watch.Receive(930, Report(2, 14, hears: false));
        Assert.Equal(seats[1], watch.Next(940, row)?.Of);
        watch.Receive(950, Report(2, 10, hears: true)); // who goes on to hear 1 is not waited for for ever
        Assert.Null(watch.Next(960, row));
        watch.Receive(1_010, Report(2, 10, hears: true));
        watch.Receive(1_010, Report(3, 12, hears: false));
        Assert.Equal(seats[2], watch.Next(1_030, row)?.Of);
    }

    // §7 (d): past its bound even this mode waits.
    public static void The_window_of_loss_is_bounded()
    {
        var b = new BackupBench(2, mode: ReplicationMode.Async, options: new PrimaryBackupOptions { AsyncMaxLag = 2 });
        b.Pass(50_000);
        long shared = b[1].State.Log.Last;
        for (byte i = 0; i < 5; i++)
            b.Write(1, i);
        b.SyncDisk(1);
        Assert.Equal(shared + 2, b[1].Delivered);
        b.Settle();
        Assert.Equal(shared + 5, b[1].Delivered);
    }

    // §6.4: 1 had everything and does not come back. Nobody takes over by itself; an operator names 2.
    public static void Only_a_word_by_name_loses_what_is_committed()
    {
        var b = Level(2);
        b.Pass(400_000, 1); // 2 is cut off, and taken out
        long last = b.Write(1, 2);
        b.Settle(1);
        Assert.Equal(last, b[1].Delivered);
        b.Crash(1);
        Assert.NotNull(b.Elect(2).Refusal);
        b.Pass(500_000, 2);
        Assert.False(b[2].State.IsPrimary);
        Assert.NotNull(b.Judge(b.Named(ViewRequestKind.AcceptLoss, 2)).Refusal);
        var nobody = new ViewRequest(ViewRequestKind.Elect)
        {
            Term = b.Row.Term,
            Version = b.Row.Version,
            Silent = b.Row.InSync,
        };
        Assert.Null(b.Judge(nobody).Refusal);
        Assert.Null(b.Judge(b.Named(ViewRequestKind.AcceptLoss, 2)).Refusal);
        b.Pass(700_000, 2);
        Assert.True(b[2].State.TermIsOpen);
        Assert.Equal(1, b.Row.Losses);
        b.TakeSnapshot(2);
        b.Start(1);
        b.Pass(1_000_000);
        Assert.Equal(b[2].Digest, b[1].Digest);
        Assert.Equal(2, b.Row.InSync.Length);
    }

    // §8: nothing is refused that was taken, and the successor waits for no lease.
    public static void A_handover_waits_for_nobody()
    {
        var b = Level(3);
        b.Write(1, 2);
        long asked = b.HandOver(1, 2);
        Assert.Equal(0, b[1].Core.StatusAt(default).MayPropose);
        b.Settle();
        Assert.True(b[2].State.TermIsOpen);
        Assert.Equal(AnswerKind.Done, b.AnswerOf(asked)!.Value.Kind);
        Assert.Equal(3, b.Row.InSync.Length);
        Assert.Equal(b[2].State.Log.Last, b[2].Delivered);
    }

    // From the question for a successor on the old primary answers nothing, though nobody has answered it.
    public static void Who_asks_to_be_relieved_has_no_lease()
    {
        var b = Level(2);
        b.HandOver(1, 2);
        Assert.Contains(b.Questions, q => q.Request.Kind == ViewRequestKind.Resign);
        Assert.Equal(AnswerKind.Busy, b.AnswerOf(b.Read(1))!.Value.Kind);
        b.Answer(2);
        b.Settle(false, 2);
        Assert.False(b[2].State.TermIsOpen); // 1 must hold its first entry, too: it is in sync
        b.Settle();
        Assert.True(b[2].State.TermIsOpen);
    }

    // §8: who has no seat any more does nothing, and nobody waits for it.
    public static void Who_lost_its_seat_stands_aside()
    {
        var b = Level(3);
        Assert.Null(b.Judge(b.Named(ViewRequestKind.Dismiss, 3)).Refusal);
        b.Settle();
        Assert.Equal(ReplicaRole.Unregistered, b[3].State.Role);
        long last = b.Write(1, 2);
        b.Settle(1, 2);
        Assert.Equal(last, b[1].Delivered);
        Assert.Equal(AnswerKind.Busy, b.AnswerOf(b.Read(3))!.Value.Kind);
    }

    // §6.1: what 2 lacks is in no log any more.
    public static void Who_lies_below_the_log_gets_the_state()
    {
        var b = Level(2, new PrimaryBackupOptions { TrailingBytes = 0 });
        b.Pass(400_000, 1);
        for (byte i = 0; i < 5; i++)
            b.Write(1, i);
        b.Settle(1);
        b.TakeSnapshot(1);
        b.Settle(1);
        Assert.True(b[1].State.Log.BeginIndex > b[2].State.Log.Last);
        b.Pass(300_000);
        Assert.Equal(b[1].Digest, b[2].Digest);
        Assert.Equal(2, b.Row.InSync.Length);
    }

    private static BackupBench Level(int members, PrimaryBackupOptions options)
    {
        var b = new BackupBench(members, options: options);
        b.Write(1, 1);
        b.Pass(100_000);
        return b;
    }
}
