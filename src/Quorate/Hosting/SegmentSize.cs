using Quorate.Runtime.Membership;
using Quorate.Storage;

namespace Quorate.Hosting;

/// <summary>Chooses the size of a directory's journal segments. Only the files themselves record it (storage.md §3.5).</summary>
internal static class SegmentSize
{
    /// <summary>Returns the small size for a new embedded directory and for one that already has it, if the settings allow that.</summary>
    public static int Choose(QuorateOptions options, bool isEmbedded)
    {
        bool needsLarge = !WindowCapacity.ShrinksWith(options.Protocol) || options.EntryBytes > Limits.MaxEntryBytes;
        if (options.HasSegmentBytes || needsLarge || options.Storage == "memory")
            return options.SegmentBytes;
        long? stored = LargestIn(Path.Join(Path.GetFullPath(options.Data), options.Storage));
        bool isSmall = stored is null ? isEmbedded : stored == StorageOptions.SmallSegmentBytes;
        return isSmall ? StorageOptions.SmallSegmentBytes : options.SegmentBytes;
    }

    /// <summary>Keeps a size below the default, for an offline command that does not know the member's settings.</summary>
    public static StorageOptions KeepStored(StorageOptions options) =>
        LargestIn(StorePaths.Root(options)) is { } stored
        && stored < options.SegmentBytes
        && stored >= StorageOptions.SmallSegmentBytes
        && stored % Limits.BlockBytes == 0
            ? options with
            {
                SegmentBytes = (int)stored,
            }
            : options;

    /// <summary>Returns the length of the largest segment, or null if there is none. The store reports inaccessible folders.</summary>
    private static long? LargestIn(string root)
    {
        if (!Directory.Exists(root))
            return null;
        try
        {
            var folders = new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 1 };
            return new DirectoryInfo(root).EnumerateFiles("*" + StorePaths.SegmentSuffix, folders).Max(static file => (long?)file.Length);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new QuorateConfigurationException($"data: the journal in {root} cannot be listed: {error.Message}", error);
        }
    }
}
