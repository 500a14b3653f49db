using Quorate.Commands;
using Quorate.Primitives.Tree;
using Quorate.ZooKeeper;

namespace Quorate.Cli.Export;

/// <summary>Reads the znodes of a running cluster as a ZooKeeper client.</summary>
internal sealed class ClusterZnodes(ZnodeSession session) : IZnodeSource
{
    public bool LacksTypes { get; private set; }

    public async Task<List<Znode>> ReadAsync(string[] paths)
    {
        var replies = await session.SendAsync(
            paths.SelectMany(static path => new[] { ZnodeRequest.Read(OpCode.GetData, path), ZnodeRequest.GetAcl(path) })
        );
        var nodes = new List<Znode>();
        for (int i = 0; i < replies.Length; i += 2)
        {
            var (data, acl) = (replies[i], replies[i + 1]);
            if (data.Error != ErrorCode.NoNode && acl.Error != ErrorCode.NoNode)
                nodes.Add(data.Stat().Owner != 0 ? new(data.Path, null, []) { IsEphemeral = true } : Decode(data, acl));
        }
        return nodes;
    }

    public async Task<(string[] Names, int Sequence)?> ListChildrenAsync(string path)
    {
        var children = await session.SendAsync(ZnodeRequest.Read(OpCode.GetChildren2, path));
        return children.Error == ErrorCode.NoNode ? null : (children.Children(), children.Stat().Sequence);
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
        LacksTypes |= r.Remaining == 0;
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
