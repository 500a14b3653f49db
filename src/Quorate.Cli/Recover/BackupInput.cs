using System.CommandLine;
using Quorate.Commands;

namespace Quorate.Cli.Recover;

/// <summary>Opens the backup that a command names: a file, or standard input.</summary>
internal static class BackupInput
{
    public static Argument<string> Argument() => new("FILE") { Description = "Backup file, or - for standard input" };

    public static string NameOf(string file) => file == "-" ? "standard input" : file;

    public static Stream Open(string file)
    {
        if (file == "-")
        {
            return Console.IsInputRedirected
                ? Console.OpenStandardInput()
                : throw new CommandException("standard input is a terminal. Pipe the backup into the command, or name its file");
        }
        if (Directory.Exists(file))
            throw new CommandException($"{file} is a directory. Name a backup file, or use `quorate recover` for a copied data directory");
        try
        {
            return File.OpenRead(file);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandException($"cannot read the backup: {failure.Message}");
        }
    }

    /// <summary>Copies a pipe to a private temporary file, which disappears even if the process is killed.</summary>
    public static FileStream Spool(Stream pipe)
    {
        FileStream? copy = null;
        try
        {
            string path = Path.GetTempFileName();
            copy = new FileStream(
                path,
                FileMode.Open,
                FileAccess.ReadWrite,
                FileShare.None,
                bufferSize: 0,
                OperatingSystem.IsWindows() ? FileOptions.DeleteOnClose : FileOptions.None
            );
            if (!OperatingSystem.IsWindows())
                File.Delete(path);
            pipe.CopyTo(copy);
            copy.Position = 0;
            return copy;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            copy?.Dispose();
            throw new CommandException(
                $"cannot buffer the backup in {Path.GetTempPath()}: {failure.Message.TrimEnd('.')}. "
                    + "Set TMPDIR to a directory with enough space, or name a file",
                1
            );
        }
    }
}
