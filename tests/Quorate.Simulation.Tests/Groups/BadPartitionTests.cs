using Quorate.Simulation.Groups;
using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>One bad partition hurts nobody else (partitions.md §5): whatever is wrong with one, the others and the root go on.</summary>
[Trait("Tier", "Slow")]
public class BadPartitionTests(ITestOutputHelper? output = null)
{
    private const int Writes = 100;

    /// <summary>Of a client whose partition is well: elections would take ten times as long.</summary>
    private const long NoticedMicros = 50_000;

    [Fact]
    public void A_broken_rule_ends_its_partition_at_one_member_only()
    {
        var world = new NeighborWorld(3);
        world.Form(4);
        int bad = world.Clients[0].Partition;
        var member = world.LeaderOf(bad);
        world.Break(member, bad);
        world.Until(() => member.Member.Groups!.FindClosed(bad) is not null, "it is closed");
        world.OthersWrite(Writes); // the other members serve the broken one, too
        Assert.True(member.Alive && member.Member.Sessions.Serving);
        Assert.Equal(3, member.Member.Groups!.All.Count);
        string said = Assert.Single(world.Notes, n => n.Contains(NeighborWorld.Planted, StringComparison.Ordinal));
        output?.WriteLine(said);
        Assert.Contains($"group shop, partition {bad}: the rule {NeighborWorld.Planted} is broken", said, StringComparison.Ordinal);
    }

    [Fact]
    public void A_closed_partition_is_named_until_its_member_starts_again()
    {
        var world = new NeighborWorld(3);
        world.Form(4);
        int bad = world.Clients[0].Partition;
        var member = world.LeaderOf(bad);
        string trouble = $"partition {bad} is closed at member {member.Number}: the rule {NeighborWorld.Planted} is broken";
        world.Break(member, bad);
        world.Until(() => world.Group!.Trouble.StartsWith(trouble, StringComparison.Ordinal), trouble);
        Restart(); // its records are bad enough to break again at once
        world.Until(() => member.Member.Groups!.FindClosed(bad) is not null, "it is closed again");
        world.OthersWrite(Writes);
        Assert.StartsWith(trouble, world.Group!.Trouble, StringComparison.Ordinal);
        world.Repair(member, bad);
        Restart();
        world.Until(() => member.Member.Groups!.Find(bad) is { Sessions.Serving: true }, "it serves again");
        world.Until(() => world.Group!.Trouble.Length == 0, "nothing is wrong any more");

        void Restart()
        {
            member.Kill();
            member.Start();
        }
    }

    [Fact]
    public void A_partition_without_a_quorum_names_the_members_that_it_waits_for()
    {
        var world = new NeighborWorld(3);
        world.Form(3, replicas: 1);
        int bad = world.Clients[0].Partition;
        var member = world.LeaderOf(bad);
        member.Kill();
        string trouble = $"partition {bad} waits for member {member.Number}, which is away: start it";
        world.Until(() => world.Group!.Trouble == trouble, trouble);
        world.OthersWrite(Writes, bad);
        member.Start();
        world.Until(() => world.Group!.Trouble.Length == 0, "nothing is wrong any more");
    }

    [Fact]
    public void Nobody_hands_a_partition_to_a_member_where_it_is_closed()
    {
        var world = new NeighborWorld(3);
        world.Form(3);
        world.Run(3_000_000); // by now those lead that should
        int bad = world.Clients[0].Partition;
        var (member, client) = (world.LeaderOf(bad), world.Clients[0]);
        world.Break(member, bad);
        world.Until(() => member.Member.Groups!.FindClosed(bad) is not null, "it is closed");
        world.OthersWrite(1);
        world.Run(500_000);
        client.LongestMicros = 0;
        world.Run(4_000_000);
        output?.WriteLine($"the longest write took {client.LongestMicros} us");
        Assert.InRange(client.LongestMicros, 1, NoticedMicros);
    }

    /// <summary>It has no new entries, so that no snapshot is due; or it has no quorum here, and is closed at the two others.</summary>
    [Theory, InlineData(false), InlineData(true)]
    public void A_partition_that_stands_still_does_not_fill_the_disk_for_all(bool hasNoQuorum)
    {
        const long capacity = 6 * 1024 * 1024;
        var world = new NeighborWorld(3);
        foreach (var member in world.Members)
            member.Disk.Capacity = capacity;
        world.Form(4);
        int still = world.Clients[0].Partition;
        foreach (var client in world.Clients)
            (client.ValueBytes, client.PauseMicros) = (12 * 1024, 4_000);
        world.Until(() => world.ClientOf(still).Written > 60, "there is a log");
        world.ClientOf(still).AtOnce = hasNoQuorum ? 1 : 0;
        var last = world.LeaderOf(still);
        if (hasNoQuorum)
            foreach (var member in world.Members.Where(m => m != last))
                world.Break(member, still);
        long from = last.Store!.Journal.BytesWritten;
        long wanted = (hasNoQuorum ? 10 : 4) * capacity;
        world.Until(() => last.Store.Journal.BytesWritten - from > wanted, "many times the disk is written");
        output?.WriteLine($"{last.Store.Journal.BytesWritten - from} bytes written, {last.Disk.UsedBytes} in use");
        Assert.DoesNotContain(world.Notes, static n => n.Contains("is full", StringComparison.Ordinal));
        Assert.Equal(hasNoQuorum, !world.ClientOf(still).IsServed);
    }

    /// <summary>The other members have room, and write on.</summary>
    [Fact]
    public void A_member_whose_disk_is_full_leads_no_partition()
    {
        var world = new NeighborWorld(3);
        world.Form(4);
        foreach (var client in world.Clients)
            (client.ValueBytes, client.PauseMicros) = (12 * 1024, 4_000);
        var full = world.LeaderOf(world.Clients[0].Partition);
        full.Disk.Capacity = full.Disk.UsedBytes;
        world.Until(() => full.Member.Sessions.LowSpace, "its disk is full");
        foreach (var client in world.Clients)
            client.PauseMicros = 50_000;
        world.Until(() => full.Member.Groups!.All.All(static p => p.Status.Role != Role.Leader), "others lead");
        world.OthersWrite(Writes);
        Assert.True(full.Alive && full.Member.Sessions.LowSpace);
        Assert.All(world.Members, static m => Assert.Equal(0, m.Member.Health.Survey.OfRoot().MayFail)); // the full member agrees
    }

    [Fact]
    public void A_partition_with_a_full_window_stops_nobody_else()
    {
        var world = new NeighborWorld(3);
        world.Form(4);
        var client = world.Clients[0];
        var last = world.MemberOf(client);
        (client.AtOnce, client.ValueBytes) = (2, 8 * 1024); // one more would be told that the member is busy, and its client rests
        var others = world.Members.Where(m => m != last).ToArray();
        foreach (var member in others)
            world.Break(member, client.Partition);
        world.Until(
            () =>
                others.All(m => m.Member.Groups!.FindClosed(client.Partition) is not null)
                && !last.Member.Groups!.Find(client.Partition)!.Sessions.WindowOpen,
            "its window is full"
        );
        foreach (var other in world.Clients)
            other.LongestMicros = 0;
        world.OthersWrite(Writes, client.Partition);
        Assert.All(world.Clients.Skip(1), static c => Assert.InRange(c.LongestMicros, 1, NoticedMicros));
    }

    [Fact]
    public void A_partition_with_very_much_to_do_is_not_felt_by_the_others()
    {
        var world = new NeighborWorld(3);
        world.Form(4);
        var slow = world.Clients[0];
        (slow.AtOnce, slow.ValueBytes, slow.Keys, slow.PauseMicros) = (500, 16 * 1024, 500, 0);
        world.Run(50_000);
        foreach (var client in world.Clients)
            client.LongestMicros = 0;
        world.OthersWrite(Writes, slow.Partition);
        output?.WriteLine($"{slow.LongestMicros} us there, {world.Clients.Skip(1).Max(static c => c.LongestMicros)} us elsewhere");
        Assert.All(world.Clients.Skip(1), c => Assert.InRange(c.LongestMicros, 1, NoticedMicros));
        world.Until(() => slow.LongestMicros > NoticedMicros, "it had much to do");
    }

    [Fact]
    public void A_damaged_partition_without_other_copies_stays_closed_alone()
    {
        var world = new NeighborWorld(3);
        world.Form(3, replicas: 1);
        int bad = world.Clients[0].Partition;
        var member = world.LeaderOf(bad);
        foreach (var client in world.Clients)
            client.AtOnce = 0;
        world.Run(500_000); // a batch that is the last one could be a torn write
        member.Kill();
        NeighborWorld.Damage(member, bad);
        member.Start();
        foreach (var client in world.Clients)
            client.AtOnce = 1;
        world.OthersWrite(Writes, bad);
        Assert.Equal(bad, Assert.Single(member.Member.Groups!.Closed).Number);
        Assert.True(member.Member.Sessions.Serving && !world.ClientOf(bad).IsServed);
        world.Until(() => world.Group!.Trouble.Length > 0, "it is named");
        string trouble = world.Group!.Trouble;
        output?.WriteLine(trouble);
        Assert.StartsWith($"partition {bad} is closed at member {member.Number}: entries", trouble, StringComparison.Ordinal);
        world.Recreate();
        Assert.Empty(member.Member.Groups!.Closed);
    }
}
