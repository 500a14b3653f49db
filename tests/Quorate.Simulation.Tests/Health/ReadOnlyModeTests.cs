using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;
using Quorate.Simulation.Served;
using Quorate.Simulation.Tests.History;
using Quorate.ZooKeeper;

namespace Quorate.Simulation.Tests.Health;

/// <summary>Tests when a member is in read-only mode, and what it then serves (zookeeper.md §2.9).</summary>
public class ReadOnlyModeTests
{
    private const long DelayMicros = 2_000_000;

    [
        Theory,
        InlineData("raft"),
        InlineData("zab"),
        InlineData("multi-paxos"),
        InlineData("totem"),
        InlineData("pbft"),
        Trait("Tier", "Slow")
    ]
    public void The_mode_lasts_from_the_loss_of_the_quorum_until_its_return(string protocol)
    {
        var cluster = Start(protocol);
        int leader = cluster.Leader.Number;
        int[] others = [.. cluster.Members.Select(static m => m.Number).Where(id => id != leader)];
        var survivor = cluster[others[0]];
        cluster.Kill(leader);
        AssertNever(cluster, survivor);
        cluster.Kill(others[1]);
        cluster.Until(() => IsReadOnly(survivor), "the mode begins");
        Assert.False(MaintenanceSimulation.IsReady(survivor));
        long applied = survivor.AppliedIndex;

        cluster.Kill(others[0]);
        cluster.Start(others[0]);
        cluster.Keep(() => !IsReadOnly(survivor) || survivor.AppliedIndex == applied, "NoRollback", 3 * DelayMicros);
        Assert.True(IsReadOnly(survivor) || protocol is not ("raft" or "zab"));

        cluster.StartReady(leader, others[1]);
        cluster.Write(at: others[0]);
        Assert.False(IsReadOnly(survivor));
    }

    [Theory, InlineData("raft"), InlineData("zab")]
    public void A_learner_serves_and_a_removed_member_does_not(string protocol)
    {
        var cluster = Start(protocol);
        int leader = cluster.Leader.Number;
        int id = leader % 3 + 1;
        cluster.Change(MembershipChange.Remove, id, leader);
        AssertNever(cluster, cluster[id]);
        cluster.Change(MembershipChange.Add, id, leader);
        cluster.Until(() => cluster[id].Member.Serving, "the learner serves");
        Assert.Equal(Role.Learner, cluster[id].Member.Status.Role);
        cluster.Kill(leader);
        cluster.Until(() => IsReadOnly(cluster[id]), "the mode begins");
        cluster.Kill(id);
        cluster.Start(id);
        cluster.Until(() => IsReadOnly(cluster[id]), "the mode begins again");
    }

    [Fact]
    public void A_restarted_member_begins_the_mode_promptly_in_every_phase_of_a_zab_election()
    {
        var cluster = Start("zab");
        cluster.Kill();
        for (long delay = DelayMicros; delay < DelayMicros + 1_000_000; delay += 70_000)
        {
            cluster[1].ReadOnlyAfterMicros = delay;
            cluster.Start(1);
            cluster.Until(() => IsReadOnly(cluster[1]), "the mode begins", delay + 1_000_000);
            cluster.Kill(1);
        }
    }

    [Theory, InlineData(true), InlineData(false)]
    public void An_empty_directory_or_an_older_copy_serves_nothing(bool isEmpty)
    {
        var cluster = Start("raft");
        var disk = isEmpty ? new SimDisk(7) : cluster[1].Disk.Copy(7);
        cluster.Write();
        cluster.Run(DelayMicros);
        cluster.Kill(3);
        cluster.RestartOn([disk], 1);
        AssertNever(cluster, cluster[1]);
        Assert.True(IsReadOnly(cluster[2]));
    }

    [Theory, InlineData("raft", true), InlineData("zab", true), InlineData("raft", false)]
    public void A_member_whose_log_or_history_is_incomplete_never_falls_back_to_its_snapshot(string protocol, bool hasHistory)
    {
        var cluster = Start(protocol);
        int leader = cluster.Leader.Number;
        var member = cluster[leader % 3 + 1];
        member.Member.Host!.AskSnapshot(static _ => { });
        cluster.Write();
        member.Disk.Stall(DiskQueue.Journal, cluster.Schedule.NowMicros + DelayMicros);
        cluster.Write(minWrites: 1, valueBytes: 10, at: leader);
        cluster.Kill();
        foreach (string path in member.Disk.Paths.Where(p => !hasHistory && p.Contains("/history", StringComparison.Ordinal)).ToArray())
            member.Disk.Delete(path);

        for (int start = 0; start < 2; start++)
        {
            cluster.Start(member.Number);
            AssertNever(cluster, member);
            Assert.NotEmpty(member.Member.ReadOnly!.Warnings);
            member.Kill();
        }
    }

    [Fact]
    public void Members_with_conflicting_histories_serve_nothing()
    {
        var fork = new ForkedCluster("raft");
        Enable(fork.Members);
        fork.Copy(restarts: true);
        fork.WriteFirstHistory();
        fork.WriteSecondHistory();
        fork.First.Start();
        fork.RunWithoutFirst();
        Assert.DoesNotContain(fork.Members, IsReadOnly);
    }

    [Theory, InlineData("raft"), InlineData("zab"), InlineData("multi-paxos"), InlineData("totem"), Trait("Tier", "Slow")]
    public void Under_crashes_only_committed_data_is_served_and_replicated_sessions_get_no_answer(string protocol)
    {
        var cluster = new Groups.GroupCluster(3) { Protocol = protocol };
        cluster.Start();
        Enable(cluster.Members);
        var random = new Prng(1);
        int probes = 0;
        for (int step = 0; step < 30; step++)
        {
            // The cluster compares each applied entry with what any member ever applies at that index.
            var writer = cluster.NewWriter(0);
            writer.Concurrency = 1;
            cluster.Run(20_000 + random.Below(20_000));
            var member = cluster.Members[(int)random.Below(3)];
            if (member.Alive)
                member.Kill();
            else
                member.Start();
            cluster.Isolate(writer);
            cluster.Run(random.Below(3 * DelayMicros));
            probes += cluster.Members.Where(static m => m.Alive && !m.Member.Serving).Count(Probe);
        }
        Assert.NotEqual(0, probes);
    }

    /// <summary>Checks the handshakes of a member without a quorum, and returns whether it is in read-only mode.</summary>
    private static bool Probe(SimMember member)
    {
        foreach (long session in member.Member.Sessions.Table.Sessions.Select(static s => s.Id).Append(SessionTable.IdOf(1, 999_999)))
            Assert.False(Answers(member, session, 0) || Answers(member, session, long.MaxValue));
        Assert.Equal(IsReadOnly(member), Answers(member, 0, 0));
        return IsReadOnly(member);
    }

    private static bool Answers(SimMember member, long session, long seen)
    {
        var w = new ByteWriter();
        int frame = w.BeginFrame();
        w.JuteInt(0);
        w.JuteLong(seen);
        w.JuteInt(10_000);
        w.JuteLong(session);
        w.JuteBuffer(new byte[16]);
        w.JuteBool(true);
        w.EndFrame(frame);
        var connection = new ProbeConnection { RemoteAddress = "127.0.0.1:1" };
        member.Member.FindPartition(0)!.Frontend.Accept(connection)!.OnBytes(connection, w.Written);
        return connection.Output.Length > 0;
    }

    private static bool IsReadOnly(SimMember member) => member.Alive && member.Member.ReadOnly is { IsActive: true };

    private static void AssertNever(OperatedCluster cluster, SimMember member) =>
        cluster.Keep(() => !IsReadOnly(member), "NotReadOnly", 3 * DelayMicros);

    private static void Enable(IEnumerable<SimMember> members)
    {
        foreach (var member in members)
            member.ReadOnlyAfterMicros = DelayMicros;
    }

    private static OperatedCluster Start(string protocol)
    {
        var cluster = new OperatedCluster(protocol == "pbft" ? 4 : 3, protocol) { SnapshotBytes = 1 << 20 }; // a restart needs the log
        Enable(cluster.Members);
        cluster.StartReady();
        cluster.Write();
        return cluster;
    }

    private sealed class ProbeConnection : Connection
    {
        public override bool Reading { get; set; } = true;

        public override void Flush() { }

        public override void Again() { }

        public override void Close() { }

        public override void Abort() { }
    }
}
