using System.Globalization;
using Quorate.Storage;
using Quorate.Storage.FileSystem;

namespace Quorate.Hosting;

/// <summary>A marker file that exists while a member runs. It is only used for diagnostics, so it does not need to be durable.</summary>
internal sealed class RunningFile
{
    private readonly string _path;
    private readonly string _bootId;

    public RunningFile(string directory, string bootId)
    {
        _path = Path.Join(directory, "running");
        _bootId = bootId;
        PreviousRun = Read();
    }

    /// <summary>Describes the previous run if it left its marker behind; otherwise null.</summary>
    public string? PreviousRun { get; }

    /// <summary>Writes the marker. Returns an error, or null on success.</summary>
    public string? Write()
    {
        try
        {
            var options = new FileStreamOptions
            {
                Mode = FileMode.Create,
                Access = FileAccess.Write,
                Share = FileShare.Read,
            };
            if (!OperatingSystem.IsWindows())
                options.UnixCreateMode = PrivateFiles.FileMode;
            using var file = new StreamWriter(_path, options);
            file.Write(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{_bootId}\nprocess {Environment.ProcessId}, started {DateTime.UtcNow:yyyy-MM-ddTHH:mm:ssZ}\n"
                )
            );
            return null;
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException)
        {
            return no.Message;
        }
    }

    public void Remove()
    {
        try
        {
            File.Delete(_path);
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException)
        {
            return; // harmless: the next start only reports an unclean shutdown
        }
    }

    private string? Read()
    {
        try
        {
            if (!File.Exists(_path))
                return null;
            string[] lines = File.ReadAllLines(_path);
            string who = lines.Length > 1 ? lines[1] : "of an unknown process";
            return lines.Length > 0 && _bootId.Length > 0 && !BootIds.AreSame(lines[0], _bootId)
                ? $"the machine went down or was restarted ({who})"
                : $"it was killed, or it crashed ({who})";
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException)
        {
            return no.Message;
        }
    }
}
