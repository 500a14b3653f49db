using Quorate.Backups;
using Quorate.Commands;
using Quorate.Runtime.Bootstrap;
using Quorate.Wire;

namespace Quorate.Cli.Export;

/// <summary>The chosen data of a backup that has passed every check of a restore (backup-format.md §5).</summary>
internal sealed class BackupSource : IExportSource
{
    private readonly OrderedDictionary<string, BackupGroup> _groups = new(StringComparer.OrdinalIgnoreCase);
    private readonly BackupTransactions _transactions;
    private readonly ExportScope? _scope;

    /// <summary>Reads the whole backup. Throws <see cref="InvalidDataException"/> if it is unusable.</summary>
    /// <param name="scope">The data that will be exported, or null for all.</param>
    public BackupSource(Stream input, PageFile pages, ExportScope? scope)
    {
        var loader = new BackupLoader(input);
        (_transactions, _scope) = (new(loader.Root), scope);
        Znodes = new BackupZnodes(BackupLoader.MachineOf(loader.Root).Tree);
        bool IsChosen(string name) => scope?.HasName(name) ?? true;
        _groups.Add(GroupRow.DefaultName, new(GroupRow.DefaultName, isGossip: false, pages, IsChosen));
        foreach (var row in loader.Groups.Where(static row => row.State != GroupState.Leaving))
        {
            int[] missing = [.. row.Partitions.Select(static p => p.Number).Intersect(loader.Header.MissingPartitions)];
            _groups.Add(row.Name, new(row.Name, row.Protocol == GroupRow.Gossip, pages, IsChosen) { MissingPartitions = missing });
        }
        Add(GroupRow.DefaultName, 0, loader.Root);
        loader.ReadGroups(
            (group, row, replica) => Add(group.Name, group.Partitions.TakeWhile(p => p.Number != row.Number).Count(), replica),
            (group, state) => Chosen(group.Name)?.Add(state)
        );
    }

    public IZnodeSource Znodes { get; }

    public IEnumerable<string> GroupNames => _groups.Keys;

    public Task<IGroupSource> OpenGroupAsync(string name) =>
        Task.FromResult<IGroupSource>(
            _groups.GetValueOrDefault(name.Trim())
                ?? throw new CommandException($"the backup has no group \"{name}\". Its groups are: {string.Join(", ", GroupNames)}", 1)
        );

    private BackupGroup? Chosen(string group) => _scope?.HasGroup(group) ?? true ? _groups[group] : null;

    private void Add(string group, int index, OfflineReplica replica)
    {
        if (Chosen(group) is not { } chosen)
            return;
        _transactions.Resolve(replica);
        chosen.Add(index, BackupLoader.MachineOf(replica).Store);
    }
}
