using Quorate.Cli.Data;
using Quorate.Client;
using Quorate.Commands;
using Quorate.Wire;

namespace Quorate.Cli.Export;

/// <summary>Exports one map or all primitives of a group, and reports what it leaves out.</summary>
internal sealed class GroupExport(GroupData group, ExportWriter file)
{
    /// <summary>The number of primitives whose first pages are read together, because many have only one entry.</summary>
    private const int ConcurrentPrimitives = 16;

    public async Task ExportMapAsync(string name)
    {
        if (await WriteAsync(Begin(new(PrimitiveKind.Map, name))))
            return;
        throw new CommandException(
            $"the map \"{name}\" does not exist in the group \"{group.Name}\", or is empty " + $"(see: quorate list --group {group.Name})",
            ClientCommandOptions.NotFound
        );
    }

    public async Task ExportAllAsync()
    {
        var begun = new Queue<Reading>();
        await foreach (var listed in group.ListAsync())
        {
            if (KindNames.CodeOf(listed.Kind, group.IsGossip) is { } kind && (group.IsGossip || ExportEntry.Kinds.Contains(kind)))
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
        await ReportHiddenNamesAsync();
    }

    /// <summary>A listing omits what the user may not read. In practice, only a permission on all names covers this name.</summary>
    private async Task ReportHiddenNamesAsync()
    {
        try
        {
            await group.PeekAsync(new(PrimitiveKind.Variable, "\u0001"));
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
    private async Task<bool> WriteAsync(Reading reading)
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
