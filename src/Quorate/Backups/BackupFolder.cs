using System.Globalization;
using Quorate.Storage.FileSystem;
using Quorate.Wire;

namespace Quorate.Backups;

/// <summary>
/// Manages the scheduled backups of one member in a directory that others may share. The names include the cluster id, so that a member
/// that has lost its data never replaces good backups with empty ones.
/// </summary>
internal sealed class BackupFolder(string directory, ulong cluster, int member)
{
    private readonly string _prefix = string.Create(CultureInfo.InvariantCulture, $"quorate-{ClusterIds.Format(cluster)}-{member}-");

    private string NameFormat => $"'{_prefix}'yyyyMMdd'T'HHmmss'Z.qbak'";

    public string PathOf(DateTimeOffset time) => Path.Join(directory, time.UtcDateTime.ToString(NameFormat, CultureInfo.InvariantCulture));

    /// <summary>Lists the times of the backups, newest first. Later ones were dated by a wrong clock, and do not count.</summary>
    public List<DateTimeOffset> TimesUpTo(DateTimeOffset now)
    {
        var times = new List<DateTimeOffset>();
        foreach (string path in Directory.Exists(directory) ? Directory.GetFiles(directory, _prefix + "*") : [])
        {
            if (
                DateTimeOffset.TryParseExact(
                    Path.GetFileName(path),
                    NameFormat,
                    CultureInfo.InvariantCulture,
                    DateTimeStyles.AssumeUniversal,
                    out var time
                )
                && time <= now
            )
                times.Add(time);
        }
        return [.. times.OrderDescending()];
    }

    /// <summary>Creates the directory, and deletes the incomplete files that a killed process of this member left.</summary>
    public void Prepare()
    {
        if (File.Exists(directory))
            throw new IOException($"the backupDirectory {directory} is a file, not a directory");
        PrivateFiles.CreateDirectory(directory);
        foreach (string path in Directory.GetFiles(directory, $"{_prefix}*Z.qbak.*{AtomicFile.TemporarySuffix}"))
            File.Delete(path);
    }

    /// <summary>Deletes old backups, so that this many remain, including the one that was just written.</summary>
    public void Prune(DateTimeOffset written, int keep)
    {
        foreach (var time in TimesUpTo(written).Skip(keep))
            File.Delete(PathOf(time));
    }
}
