using Quorate.Wire;

namespace Quorate.Cli.Export;

/// <summary>The numbers of entries that were exported, and of things that were left out.</summary>
internal readonly record struct ExportCounts(long Entries, long Skipped)
{
    public static ExportCounts operator +(ExportCounts a, ExportCounts b) => new(a.Entries + b.Entries, a.Skipped + b.Skipped);
}

/// <summary>The content of one export: a subtree, or else a map, some names or all primitives of a group.</summary>
internal sealed record ExportScope
{
    public string? Path { get; init; }
    public string Group { get; init; } = GroupRow.DefaultName;
    public string? Map { get; init; }
    public IReadOnlyList<string> Names { get; init; } = [];

    public bool HasGroup(string group) => Path is null && group.Equals(Group.Trim(), StringComparison.OrdinalIgnoreCase);

    public bool HasName(string name) =>
        Map is not null ? name == Map : Names.Count == 0 || Names.Any(given => MachineContents.Selects(given, name));

    /// <summary>Writes a complete export.</summary>
    public async Task<ExportCounts> WriteAsync(IExportSource source, Stream output, TextWriter notes)
    {
        using var file = new ExportWriter(output, notes, Path is null ? "group" : "path", Path ?? Group);
        if (Path is not null)
            await new SubtreeExport(source.Znodes, file).RunAsync(Path);
        else
            await WriteAsync(await source.OpenGroupAsync(Group), file);
        file.Complete();
        return new(file.Entries, file.Skipped);
    }

    private Task WriteAsync(IGroupSource group, ExportWriter file)
    {
        foreach (int partition in group.MissingPartitions)
            file.Skip("partition", $"{partition}", $"it had no quorum, so the backup lacks this part of the group {group.Name}");
        var export = new GroupExport(group, file);
        return Map is not null ? export.ExportMapAsync(Map)
            : Names.Count > 0 ? export.ExportNamesAsync(Names)
            : export.ExportAllAsync();
    }
}
