using Quorate.Storage;

namespace Quorate.Runtime.Memory;

/// <summary>
/// Sizes what logs and partitions keep in the heap besides their data, for all partitions of a member together (storage.md §3.4). With a
/// budget of a few GiB, none of these limits is ever reached.
/// </summary>
/// <param name="Budget">The memory budget for data.</param>
internal readonly record struct PartitionLimits(long Budget)
{
    /// <summary>The heap of a partition without data: its tables, rings and the buffers that it keeps.</summary>
    public const long PartitionBytes = 512 * 1024;

    /// <summary>The heap that recovery needs for an entry that was written alone.</summary>
    private const int RecoveredEntryBytes = 128;

    /// <summary>A smaller budget gets the limits of this one, so that the writes in flight always fit.</summary>
    private const long MinBudget = 16 * MemoryLimits.Mebibyte;

    private long Bytes => Math.Max(Budget, MinBudget);

    /// <summary>Gets the number of partitions that a member has memory for.</summary>
    public int MaxPartitions => (int)Math.Min(Bytes / PartitionBytes, int.MaxValue);

    /// <summary>Gets the number of messages to one lagging peer whose entries are read ahead from the disk.</summary>
    public int FetchedMessages => (int)Math.Min(Bytes / 4 / Limits.MaxAppendBytes, int.MaxValue);

    /// <summary>Gets the bytes of entries of one partition that may wait for the disk of a follower that catches up.</summary>
    public long InflightBytes => Math.Min(Bytes / 64, Limits.MaxInflightBytes);

    /// <summary>Returns the size up to which each of so many partitions keeps a scratch buffer.</summary>
    public int BufferBytes(int partitions) => (int)Math.Min(Bytes / 16 / partitions, int.MaxValue);

    /// <summary>Lowers the options of a store to what fits.</summary>
    public StorageOptions Fit(StorageOptions options) =>
        options with
        {
            RecentBytes = Math.Min(options.RecentBytes, Bytes / 4),
            MemoryLogBytes = Math.Min(options.MemoryLogBytes, Bytes / 2),
            MaxEntries = Math.Min(options.MaxEntries, Bytes / RecoveredEntryBytes),
            ReadAheadBytes = (int)Math.Min(options.ReadAheadBytes, Bytes / 512),
        };
}
