using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Quorate.Commands;
using Quorate.Http.Data;

namespace Quorate.Cli.Data;

/// <summary>A command that may run only while a lock is held. It has this process's terminal, input and output.</summary>
internal static class LockedProcess
{
    public const string FenceVariable = EnvironmentSettings.Fence;

    private const int NotFound = 127, NotStarted = 126, NoSuchFile = 2;

    /// <summary>Answers with its exit code; 128 and the signal's number when a signal ended it.</summary>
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
        // Ctrl-C reaches the command by itself, from the terminal.
        using var term = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => Tell(process, Signals.Term));
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, _ => Tell(process, Signals.HangUp));
        // Asking it to end would leave it at work while the next holder begins.
        using var lost = grant.Lost.Register(() => Kill(process));
        await process.WaitForExitAsync(CancellationToken.None).ConfigureAwait(false);
        return process.ExitCode;
    }

    private static void Tell(Process process, int signal)
    {
        if (OperatingSystem.IsWindows()) Kill(process);
        else if (!process.HasExited) ProcessTree.Tell(process.Id, signal);
    }

    /// <summary>With all that it has started.</summary>
    private static void Kill(Process process)
    {
        try
        {
            process.Kill(entireProcessTree: true);
        }
        catch (AggregateException some)
        {
            Program.Fail($"the lock was lost, and a part of the command still runs: {some.InnerException?.Message}");
        }
    }

    /// <summary>As a shell finds it: .NET would look into the current directory first.</summary>
    private static string Find(string word)
    {
        if (OperatingSystem.IsWindows()) return word;
        if (word.Contains('/', StringComparison.Ordinal)) return Path.GetFullPath(word);
        string all = Environment.GetEnvironmentVariable("PATH") ?? "";
        string[] folders = all.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
        return folders.Select(folder => Path.GetFullPath(Path.Join(folder, word))).FirstOrDefault(IsProgram)
            ?? throw new CommandException($"{word}: there is no such command", NotFound);
    }

    private static bool IsProgram(string path)
    {
        const UnixFileMode any = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;
        return !OperatingSystem.IsWindows() && File.Exists(path) && (File.GetUnixFileMode(path) & any) != 0;
    }
}
