using Quorate.Client;
using Quorate.Primitives;
using Quorate.Shell;
using Quorate.Wire;

namespace Quorate.Backups;

/// <summary>Describes one group in a backup.</summary>
internal sealed record GroupContents(string Name, string Protocol, string Storage, int Partitions, long Entries, long Bytes);

/// <summary>Describes a backup that has passed every check.</summary>
/// <param name="Groups">The default group, and then the others by name.</param>
/// <param name="HighestEpoch">The highest epoch of any partition except the root.</param>
internal sealed record BackupContents(
    BackupHeader Header,
    long FileBytes,
    long Znodes,
    long ZnodeBytes,
    IReadOnlyList<GroupContents> Groups,
    uint HighestEpoch
)
{
    /// <summary>Gets the partitions that the backup lacks, with their groups, or an empty string.</summary>
    public string Missing { get; private init; } = "";

    /// <summary>Reads a whole backup. Throws <see cref="InvalidDataException"/> if it cannot be restored.</summary>
    public static BackupContents Verify(Stream input)
    {
        var loader = new BackupLoader(input);
        var root = BackupLoader.MachineOf(loader.Root);
        List<GroupContents> groups =
        [
            new(GroupRow.DefaultName, loader.Header.Protocol, GroupRow.Disk, 1, 0, 0),
            .. loader
                .Groups.Where(static g => g.State != GroupState.Leaving)
                .Select(static g => new GroupContents(
                    g.Name,
                    g.Protocol,
                    g.Protocol == GroupRow.Gossip ? GroupRow.Memory : g.Storage,
                    g.PartitionCount,
                    0,
                    0
                )),
        ];
        void Add(string name, (long Entries, long Bytes) size)
        {
            int at = groups.FindIndex(g => g.Name == name);
            groups[at] = groups[at] with { Entries = groups[at].Entries + size.Entries, Bytes = groups[at].Bytes + size.Bytes };
        }
        Add(GroupRow.DefaultName, OfflineRows.Measure(root.Store));
        uint highestEpoch = 0;
        loader.ReadGroups(
            (group, _, replica) =>
            {
                highestEpoch = Math.Max(highestEpoch, replica.Sessions.Table.Epoch);
                Add(group.Name, OfflineRows.Measure(BackupLoader.MachineOf(replica).Store));
            },
            (group, state) => Add(group.Name, (state.Count, state.Bytes))
        );
        return new BackupContents(
            loader.Header,
            loader.BytesRead,
            root.Tree.NodeCount + QuorateMember.ExtraRootCount,
            root.Tree.DataBytes,
            groups,
            highestEpoch
        )
        {
            Missing = DescribeMissing(loader),
        };
    }

    private static string DescribeMissing(BackupLoader loader) =>
        string.Join(
            ", ",
            from row in loader.Groups
            let numbers = row.Partitions.Select(static p => p.Number).Intersect(loader.Header.MissingPartitions).ToArray()
            where numbers.Length > 0
            select $"{Runtime.Health.ListFormat.Partitions(numbers)} of group {row.Name}"
        );
}
