using System.CommandLine;
using Quorate.Commands;

namespace Quorate.Cli.Recover;

/// <summary>The backup that a command names: a file, or standard input.</summary>
internal static class BackupInput
{
    public static Argument<string> Argument() => new("FILE") { Description = "Backup file, or - for standard input" };

    public static Stream Open(string file)
    {
        if (Directory.Exists(file))
            throw new CommandException($"{file} is a directory. Name a backup file, or use `quorate recover` for a copied data directory");
        var input = InputFile.Open(file);
        if (!InputFile.IsTerminal(input))
            return input;
        input.Dispose();
        throw new CommandException($"{InputFile.NameOf(file)} is a terminal. Pipe the backup into the command, or name its file");
    }

    public static Stream OpenSeekable(string file) => InputFile.Seekable(Open(file), file);
}
