using System.CommandLine;
using Quorate.Commands;

namespace Quorate.Cli.Recover;

/// <summary>The backup that a command names: a file, or standard input.</summary>
internal static class BackupInput
{
    public static Argument<string> Argument() => new("FILE") { Description = "Backup file, or - for standard input" };

    public static Stream Open(string file) => InputFile.Open(NoDirectory(file));

    public static Stream OpenSeekable(string file) => InputFile.OpenSeekable(NoDirectory(file));

    private static string NoDirectory(string file) =>
        Directory.Exists(file)
            ? throw new CommandException($"{file} is a directory. Name a backup file, or use `quorate recover` for a copied data directory")
            : file;
}
