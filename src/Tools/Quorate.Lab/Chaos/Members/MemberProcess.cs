using System.Diagnostics;
using Quorate.Commands;

namespace Quorate.Lab.Chaos.Members;

/// <summary>
/// A member process whose output goes to a file. The kernel kills it when the thread that started it exits (setpriv --pdeathsig), so an
/// aborted run leaves no processes behind.
/// </summary>
internal sealed class MemberProcess : IDisposable
{
    private const string SetPriv = "/usr/bin/setpriv";
    private readonly Process _process;

    public MemberProcess(IReadOnlyList<string> command, string log)
    {
        string[] shell = ["/bin/sh", "-c", "exec \"$@\" >>\"$0\" 2>&1", log];
        string[] all = [.. File.Exists(SetPriv) ? new[] { SetPriv, "--pdeathsig", "KILL" } : [], .. shell, .. command];
        var start = new ProcessStartInfo(all[0], all[1..]) { RedirectStandardInput = true };
        // The members must not inherit settings from the environment.
        foreach (string key in start.Environment.Keys.Where(k => k.StartsWith("QUORATE_", StringComparison.Ordinal)).ToArray())
            start.Environment.Remove(key);
        _process = Process.Start(start)!;
    }

    public bool Running => !_process.HasExited;

    public int ExitCode => _process.ExitCode;

    public long Kill() => Signal(Signals.Kill);

    public void Terminate() => Signal(Signals.Term);

    public long Stop() => Signal(Signals.Stop);

    public void Continue() => Signals.Send(_process.Id, Signals.Continue);

    public void WaitForExit()
    {
        if (!_process.WaitForExit(10_000))
            throw new CommandException($"process {_process.Id} did not exit after it was killed", 1);
    }

    public void Dispose()
    {
        if (Running)
        {
            Signals.Send(_process.Id, Signals.Kill);
            WaitForExit();
        }
        _process.Dispose();
    }

    /// <summary>Sends a signal, and returns the <see cref="Stopwatch"/> timestamp at which the system call returned.</summary>
    private long Signal(int signal)
    {
        Signals.Send(_process.Id, signal);
        return Stopwatch.GetTimestamp();
    }
}
