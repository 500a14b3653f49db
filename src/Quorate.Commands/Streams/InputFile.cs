namespace Quorate.Commands;

/// <summary>Opens the data that a command reads: a file, a pipe, or standard input (command-line.md §2).</summary>
internal static class InputFile
{
    public const string StandardInput = "-";

    public static string NameOf(string path) => path == StandardInput ? "standard input" : path;

    /// <summary>Opens the input for one pass. For a named pipe, it waits until there is a writer.</summary>
    /// <exception cref="CommandException">The input cannot be opened.</exception>
    public static Stream Open(string path)
    {
        try
        {
            bool isStandard = path == StandardInput || FileTarget.Of(path).Descriptor == Descriptors.Input;
            return isStandard ? StandardStreams.OpenInput() : File.OpenRead(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandException($"cannot read {NameOf(path)}: {failure.Message}");
        }
    }

    /// <summary>Returns whether a stream from <see cref="Open"/> reads from a terminal.</summary>
    public static bool IsTerminal(Stream input) =>
        input is FileStream file ? Descriptors.IsTerminal(file.SafeFileHandle) : !Console.IsInputRedirected;

    /// <summary>Prepares an input for several passes. A pipe is copied to a temporary file, and closed.</summary>
    /// <exception cref="CommandException">The input cannot be copied. The exit code is <paramref name="failed"/>.</exception>
    public static Stream Seekable(Stream input, string path, int failed = 1)
    {
        if (input.CanSeek)
            return input;
        using (input)
            return CreateTemporary(NameOf(path), input, failed);
    }

    /// <summary>Copies a stream to a private temporary file, which disappears even if the process is killed.</summary>
    /// <param name="name">Names the content in an error message.</param>
    public static FileStream CreateTemporary(string name, Stream content, int failed = 1)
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
                failed
            );
        }
    }
}
