using System.Globalization;
using Quorate.Storage.FileSystem;

namespace Quorate.Hosting;

/// <summary>
/// A data directory before a member begins in it: whether there is room, and, when the member is refused after all, that nothing of it is
/// left behind. A directory in which a member was before is never touched here.
/// </summary>
internal sealed class NewDirectory
{
    private readonly Func<string, long> _freeIn;
    private readonly string _data, _root;
    private readonly bool _isNew, _hadData;

    /// <param name="data">The data directory.</param>
    /// <param name="storage">disk, mapped or memory.</param>
    /// <param name="freeIn">Bytes that are free where a directory is; null: the system is asked.</param>
    public NewDirectory(string data, string storage, Func<string, long>? freeIn = null)
    {
        _freeIn = freeIn ?? (static at => new DriveInfo(at).AvailableFreeSpace);
        _data = Path.GetFullPath(data);
        _root = Path.Join(_data, storage);
        _hadData = Directory.Exists(_data);
        _isNew = storage != "memory" && !Directory.Exists(_root);
    }

    /// <summary>
    /// What an empty member takes: the log's file in use and two ahead, and the reserve for a snapshot (storage.md §3). With less it would
    /// start and refuse every write.
    /// </summary>
    public static long StartBytes(int segmentBytes) => (3L * segmentBytes) + (Math.Min(64L * 1024 * 1024, segmentBytes) / 4 * 5);

    /// <summary>
    /// One line when a new member could not begin here: a file is in the way, or it would not find the room that it needs.
    /// Null when it can, or was here before.
    /// </summary>
    public string? Refusal(int segmentBytes)
    {
        if (!_isNew) return null;
        for (string? at = _root; at is not null; at = Path.GetDirectoryName(at))
            if (File.Exists(at)) return $"data: {at} is a file, not a directory";
        return FreeBytes() is { } free && free < StartBytes(segmentBytes) ? TooSmall(free, segmentBytes) : null;
    }

    /// <summary>Takes access to existing data away from other local users. Returns a warning if that fails; otherwise null.</summary>
    public string? CloseToOthers()
    {
        try
        {
            PrivateFiles.CloseToOthers(_root);
            PrivateFiles.CloseToOthers(_root + ".mapped");
            return null;
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException)
        {
            return $"data: other users of this machine can read {_root}, and its mode cannot be changed ({no.Message}): run chmod o= on it";
        }
    }

    /// <summary>Why the disk said no, in one line that names the setting.</summary>
    public string Describe(DiskException no, int segmentBytes) => no.Failure switch
    {
        DiskFailure.Full when FreeBytes() is { } free => TooSmall(free, segmentBytes),
        DiskFailure.Denied => $"data: this user may not write in {_data}: {no.Message.ReplaceLineEndings(" ")}",
        _ => $"data: {no.Message.ReplaceLineEndings(" ")}",
    };

    /// <summary>
    /// Removes what a refused start made. The lock keeps a member out that another process is starting here at the same moment; when that
    /// one has it already, everything here is its own.
    /// </summary>
    public void Undo(FileDisk? disk)
    {
        try
        {
            if (Directory.Exists(_root))
            {
                if (disk is null || !_isNew) return;
                using var held = disk.Lock(_root);
                Directory.Delete(_root, recursive: true);
            }
            if (_hadData || !Directory.Exists(_data)) return;
            File.Delete(Path.Join(_data, "record.key")); // the flight recorder begins before the member does
            Directory.Delete(_data);
        }
        catch (Exception no) when (no is DiskException or IOException or UnauthorizedAccessException)
        {
            return; // somebody else's by now, or a disk that takes nothing any more: an empty member is left, and the next start uses it
        }
    }

    private string TooSmall(long free, int segmentBytes) => string.Create(CultureInfo.InvariantCulture,
        $"data: {_data} has {free / 1_000_000} MB free; a member needs {Megabytes(StartBytes(segmentBytes))} MB to start");

    private static long Megabytes(long bytes) => (bytes + 999_999) / 1_000_000;

    /// <summary>Of the file system that the directory is in, or will be.</summary>
    private long? FreeBytes()
    {
        string? at = _data;
        while (at is not null && !Directory.Exists(at)) at = Path.GetDirectoryName(at);
        try
        {
            return at is null ? null : _freeIn(at);
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null; // it cannot be told; the disk will say it when it is written to
        }
    }
}
