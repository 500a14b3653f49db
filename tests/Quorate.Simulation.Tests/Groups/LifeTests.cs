using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>How a member's replicas begin, go on and end, when disks and machines do what they can (partitions.md §4).</summary>
public class LifeTests
{
    /// <summary>
    /// 1 Its directory is copied. 2 The partitions go on, with its votes and acknowledgements. 3 The copy is put back. It would vote twice,
    /// and acknowledged entries would be in no majority any more.
    /// </summary>
    [Fact]
    public void Who_starts_with_an_older_copy_takes_part_in_no_partition()
    {
        var world = new NeighborWorld(3);
        world.Form(2);
        var member = world.Members[2];
        member.Kill();
        var copy = member.Disk.Copy(7);
        member.Start();
        world.Until(() => Serves(member, 2), "it is back");
        world.OthersWrite(10);
        member.Kill();
        member.Disk = copy;
        member.Start();
        ulong former = member.Store!.Identity.Directory;
        world.Until(
            () =>
            {
                if (!member.Alive)
                    member.Start(); // it gave the copy up
                bool isCopy = member.Store!.Identity.Directory == former;
                Assert.False(isCopy && member.Member.Groups is { } groups && groups.All.Any(static p => p.Host is { Begun: true }));
                return !isCopy && Serves(member, 2);
            },
            "it begins anew"
        );
        world.OthersWrite(10);
    }

    /// <summary>A member that answers before its record is on the disk forgets it in a power cut.</summary>
    [Fact]
    public void A_group_begins_when_the_disk_of_each_member_has_its_record()
    {
        var world = new NeighborWorld(3);
        world.Form(1);
        var slow = world.Members[1];
        long until = world.Schedule.NowMicros + 2_000_000;
        slow.Disk.Stall(DiskQueue.Reads, until);
        var next = world.Make("bank");
        Assert.True(world.Schedule.NowMicros >= until, $"partition {next.Partitions[0].Number} began without its record");
    }

    /// <summary>1 It says of one partition a second that it is ready. 2 After five the founding is stuck, and begins again.</summary>
    [Fact]
    public void A_member_alone_founds_many_partitions_at_the_first_offer()
    {
        var world = new NeighborWorld(1);
        world.Form(16);
        Assert.Equal(1, world.Group!.Partitions[0].Number);
    }

    /// <summary>An older release would open the directory of a member without replicas, lead the root, and plan nothing.</summary>
    [Fact]
    public void Members_without_replicas_write_down_that_there_are_groups()
    {
        var world = new NeighborWorld(4);
        foreach (var member in world.Members)
            member.AnnouncesRules = false; // that level would raise every directory's format, too
        world.Form(1, replicas: 3);
        Assert.Single(world.Members, static m => m.Member.Groups!.All.Count == 0);
        Assert.All(world.Members, static m => Assert.True(m.Store!.Identity is { KnowsGroups: true, Rules: RulesLevel.Initial }));
    }

    /// <summary>
    /// 1 A partition moves away from a member. 2 The power goes everywhere. 3 Its journal still names it in the first list: it must neither
    /// begin again beside the others, nor take what they have for over.
    /// </summary>
    [Fact]
    public void After_a_power_cut_a_partition_is_where_it_had_moved()
    {
        var world = new NeighborWorld(4);
        world.Form(1, replicas: 3);
        var partition = world.Clients[0].Partition;
        var former = world.Members.First(m => m.Member.Groups!.Find(partition) is not null);
        former.Member.Groups!.Drains.Drain(new ReplicaId((byte)former.Number), true);
        former.WakeAfter(1);
        world.Until(() => world.Group!.Partitions[0] is { IsMoving: false } p && !p.Names(new ReplicaId((byte)former.Number)), "it moves");
        world.Until(() => former.Member.Groups!.Find(partition) is null, "the old one ends");
        foreach (var member in world.Members)
        {
            member.Kill();
            member.Disk.Crash();
        }
        foreach (var member in world.Members)
            member.Start();
        world.OthersWrite(10);
        Assert.Equal(3, world.Members.Count(m => m.Member.Groups!.Find(partition) is { Host.Begun: true }));
        Assert.Null(former.Member.Groups!.Find(partition));
    }

    /// <summary>Its primary must have the dead backup taken out before its own lease ends, also with a full window.</summary>
    [Theory, InlineData(100), InlineData(8 * 1024)]
    public void A_dead_backup_takes_no_client_away(int valueBytes)
    {
        var world = new NeighborWorld(3);
        world.Form(1, GroupRow.PrimaryBackup);
        var client = world.Clients[0];
        (client.AtOnce, client.ValueBytes) = (2, valueBytes);
        var backup = world.Members.First(m =>
            m != world.LeaderOf(client.Partition) && m != world.MemberOf(client) && !m.Member.Sessions.Leading
        );
        backup.Kill();
        long written = client.Written;
        world.Until(
            () =>
            {
                Assert.True(client.IsServed, "its client was hung up");
                return client.Written > written + 100;
            },
            "it goes on"
        );
    }

    private static bool Serves(SimMember member, int partitions) =>
        member is { Alive: true, Member.Groups.All: var all } && all.Count(static p => p.Sessions.Serving) == partitions;
}
