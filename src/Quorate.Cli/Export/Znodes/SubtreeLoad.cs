using Quorate.Commands;
using Quorate.ZooKeeper;

namespace Quorate.Cli.Export;

/// <summary>
/// Loads a subtree. A node's ACL may forbid adding its children, so such a node also admits an identity of the load. A last pass
/// advances the sequence counters and removes that identity. It is derived from the file, so that an interrupted load can be repeated.
/// </summary>
internal sealed class SubtreeLoad(ZnodeSession session, ExportReader file, string root, ExistingData existing, int maxSequenceGap) : ILoad
{
    private const int BatchNodes = 1_000;
    private const int BatchBytes = 256 * 1024;

    /// <summary>Larger data is set separately, because a create is longer than the setData that may have written it.</summary>
    private const int InlineBytes = 64 * 1024;

    private ZnodeAcl _loader;
    private ExistingSubtree? _target;
    private bool _hasNodes;

    public List<string> Warnings { get; } = [];

    public async Task CheckAsync()
    {
        foreach (var _ in ReadNodes())
            _hasNodes = true;
        string identity = "quorate-load:" + file.ReadSecret();
        session.AddIdentity(identity);
        _loader = new(ZnodeAcl.All, "digest", PasswordDigest.Of(identity));
        var target = await session.SendAsync(ZnodeRequest.Read(OpCode.Exists, root));
        if (target.Error == ErrorCode.NoNode)
            return;
        var stat = target.Stat();
        if (existing == ExistingData.Refuse && (stat.DataLength > 0 || stat.Children > (root == "/" ? 1 : 0)))
            throw new CommandException($"the znode {root} already has data or children. {LoadCommand.ExistingDataAdvice}", 1);
        ExistingSubtree.ThrowIfEphemeral(target);
        _target = new(session, root, existing == ExistingData.Replace);
        if (_hasNodes)
            await _target.CheckAsync(Batches(ReadNodes()), Warnings);
    }

    public async Task WriteAsync()
    {
        if (!_hasNodes)
            return;
        if (existing == ExistingData.Replace && _target is not null)
            await _target.DeleteAsync();
        await CreateAncestorsAsync();
        foreach (var batch in Batches(ReadNodes()))
            await CreateAsync((_target is null ? batch : await UpdateAsync(batch)).ConvertAll(WithLoader));
        foreach (var batch in Batches(ReadNodes().Where(static node => node.Sequence > 0 || AdmitsLoader(node))))
        {
            var stats = await session.SendAsync(batch.Select(static node => ZnodeRequest.Read(OpCode.Exists, node.Path)));
            foreach (var steps in batch.Zip(stats, AdvanceSequence).SelectMany(static steps => steps).Chunk(32))
                await ChangeAsync(steps);
            await ChangeUnlessFinishedAsync(batch.Where(AdmitsLoader).Select(ZnodeRequest.SetAcl));
        }
    }

    private Znode WithLoader(Znode node) => AdmitsLoader(node) ? node with { Acl = [.. node.Acl, _loader] } : node;

    private static bool IsLarge(Znode node) => node.Data?.Length > InlineBytes;

    private static bool AdmitsLoader(Znode node) =>
        (node.HasChildren || node.Sequence > 0 || IsLarge(node)) && !node.Acl.Contains(ZnodeAcl.Open);

    private static IEnumerable<List<Znode>> Batches(IEnumerable<Znode> nodes)
    {
        var batch = new List<Znode>();
        var bytes = 0;
        foreach (var node in nodes)
        {
            batch.Add(node);
            bytes += node.Path.Length + (node.Data?.Length ?? 0) + node.Acl.Sum(static entry => entry.Id.Length);
            if (batch.Count < BatchNodes && bytes < BatchBytes)
                continue;
            yield return batch;
            batch = [];
            bytes = 0;
        }
        yield return batch;
    }

    /// <summary>Reads the nodes with their new paths, and checks that they are in depth-first order.</summary>
    private IEnumerable<Znode> ReadNodes()
    {
        string source = file.ReadHeader().Path!;
        var ancestors = new Stack<string>();
        Znode? previous = null;
        foreach (var line in file.ReadLines())
        {
            var node = Znode.Read(line);
            string parent = Znode.ParentOf(node.Path);
            int depth = ancestors.Count;
            while (ancestors.TryPeek(out string? last) && last != parent)
                ancestors.Pop();
            if (previous is null && node.Path != source)
                throw new FormatException($"the first znode must be {source}");
            if (previous is not null && (ancestors.Count == 0 || node.Path == source))
                throw new FormatException($"the znode {node.Path} must follow its parent, or a descendant of its parent");
            if (previous is not null)
                yield return previous with
                {
                    HasChildren = ancestors.Count == depth,
                };
            ancestors.Push(node.Path);
            previous = node with { Path = node.Path == source ? root : Znode.Combine(root, node.Path[source.Length..].TrimStart('/')) };
            if (Znode.IsReserved(previous.Path))
                throw new FormatException($"the path {previous.Path} is reserved. Use another --path");
        }
        if (previous is not null)
            yield return previous;
    }

    private async Task CreateAncestorsAsync()
    {
        for (int slash = root.IndexOf('/', 1); slash > 0; slash = root.IndexOf('/', slash + 1))
        {
            if ((await session.SendAsync(ZnodeRequest.Read(OpCode.Exists, root[..slash]))).Error != ErrorCode.NoNode)
                continue;
            var created = await session.SendAsync(ZnodeRequest.Create(new(root[..slash], [], [ZnodeAcl.Open])));
            if (created.Error != ErrorCode.NodeExists)
                created.Checked();
        }
    }

    /// <summary>Changes the existing nodes where they differ from the file, and returns the missing ones.</summary>
    private async Task<List<Znode>> UpdateAsync(List<Znode> nodes)
    {
        var found = await ExistingZnode.ReadAsync(session, nodes);
        var updates = new List<ZnodeRequest>();
        var admissions = new List<ZnodeRequest>();
        foreach (var node in found.Where(static node => node.Exists))
        {
            if (!node.HasSameData)
                updates.Add(ZnodeRequest.SetData(node.Wanted));
            if (!node.HasSameAcl)
                updates.Add(ZnodeRequest.SetAcl(WithLoader(node.Wanted)));
            else if (AdmitsLoader(node.Wanted))
                admissions.Add(ZnodeRequest.SetAcl(WithLoader(node.Wanted)));
        }
        await ChangeAsync(updates);
        await ChangeUnlessFinishedAsync(admissions);
        return [.. found.Where(static node => !node.Exists).Select(static node => node.Wanted)];
    }

    /// <summary>Adds or removes the load's identity. A node that denies this already has the ACL of the file.</summary>
    private async Task ChangeUnlessFinishedAsync(IEnumerable<ZnodeRequest> requests)
    {
        foreach (var request in await session.SendAsync(requests))
            if (request.Error is not (ErrorCode.NoAuth or ErrorCode.NoNode))
                request.Checked();
    }

    private async Task CreateAsync(List<Znode> nodes)
    {
        var replies = await session.SendAsync(
            nodes.Select(static node => ZnodeRequest.Create(IsLarge(node) ? node with { Data = [] } : node))
        );
        var updates = new List<ZnodeRequest>();
        foreach (var (node, created) in nodes.Zip(replies))
        {
            if (created.Error != ErrorCode.NodeExists)
                created.Checked();
            bool existed = created.Error == ErrorCode.NodeExists && (!created.IsRepeated || existing == ExistingData.Merge);
            if (existed || IsLarge(node))
                updates.Add(ZnodeRequest.SetData(node));
            if (existed)
                updates.Add(ZnodeRequest.SetAcl(node));
        }
        await ChangeAsync(updates);
    }

    private async Task ChangeAsync(IEnumerable<ZnodeRequest> requests)
    {
        foreach (var request in await session.SendAsync(requests))
        {
            // The first attempt of a setACL may have removed the permission to repeat it. An empty container or TTL node may be gone.
            bool isDone =
                request
                is { Operation: OpCode.SetAcl, Error: ErrorCode.NoAuth, IsRepeated: true }
                    or { Operation: OpCode.SetAcl, Error: ErrorCode.NoNode };
            if (!isDone)
                request.Checked();
        }
    }

    /// <summary>Creates and deletes a child as often as the counter is behind. ZooKeeper has no other way to advance it.</summary>
    private IEnumerable<ZnodeRequest> AdvanceSequence(Znode node, ZnodeRequest stat)
    {
        if (stat.Error == ErrorCode.NoNode)
            yield break;
        int gap = node.Sequence - stat.Stat().Sequence;
        if (gap > maxSequenceGap)
        {
            Warnings.Add(
                $"the sequence counter of {node.Path} is {node.Sequence - gap} instead of {node.Sequence}, so new sequential "
                    + $"children can collide with loaded ones or sort before them. Load again with --merge --max-sequence-gap {gap}"
                    + (AdmitsLoader(node) ? ", to another --path if the ACL of that znode does not let you change it" : "")
            );
            yield break;
        }
        string child = Znode.Combine(node.Path, ZnodeRequest.TemporaryChild);
        ZnodeRequest[] step = [ZnodeRequest.Create(new(child, null, [ZnodeAcl.Open])), ZnodeRequest.Delete(child)];
        for (int steps = Math.Max(InlineBytes / (2 * step[0].Body.Length), 1); gap > 0; gap -= steps)
            yield return ZnodeRequest.Multi(node.Path, Enumerable.Repeat(step, Math.Min(gap, steps)).SelectMany(static pair => pair));
    }
}
