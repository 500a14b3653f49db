namespace Quorate.Migration.Files;

/// <summary>Replays the logs after a snapshot, and verifies that no transaction is missing (zookeeper-files.md §3).</summary>
internal sealed class LogReplay(ImageTree tree, SnapshotExtent? snapshot, List<string> warnings)
{
    private const string Advice = "Check dataLogDir and restore any missing logs. Otherwise, copy the files of a healthy server.";

    private readonly TransactionApplier _applier = new(tree);
    private readonly PriorityQueue<ZooKeeperFileException, long> _required = new();

    public long LastZxid { get; private set; } = snapshot?.File.Zxid ?? 0;

    public long LastTime { get; private set; }

    /// <summary>Checks whether a zxid is the one that a new leader starts from. No transaction of an ensemble has it.</summary>
    public static bool IsEpochStart(long zxid) => (uint)zxid == 0;

    /// <summary>Makes the replay fail with <paramref name="otherwise"/> unless the logs contain the zxid.</summary>
    public void Require(long zxid, ZooKeeperFileException otherwise)
    {
        if (zxid > LastZxid)
            _required.Enqueue(otherwise, zxid);
    }

    public void Run(List<ZooKeeperFile> logs, Action<ReadProgress>? progress, CancellationToken cancellation)
    {
        if (snapshot is not null)
        {
            Require(
                snapshot.FuzzyEnd,
                new ZooKeeperFileException(
                    snapshot.File.Path,
                    snapshot.Digest?.Offset ?? 0,
                    $"the snapshot has parts of the transactions up to zxid 0x{snapshot.FuzzyEnd:x}, which the logs do not reach",
                    Advice
                )
            );
        }
        CompareSnapshotDigest();
        foreach (var log in logs)
        {
            if (log.Zxid > LastZxid)
                CheckFollows(log.Zxid, log.Path, 0);
            if (LogReader.Read(log.Path, (record, offset) => Apply(record, log.Path, offset), progress, cancellation) is { } torn)
                warnings.Add($"The last record of {log.Path}, at offset {torn}, was not completely written and is ignored.");
        }
        if (_required.Count > 0)
            throw _required.Peek();
        tree.Digest.Conclude(tree, warnings);
        if (snapshot is null && LastZxid > 0 && logs[0].Zxid >> 32 > 1 && !tree.Digest.IsVerified)
            throw new ZooKeeperFileException(logs[0].Path, 0, "there is no snapshot, and the logs of earlier epochs are missing", Advice);
    }

    private void Apply(ReadOnlySpan<byte> record, string file, long offset)
    {
        var header = TransactionHeader.Read(record);
        if (header.Zxid <= LastZxid)
            return; // in the snapshot, or logged twice by a follower
        CheckFollows(header.Zxid, file, offset);
        while (_required.TryPeek(out var missing, out long zxid) && zxid <= header.Zxid)
        {
            if (zxid != header.Zxid && !IsEpochStart(zxid))
                throw missing;
            _required.Dequeue();
        }

        var body = new RecordReader(record[TransactionHeader.Size..]);
        _applier.Apply(header, ref body);
        LastZxid = header.Zxid;
        LastTime = Math.Max(LastTime, header.Time);
        CompareSnapshotDigest();
        if (body.Rest.Length >= TransactionApplier.DigestBytes)
            Compare(new RecordedDigest(file, offset, LastZxid, body.ReadInt(), body.ReadLong()));
    }

    private void CheckFollows(long zxid, string file, long offset)
    {
        if (zxid == LastZxid + 1 || (zxid >> 32 > LastZxid >> 32 && (uint)zxid == 1))
            return;
        if (_required.TryPeek(out var missing, out _) && missing.IsDamage)
            throw missing;
        string reason =
            snapshot is null && LastZxid == 0
                ? $"there is no snapshot, and the transactions before zxid 0x{zxid:x} are missing"
                : $"the transactions between zxid 0x{LastZxid:x} and 0x{zxid:x} are missing";
        throw new ZooKeeperFileException(file, offset, reason, Advice);
    }

    private void CompareSnapshotDigest()
    {
        if (snapshot?.Digest is { Zxid: > 0 } digest && digest.Zxid == LastZxid)
            Compare(digest);
    }

    private void Compare(in RecordedDigest digest)
    {
        if (LastZxid >= (snapshot?.FuzzyEnd ?? 0))
            tree.Digest.Compare(digest);
    }
}
