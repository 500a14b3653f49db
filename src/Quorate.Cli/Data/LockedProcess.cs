using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Quorate.Commands;
using Quorate.Http.Data;

namespace Quorate.Cli.Data;

/// <summary>Runs a child process that is killed if its lock is lost. The child inherits the terminal and standard streams.</summary>
internal static class LockedProcess
{
    public const string FenceVariable = EnvironmentSettings.Fence;

    private const int NotFound = 127;
    private const int NotStarted = 126;
    private const int NoSuchFile = 2;

    /// <summary>Runs the command and returns its exit code, or 128 plus the signal number if a signal terminated it.</summary>
    public static async Task<int> RunAsync(string[] words, ExclusiveGrant grant, CancellationToken cancelled)
    {
        var start = new ProcessStartInfo(Find(words[0]), words.Skip(1));
        start.Environment[FenceVariable] = EntryJson.VersionOf(grant.Fence.Token);
        using var process = new Process { StartInfo = start };
        try
        {
            cancelled.ThrowIfCancellationRequested();
            process.Start();
        }
        catch (Win32Exception no)
        {
            throw new CommandException($"{words[0]}: {no.Message}", no.NativeErrorCode == NoSuchFile ? NotFound : NotStarted);
        }
        // The terminal delivers Ctrl-C to the child directly.
        using var term = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => SendSignal(process, Signals.Term));
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, _ => SendSignal(process, Signals.HangUp));
        // A graceful stop would let it keep running while the next holder starts.
        using var lost = grant.Lost.Register(() => Kill(process));
        await process.WaitForExitAsync(CancellationToken.None);
        return process.ExitCode;
    }

    private static void SendSignal(Process process, int signal)
    {
        if (OperatingSystem.IsWindows())
            Kill(process);
        else if (!process.HasExited)
            ProcessTree.SendSignal(process.Id, signal);
    }

    private static void Kill(Process process)
    {
        try
        {
            process.Kill(entireProcessTree: true);
        }
        catch (AggregateException some)
        {
            Program.Fail($"the lock was lost, but some child processes could not be killed: {some.InnerException?.Message}");
        }
    }

    /// <summary>Resolves a command as a shell does. .NET would search the current directory first.</summary>
    private static string Find(string word)
    {
        if (OperatingSystem.IsWindows())
            return word;
        if (word.Contains('/', StringComparison.Ordinal))
            return Path.GetFullPath(word);
        string all = Environment.GetEnvironmentVariable("PATH") ?? "";
        string[] folders = all.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
        return folders.Select(folder => Path.GetFullPath(Path.Join(folder, word))).FirstOrDefault(IsProgram)
            ?? throw new CommandException($"{word}: command not found", NotFound);
    }

    private static bool IsProgram(string path)
    {
        const UnixFileMode any = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;
        return !OperatingSystem.IsWindows() && File.Exists(path) && (File.GetUnixFileMode(path) & any) != 0;
    }
}
