using Quorate.Protocols.PrimaryBackup;

namespace Quorate.Protocols.Tests.PrimaryBackup;

/// <summary>
/// Contains the races of primary-backup.md §12 that random runs rarely reach. The invariants are checked at every step.
/// <see cref="BackupTests"/> runs each schedule without and with the planted bug that leaves out its rule.
/// </summary>
public static class BackupSchedules
{
    /// <summary>Creates a cluster in which replica 1 is the primary and every replica holds one command.</summary>
    private static BackupCluster InSyncCluster(int members, byte minInSync = 1, ReplicationMode mode = ReplicationMode.Sync)
    {
        var cluster = new BackupCluster(members, minInSync, mode);
        cluster.Write(1, 1);
        cluster.Settle();
        cluster.Pass(100_000);
        Assert.All(cluster.Nodes, n => Assert.Equal(cluster[1].State.Log.Last, n.Delivered));
        return cluster;
    }

    // All replicas but one crash in turn, and the last one serves with all data.
    public static void The_last_replica_serves_after_all_others_crash()
    {
        var cluster = InSyncCluster(4);
        for (int dead = 1; dead <= 3; dead++)
        {
            long last = cluster.Write(dead, (byte)dead);
            cluster.Settle();
            Assert.Equal(last, cluster[dead].Delivered);
            cluster.Crash(dead);
            cluster.TakeOver(dead + 1);
            Assert.True(cluster[dead + 1].Delivered > last);
        }
        cluster.Write(4, 9);
        long read = cluster.Read(4);
        cluster.Pass(50_000);
        Assert.Equal(cluster[4].State.Log.Last, cluster[4].Delivered);
        Assert.Equal(AnswerKind.ReadAt, cluster.AnswerOf(read)!.Value.Kind);
        Assert.Equal([cluster[4].Incarnation], cluster.Row.InSync);
        for (int back = 1; back <= 3; back++)
            cluster.Start(back);
        cluster.Pass(1_000_000);
        Assert.Equal(4, cluster.Row.InSync.Length);
        Assert.All(cluster.Nodes, n => Assert.Equal(cluster[4].Digest, n.Digest));
    }

    // §5.2, two quick elections: replica 1 holds a lease granted by 2. Replica 2 takes over and waits for it to expire. Replica 3 granted
    // no lease, so it must not join and take over in the meantime.
    public static void No_replica_joins_while_an_old_lease_may_hold()
    {
        var cluster = InSyncCluster(3);
        cluster.Pass(400_000, 1, 2); // replica 3 is isolated and removed
        Assert.Equal(2, cluster.Row.InSync.Length);
        cluster.Settle(1, 2);
        cluster.Elect(2);
        cluster.Pass(100_000, 2, 3); // replica 1 is isolated and reads under its lease
        Assert.Equal(AnswerKind.ReadAt, cluster.AnswerOf(cluster.Read(1))!.Value.Kind);
        Assert.DoesNotContain(cluster.Row.InSync, s => s.Id == cluster[3].Id);
    }

    // §5.2: replica 2 granted a lease to 1 and takes over. It removes replica 1, but still waits for the lease to expire.
    public static void A_successor_keeps_its_promise()
    {
        var cluster = InSyncCluster(2);
        cluster.Elect(2);
        WaitsForTheLease(cluster);
    }

    // The same, after a restart in which replica 2 forgot its grant.
    public static void A_promise_outlives_a_restart()
    {
        var cluster = InSyncCluster(2);
        cluster.Crash(2);
        cluster.Start(2);
        cluster.Settle(2);
        cluster.Elect(2);
        WaitsForTheLease(cluster);
    }

    private static void WaitsForTheLease(BackupCluster cluster)
    {
        cluster.Pass(200_000, 2);
        Assert.Equal([cluster[2].Incarnation], cluster.Row.InSync);
        Assert.True(cluster[1].Core.HoldsLeaseAt(cluster.Now));
        Assert.False(cluster[2].State.TermIsOpen);
        cluster.Pass(200_000, 2);
        Assert.True(cluster[2].State.TermIsOpen);
    }

    // Race 12: the reply of replica 2 to a heartbeat arrives 0.2 s late. The delay must not extend the lease.
    public static void A_late_answer_gives_no_longer_lease()
    {
        var cluster = InSyncCluster(2);
        cluster.SendHeartbeat(1);
        cluster.Deliver(f => f.To == 2);
        var late = cluster.Keep(f => f is { To: 1, Message: AppendReply });
        cluster.PassAlone(220_000, 1);
        cluster.Return(late);
        cluster.Deliver(f => f.To == 1);
        cluster.Elect(2);
        cluster.Pass(200_000, 2);
        Assert.True(cluster[2].State.TermIsOpen);
    }

    // Race 22: the network of replica 2 works, but its disk stalls.
    public static void A_backup_whose_disk_stalls_is_removed()
    {
        var cluster = InSyncCluster(2);
        long last = cluster.Write(1, 2);
        for (int i = 0; i < 120 && cluster[1].Delivered < last; i++)
            cluster.PassWithoutDisk(5_000, 2);
        Assert.Equal(last, cluster[1].Delivered);
        Assert.Equal([cluster[1].Incarnation], cluster.Row.InSync);
    }

    // Race 22 at the primary: nothing is committed without its own disk. It reports the stall, and another replica takes over.
    public static void A_primary_whose_disk_stalls_is_replaced()
    {
        var cluster = InSyncCluster(2);
        cluster.Write(1, 2);
        cluster.PassWithoutDisk(700_000, 1);
        var watch = new ViewWatch(cluster.Now, 250_000);
        foreach (var report in cluster.Reports.Values)
            watch.Receive(cluster.Now, report);
        var proposed = watch.Next(cluster.Now, cluster.Row);
        Assert.Equal(cluster[2].Incarnation, proposed?.Of);
        Assert.Null(cluster.Decide(proposed!).Refusal);
        cluster.PassWithoutDisk(1_500_000, 1);
        Assert.True(cluster[2].State.TermIsOpen);
        Assert.Null(watch.Next(cluster.Now, cluster.Row)); // the report of the former primary applied only to its own term
    }

    // §13: the root's leader may be the only member that a primary cannot reach, and a new leader has received no reports yet.
    public static void A_silent_primary_is_replaced_only_if_a_backup_confirms_it()
    {
        var replicas = Enumerable.Range(1, 2).Select(i => new ReplicaIncarnation(new ReplicaId((byte)i), (ulong)i, 1)).ToArray();
        var row = new View
        {
            Term = 1,
            Version = 4,
            Primary = replicas[0],
            InSync = replicas,
        };
        var watch = new ViewWatch(0, 100);
        watch.Receive(50, new ViewRequest(ViewRequestKind.Report, replicas[1]));
        Assert.Null(watch.Next(60, row)); // the root's leader is too new to have received all reports
        watch.Receive(190, new ViewRequest(ViewRequestKind.Report, replicas[1]) { Well = true });
        Assert.Null(watch.Next(200, row));
        watch.Receive(210, new ViewRequest(ViewRequestKind.Report, replicas[1]));
        Assert.Equal(replicas[1], watch.Next(220, row)!.Of);
        watch.Receive(230, new ViewRequest(ViewRequestKind.Report, replicas[0]) { Well = true });
        Assert.Null(watch.Next(240, row));
    }

    // Race 24: replica 2 loses its disk. The log of its new incarnation says nothing about the previous one.
    public static void A_new_incarnation_does_not_acknowledge_for_the_old_one()
    {
        var cluster = InSyncCluster(2, new PrimaryBackupOptions { IsDurable = false });
        cluster.Crash(2);
        cluster[2].Wipe(2);
        cluster.Start(2);
        cluster.Settle(2); // the new incarnation is registered, which replica 1 does not know yet
        cluster.Write(1, 2);
        cluster.Settle(false);
        Assert.True(cluster[1].Delivered < cluster[1].State.Log.Last);
        cluster.Settle();
        cluster.Pass(300_000);
        Assert.Equal(cluster[1].State.Log.Last, cluster[2].Delivered);
        Assert.Equal(2, cluster.Row.InSync.Length);
    }

    // Race 11: replica 1 asks both backups to confirm a read, but 2 has taken over. The reply of 3 alone is not enough.
    public static void One_answer_confirms_no_read()
    {
        var cluster = InSyncCluster(3);
        cluster.PassAlone(400_000, 1); // its lease has expired, but it was not removed
        cluster.Elect(2);
        cluster.Pass(700_000, 2);
        long written = cluster.Write(2, 2);
        cluster.Settle(2);
        Assert.Equal(written, cluster[2].Delivered);
        long read = cluster.Read(1);
        cluster.Pass(60_000, false, 1, 3);
        Assert.Null(cluster.AnswerOf(read));
    }

    // Race 5: replica 1 acknowledges without waiting for a backup, so it must stop when it is isolated.
    public static void Asynchronous_answers_need_the_lease()
    {
        var cluster = InSyncCluster(2, mode: ReplicationMode.Async);
        long at = cluster.Write(1, 2);
        cluster.SyncDisk(1);
        Assert.Equal(at, cluster[1].Delivered); // replica 2 does not have the entry yet
        cluster.PassAlone(400_000, 1);
        long late = cluster.Write(1, 3);
        cluster.SyncDisk(1);
        Assert.True(cluster[1].Delivered < late);
    }

    // §7: the entries that only the former primary had are lost and counted. That replica discards them and installs a snapshot.
    public static void Entries_that_only_the_primary_had_are_counted_as_lost()
    {
        var cluster = InSyncCluster(2, mode: ReplicationMode.Async);
        long shared = cluster[1].State.Log.Last;
        for (byte i = 0; i < 3; i++)
            cluster.Write(1, i);
        cluster.SyncDisk(1);
        Assert.Equal(shared + 3, cluster[1].Delivered);
        cluster.PassAlone(50_000, 1);
        cluster.TakeOver(2, 2);
        cluster.Write(2, 9);
        cluster.Settle();
        cluster.Pass(50_000);
        Assert.True(cluster[2].Core.StatusAt(default).WantsSnapshot);
        cluster.TakeSnapshot(2);
        cluster.Pass(300_000);
        Assert.Equal(3, cluster.Invariants.Lost);
        Assert.Equal(3, cluster[1].State.Lost);
        Assert.Equal(cluster[2].Digest, cluster[1].Digest);
        Assert.Equal(2, cluster.Row.InSync.Length);
    }

    // §7: replica 2 was behind 3 while it still reached the primary, and has since overtaken it.
    public static void The_replica_with_the_longest_log_takes_over()
    {
        var replicas = Enumerable.Range(1, 3).Select(i => new ReplicaIncarnation(new ReplicaId((byte)i), (ulong)i, 1)).ToArray();
        var row = new View
        {
            Term = 1,
            Version = 4,
            Primary = replicas[0],
            InSync = replicas,
            Mode = ReplicationMode.Async,
        };
        ViewRequest Report(int member, long last, bool reachesPrimary) =>
            new(ViewRequestKind.Report, replicas[member - 1])
            {
                Term = 1,
                LastTerm = 1,
                Last = last,
                Well = reachesPrimary,
            };
        var watch = new ViewWatch(0, 100);
        watch.Receive(900, Report(2, 10, reachesPrimary: true));
        watch.Receive(910, Report(3, 12, reachesPrimary: false));
        Assert.Null(watch.Next(920, row));
        watch.Receive(930, Report(2, 14, reachesPrimary: false));
        Assert.Equal(replicas[1], watch.Next(940, row)?.Of);
        watch.Receive(950, Report(2, 10, reachesPrimary: true)); // the wait for a replica that keeps reaching the primary is limited
        Assert.Null(watch.Next(960, row));
        watch.Receive(1_010, Report(2, 10, reachesPrimary: true));
        watch.Receive(1_010, Report(3, 12, reachesPrimary: false));
        Assert.Equal(replicas[2], watch.Next(1_030, row)?.Of);
    }

    // §7 (d): even asynchronous replication waits when the lag exceeds its limit.
    public static void The_window_of_loss_is_bounded()
    {
        var cluster = new BackupCluster(2, mode: ReplicationMode.Async, options: new PrimaryBackupOptions { AsyncMaxLag = 2 });
        cluster.Pass(50_000);
        long shared = cluster[1].State.Log.Last;
        for (byte i = 0; i < 5; i++)
            cluster.Write(1, i);
        cluster.SyncDisk(1);
        Assert.Equal(shared + 2, cluster[1].Delivered);
        cluster.Settle();
        Assert.Equal(shared + 5, cluster[1].Delivered);
    }

    // §6.4: only replica 1 has all entries, and it does not return. No replica takes over until an operator names replica 2.
    public static void Only_an_operator_can_accept_the_loss_of_committed_entries()
    {
        var cluster = InSyncCluster(2);
        cluster.Pass(400_000, 1); // replica 2 is isolated and removed
        long last = cluster.Write(1, 2);
        cluster.Settle(1);
        Assert.Equal(last, cluster[1].Delivered);
        cluster.Crash(1);
        Assert.NotNull(cluster.Elect(2).Refusal);
        cluster.Pass(500_000, 2);
        Assert.False(cluster[2].State.IsPrimary);
        Assert.NotNull(cluster.Decide(cluster.Named(ViewRequestKind.AcceptLoss, 2)).Refusal);
        var vacate = new ViewRequest(ViewRequestKind.Elect)
        {
            Term = cluster.Row.Term,
            Version = cluster.Row.Version,
            Silent = cluster.Row.InSync,
        };
        Assert.Null(cluster.Decide(vacate).Refusal);
        Assert.Null(cluster.Decide(cluster.Named(ViewRequestKind.AcceptLoss, 2)).Refusal);
        cluster.Pass(700_000, 2);
        Assert.True(cluster[2].State.TermIsOpen);
        Assert.Equal(1, cluster.Row.Losses);
        cluster.TakeSnapshot(2);
        cluster.Start(1);
        cluster.Pass(1_000_000);
        Assert.Equal(cluster[2].Digest, cluster[1].Digest);
        Assert.Equal(2, cluster.Row.InSync.Length);
    }

    // §8: no accepted write is refused, and the successor does not wait for a lease.
    public static void A_handover_waits_for_no_lease()
    {
        var cluster = InSyncCluster(3);
        cluster.Write(1, 2);
        long asked = cluster.HandOver(1, 2);
        Assert.Equal(0, cluster[1].Core.StatusAt(default).MayPropose);
        cluster.Settle();
        Assert.True(cluster[2].State.TermIsOpen);
        Assert.Equal(AnswerKind.Done, cluster.AnswerOf(asked)!.Value.Kind);
        Assert.Equal(3, cluster.Row.InSync.Length);
        Assert.Equal(cluster[2].State.Log.Last, cluster[2].Delivered);
    }

    // Once the primary has requested a successor, it answers no reads, even before the root responds.
    public static void A_resigning_primary_has_no_lease()
    {
        var cluster = InSyncCluster(2);
        cluster.HandOver(1, 2);
        Assert.Contains(cluster.Requests, q => q.Request.Kind == ViewRequestKind.Resign);
        Assert.Equal(AnswerKind.Busy, cluster.AnswerOf(cluster.Read(1))!.Value.Kind);
        cluster.Answer(2);
        cluster.Settle(false, 2);
        Assert.False(cluster[2].State.TermIsOpen); // replica 1 is in sync, so it must also hold the opening entry
        cluster.Settle();
        Assert.True(cluster[2].State.TermIsOpen);
    }

    // §8: a dismissed replica does nothing, and the others do not wait for it.
    public static void A_dismissed_replica_does_not_participate()
    {
        var cluster = InSyncCluster(3);
        Assert.Null(cluster.Decide(cluster.Named(ViewRequestKind.Dismiss, 3)).Refusal);
        cluster.Settle();
        Assert.Equal(ReplicaRole.Unregistered, cluster[3].State.Role);
        long last = cluster.Write(1, 2);
        cluster.Settle(1, 2);
        Assert.Equal(last, cluster[1].Delivered);
        Assert.Equal(AnswerKind.Busy, cluster.AnswerOf(cluster.Read(3))!.Value.Kind);
    }

    // §6.1: the entries that replica 2 lacks have been compacted.
    public static void A_replica_behind_the_start_of_the_log_gets_a_snapshot()
    {
        var cluster = InSyncCluster(2, new PrimaryBackupOptions { TrailingBytes = 0 });
        cluster.Pass(400_000, 1);
        for (byte i = 0; i < 5; i++)
            cluster.Write(1, i);
        cluster.Settle(1);
        cluster.TakeSnapshot(1);
        cluster.Settle(1);
        Assert.True(cluster[1].State.Log.BeginIndex > cluster[2].State.Log.Last);
        cluster.Pass(300_000);
        Assert.Equal(cluster[1].Digest, cluster[2].Digest);
        Assert.Equal(2, cluster.Row.InSync.Length);
    }

    private static BackupCluster InSyncCluster(int members, PrimaryBackupOptions options)
    {
        var cluster = new BackupCluster(members, options: options);
        cluster.Write(1, 1);
        cluster.Pass(100_000);
        return cluster;
    }
}
