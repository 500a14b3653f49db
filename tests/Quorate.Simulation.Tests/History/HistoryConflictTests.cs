using Quorate.Runtime.Health;
using Quorate.Runtime.History;
using Quorate.Simulation.Served;
using Quorate.Simulation.Tests.Groups;
using Quorate.Simulation.Tests.Health;
using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.History;

/// <summary>Tests the invariants of history.md §1 on logs with two histories, and after the losses that are no conflict.</summary>
[Trait("Tier", "Slow")]
public class HistoryConflictTests
{
    [Theory, InlineData("raft"), InlineData("zab"), InlineData("multi-paxos"), InlineData("totem")]
    public void Members_that_cannot_tell_which_history_is_right_all_stop_and_keep_their_data(string protocol)
    {
        var fork = new ForkedCluster(protocol);
        fork.Copy(restarts: true);
        var stored = fork.WriteFirstHistory();
        fork.WriteSecondHistory();
        ulong copy = fork.Copied[0].Directory;

        fork.First.Start();
        fork.RunWithoutFirst();
        AssertAllStopped(fork, fork.Members);
        Assert.All(fork.Members, member => Assert.True(fork.HasLogged(member, "quorate recover --data DIR")));
        Assert.Equal(stored, fork.StoredAt(fork.First));

        // The other two are a quorum again, and know of the conflict only from their directories.
        foreach (var member in fork.Members)
            member.Kill();
        fork.StartOthers();
        fork.RunWithoutFirst();
        AssertAllStopped(fork, fork.Members.Skip(1));
        Assert.Equal(copy, fork.Copied[0].Directory);
    }

    [Fact]
    public void No_replica_of_an_undecided_partition_is_safe_to_stop()
    {
        var fork = new ForkedCluster("raft", GroupRow.Disk);
        fork.Copy(restarts: true, idleMicros: 25_000_000);
        fork.WriteFirstHistory();
        fork.WriteSecondHistory();

        fork.First.Start();
        fork.RunWithoutFirst();

        var health = fork.Last.Member.Health.Survey.Of(fork.Cluster.Group!, fork.Cluster.Group!.Partitions[0]);
        Assert.Equal((ReplicaCondition.Conflicting, true), (health.ConditionOf(new(3)), health.Needs(new(3))));
    }

    [Fact]
    public void An_empty_member_names_the_conflict_that_has_stopped_its_peers()
    {
        var fork = new ForkedCluster("raft");
        fork.Copy(restarts: true);
        fork.WriteFirstHistory();
        fork.WriteSecondHistory();
        fork.First.Start();
        fork.RunWithoutFirst();

        fork.Last.Kill();
        fork.Last.Disk = new SimDisk(11);
        fork.Last.Start();
        fork.RunWithoutFirst();
        Assert.StartsWith("history conflict: members 1, 2 stopped", Assert.Single(fork.Last.Member.History.DescribeWithPeers()));
    }

    [Theory, InlineData("raft", null), InlineData("multi-paxos", null), InlineData("totem", null), InlineData("pbft", null)]
    [InlineData("zab", GroupRow.Mapped), InlineData(GroupRow.PrimaryBackup, GroupRow.Disk)]
    [FullData("raft", GroupRow.Disk), FullData("multi-paxos", GroupRow.Disk)]
    public void An_outvoted_replica_stops_until_its_directory_is_replaced(string protocol, string? storage)
    {
        var fork = new ForkedCluster(protocol, storage);
        fork.Copy(restarts: false);
        var stored = fork.WriteFirstHistory();
        fork.WriteSecondHistory(writes: 8);

        fork.First.Start();
        fork.RunWithoutFirst();
        AssertOutvoted(fork, stored);
        Assert.True(fork.HasLogged(fork.First, protocol == "pbft" ? "replace member 1" : "stop member 1, move its data directory away"));
        Assert.Equal(protocol == GroupRow.PrimaryBackup ? 1 : 0, ClusterHealth.Of(fork.Last.Member).MayFail);
        if (storage is not null)
            Assert.True(fork.Last.Member.Health.Survey.ReportOf(new ReplicaId(1))!.Find(fork.Writer.Partition)!.Value.IsStopped);
        if (protocol == "pbft")
            return; // a new key is needed

        fork.First.Kill();
        fork.First.Disk = new SimDisk(11);
        fork.First.Start();
        fork.Cluster.Until(() => fork.Members.All(m => fork.Serves(m) && m.Member.History.ConflictCount == 0), "the conflict has ended");
    }

    [Theory, InlineData("raft", null), InlineData("totem", null), InlineData(GroupRow.PrimaryBackup, GroupRow.Disk)]
    [FullData("zab", GroupRow.Disk), FullData("multi-paxos", GroupRow.Mapped)]
    public void No_snapshot_replaces_a_conflicting_history(string protocol, string? storage)
    {
        var fork = new ForkedCluster(protocol, storage);
        fork.Copy(restarts: false);
        var stored = fork.WriteFirstHistory();
        fork.WriteSecondHistory(writes: 100, valueBytes: 4_000);
        Assert.All(fork.Members.Skip(1), member => Assert.True(fork.StoredAt(member).Snapshot > stored.Last));
        foreach (var member in fork.Members.Skip(1))
            member.Kill();
        foreach (var member in fork.Members.Skip(1))
            ForgetHistory(member);
        fork.WriteSecondHistory(writes: 1);

        fork.First.Start();
        fork.RunWithoutFirst();
        AssertOutvoted(fork, stored);
    }

    /// <summary>The first write after a pause is saved at once, and later ones within two intervals.</summary>
    [Theory, InlineData("raft", 1, 20_000), InlineData("multi-paxos", 10, 250_000)]
    public void A_member_that_is_killed_right_after_a_write_remembers_it(string protocol, int writes, int idleMicros)
    {
        var fork = new ForkedCluster(protocol, takesSnapshots: false);
        fork.Copy(restarts: false);
        fork.Cluster.Run(300_000);
        var stored = fork.WriteFirstHistory(writes, idleMicros);
        fork.WriteSecondHistory();

        fork.First.Start();
        fork.RunWithoutFirst();
        AssertOutvoted(fork, stored);
    }

    [Theory, InlineData("/history"), InlineData("/history.recent")]
    public void A_conflict_survives_damage_to_one_copy_of_the_history_file(string name)
    {
        var fork = new ForkedCluster("raft");
        fork.Copy(restarts: false);
        fork.WriteFirstHistory();
        fork.WriteSecondHistory();
        fork.First.Start();
        fork.RunWithoutFirst();
        foreach (var member in fork.Members)
            member.Kill();
        fork.First.Disk.FlipBit(fork.First.Disk.Paths.Single(path => path.EndsWith(name, StringComparison.Ordinal)), 30);

        fork.First.Start();
        fork.Cluster.Run(1_000_000);
        Assert.Equal(HistoryVerdict.Undecided, fork.VerdictAt(fork.First));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_recovery_takes_the_newer_copies_of_another_member_unless_their_histories_conflict(bool conflicts)
    {
        var fork = new ForkedCluster("raft", GroupRow.Disk);
        fork.Copy(restarts: false);
        fork.WriteFirstHistory();
        if (conflicts)
            fork.WriteSecondHistory();
        fork.Cluster.Run(300_000);
        foreach (var member in fork.Members.Where(static m => m.Alive))
            member.Kill();
        using var first = new OfflineRecovery(fork.Cluster, fork.First, fork.Writer.Partition);
        using var last = new OfflineRecovery(fork.Cluster, fork.Last, fork.Writer.Partition);
        var (older, newer) = conflicts ? (first.Survivor, last.Survivor) : (last.Survivor, first.Survivor);

        Assert.Equal(!conflicts, older.Merge(newer));

        Assert.Equal(1, older.Groups!.All.Single().Copy!.Owner.Id.Value);
        Assert.Equal(first.Survivor.Position, older.Position);
    }

    [Fact]
    public void A_recovery_does_not_prefer_a_multi_paxos_member_that_was_catching_up_under_a_later_ballot()
    {
        var cluster = new OperatedCluster(3, "multi-paxos") { SnapshotBytes = 64 << 20 };
        cluster.StartReady();
        var leader = cluster.Leader;
        var behind = cluster.Members.First(m => m != leader);
        behind.Kill();
        cluster.Write(minWrites: 120, valueBytes: 10_000);
        int[] others = [.. cluster.Members.Where(m => m != behind).Select(static m => m.Number)];
        cluster.Kill(others);
        var earlier = cluster.AddTwin(leader.Number, leader.Disk.Copy(7));
        cluster.StartReady(others);
        cluster.Fabric.Throttle(behind.Network.Number, isInbound: true, bytesPerSecond: 1_000_000, others: int.MaxValue);
        behind.Start();
        cluster.Until(() => behind.AppliedIndex > 20, "the member has received the first entries");
        cluster.Run(20_000);
        cluster.Kill();
        using var complete = OperatedCluster.ReadSurvivor(earlier);
        using var partial = OperatedCluster.ReadSurvivor(behind);
        long position = complete.Position;
        Assert.True(partial.Position < position && partial.Sessions.AppliedTerm > complete.Sessions.AppliedTerm);

        Assert.True(complete.Merge(partial));

        Assert.Equal(position, complete.Position);
    }

    [Fact]
    public void A_stopped_replica_keeps_its_data_when_the_catalog_moves_it_away()
    {
        var fork = new ForkedCluster("raft", GroupRow.Disk);
        fork.Copy(restarts: false, idleMicros: 25_000_000);
        var stored = fork.WriteFirstHistory();
        fork.WriteSecondHistory();
        fork.First.Start();
        fork.Cluster.Until(() => fork.VerdictAt(fork.First) == HistoryVerdict.Outvoted, "member 1 is outvoted");
        fork.Cluster.Until(() => fork.First.Member.Serving, "member 1 follows the catalog");

        fork.Cluster.Add();
        var id = new ReplicaId(1);
        fork.Cluster.Until(
            () =>
            {
                fork.Members.FirstOrDefault(static m => m.Member.Sessions.Leading)?.Member.Groups!.Drains.DrainForRemoval(id);
                return !fork.Cluster.Group!.Partitions[0].Names(id);
            },
            "the replica has moved",
            stepMicros: 200_000
        );
        fork.RunWithoutFirst();
        Assert.NotNull(fork.ReplicaAt(fork.First));
        Assert.Equal(stored, fork.StoredAt(fork.First));
    }

    /// <summary>The leader's entries precede its report, as if the histories had separated after the members compared them.</summary>
    [Theory, InlineData("raft"), InlineData("zab"), InlineData("multi-paxos")]
    public void A_restarted_replica_refuses_to_replace_the_entries_that_it_has_applied(string protocol)
    {
        var fork = new ForkedCluster(protocol, takesSnapshots: false);
        fork.Copy(restarts: false);
        var stored = fork.WriteFirstHistory();
        bool hearsReports = true;
        foreach (var member in fork.Members)
            member.FrameFilter = (_, kind, body) => kind == FrameKind.History && !hearsReports ? ToNoPartition(body) : null;
        fork.WriteSecondHistory(writes: 5);

        hearsReports = false;
        fork.First.Start();
        fork.Cluster.Until(() => fork.VerdictAt(fork.First) != HistoryVerdict.None || fork.Serves(fork.First), "member 1 has a leader");
        Assert.Equal(stored, fork.StoredAt(fork.First));
        hearsReports = true;
        foreach (var member in fork.Members.Skip(1))
            fork.Cluster.Fabric.Cut(member.Network.Number, fork.First.Network.Number);
        fork.RunWithoutFirst();
        AssertOutvoted(fork, stored);
    }

    /// <summary>
    /// Both histories use the same term, so Raft takes one log for a prefix of the other. The leader's later entries end sessions that the
    /// other state does not have.
    /// </summary>
    [Fact]
    public void A_replica_that_remembers_nothing_stops_before_it_applies_entries_of_the_other_history()
    {
        var fork = new ForkedCluster("raft");
        fork.Copy(restarts: true);
        var stored = fork.WriteFirstHistory();
        fork.WriteSecondHistory();
        fork.Writer.Close();
        fork.Cluster.Run(500_000);
        Assert.Equal(stored.Term, fork.StoredAt(fork.Last).Term);

        // The copy is recognized at once, but the conflict appears only when member 1 has a leader.
        ForgetHistory(fork.First);
        fork.Cluster.Fabric.Block(fork.First.Network.Number, fork.Last.Network.Number);
        fork.First.Start();
        fork.Cluster.Run(2_000_000);
        fork.Cluster.Fabric.Heal();
        fork.RunWithoutFirst();
        AssertAllStopped(fork, fork.Members);
        Assert.InRange(fork.First.AppliedIndex, 1, stored.Last);
    }

    [Fact]
    public void A_member_that_is_down_confirms_no_history()
    {
        var fork = new ForkedCluster("raft");
        fork.Copy(restarts: true);
        fork.WriteFirstHistory();
        fork.WriteSecondHistory(writes: 8);
        fork.Cluster.Run(2_000_000);
        fork.Copied[0].Kill();

        fork.First.Start();

        fork.RunWithoutFirst();
        Assert.All([fork.First, fork.Last], member => Assert.Equal(HistoryVerdict.Undecided, fork.VerdictAt(member)));
    }

    [Fact]
    public void A_lying_member_stops_no_pbft_replica()
    {
        var fork = new ForkedCluster("pbft");
        fork.Cluster.AllowConflicts();
        string faulty = fork.Last.PeerAddress.Split(':')[0] + ":";
        fork.First.Kill();
        fork.First.FrameFilter = (from, kind, body) => kind == FrameKind.History && from.StartsWith(faulty) ? Falsify(body) : null;
        fork.Members[1].Kill(); // no quorum can confirm member 1 without member 4
        fork.First.Start();
        fork.Write(20);
        fork.Cluster.Run(ForkedCluster.DetectionMicros);
        Assert.True(fork.Serves(fork.First));

        fork.Members[1].Start();
        fork.Cluster.Until(() => fork.HasLogged(fork.First, "replace member 4"), "member 1 names member 4");
        fork.Write(5);
        Assert.All(fork.Members, member => Assert.True(fork.Serves(member)));
    }

    [Fact]
    public void A_pbft_member_that_reports_an_accepted_loss_hides_no_conflict()
    {
        var fork = new ForkedCluster("pbft");
        fork.Copy(restarts: false);
        var stored = fork.WriteFirstHistory();
        fork.WriteSecondHistory(writes: 8);

        fork.First.Start();
        var report = new HistoryReport(fork.Last.Directory, ReportTraits.None, AcceptedLosses: 1, 0, new LogHistory(0, 0));
        fork.ReplicaAt(fork.First)!.History!.OnReport(new ReplicaId(4), report);
        Assert.Equal(0UL, fork.ReplicaAt(fork.First)!.Host!.History.AcceptedLosses);
        fork.RunWithoutFirst();
        AssertOutvoted(fork, stored);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Writes_that_an_asynchronous_failover_loses_are_no_conflict(bool restarts)
    {
        var fork = new ForkedCluster(GroupRow.PrimaryBackup, GroupRow.Disk, isAsynchronous: true);
        var primary = fork.Members.Single(m => fork.ReplicaAt(m)!.Status.Role == Role.Leader);
        var others = fork.Members.Where(m => m != primary).ToList();
        var local = fork.Cluster.NewWriter(fork.Writer.Partition, primary);
        local.Concurrency = 1;
        fork.Cluster.Until(() => local.Written > 5, "a client writes at the primary");
        fork.Cluster.AllowConflicts();
        others.ForEach(other => fork.Cluster.Fabric.Block(primary.Network.Number, other.Network.Number));
        fork.Cluster.Run(1_500_000);
        local.Concurrency = 0;
        fork.Cluster.Isolate(local);
        if (restarts)
            primary.Kill();
        fork.Write(50);

        fork.Cluster.Fabric.Heal();
        if (restarts)
            primary.Start();
        fork.Cluster.Until(
            () =>
            {
                Assert.All(fork.Members, member => Assert.Equal(0, member.Member.History.ConflictCount));
                return fork.Members.All(fork.Serves);
            },
            "the former primary serves"
        );
        Assert.DoesNotContain(fork.Cluster.LogLines, line => line.Contains("history conflict"));
    }

    /// <summary>Member 3 has reported entries that member 1 never received, and whose last copy at member 2 is damaged.</summary>
    [Fact]
    public void The_last_report_of_a_lost_member_is_no_conflict_after_an_accepted_loss()
    {
        var fork = new ForkedCluster("raft");
        ulong directory = fork.Last.Directory;
        fork.Last.Kill();
        fork.Members[1].Kill();
        fork.Cluster.Run(2_000_000);
        var replica = fork.ReplicaAt(fork.First)!;
        var r = new ByteReader(replica.Host!.History.Encode());
        var longer = LogHistory.Read(ref r)!;
        for (int i = 0; i < 100; i++)
            longer.Add(longer.Term, EntryKind.Command, 42);
        replica.History!.OnReport(new ReplicaId(3), new HistoryReport(directory, ReportTraits.HasLandmarks, 0, 0, longer));

        replica.Host.History.RaiseAcceptedLosses(1);
        fork.Members[1].Start();
        fork.Write(5);
        Assert.Equal(HistoryVerdict.None, fork.VerdictAt(fork.First));
    }

    [Fact]
    public void Entries_that_multi_paxos_decides_again_under_a_later_ballot_are_no_conflict()
    {
        var fork = new ForkedCluster("multi-paxos");
        for (int round = 0; round < 6; round++)
        {
            (fork.Writer.PauseMicros, fork.Writer.Concurrency) = (0, 4);
            fork.Cluster.Run(20_000);
            var leader = fork.Members.Single(static m => m.Member.Sessions.Leading);
            leader.PausedUntil = fork.Cluster.Schedule.NowMicros + 600_000;
            fork.Writer.Concurrency = 0;
            fork.Cluster.Run(2_000_000);
        }
        Assert.All(fork.Members, member => Assert.True(fork.Serves(member)));
    }

    [Fact]
    public void An_idle_cluster_sends_no_reports_and_does_not_write_its_history()
    {
        var fork = new ForkedCluster("raft", GroupRow.Disk);
        int reports = 0;
        fork.Last.Kill();
        fork.Last.FrameFilter = (_, kind, _) =>
        {
            reports += kind == FrameKind.History ? 1 : 0;
            return null;
        };
        fork.Last.Start();
        for (long before = -1; before != Applied(); fork.Cluster.Run(20_000_000))
            before = Applied();
        Assert.NotEqual(0, reports);
        reports = 0;
        ForgetHistory(fork.Last);
        fork.Cluster.Run(5_000_000);
        Assert.Equal(0, reports);
        Assert.DoesNotContain(fork.Last.Disk.Paths, IsHistory);

        long Applied() => fork.Last.AppliedIndex + fork.ReplicaAt(fork.Last)!.Sessions.AppliedIndex;
    }

    private static void AssertAllStopped(ForkedCluster fork, IEnumerable<SimMember> members) =>
        Assert.All(members, member => Assert.Equal((HistoryVerdict.Undecided, false), (fork.VerdictAt(member), fork.Serves(member))));

    private static void AssertOutvoted(ForkedCluster fork, (long, ulong, long) stored)
    {
        Assert.Equal(HistoryVerdict.Outvoted, fork.VerdictAt(fork.First));
        Assert.Equal(stored, fork.StoredAt(fork.First));
        Assert.All(fork.Members.Skip(1), m => Assert.Equal((HistoryVerdict.Prevails, true), (fork.VerdictAt(m), fork.Serves(m))));
        fork.Write(1);
    }

    private static bool IsHistory(string path) => path.Contains("/history", StringComparison.Ordinal);

    /// <summary>Leaves a stopped member with the directory of an earlier release.</summary>
    private static void ForgetHistory(SimMember member) => member.Disk.Paths.Where(IsHistory).ToList().ForEach(member.Disk.Delete);

    private static byte[] ToNoPartition(ReadOnlySpan<byte> body) => [0xFF, 0xFF, 0, 0, .. body[sizeof(int)..]];

    /// <summary>Replaces a report by one of another history, which claims a conflict and a quorum.</summary>
    private static byte[] Falsify(ReadOnlySpan<byte> body)
    {
        var r = new ByteReader(body[sizeof(int)..]);
        var report = HistoryReport.Read(ref r)!;
        var forged = new LogHistory(0, 0);
        while (forged.Index < report.History.Index)
            forged.Add(1, EntryKind.Command, 42);
        var w = new ByteWriter();
        w.Int32(0);
        (report with { History = forged, ConflictAt = 1, Traits = report.Traits | ReportTraits.HasQuorum }).Write(w);
        return w.Written.ToArray();
    }
}
