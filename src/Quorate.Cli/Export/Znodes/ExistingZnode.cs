using Quorate.ZooKeeper;

namespace Quorate.Cli.Export;

/// <summary>Compares a node of the file with the destination. What the load may not read counts as different.</summary>
internal sealed record ExistingZnode(Znode Wanted, bool Exists, bool HasSameData, ZnodeAcl[] Acl)
{
    private const int ConcurrentNodes = 64;

    public bool HasSameAcl => Acl.ToHashSet().SetEquals(HidesDigests ? Wanted.Acl.Select(static entry => entry.Hidden()) : Wanted.Acl);

    public bool HidesDigests => Acl.Any(static entry => entry.IsHidden);

    public static async Task<List<ExistingZnode>> ReadAsync(ZnodeSession session, IEnumerable<Znode> nodes)
    {
        var found = new List<ExistingZnode>();
        foreach (var some in nodes.Chunk(ConcurrentNodes))
        {
            var replies = await session.SendAsync(
                some.SelectMany(static node => new[] { ZnodeRequest.Read(OpCode.GetData, node.Path), ZnodeRequest.GetAcl(node.Path) })
            );
            found.AddRange(some.Select((node, i) => Compare(node, replies[2 * i], replies[2 * i + 1])));
        }
        return found;
    }

    private static ExistingZnode Compare(Znode node, ZnodeRequest data, ZnodeRequest acl)
    {
        if (data.Error == ErrorCode.NoNode || acl.Error == ErrorCode.NoNode)
            return new(node, false, false, []);
        bool isSame =
            data.Error != ErrorCode.NoAuth
            && new JuteReader(data.Checked()).Buffer(out bool isNull).SequenceEqual(node.Data)
            && isNull == (node.Data is null);
        return new(node, true, isSame, acl.Error == ErrorCode.NoAuth ? [] : acl.Acl(out _));
    }
}
