using System.Globalization;

namespace Quorate.Hosting;

/// <summary>Reads the process's open file count and limit for <c>mntr</c>. Available only on Linux.</summary>
internal static class OpenFiles
{
    /// <summary>Returns the number of open files, or null if it is unknown.</summary>
    public static long? Count() => Read(static () => Directory.EnumerateFileSystemEntries("/proc/self/fd").Count());

    /// <summary>Returns the soft limit, which is the one that makes accept fail, or null if it is unknown or unlimited.</summary>
    public static long? Limit() => Read(ParseLimit);

    private static long? Read(Func<long?> read)
    {
        try
        {
            return Directory.Exists("/proc/self/fd") ? read() : null;
        }
        catch (IOException)
        {
            return null; // reading needs a free descriptor too
        }
    }

    private static long? ParseLimit()
    {
        foreach (string line in File.ReadLines("/proc/self/limits"))
            if (line.StartsWith("Max open files", StringComparison.Ordinal))
                return long.TryParse(
                    line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[3],
                    NumberStyles.None,
                    CultureInfo.InvariantCulture,
                    out long limit
                )
                    ? limit
                    : null;
        return null;
    }
}
