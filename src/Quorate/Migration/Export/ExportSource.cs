using Quorate.Backups;
using Quorate.Primitives;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Sessions;
using Quorate.Storage;

namespace Quorate.Migration.Export;

/// <summary>The state of the root partition that is exported to ZooKeeper.</summary>
/// <param name="Self">The member whose directory was read, or null for a backup.</param>
/// <param name="Warnings">The reasons why this source may lack acknowledged writes.</param>
internal sealed record ExportSource(
    PartitionStateMachine Machine,
    SessionTable Sessions,
    ClusterConfiguration Configuration,
    ExportPosition Position,
    ReplicaId? Self,
    IReadOnlyList<string> Warnings
)
{
    private const string CopyAdvice = "Export all other members, and give this server a copy of the version-2 with the highest zxid";

    /// <summary>
    /// Reads the directory of a stopped member without modifying it. Throws <see cref="StorageRefusal"/> if it is in use or unusable, and
    /// <see cref="DiskException"/> on an I/O error.
    /// </summary>
    public static ExportSource ReadMember(IDisk disk, string directory, StorageLevel? level)
    {
        Hosting.UnfinishedMarker.OfRestore(directory).ThrowIfSet();
        var options = Survivor.Find(disk, directory, level);
        using var held = Hold(disk, options);
        var machine = new PartitionStateMachine(views: CatalogedViews.Instance);
        using var member = Survivor.Read(disk, options, machine, OfflineEnvironment.Instance);
        if (member.Damage.Count > 0)
            throw new StorageRefusal($"{member.Damage[0]}. {CopyAdvice}");
        if (member.Position == 0)
            throw new StorageRefusal($"member {member.Self.Value} has not received any data yet. {CopyAdvice}");
        var table = member.Sessions.Table;
        return new(
            machine,
            table,
            member.Configuration,
            ExportPosition.OfMember(table.Zxid, member.Root.HighestTerm),
            member.Self,
            [.. WarningsOf(member)]
        );
    }

    /// <summary>Reads and verifies a whole backup. Throws <see cref="InvalidDataException"/> if it is unusable.</summary>
    public static ExportSource ReadBackup(Stream input)
    {
        var loader = new BackupLoader(input);
        loader.ReadGroups(static (_, _, _) => { }, static (_, _) => { });
        var root = loader.Root.Sessions;
        string warning =
            $"writes after {loader.Header.Time:u} are missing, so ZooKeeper can grant locks and sequential names again that "
            + "were granted since then. Stop all clients before ZooKeeper starts, and give every server a copy of this one export. To "
            + "lose nothing, stop the members and export each with --zoo-cfg or --data";
        return new(
            BackupLoader.MachineOf(loader.Root),
            root.Table,
            root.Configuration,
            ExportPosition.OfBackup(root.Table.Zxid),
            null,
            [warning]
        );
    }

    private static IDisposable Hold(IDisk disk, StorageOptions options)
    {
        try
        {
            return MemberStore.Hold(disk, options);
        }
        catch (StorageRefusal inUse)
        {
            throw new StorageRefusal($"{inUse.Message}. Stop all members before you export their directories");
        }
    }

    private static IEnumerable<string> WarningsOf(Survivor member)
    {
        var configuration = member.Configuration;
        if (!configuration.IsVoter(member.Self, member.Root.Owner.Directory))
        {
            yield return $"member {member.Self.Value} is not a voter, so its data may be incomplete. Unless this server is an observer, "
                + "start it only after the other ZooKeeper servers have elected a leader";
        }
        else if (!member.IsOnlyVoter && member.Protocol is not (BootstrapRecord.Raft or "zab"))
        {
            yield return $"with the protocol {member.Protocol}, ZooKeeper's election may choose an export that lacks the last writes. "
                + "Check that all members report the same zxid. If they differ, run the cluster without clients, and export again";
        }
        else if (configuration.Rule.Kind != QuorumKind.Majority)
        {
            yield return "this cluster does not use majority quorums. Unless zoo.cfg defines the same quorums, give every server a copy "
                + "of the version-2 with the highest zxid";
        }
    }
}
