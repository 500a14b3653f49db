using System.Globalization;
using System.Text.RegularExpressions;

namespace Quorate.Migration.Files;

/// <summary>A snapshot or a transaction log, with the zxid in its name.</summary>
/// <param name="HasSuffix">Whether a person or a tool has extended the name, as in <c>log.1.fixed</c>.</param>
internal sealed record ZooKeeperFile(string Path, long Zxid, DateTime Modified, bool HasSuffix = false);

/// <summary>Finds and opens the files of one ZooKeeper server (zookeeper-files.md §1).</summary>
internal sealed partial class ZooKeeperDirectory(string dataDir, string dataLogDir)
{
    public string SnapshotDirectory { get; } = Versioned(dataDir);

    public string LogDirectory { get; } = Versioned(dataLogDir.Length == 0 ? dataDir : dataLogDir);

    /// <summary>Opens a file for reading, without preventing a running ZooKeeper from writing or deleting it.</summary>
    public static FileStream Open(string path) =>
        new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0, FileOptions.SequentialScan);

    /// <summary>Lists the snapshots, oldest first.</summary>
    public List<ZooKeeperFile> Snapshots() => WithoutCopies(List(SnapshotName(), SnapshotDirectory, LogDirectory));

    /// <summary>Lists the logs, oldest first.</summary>
    public List<ZooKeeperFile> Logs() => WithoutCopies(LogsAndCopies());

    /// <summary>Lists the logs with a suffix that are not read, because a log with the exact name exists.</summary>
    public IEnumerable<ZooKeeperFile> IgnoredLogs() => LogsAndCopies().Where(static log => log.HasSuffix).Except(Logs());

    /// <summary>Lists the logs that can contain transactions after a zxid.</summary>
    public List<ZooKeeperFile> LogsAfter(long zxid)
    {
        var logs = Logs();
        long first = logs.FindLast(log => log.Zxid - 1 <= zxid)?.Zxid ?? 0;
        return logs.FindAll(log => log.Zxid >= first);
    }

    public List<ZooKeeperFile> AllFiles() => [.. Snapshots(), .. Logs()];

    public ZooKeeperPosition PositionAt(long lastZxid)
    {
        long current = Math.Max(ReadEpoch("currentEpoch"), lastZxid >> 32);
        return new ZooKeeperPosition(AllFiles().Count > 0, current, Math.Max(ReadEpoch("acceptedEpoch"), current), lastZxid);
    }

    private long ReadEpoch(string name)
    {
        string path = Path.Combine(SnapshotDirectory, name);
        if (!File.Exists(path))
            return 0; // a standalone server has no epochs
        try
        {
            using var file = Open(path);
            Span<byte> text = stackalloc byte[32];
            text = text[..file.ReadAtLeast(text, text.Length, throwOnEndOfStream: false)];
            return int.TryParse(text, CultureInfo.InvariantCulture, out int epoch) && epoch >= 0
                ? epoch
                : throw new InvalidDataException("the file does not contain an epoch number");
        }
        catch (Exception error) when (ZooKeeperFileException.CanWrap(error))
        {
            throw ZooKeeperFileException.Wrap(path, 0, error);
        }
    }

    private List<ZooKeeperFile> LogsAndCopies() => List(LogName(), LogDirectory, SnapshotDirectory);

    private static List<ZooKeeperFile> WithoutCopies(List<ZooKeeperFile> files)
    {
        var exact = files.Where(static file => !file.HasSuffix).Select(static file => file.Zxid).ToHashSet();
        return files.FindAll(file => !file.HasSuffix || !exact.Contains(file.Zxid));
    }

    private static List<ZooKeeperFile> List(Regex names, params string[] directories)
    {
        var files = new List<ZooKeeperFile>();
        foreach (var file in directories.Distinct().SelectMany(FilesIn))
        {
            var parts = names.Match(file.Name).Groups;
            var digits = parts[1].ValueSpan;
            if (long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long zxid) && zxid >= 0)
                files.Add(new ZooKeeperFile(file.FullName, zxid, file.LastWriteTimeUtc, parts[2].Success));
        }
        return [.. files.OrderBy(file => file.Zxid).ThenBy(file => file.Modified)];
    }

    private static FileInfo[] FilesIn(string directory)
    {
        try
        {
            return new DirectoryInfo(directory).GetFiles();
        }
        catch (DirectoryNotFoundException)
        {
            return []; // Directory.Exists would also report a directory that this user cannot access as missing
        }
        catch (Exception error) when (ZooKeeperFileException.CanWrap(error))
        {
            throw ZooKeeperFileException.Wrap(directory, 0, error);
        }
    }

    private static string Versioned(string directory) => Path.GetFullPath(Path.Combine(directory, "version-2"));

    /// <summary>ZooKeeper writes a snapshot from its leader under the suffix .tmp, and relies on it only after renaming it.</summary>
    [GeneratedRegex(@"^snapshot\.([0-9a-fA-F]+)(?:\.gz|\.snappy)?(\..*)?(?<!\.tmp)$")]
    private static partial Regex SnapshotName();

    [GeneratedRegex(@"^log\.([0-9a-fA-F]+)(\..*)?$")]
    private static partial Regex LogName();
}
