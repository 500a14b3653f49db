namespace Quorate.Migration.Files;

/// <summary>Chooses a snapshot, replays the logs after it, and cleans up as a starting ZooKeeper does.</summary>
internal sealed class ImageLoader(ZooKeeperDirectory directory, Action<ReadProgress>? progress, CancellationToken cancellation)
{
    private readonly List<string> _warnings = [];
    private readonly List<(long Zxid, ZooKeeperFileException Error)> _skipped = [];

    public ZooKeeperImage Load()
    {
        var (tree, snapshot) = LoadSnapshot();
        tree.AddBuiltInNodes();
        var replay = new LogReplay(tree, snapshot, _warnings);
        foreach (var (zxid, error) in _skipped)
        {
            replay.Require(zxid, error);
            _warnings.Add($"{error.File} is unusable at offset {error.Offset}: {error.Reason}. Older files and the logs replace it.");
        }

        // The logs are listed after the snapshot is read, so that those of a running server reach its end.
        var logs = directory.LogsAfter(replay.LastZxid);
        if (snapshot is null && logs.Count == 0 && _skipped.Count > 0)
            throw _skipped[0].Error;
        CheckLocation(logs, snapshot);
        replay.Run(logs, progress, cancellation);
        RemoveOrphans(tree, replay.LastZxid);
        tree.AddBuiltInNodes();
        try
        {
            return new ZooKeeperImage(tree, directory.PositionAt(replay.LastZxid), replay.LastTime, _warnings);
        }
        catch (InvalidDataException error)
        {
            throw ZooKeeperFileException.Wrap(snapshot?.File.Path ?? directory.LogDirectory, 0, error);
        }
    }

    private (ImageTree, SnapshotExtent?) LoadSnapshot()
    {
        foreach (var file in Enumerable.Reverse(directory.Snapshots()))
        {
            try
            {
                var tree = new ImageTree();
                return (tree, SnapshotReader.Read(file, tree, progress, cancellation));
            }
            catch (ZooKeeperFileException error) when (error.IsDamage)
            {
                _skipped.Add((file.Zxid, error));
            }
        }
        return (new ImageTree(), null);
    }

    private void CheckLocation(List<ZooKeeperFile> logs, SnapshotExtent? snapshot)
    {
        if (logs.Count == 0 && snapshot is not null)
        {
            if (!Directory.Exists(directory.LogDirectory))
            {
                throw new ZooKeeperFileException(
                    directory.LogDirectory,
                    0,
                    "the directory of the transaction logs does not exist",
                    "Check dataLogDir, and that its volume is mounted. If there are no logs, create the directory."
                );
            }
            if (snapshot.File.Zxid > 0)
                _warnings.Add($"{directory.LogDirectory} has no transaction logs, so only {snapshot.File.Path} is read. Check dataLogDir.");
        }
        if (logs.Find(log => !File.Exists(Path.Combine(directory.LogDirectory, Path.GetFileName(log.Path)))) is { } misplaced)
            _warnings.Add($"{misplaced.Path} is not in dataLogDir. The logs of both directories are read.");
        foreach (var copy in directory.IgnoredLogs().Where(copy => logs.Exists(log => log.Zxid == copy.Zxid)))
            _warnings.Add($"{copy.Path} is ignored, because log.{copy.Zxid:x} exists. To read it instead, move that file away.");
    }

    private void RemoveOrphans(ImageTree tree, long zxid)
    {
        int before = tree.Count;
        foreach (long owner in tree.Owners.ToArray())
            if (tree.KindOf(owner) == ZooKeeperNodeKind.Ephemeral && !tree.Sessions.ContainsKey(owner))
                tree.RemoveNodesOf(owner, zxid);
        if (tree.Count < before)
            _warnings.Add($"Ephemeral nodes whose session has ended are removed, as at a start of ZooKeeper: {before - tree.Count}.");
    }
}
