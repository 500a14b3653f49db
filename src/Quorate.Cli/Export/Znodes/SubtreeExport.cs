using Quorate.Cli.Data;
using Quorate.Commands;
using Quorate.Primitives.Tree;
using Quorate.ZooKeeper;

namespace Quorate.Cli.Export;

/// <summary>Exports a subtree depth-first. For each level, it keeps the names of one node's children and a few of those nodes.</summary>
internal sealed class SubtreeExport(ZnodeSession session, ExportWriter file)
{
    private const int ConcurrentNodes = 64;
    private bool _lacksOwners;

    public async Task RunAsync(string root)
    {
        if ((await session.SendAsync(ZnodeRequest.Read(OpCode.Exists, root))).Error == ErrorCode.NoNode)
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
                var children = await session.SendAsync(ZnodeRequest.Read(OpCode.GetChildren2, node.Path));
                if (children.Error == ErrorCode.NoNode)
                    continue;
                node = node with { Sequence = children.Stat().Sequence }; // it must cover the children that were created meanwhile
                levels.Push(ReadAsync(children.Children().Select(name => Znode.Combine(children.Path, name)).Where(IsExported)));
            }
            node.Write(file);
        }
        if (_lacksOwners)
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
            var replies = await session.SendAsync(
                some.SelectMany(static path => new[] { ZnodeRequest.Read(OpCode.GetData, path), ZnodeRequest.GetAcl(path) })
            );
            for (int i = 0; i < replies.Length; i += 2)
            {
                var data = replies[i];
                var acl = replies[i + 1];
                if (data.Error == ErrorCode.NoNode || acl.Error == ErrorCode.NoNode)
                    continue; // it was deleted meanwhile
                if (data.Stat().Owner != 0)
                    file.Skip("znode", data.Path, "it is ephemeral");
                else
                    yield return Decode(data, acl);
            }
        }
    }

    private Znode Decode(ZnodeRequest data, ZnodeRequest access)
    {
        var acl = access.Acl(out var r);
        if (acl.Any(static entry => entry.IsHidden))
        {
            throw new CommandException(
                $"cannot export the ACL of the znode {data.Path}: its digests are hidden. "
                    + "Add --auth USER:PASSWORD with an identity that has the admin permission",
                1
            );
        }
        r.Bytes(TreeStat.Size);
        _lacksOwners |= r.Remaining == 0;
        byte[] bytes = new JuteReader(data.Checked()).Buffer(out bool isNull).ToArray();
        var stat = data.Stat();
        return new(data.Path, isNull ? null : bytes, acl)
        {
            Owner = r.Long(),
            Sequence = stat.Sequence,
            HasChildren = stat.Children > 0,
        };
    }
}
