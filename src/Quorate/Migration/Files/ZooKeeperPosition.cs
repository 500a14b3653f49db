namespace Quorate.Migration.Files;

/// <summary>The end of the history in a ZooKeeper server's files. The epochs are at least the epoch of the last zxid.</summary>
internal sealed record ZooKeeperPosition(bool HasData, long CurrentEpoch, long AcceptedEpoch, long LastZxid)
{
    /// <summary>Checks whether the directories contain a snapshot or a log, without opening a file.</summary>
    public static bool Exists(string dataDir, string dataLogDir) => new ZooKeeperDirectory(dataDir, dataLogDir).AllFiles().Count > 0;

    /// <summary>Reads the position from the name of the newest snapshot and the logs after it, without loading the tree.</summary>
    /// <exception cref="ZooKeeperFileException">A file is unreadable or damaged.</exception>
    public static ZooKeeperPosition Read(string dataDir, string dataLogDir, CancellationToken cancellation = default)
    {
        var directory = new ZooKeeperDirectory(dataDir, dataLogDir);
        long last = directory.Snapshots().LastOrDefault()?.Zxid ?? 0;
        foreach (var log in directory.LogsAfter(last))
            LogReader.Read(log.Path, (record, _) => last = Math.Max(last, TransactionHeader.Read(record).Zxid), null, cancellation);
        return directory.PositionAt(last);
    }
}
