using System.IO.Enumeration;

namespace Quorate.Hosting;

/// <summary>The space on the disk of the data directory, and what the directory takes of it. Unknown values are -1.</summary>
internal sealed record DiskUsage(long Free, long Size, long Used)
{
    public static DiskUsage Unknown { get; } = new(-1, -1, -1);

    public static MetricFamily<DiskUsage> Family { get; } =
        new(
            [],
            [
                new("quorate.disk.free", "By", "free space on the disk of the data directory", false, d => Known(d.Free)),
                new("quorate.disk.size", "By", "size of the disk of the data directory", false, d => Known(d.Size)),
                new("quorate.disk.used", "By", "size of the files in the data directory", false, d => Known(d.Used)),
            ]
        );

    /// <summary>Returns the total size of the files below a directory, or -1 if it cannot be read.</summary>
    public static long SizeOf(string directory)
    {
        var options = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
        try
        {
            return !Directory.Exists(directory)
                ? 0
                : new FileSystemEnumerable<long>(directory, static (ref entry) => entry.IsDirectory ? 0 : entry.Length, options).Sum();
        }
        catch (Exception unknown) when (unknown is IOException or UnauthorizedAccessException)
        {
            return -1;
        }
    }

    private static double Known(long bytes) => bytes < 0 ? double.NaN : bytes;
}
