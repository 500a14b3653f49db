namespace Quorate.Commands;

/// <summary>Opens the data that a command reads: a file, a pipe, or standard input (command-line.md §2).</summary>
internal static class InputFile
{
    public const string StandardInput = "-";

    public static string NameOf(string path) => path == StandardInput ? "standard input" : path;

    /// <summary>Opens the input for one pass. For a named pipe, it waits until there is a writer.</summary>
    /// <exception cref="CommandException">The input cannot be opened, or is a terminal.</exception>
    public static Stream Open(string path)
    {
        try
        {
            if (path == StandardInput || FileTarget.Of(path).Descriptor == Descriptors.Input)
                return Console.IsInputRedirected ? StandardStreams.OpenInput() : throw IsTerminal(path);
            var file = File.OpenRead(path);
            if (!Descriptors.IsTerminal(file.SafeFileHandle))
                return file;
            file.Dispose();
            throw IsTerminal(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandException($"cannot read {NameOf(path)}: {failure.Message}");
        }
    }

    /// <summary>Opens the input for several passes. A pipe is copied to a temporary file.</summary>
    /// <exception cref="CommandException">The input cannot be opened or copied.</exception>
    public static Stream OpenSeekable(string path)
    {
        var input = Open(path);
        if (input.CanSeek)
            return input;
        using (input)
            return CreateTemporary(NameOf(path), input);
    }

    /// <summary>Copies a stream to a private temporary file, which disappears even if the process is killed.</summary>
    /// <param name="name">Names the content in an error message.</param>
    public static FileStream CreateTemporary(string name, Stream content)
    {
        FileStream? copy = null;
        try
        {
            string path = Path.GetTempFileName();
            var options = OperatingSystem.IsWindows() ? FileOptions.DeleteOnClose : FileOptions.None;
            copy = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None, bufferSize: 0, options);
            if (!OperatingSystem.IsWindows())
                File.Delete(path);
            content.CopyTo(copy);
            copy.Position = 0;
            return copy;
        }
        catch (Exception failure) when (ResourceLimits.IsFileFailure(failure))
        {
            copy?.Dispose();
            throw new CommandException(
                $"cannot buffer {name} in {Path.GetTempPath()}: {ResourceLimits.Describe(failure) ?? failure.Message.TrimEnd('.')}. "
                    + "Set TMPDIR to a directory with enough space, or name a regular file",
                1
            );
        }
    }

    private static CommandException IsTerminal(string path) =>
        new($"{NameOf(path)} is a terminal. Pipe the data into the command, or name its file");
}
