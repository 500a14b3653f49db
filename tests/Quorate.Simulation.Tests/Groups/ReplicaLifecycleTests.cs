using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Tests how a member's replicas are created, moved and removed under disk and machine faults (partitions.md §4).</summary>
public class ReplicaLifecycleTests
{
    /// <summary>
    /// 1. A member's directory is copied. 2. The partitions continue, using its votes and acknowledgments. 3. The copy is restored. If the
    /// member took part, it could vote twice, and acknowledged entries could lose their majority.
    /// </summary>
    [Fact]
    public void A_member_that_starts_with_an_older_copy_takes_part_in_no_partition()
    {
        var cluster = new GroupCluster(3);
        cluster.Form(2);
        var member = cluster.Members[2];
        member.Kill();
        var copy = member.Disk.Copy(7);
        member.Start();
        cluster.Until(() => Serves(member, 2), "the member serves again");
        cluster.AwaitWrites(10);
        member.Kill();
        member.Disk = copy;
        member.Start();
        ulong former = member.Store!.Identity.Directory;
        cluster.Until(
            () =>
            {
                if (!member.Alive)
                    member.Start(); // the member discarded the copy and stopped
                bool isCopy = member.Store!.Identity.Directory == former;
                Assert.False(isCopy && member.Member.Groups is { } groups && groups.All.Any(static p => p.Host is { Begun: true }));
                return !isCopy && Serves(member, 2);
            },
            "the member serves from a new directory"
        );
        cluster.AwaitWrites(10);
    }

    /// <summary>A member that responded before its record was durable would forget the replica in a power failure.</summary>
    [Fact]
    public void A_group_starts_only_when_its_record_is_durable_at_each_member()
    {
        var cluster = new GroupCluster(3);
        cluster.Form(1);
        var slow = cluster.Members[1];
        long until = cluster.Schedule.NowMicros + 2_000_000;
        slow.Disk.Stall(DiskQueue.Reads, until);
        var next = cluster.CreateGroup("bank");
        Assert.True(cluster.Schedule.NowMicros >= until, $"partition {next.Partitions[0].Number} began without its record");
    }

    /// <summary>
    /// If the member reported only one ready partition per second, the creation would time out after five seconds and restart.
    /// </summary>
    [Fact]
    public void A_single_member_creates_many_partitions_at_the_first_offer()
    {
        var cluster = new GroupCluster(1);
        cluster.Form(16);
        Assert.Equal(1, cluster.Group!.Partitions[0].Number);
    }

    /// <summary>
    /// Otherwise, an older release could open the directory of a member without replicas, lead the root, and not manage the groups.
    /// </summary>
    [Fact]
    public void Members_without_replicas_record_that_groups_exist()
    {
        var cluster = new GroupCluster(4);
        foreach (var member in cluster.Members)
            member.AnnouncesRules = false; // a higher rules level would also raise the format of every directory
        cluster.Form(1, replicas: 3);
        Assert.Single(cluster.Members, static m => m.Member.Groups!.All.Count == 0);
        Assert.All(cluster.Members, static m => Assert.True(m.Store!.Identity is { KnowsGroups: true, Rules: RulesLevel.Initial }));
    }

    /// <summary>
    /// 1. A partition moves away from a member. 2. All members lose power. 3. The member's journal still lists it as an initial replica. It
    /// must neither restart that replica nor treat the others' replicas as removed.
    /// </summary>
    [Fact]
    public void A_moved_partition_stays_at_its_new_members_after_a_power_failure()
    {
        var cluster = new GroupCluster(4);
        cluster.Form(1, replicas: 3);
        var partition = cluster.Clients[0].Partition;
        var former = cluster.Members.First(m => m.Member.Groups!.Find(partition) is not null);
        former.Member.Groups!.Drains.Drain(new ReplicaId((byte)former.Number), true);
        former.WakeAfter(1);
        cluster.Until(
            () => cluster.Group!.Partitions[0] is { IsMoving: false } p && !p.Names(new ReplicaId((byte)former.Number)),
            "the partition has moved"
        );
        cluster.Until(() => former.Member.Groups!.Find(partition) is null, "the old replica is removed");
        foreach (var member in cluster.Members)
        {
            member.Kill();
            member.Disk.Crash();
        }
        foreach (var member in cluster.Members)
            member.Start();
        cluster.AwaitWrites(10);
        Assert.Equal(3, cluster.Members.Count(m => m.Member.Groups!.Find(partition) is { Host.Begun: true }));
        Assert.Null(former.Member.Groups!.Find(partition));
    }

    /// <summary>The primary must get the dead backup removed before its own lease expires, even with a full window.</summary>
    [Theory, InlineData(100), InlineData(8 * 1024)]
    public void A_dead_backup_does_not_disconnect_any_client(int valueBytes)
    {
        var cluster = new GroupCluster(3);
        cluster.Form(1, GroupRow.PrimaryBackup);
        var client = cluster.Clients[0];
        (client.Concurrency, client.ValueBytes) = (2, valueBytes);
        var backup = cluster.Members.First(m =>
            m != cluster.LeaderOf(client.Partition) && m != cluster.MemberOf(client) && !m.Member.Sessions.Leading
        );
        backup.Kill();
        long written = client.Written;
        cluster.Until(
            () =>
            {
                Assert.True(client.IsServed, "the client was disconnected");
                return client.Written > written + 100;
            },
            "the client has written 100 more values"
        );
    }

    private static bool Serves(SimMember member, int partitions) =>
        member is { Alive: true, Member.Groups.All: var all } && all.Count(static p => p.Sessions.Serving) == partitions;
}
