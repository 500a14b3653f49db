using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>How the others share what a member led, and in which order it catches up when it is back (partitions.md §5, §6).</summary>
public class SharingTests
{
    private const long AllOfIt = 64 * 1024 * 1024;
    private const int Writes = 400;

    /// <summary>ZAB's election goes by ids, which all members must agree on: there the winner hands over.</summary>
    [Theory]
    [InlineData("raft", true), InlineData("multi-paxos", true), InlineData(GroupRow.PrimaryBackup, true), InlineData("zab", false)]
    public void The_others_share_what_a_killed_member_led(string protocol, bool atOnce)
    {
        var world = new NeighborWorld(3);
        world.Form(6, protocol);
        foreach (var client in world.Clients)
            client.AtOnce = 0;
        world.Until(() => world.Members.All(static m => Leads(m) == 2), "all lead alike");
        var (killed, others) = (world.Members[0], world.Members.Skip(1).ToList());
        killed.Kill();
        world.Until(() => others.Sum(Leads) == 6, "all partitions have leaders");
        if (!atOnce)
            world.Until(() => others.TrueForAll(static m => Leads(m) == 3), "they have shared them");
        Assert.Equal([3, 3], others.Select(Leads));
        int changes = world.Notes.Count(IsNewLeader);
        world.Run(5_000_000);
        Assert.Equal(changes, world.Notes.Count(IsNewLeader));
        static bool IsNewLeader(string note) => note.Contains("leading: term", StringComparison.Ordinal);
    }

    /// <summary>Three partitions have as much for the same link, and only the last of them has a client.</summary>
    [Fact]
    public void Entries_go_first_where_clients_wait()
    {
        var world = new NeighborWorld(3)
        {
            SnapshotBytes = AllOfIt,
            TrailingBytes = AllOfIt,
            RecentBytes = AllOfIt,
        };
        var (away, leader, partitions) = LeaveBehind(world, Writes);
        var (idle, used) = (partitions[..^1], partitions[^1]);
        foreach (int p in idle)
            world.ClientOf(p).Close();
        world.Run(200_000);
        away.Start();
        // Idle partitions skip every other heartbeat. The pause lets the member answer the first heartbeats of all three together.
        world.Until(
            () => away.Member.Groups!.All.All(static p => p.Host!.Begun) && away.Member.Mesh.IsUp(leader.Member.Options.Self),
            "it is linked",
            stepMicros: 100
        );
        away.PausedUntil = world.Schedule.NowMicros + 100_000;
        long before = idle.Sum(p => Received(away, p));
        world.Until(() => Received(away, used) >= Applied(leader, used), "it has caught up there", stepMicros: 100);
        Assert.InRange(idle.Sum(p => Received(away, p)) - before, Writes / 10, Writes); // a fifth is theirs
        world.Until(() => partitions.All(p => Applied(away, p) >= Applied(leader, p)), "it has caught up everywhere");
    }

    /// <summary>The first snapshot that is asked for goes at once. Of the two that wait, the one with a client is the next.</summary>
    [Fact]
    public void Snapshots_go_first_where_clients_wait()
    {
        for (int used = 0; used < 3; used++)
        {
            var world = new NeighborWorld(3);
            var (away, leader, partitions) = LeaveBehind(world, writes: 30);
            leader.Disk.Stall(DiskQueue.Reads, world.Schedule.NowMicros + 1_500_000); // the first body gets no further
            away.Start();
            world.Until(() => Sent(world, leader, away).Count == 1, "the first one is under way");
            world.Run(200_000);
            foreach (int idle in partitions.Where((_, i) => i != used))
                world.ClientOf(idle).Close();
            world.Until(() => Sent(world, leader, away).Count == 3, "all are sent");
            Assert.DoesNotContain($"partition {partitions[used]}:", Sent(world, leader, away)[2], StringComparison.Ordinal);
        }
    }

    /// <summary>1 A snapshot waits behind another one. 2 Its partition stores a newer one. 3 That one goes in its place.</summary>
    [Fact]
    public void A_snapshot_is_chosen_when_its_turn_comes()
    {
        var world = new NeighborWorld(3) { RecentBytes = AllOfIt }; // the stall must not hold up entries that are read to be applied
        var (away, leader, partitions) = LeaveBehind(world, writes: 100); // so many that each partition needs a snapshot at once
        leader.Disk.Stall(DiskQueue.Reads, world.Schedule.NowMicros + 1_500_000); // the first body gets no further
        away.Start();
        world.Until(() => Sent(world, leader, away).Count == 1, "the first one is under way");
        world.Run(200_000);
        string first = Sent(world, leader, away)[0];
        int second = partitions.First(p => !first.Contains($"partition {p}:", StringComparison.Ordinal));
        long older = Newest(second);
        world.ClientOf(second).AtOnce = 2;
        world.Until(() => Newest(second) > older, "there is a newer one");
        world.ClientOf(second).AtOnce = 0;
        world.Until(() => Sent(world, leader, away).Count >= 2, "the next one is under way");
        string next = Sent(world, leader, away)[1];
        Assert.Contains($"partition {second}: sending the snapshot at index {Newest(second)} ", next, StringComparison.Ordinal);

        long Newest(int partition) => leader.Store!.Snapshots.Newest(partition).Snapshot.Index;
    }

    /// <summary>What a member said of the snapshots that it began to send.</summary>
    private static List<string> Sent(NeighborWorld world, SimMember from, SimMember to) =>
        world.Notes.FindAll(n =>
            n.StartsWith($"n{from.Number} group", StringComparison.Ordinal)
            && n.EndsWith($"bytes) to n{to.Number}", StringComparison.Ordinal)
        );

    /// <summary>A member is down while the three partitions that another one leads write so much.</summary>
    private static (SimMember Away, SimMember Leader, int[] Partitions) LeaveBehind(NeighborWorld world, int writes)
    {
        world.Form(6);
        foreach (var client in world.Clients)
            client.AtOnce = 0;
        world.Until(() => world.Members.All(static m => Leads(m) == 2), "all lead alike");
        var (away, leader) = (world.Members[2], world.Members[0]);
        away.Kill();
        world.Until(() => Leads(leader) == 3, "it leads three");
        var clients = world.Clients.Where(c => leader.Member.Groups!.Find(c.Partition)!.Sessions.Leading).ToList();
        foreach (var c in clients)
            (c.AtOnce, c.ValueBytes, c.Keys, c.PauseMicros) = (2, 12 * 1024, writes, 0);
        var from = clients.ConvertAll(static c => c.Written);
        world.Until(
            () =>
            {
                // The partitions write at different rates. Each stops by itself, so that their backlogs are equal.
                foreach (var done in clients.Where((c, i) => c.AtOnce > 0 && c.Written >= from[i] + writes))
                    done.AtOnce = 0;
                return clients.TrueForAll(static c => c.AtOnce == 0);
            },
            "they have written",
            stepMicros: 500
        );
        world.Run(500_000);
        return (away, leader, [.. clients.Select(static c => c.Partition)]);
    }

    private static int Leads(SimMember member) => member.Member.Groups!.All.Count(static p => p.Sessions.Leading);

    private static long Received(SimMember member, int partition) => member.Store!.Journal.Find(partition)!.Map.Last;

    private static long Applied(SimMember member, int partition) => member.Member.Groups?.Find(partition)?.Sessions.AppliedIndex ?? 0;
}
