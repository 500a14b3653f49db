using System.Globalization;
using Quorate.Commands;
using Quorate.Storage.FileSystem;

namespace Quorate.Cli.Serve;

/// <summary>A file that contains the process ID. It is created atomically and deleted on a clean shutdown.</summary>
internal sealed class PidFile(string path) : IDisposable
{
    /// <summary>Creates the file, or returns null if the path is empty.</summary>
    public static PidFile? Write(string path)
    {
        if (path.Length == 0)
            return null;
        string id = Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        try
        {
            string target = FileTarget.RegularFileAt(path);
            Replace(target, target + "." + id, id + "\n");
            return new PidFile(target);
        }
        catch (Exception error) when (ResourceLimits.IsFileFailure(error))
        {
            throw new CommandException($"--pid-file {path}: {ResourceLimits.Describe(error) ?? error.Message}");
        }
    }

    private static void Replace(string path, string temporary, string text)
    {
        try
        {
            File.WriteAllText(temporary, text);
            FileNames.Move(temporary, path, overwrite: true);
        }
        finally
        {
            if (File.Exists(temporary))
                File.Delete(temporary);
        }
    }

    public void Dispose()
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"quorate: cannot delete --pid-file {path}: {error.Message}");
        }
    }
}
