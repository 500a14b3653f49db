namespace Quorate.Client;

/// <summary>
/// Defines the layout of a backup file (backup-format.md §1). Each checksum covers all earlier bytes except the checksums.
/// <code>
/// file:   magic (8) | version (2) | CRC-32C (4) | records
/// record: kind (1) | content bytes (4) | stored bytes (4) | CRC-32C (4) | content, compressed with Brotli if that is shorter | CRC-32C (4)
/// </code>
/// </summary>
internal static class BackupFormat
{
    public const ushort Version = 1;
    public const int PreambleBytes = 10;
    public const int RecordHeadBytes = 9;
    public const int ChecksumBytes = 4;

    /// <summary>The largest content of a record. Only a slice with a large session table has more than a few megabytes.</summary>
    public const int MaxContentBytes = 1 << 30;

    public static ReadOnlySpan<byte> Magic => "QURBACK\n"u8;

    /// <summary>Determines whether a record may follow another one. A partition that has not ended is discarded by the next one.</summary>
    public static bool MayFollow(BackupRecord previous, BackupRecord next) =>
        previous switch
        {
            BackupRecord.None => next == BackupRecord.Header,
            BackupRecord.Header => next == BackupRecord.BeginPartition,
            BackupRecord.BeginPartition or BackupRecord.Slice => next
                is BackupRecord.Slice
                    or BackupRecord.EndPartition
                    or BackupRecord.BeginPartition,
            BackupRecord.EndPartition => next is BackupRecord.BeginPartition or BackupRecord.GossipChunk or BackupRecord.Trailer,
            BackupRecord.GossipChunk => next is BackupRecord.GossipChunk or BackupRecord.Trailer,
            _ => false,
        };
}

/// <summary>The kinds of records. The numbers are stored in backup files.</summary>
internal enum BackupRecord : byte
{
    None = 0,
    Header = 1,
    BeginPartition = 2,
    Slice = 3,
    EndPartition = 4,
    GossipChunk = 5,
    Trailer = 6,
}

/// <summary>Holds what a restore needs and the root's state lacks.</summary>
/// <param name="Protocol">The root's protocol, as in the setting <c>protocol</c>.</param>
/// <param name="Time">The time at which the backup started. It is stored in milliseconds.</param>
/// <param name="Rules">The level that a release must implement to read the slices. It comes from the members, not from the client.</param>
internal sealed record BackupHeader(ulong ClusterId, string Protocol, DateTimeOffset Time, RulesLevel Rules)
{
    /// <summary>Gets the name of the cluster. It is empty without <c>--join</c>, and in the backups of release 0.3.0 and earlier.</summary>
    public string ClusterName { get; init; } = "";

    /// <summary>Gets the partitions that the backup of a departing member lacks, because they had no quorum.</summary>
    public IReadOnlyList<int> MissingPartitions { get; init; } = [];
}
