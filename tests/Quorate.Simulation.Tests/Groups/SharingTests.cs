using Quorate.Kernel.Typed;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>How the others share what a member led, and in which order it catches up when it is back (partitions.md §5, §6).</summary>
public class SharingTests
{
    private const long NoSnapshots = 64 * 1024 * 1024;

    /// <summary>ZAB's election goes by ids, which all members must agree on: there the winner hands over.</summary>
    [Theory]
    [InlineData("raft", true), InlineData("multi-paxos", true), InlineData(GroupRow.PrimaryBackup, true), InlineData("zab", false)]
    public void The_others_share_what_a_killed_member_led(string protocol, bool atOnce)
    {
        var world = new NeighbourWorld(3);
        world.Form(6, protocol);
        foreach (var client in world.Clients) client.AtOnce = 0;
        world.Until(() => world.Members.All(static m => Leads(m) == 2), "all lead alike");
        var (killed, others) = (world.Members[0], world.Members.Skip(1).ToList());
        killed.Kill();
        world.Until(() => others.Sum(Leads) == 6, "all partitions have leaders");
        if (!atOnce) world.Until(() => others.TrueForAll(static m => Leads(m) == 3), "they have shared them");
        Assert.Equal([3, 3], others.Select(Leads));
        int changes = world.Notes.Count(IsNewLeader);
        world.Run(5_000_000);
        Assert.Equal(changes, world.Notes.Count(IsNewLeader));
        static bool IsNewLeader(string note) => note.Contains("leading: term", StringComparison.Ordinal);
    }

    /// <summary>Three partitions have much for the same link, and only the last of them has a client.</summary>
    [Theory, InlineData(false), InlineData(true)]
    public void A_member_catches_up_first_where_clients_wait(bool bySnapshots)
    {
        var world = bySnapshots ? new NeighbourWorld(3)
            : new NeighbourWorld(3) { SnapshotBytes = NoSnapshots, TrailingBytes = NoSnapshots };
        var (away, leader, partitions) = LeaveBehind(world, writes: bySnapshots ? 60 : 300);
        foreach (int idle in partitions[..^1]) world.ClientOf(idle).Close();
        world.Run(200_000);
        away.Start();
        var order = new List<int>();
        world.Until(() =>
        {
            order.AddRange(partitions.Except(order).Where(p => Applied(away, p) >= Applied(leader, p)).ToList());
            return order.Count == partitions.Length;
        }, "it has caught up", stepMicros: 100);
        Assert.NotEqual(partitions[^1], order[^1]);
    }

    /// <summary>1 A snapshot waits behind another one. 2 Its partition stores a newer one. 3 That one goes in its place.</summary>
    [Fact]
    public void A_snapshot_is_chosen_when_its_turn_comes()
    {
        var world = new NeighbourWorld(3);
        var (away, leader, partitions) = LeaveBehind(world, writes: 60);
        leader.Disk.Stall(DiskQueue.Reads, world.Schedule.NowMicros + 1_500_000); // the first body gets no further
        away.Start();
        world.Until(() => Sent().Count == 1, "the first one is under way");
        world.Run(200_000);
        int second = partitions.First(p => !Sent()[0].Contains($"partition {p}:", StringComparison.Ordinal));
        long older = Newest(second);
        world.ClientOf(second).AtOnce = 2;
        world.Until(() => Newest(second) > older, "there is a newer one");
        world.ClientOf(second).AtOnce = 0;
        world.Until(() => Sent().Count >= 2, "the next one is under way");
        Assert.Contains($"partition {second}: snapshot at index {Newest(second)} ", Sent()[1], StringComparison.Ordinal);

        long Newest(int partition) => leader.Store!.Snapshots.Newest(partition).Snapshot.Index;
        List<string> Sent() => world.Notes.FindAll(n => n.StartsWith($"n{leader.Number} group", StringComparison.Ordinal)
            && n.EndsWith($"goes to n{away.Number}", StringComparison.Ordinal));
    }

    /// <summary>A member is down while the three partitions that another one leads write so much.</summary>
    private static (SimMember Away, SimMember Leader, int[] Partitions) LeaveBehind(NeighbourWorld world, int writes)
    {
        world.Form(6);
        foreach (var client in world.Clients) client.AtOnce = 0;
        world.Until(() => world.Members.All(static m => Leads(m) == 2), "all lead alike");
        var (away, leader) = (world.Members[2], world.Members[0]);
        away.Kill();
        world.Until(() => Leads(leader) == 3, "it leads three");
        var clients = world.Clients.Where(c => leader.Member.Groups!.Find(c.Partition)!.Sessions.Leading).ToList();
        foreach (var c in clients) (c.AtOnce, c.ValueBytes, c.Keys, c.PauseMicros) = (2, 12 * 1024, writes, 0);
        var from = clients.ConvertAll(static c => c.Written);
        world.Until(() => !clients.Where((c, i) => c.Written < from[i] + writes).Any(), "they have written");
        foreach (var client in clients) client.AtOnce = 0;
        world.Run(500_000);
        return (away, leader, [.. clients.Select(static c => c.Partition)]);
    }

    private static int Leads(SimMember member) => member.Member.Groups!.All.Count(static p => p.Sessions.Leading);

    private static long Applied(SimMember member, int partition) => member.Member.Groups?.Find(partition)?.Sessions.AppliedIndex ?? 0;
}
