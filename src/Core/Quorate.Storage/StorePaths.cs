using System.Globalization;

namespace Quorate.Storage;

/// <summary>
/// Builds the paths within a data directory. A member that generates a new directory id (storage.md §2.1) uses a new folder, and keeps the
/// old one until it has caught up.
/// <code>
/// DATA/disk/identity                          two slots (storage.md §6.1); level mapped uses DATA/mapped/ instead
/// DATA/disk/join                              the state of an instance that joins by itself (joining.md §2)
/// DATA/disk/identity.next                     the identity of a cluster being recovered from this member's data
/// DATA/disk/identity.DIRECTORY-ID             a former identity; its journal is kept while this file exists
/// DATA/disk/DIRECTORY-ID/NUMBER.segment       the ring (§1)
/// DATA/disk/DIRECTORY-ID/seats                the replica assignments (partitions.md §4)
/// DATA/disk/DIRECTORY-ID/gossip               names of the gossip groups, for a start without a quorum
/// DATA/disk/DIRECTORY-ID/history              the hashes of the applied logs, and their conflicts (history.md §2.3)
/// DATA/disk/DIRECTORY-ID/history.recent       a newer copy of that file, which is not synced
/// DATA/disk/DIRECTORY-ID/reserve              disk space for the next snapshot (§3.3)
/// DATA/disk/DIRECTORY-ID/pN-INDEX-TERM.snapshot             a local snapshot
/// DATA/disk/DIRECTORY-ID/pN-INDEX-TERM.installed.snapshot   a snapshot received from a leader (§4.4)
/// DATA/disk/DIRECTORY-ID/mapped               the id of the companion store at level mapped (partitions.md §4.6)
/// DATA/disk.mapped/DIRECTORY-ID/              that store, with the same layout
/// *.part                                      unfinished files, removed at startup
/// </code>
/// </summary>
internal static class StorePaths
{
    public const string Part = ".part";
    public const string SegmentSuffix = ".segment";
    public const string SnapshotSuffix = ".snapshot";
    public const string InstalledSuffix = ".installed.snapshot";
    public const string ReserveName = "reserve";

    /// <summary>Appends a name to a directory. A Unix path keeps its slashes on Windows, so simulations print the same there.</summary>
    public static string Join(string directory, string name) =>
        directory is ['/', .., not '/'] ? $"{directory}/{name}" : Path.Join(directory, name);

    public static string Root(StorageOptions options) =>
        Join(options.DataDirectory, options.Level == StorageLevel.Mapped ? "mapped" : "disk");

    /// <summary>Determines whether a path names an entry of a directory. Path.GetDirectoryName would change its separators.</summary>
    public static bool IsIn(string directory, string path) =>
        Path.TrimEndingDirectorySeparator(path.AsSpan()[..^Path.GetFileName(path.AsSpan()).Length])
            .SequenceEqual(Path.TrimEndingDirectorySeparator(directory.AsSpan()));

    public static string Identity(string root) => Join(root, "identity");

    /// <summary>Gets the path of a successor store's identity.</summary>
    public static string NextIdentity(string root) => Identity(root) + ".next";

    /// <summary>Gets the path at which a replaced identity is kept.</summary>
    public static string FormerIdentity(string root, string folderName) => Identity(root) + "." + folderName;

    /// <summary>Gets the root of the companion store at level mapped.</summary>
    public static string MappedRoot(string root, string folderName) => Join(root + ".mapped", folderName);

    public static string MappedMark(string folder) => Join(folder, "mapped");

    /// <summary>Gets the path that builds up to commit c0e576c5 used for the companion store's marker.</summary>
    public static string FormerMappedMark(string root) => Join(root, "mapped");

    public static string Assignments(string folder) => Join(folder, "seats");

    public static string GossipGroups(string folder) => Join(folder, "gossip");

    public static string History(string folder) => Join(folder, "history");

    public static string RecentHistory(string folder) => Join(folder, "history.recent");

    public static string Folder(string root, ulong directory) => Join(root, directory.ToString("x16", CultureInfo.InvariantCulture));

    public static string Segment(string folder, ulong number) =>
        Join(folder, number.ToString("x16", CultureInfo.InvariantCulture) + SegmentSuffix);

    public static bool TrySegmentNumber(string name, out ulong number)
    {
        number = 0;
        return name.Length == 16 + SegmentSuffix.Length
            && name.EndsWith(SegmentSuffix, StringComparison.Ordinal)
            && ulong.TryParse(name.AsSpan(0, 16), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out number);
    }

    public static string Snapshot(string folder, int partition, in SnapshotIdentity identity, bool installed) =>
        Join(
            folder,
            string.Create(
                CultureInfo.InvariantCulture,
                $"p{partition}-{identity.Index:x16}-{identity.Term:x16}{(installed ? InstalledSuffix : SnapshotSuffix)}"
            )
        );

    /// <summary>Gets the path at which one attempt writes a snapshot.</summary>
    public static string UnfinishedSnapshot(string path, long attempt) =>
        path.Insert(path.Length - Path.GetFileName(path.AsSpan()).Length, string.Create(CultureInfo.InvariantCulture, $"{attempt:x16}."))
        + Part;

    /// <summary>Parses the file name of a snapshot.</summary>
    public static bool TrySnapshot(string name, out int partition, out long index, out ulong term, out bool installed)
    {
        partition = 0;
        index = 0;
        term = 0;
        installed = name.EndsWith(InstalledSuffix, StringComparison.Ordinal);
        if (!name.EndsWith(SnapshotSuffix, StringComparison.Ordinal) || name[0] != 'p')
            return false;
        var parts = name[1..^(installed ? InstalledSuffix.Length : SnapshotSuffix.Length)].Split('-');
        return parts.Length == 3
            && int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out partition)
            && long.TryParse(parts[1], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out index)
            && ulong.TryParse(parts[2], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out term);
    }
}
