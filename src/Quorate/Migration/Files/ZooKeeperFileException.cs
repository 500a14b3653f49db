namespace Quorate.Migration.Files;

/// <summary>The exception that is thrown when ZooKeeper's files are unreadable, damaged or incomplete.</summary>
internal sealed class ZooKeeperFileException(string file, long offset, string reason, string advice, Exception? inner = null)
    : QuorateException($"Cannot read ZooKeeper's data in {file} at offset {offset}: {reason}. {advice}", inner)
{
    public const string CopyAdvice = "Replace this server's version-2 directories with copies from a healthy server or a backup.";

    public string File => file;

    /// <summary>Gets the position in the file. For a compressed snapshot, it counts uncompressed bytes.</summary>
    public long Offset => offset;

    public string Reason => reason;

    public bool IsDamage => InnerException is InvalidDataException;

    public static bool CanWrap(Exception error) => error is InvalidDataException or IOException or UnauthorizedAccessException;

    /// <summary>Adds the location to an error of a decoder or of the file system.</summary>
    public static ZooKeeperFileException Wrap(string file, long offset, Exception error) =>
        new(
            file,
            offset,
            error.Message.TrimEnd('.'),
            error is InvalidDataException ? CopyAdvice : "Check that it exists and that this user can read it.",
            error
        );
}
