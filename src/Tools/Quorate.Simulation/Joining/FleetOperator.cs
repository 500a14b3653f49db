using Quorate.Primitives;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Joining;
using Quorate.Storage;
using Quorate.Typed;

namespace Quorate.Simulation.Joining;

/// <summary>Changes the disks and instances of a <see cref="Fleet"/> as the recovery command does (joining.md §8).</summary>
internal static class FleetOperator
{
    /// <summary>Starts a new cluster at a new address from a copy of a member's disk, as a restore of a backup does.</summary>
    public static SimInstance Restore(this Fleet fleet, SimInstance source)
    {
        var restored = fleet.Add();
        restored.Kill();
        restored.Disk = source.Disk.Copy((ulong)fleet.Below(long.MaxValue));
        CreateCluster(fleet, restored);
        restored.Start();
        return restored;
    }

    /// <summary>Starts a new cluster from a member's disk, at the address that its former peers still dial.</summary>
    public static void Recover(this Fleet fleet, SimInstance survivor)
    {
        survivor.Kill();
        CreateCluster(fleet, survivor);
        survivor.Start();
    }

    /// <summary>Sets the data of a cluster's running members aside, and makes all running instances forget it.</summary>
    public static void Retire(this Fleet fleet, ulong cluster, ClusterSighting kept)
    {
        foreach (var member in fleet.MembersOf(cluster))
        {
            member.Kill();
            using (var directory = JoinDirectory.Open(member.Disk, member.Storage, NewSeed(fleet)))
                directory.Retire();
            member.Start();
        }
        fleet.Notices = Array.FindAll(fleet.Notices!, notice => notice.Cluster != cluster);
        foreach (var instance in fleet.Running)
            instance.Instance!.Forget(cluster, kept);
    }

    public static SimInstance[] MembersOf(this Fleet fleet, ulong cluster) =>
        Array.FindAll(fleet.Members, m => m.Member.ClusterId == cluster);

    private static void CreateCluster(Fleet fleet, SimInstance machine)
    {
        var found = Survivor.Find(machine.Disk, machine.Storage.DataDirectory, null);
        var options = machine.Storage with { Self = found.Self, EntriesAreVotes = found.EntriesAreVotes };
        var reader = new GroupReader(
            static root => new CatalogView(((PartitionStateMachine)root).Store),
            static () => new PartitionStateMachine()
        );
        using var held = MemberStore.Hold(machine.Disk, options);
        using var survivor = Survivor.Read(
            machine.Disk,
            options,
            new PartitionStateMachine(views: CatalogedViews.Instance),
            machine,
            reader
        );
        using var cluster = new NewCluster(survivor, machine.Disk, NewSeed(fleet), machine);
        while (!cluster.Poll(machine.Now))
        {
            fleet.Run(1_000);
            machine.Disk.RunDue(fleet.Schedule.NowMicros);
        }
    }

    private static SimSeed NewSeed(Fleet fleet) => new((ulong)fleet.Below(long.MaxValue));
}
