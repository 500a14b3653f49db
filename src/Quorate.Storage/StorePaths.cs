using System.Globalization;

namespace Quorate.Storage;

/// <summary>
/// Names under the data directory:
/// <code>
/// DATA/disk/identity                          two slots (storage.md §6.1); DATA/mapped/ beside it: one of everything for each (data directory, level)
/// DATA/disk/identity.next                     of a new cluster that is being made from this member's data
/// DATA/disk/identity.DIRECTORY-ID             what the identity was before: as long as it is there, its journal is kept
/// DATA/disk/DIRECTORY-ID/NUMBER.segment       the ring (§1)
/// DATA/disk/DIRECTORY-ID/seats                partitions of groups that this directory holds (partitions.md §4)
/// DATA/disk/DIRECTORY-ID/gossip               names of the gossip groups, for a start without a quorum
/// DATA/disk/DIRECTORY-ID/reserve              room for the next snapshot (§3.3)
/// DATA/disk/DIRECTORY-ID/pN-INDEX-TERM.snapshot             written here
/// DATA/disk/DIRECTORY-ID/pN-INDEX-TERM.installed.snapshot   a leader's (§4.4)
/// DATA/disk/DIRECTORY-ID/mapped               under which id there is a store of level mapped beside it, for groups (partitions.md §4.6)
/// DATA/disk.mapped/DIRECTORY-ID/              that store: identity, seats and journal as here
/// *.part                                      not finished: removed at start
/// </code>
/// A member that must begin anew (§2.1) draws a new directory id, and so reads a new folder; the old one is kept until it is caught up.
/// </summary>
internal static class StorePaths
{
    public const string Part = ".part";
    public const string SegmentSuffix = ".segment";
    public const string SnapshotSuffix = ".snapshot";
    public const string InstalledSuffix = ".installed.snapshot";
    public const string ReserveName = "reserve";

    public static string Root(StorageOptions options) => Path.Join(options.DataDirectory, options.Level == StorageLevel.Mapped ? "mapped" : "disk");

    public static string Identity(string root) => Path.Join(root, "identity");

    /// <summary>Of a store that is made beside the present one, and takes its place when it is whole.</summary>
    public static string NextIdentity(string root) => Identity(root) + ".next";

    /// <summary>Of a directory id that gave its place to another one, and is kept.</summary>
    public static string FormerIdentity(string root, string folderName) => Identity(root) + "." + folderName;

    /// <summary>Of the store of level mapped that a member has beside the one with this root and folder.</summary>
    public static string MappedBeside(string root, string folderName) => Path.Join(root + ".mapped", folderName);

    public static string MappedMark(string folder) => Path.Join(folder, "mapped");

    /// <summary>Where the mark of that store was up to commit c0e576c5, when it had no folder of its own.</summary>
    public static string FormerMappedMark(string root) => Path.Join(root, "mapped");

    public static string Seats(string folder) => Path.Join(folder, "seats");

    public static string GossipGroups(string folder) => Path.Join(folder, "gossip");

    public static string Folder(string root, ulong directory) => Path.Join(root, directory.ToString("x16", CultureInfo.InvariantCulture));

    public static string Segment(string folder, ulong number) => Path.Join(folder, number.ToString("x16", CultureInfo.InvariantCulture) + SegmentSuffix);

    public static bool TrySegmentNumber(string name, out ulong number)
    {
        number = 0;
        return name.Length == 16 + SegmentSuffix.Length && name.EndsWith(SegmentSuffix, StringComparison.Ordinal)
            && ulong.TryParse(name.AsSpan(0, 16), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out number);
    }

    public static string Snapshot(string folder, int partition, in SnapshotIdentity identity, bool installed) =>
        Path.Join(folder, string.Create(CultureInfo.InvariantCulture, $"p{partition}-{identity.Index:x16}-{identity.Term:x16}{(installed ? InstalledSuffix : SnapshotSuffix)}"));

    /// <summary>Reads partition, index and term out of a snapshot's file name.</summary>
    public static bool TrySnapshot(string name, out int partition, out long index, out ulong term, out bool installed)
    {
        partition = 0;
        index = 0;
        term = 0;
        installed = name.EndsWith(InstalledSuffix, StringComparison.Ordinal);
        if (!name.EndsWith(SnapshotSuffix, StringComparison.Ordinal) || name[0] != 'p') return false;
        var parts = name[1..^(installed ? InstalledSuffix.Length : SnapshotSuffix.Length)].Split('-');
        return parts.Length == 3 && int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out partition)
            && long.TryParse(parts[1], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out index)
            && ulong.TryParse(parts[2], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out term);
    }
}
