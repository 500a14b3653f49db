using Quorate.Cli.Data;
using Quorate.Commands;

namespace Quorate.Cli.Export;

/// <summary>Exports a subtree depth-first. For each level, it keeps the names of one node's children and a few of those nodes.</summary>
internal sealed class SubtreeExport(IZnodeSource source, ExportWriter file)
{
    private const int ConcurrentNodes = 64;

    public async Task RunAsync(string root)
    {
        if (await source.ReadAsync([root]) is [])
            throw new CommandException($"the znode {root} does not exist", ClientCommandOptions.NotFound);
        var levels = new Stack<IAsyncEnumerator<Znode>>([ReadAsync([root])]);
        while (levels.TryPeek(out var level))
        {
            if (!await level.MoveNextAsync())
            {
                await levels.Pop().DisposeAsync();
                continue;
            }
            var node = level.Current;
            if (node.HasChildren)
            {
                string parent = node.Path;
                if (await source.ListChildrenAsync(parent) is not var (names, sequence))
                    continue;
                node = node with { Sequence = sequence }; // it must cover the children that were created meanwhile
                levels.Push(ReadAsync(names.Select(name => Znode.Combine(parent, name)).Where(IsExported)));
            }
            node.Write(file);
        }
        if (source.LacksTypes)
            file.Skip("node types", root, "the server does not identify containers and TTL nodes, so they become persistent nodes");
    }

    private bool IsExported(string path)
    {
        if (Znode.IsReserved(path))
            file.Skip("znode", path, "it holds the configuration and the quotas of this cluster");
        return !Znode.IsReserved(path);
    }

    private async IAsyncEnumerator<Znode> ReadAsync(IEnumerable<string> paths)
    {
        foreach (string[] some in paths.Chunk(ConcurrentNodes))
        {
            foreach (var node in await source.ReadAsync(some))
            {
                if (node.IsEphemeral)
                    file.Skip("znode", node.Path, "it is ephemeral");
                else
                    yield return node;
            }
        }
    }
}
