using Quorate.Cli.Data;
using Quorate.Client;
using Quorate.Client.StateMachines;
using Quorate.Commands;
using Quorate.Wire;

namespace Quorate.Cli.Export;

/// <summary>Exports one map, some names or all primitives of a group, and reports what it leaves out.</summary>
internal sealed class GroupExport(IGroupSource group, ExportWriter file)
{
    /// <summary>The number of primitives whose first pages are read together, because many have only one entry.</summary>
    private const int ConcurrentPrimitives = 16;

    public async Task ExportMapAsync(string name)
    {
        if (await WriteAsync(Begin(new(PrimitiveKind.Map, name))))
            return;
        throw new CommandException(
            $"the map \"{name}\" does not exist in the group \"{group.Name}\", or is empty (see: {group.ListCommand})",
            ClientCommandOptions.NotFound
        );
    }

    /// <summary>Exports the primitives of every kind, and the state machines, that have one of the names.</summary>
    public async Task ExportNamesAsync(IReadOnlyList<string> names)
    {
        var primitives = await group
            .ListAsync()
            .Where(listed => names.Any(name => MachineContents.Selects(name, listed.Name)))
            .ToListAsync();
        if (names.FirstOrDefault(name => !primitives.Exists(listed => MachineContents.Selects(name, listed.Name))) is { } missing)
        {
            throw new CommandException(
                $"the name \"{missing}\" does not exist in the group \"{group.Name}\", or has no data (see: {group.ListCommand})",
                ClientCommandOptions.NotFound
            );
        }
        await ExportAsync(primitives.ToAsyncEnumerable());
    }

    public async Task ExportAllAsync()
    {
        await ExportAsync(group.ListAsync());
        await ReportHiddenNamesAsync();
    }

    /// <summary>Determines whether an export includes the entries of a kind.</summary>
    public static bool IsExported(PrimitiveKind kind, bool isGossip) => isGossip || ExportEntry.Kinds.Contains(kind);

    private async Task ExportAsync(IAsyncEnumerable<(QuoratePrimitiveKind Kind, string Name)> primitives)
    {
        var begun = new Queue<Reading>();
        var machines = new SortedSet<string>(StringComparer.Ordinal);
        await foreach (var listed in primitives)
        {
            if (!group.IsGossip && MachineStore.OwnerOf(listed.Kind, listed.Name) is { } machine)
                machines.Add(machine);
            else if (KindNames.CodeOf(listed.Kind, group.IsGossip) is { } kind && IsExported(kind, group.IsGossip))
                begun.Enqueue(Begin(new(kind, listed.Name)));
            else
            {
                file.Skip(
                    KindNames.Of(listed.Kind),
                    listed.Name,
                    listed.Kind switch
                    {
                        QuoratePrimitiveKind.Topic => "its messages are only for its current subscribers",
                        QuoratePrimitiveKind.MapHistory => "only a backup includes histories",
                        _ => "it has only the holders and waiters of this group",
                    }
                );
            }
            if (begun.Count == ConcurrentPrimitives)
                await WriteAsync(begun.Dequeue());
        }
        foreach (var reading in begun)
            await WriteAsync(reading);
        foreach (string machine in machines)
            await ExportMachineAsync(new(machine));
    }

    private async Task ExportMachineAsync(MachineContents machine)
    {
        foreach (var part in machine.Parts)
            await WriteAsync(Begin(part), machine);
        if (machine.FindFault() is not { } fault)
            return;
        byte[]? catalog = (await group.ReadAsync(machine.CatalogPart, 1).FirstOrDefaultAsync())?.Entries[0].Value;
        if (!catalog.AsSpan().SequenceEqual(machine.CatalogBytes))
            throw new CommandException($"{machine} was trimmed during its export. Stop its commands, or export from a backup", 1);
        file.Skip("state machine", machine.Name, $"{fault}, so a load refuses its lines");
    }

    /// <summary>A listing omits what the user may not read. In practice, only a permission on all names covers this name.</summary>
    private async Task ReportHiddenNamesAsync()
    {
        try
        {
            await group.ReadAsync(new(PrimitiveKind.Variable, "\u0001"), 1).AnyAsync();
        }
        catch (QuorateNotAllowedException)
        {
            file.Skip("other names of the group", group.Name, "this user may read only some names, and cannot list any others");
        }
    }

    private Reading Begin(PrimitiveHeading primitive)
    {
        var pages = group.ReadAsync(primitive, int.MaxValue).GetAsyncEnumerator();
        return new(primitive, pages, pages.MoveNextAsync().AsTask());
    }

    /// <returns><see langword="false"/> if the primitive is empty.</returns>
    private async Task<bool> WriteAsync(Reading reading, MachineContents? machine = null)
    {
        await using var pages = reading.Pages;
        if (!await reading.HasFirst)
            return false;
        var primitive = reading.Primitive with { Family = pages.Current.Family };
        var lines = new EntryLines(primitive);
        primitive.Write(file);
        do
        {
            foreach (var entry in pages.Current.Entries)
            {
                if (lines.IsPastEnd(entry))
                    return true;
                if (entry.IsOwned)
                    Skip(entry.Key, "it ends with the session that registered it");
                else
                    lines.Write(entry, file);
                machine?.Add(primitive, entry);
            }
            foreach (byte[] key in pages.Current.Conflicts)
                Skip(key, "only the newest of its concurrent values is exported");
        } while (await pages.MoveNextAsync());
        return true;

        void Skip(byte[] key, string reason) =>
            file.Skip(primitive.KindName, primitive.Name, reason, primitive.HasKeys ? lines.DescribeKey(key) : null);
    }

    private sealed record Reading(PrimitiveHeading Primitive, IAsyncEnumerator<EntryPage> Pages, Task<bool> HasFirst);
}
