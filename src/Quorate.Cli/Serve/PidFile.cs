using System.Globalization;
using Quorate.Commands;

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
        string part = path + "." + id;
        try
        {
            File.WriteAllText(part, id + "\n");
            File.Move(part, path, overwrite: true);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"--pid-file {path}: {error.Message}");
        }
        return new PidFile(path);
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
