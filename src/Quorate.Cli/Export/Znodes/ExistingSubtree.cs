using Quorate.Commands;
using Quorate.ZooKeeper;

namespace Quorate.Cli.Export;

/// <summary>
/// Checks that the ACLs at the destination allow a load, and deletes what it replaces. Nodes that an ACL protects from being deleted and
/// created again are kept with their ancestors, and must be in the file.
/// </summary>
internal sealed class ExistingSubtree(ZnodeSession session, string root, bool replaces)
{
    private const int BatchNodes = 1_000;
    private readonly HashSet<string> _kept = [root];

    /// <summary>Deleting an ephemeral node could give a lock a second owner.</summary>
    public static void ThrowIfEphemeral(ZnodeRequest node)
    {
        if (node.Stat().Owner != 0)
            throw new CommandException($"the znode {node.Path} is ephemeral. Stop the client that owns it", 1);
    }

    public async Task CheckAsync(IEnumerable<List<Znode>> batches, List<string> warnings)
    {
        var surplus = new HashSet<string>();
        if (replaces)
            await VisitAsync([root], paths => KeepProtectedAsync(paths, surplus));
        string? unverified = null;
        foreach (var batch in batches)
        {
            surplus.ExceptWith(batch.Select(static node => node.Path));
            var nodes = await ExistingZnode.ReadAsync(session, batch.Where(node => node.Path == root || Stays(Znode.ParentOf(node.Path))));
            var staying = nodes.FindAll(node => node.Exists && Stays(node.Wanted.Path));
            await CheckUpdatesAsync(staying.FindAll(static node => !node.Acl.Contains(ZnodeAcl.Open)));
            await CheckCreatesAsync(nodes.Where(static node => !node.Exists).Select(static node => node.Wanted.Path));
            unverified ??= staying.Find(static node => node.HidesDigests)?.Wanted.Path;
        }
        if (surplus.FirstOrDefault() is { } extra)
            throw Denied(Znode.ParentOf(extra), $"replacing {extra}, which is not in the file");
        if (unverified is not null)
            warnings.Add($"existing znodes such as {unverified} hide the digests in their ACLs, so only the user names were compared");
    }

    public Task DeleteAsync() => VisitAsync([root], async paths =>
        {
            foreach (var deleted in await session.SendAsync(paths.Where(path => !Stays(path)).Select(ZnodeRequest.Delete)))
                if (deleted.Error != ErrorCode.NoNode)
                    deleted.Checked();
        });

    private bool Stays(string path) => !replaces || _kept.Contains(path);

    private static CommandException Denied(string path, string action) =>
        new($"the ACL of the znode {path} does not allow {action}. {ZnodeRequest.AuthAdvice}. Otherwise, load to another --path", 1);

    private async Task CheckUpdatesAsync(List<ExistingZnode> nodes)
    {
        var data = nodes.Where(static node => !node.HasSameData).Select(static node => node.Wanted.Path);
        if (await DeniedAsync(data, ZnodeRequest.ProbeWrite) is [var path, ..])
            throw Denied(path, "writing its data");
        var acls = nodes.Where(static node => !node.HasSameAcl).Select(static node => node.Wanted.Path);
        if (await DeniedAsync(acls, ZnodeRequest.ProbeAdmin) is [var other, ..])
            throw Denied(other, "changing that ACL");
    }

    /// <summary>The admin permission is enough, because the load then admits its own identity.</summary>
    private async Task CheckCreatesAsync(IEnumerable<string> paths)
    {
        string[] closed = await DeniedAsync(await RestrictedParentsAsync(paths), ZnodeRequest.ProbeCreate);
        if (await DeniedAsync(closed, ZnodeRequest.ProbeAdmin) is [var path, ..])
            throw Denied(path, "creating children");
    }

    private async Task KeepProtectedAsync(string[] paths, HashSet<string> found)
    {
        string[] parents = await RestrictedParentsAsync(paths);
        HashSet<string> closed = [.. await DeniedAsync(parents, ZnodeRequest.ProbeDelete)];
        closed.UnionWith(await DeniedAsync(parents.Except(closed), ZnodeRequest.ProbeCreate));
        foreach (string path in paths.Where(path => closed.Contains(Znode.ParentOf(path))))
        {
            found.Add(path);
            for (string kept = path; _kept.Add(kept); )
                kept = Znode.ParentOf(kept);
        }
    }

    private async Task<string[]> RestrictedParentsAsync(IEnumerable<string> paths) =>
        [
            .. (await session.SendAsync(paths.Select(Znode.ParentOf).Distinct().Select(ZnodeRequest.GetAcl)))
                .Where(static acl =>
                    acl.Error == ErrorCode.NoAuth || (acl.Error != ErrorCode.NoNode && !acl.Acl(out _).Contains(ZnodeAcl.Open))
                )
                .Select(static acl => acl.Path),
        ];

    private async Task<string[]> DeniedAsync(IEnumerable<string> paths, Func<string, ZnodeRequest> probe) =>
        [.. (await session.SendAsync(paths.Select(probe))).Where(static reply => reply.IsDenied).Select(static reply => reply.AclPath)];

    /// <summary>Visits all descendants in batches, children before their parents.</summary>
    private async Task VisitAsync(string[] parents, Func<string[], Task> visit)
    {
        await Task.Yield(); // a deep tree must not exhaust the stack
        var lists = await session.SendAsync(parents.Select(static path => ZnodeRequest.Read(OpCode.GetChildren2, path)));
        var paths = lists
            .Where(static list => list.Error != ErrorCode.NoNode)
            .SelectMany(static list => list.Children().Select(name => Znode.Combine(list.Path, name)));
        foreach (string[] some in paths.Where(static path => !Znode.IsReserved(path)).Chunk(BatchNodes))
        {
            var stats = await session.SendAsync(some.Select(static child => ZnodeRequest.Read(OpCode.Exists, child)));
            var found = Array.FindAll(stats, static child => child.Error != ErrorCode.NoNode);
            Array.ForEach(found, ThrowIfEphemeral);
            foreach (string[] next in found.Where(static child => child.Stat().Children > 0).Select(static child => child.Path).Chunk(32))
                await VisitAsync(next, visit);
            await visit(Array.ConvertAll(found, static child => child.Path));
        }
    }
}
