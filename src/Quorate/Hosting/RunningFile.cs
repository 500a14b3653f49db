using System.Globalization;
using Quorate.Storage.FileSystem;

namespace Quorate.Hosting;

/// <summary>A file that is there while a member runs on its directory. It decides nothing, so it need not be durable.</summary>
internal sealed class RunningFile
{
    private readonly string _path, _bootId;

    public RunningFile(string directory, string bootId)
    {
        _path = Path.Join(directory, "running");
        _bootId = bootId;
        Before = Read();
    }

    /// <summary>What is known of a run that left its file; null when the last one ended in order, or there was none.</summary>
    public string? Before { get; }

    /// <summary>Null, or why not.</summary>
    public string? Write()
    {
        try
        {
            var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, Share = FileShare.Read };
            if (!OperatingSystem.IsWindows()) options.UnixCreateMode = PrivateFiles.FileMode;
            using var file = new StreamWriter(_path, options);
            file.Write(string.Create(CultureInfo.InvariantCulture,
                $"{_bootId}\nprocess {Environment.ProcessId}, started {DateTime.UtcNow:yyyy-MM-ddTHH:mm:ssZ}\n"));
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
            return; // the next start says that this run had no end, which is all that it is good for
        }
    }

    private string? Read()
    {
        try
        {
            if (!File.Exists(_path)) return null;
            string[] lines = File.ReadAllLines(_path);
            string who = lines.Length > 1 ? lines[1] : "of an unknown process";
            return lines.Length > 0 && _bootId.Length > 0 && lines[0] != _bootId
                ? $"the machine went down or was restarted under it ({who})"
                : $"it was killed, or it crashed ({who})";
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException)
        {
            return no.Message;
        }
    }
}
