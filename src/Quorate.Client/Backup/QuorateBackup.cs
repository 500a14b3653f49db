namespace Quorate;

/// <summary>Reports how far <see cref="QuorateClient.BackupAsync"/> has come. The numbers fall if the backup has to start again.</summary>
/// <param name="BytesRead">The uncompressed bytes that were received from the members.</param>
/// <param name="EstimatedBytes">The expected total of <paramref name="BytesRead"/>. It grows while gossip groups are read.</param>
public readonly record struct QuorateBackupProgress(long BytesRead, long EstimatedBytes);

/// <summary>Describes a completed backup.</summary>
public sealed record QuorateBackupResult
{
    /// <summary>Gets the time at which the backup started, by the client's clock.</summary>
    public DateTimeOffset Time { get; init; }

    /// <summary>Gets the size of the backup.</summary>
    public long Bytes { get; init; }

    /// <summary>Gets the number of partitions in the backup, including that of the default group.</summary>
    public int Partitions { get; init; }

    /// <summary>Gets the number of gossip groups in the backup.</summary>
    public int GossipGroups { get; init; }

    /// <summary>
    /// Gets the IDs of the members whose gossip data could not be read. The backup lacks gossip writes that only those members had.
    /// </summary>
    public IReadOnlyList<int> MissingGossipMembers { get; init; } = [];
}
