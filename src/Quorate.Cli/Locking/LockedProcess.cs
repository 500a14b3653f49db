using System.ComponentModel;
using System.Diagnostics;
using System.IO.Pipes;
using System.Runtime.InteropServices;
using Quorate.Commands;
using Quorate.Http.Responses;
using Quorate.Wire.Platform;

namespace Quorate.Cli.Locking;

/// <summary>The holder's side of a command under a lock. It starts a <see cref="LockGuard"/>, and extends its deadline (command-line.md §4).</summary>
internal sealed class LockedProcess : IDisposable
{
    public const string FenceVariable = EnvironmentSettings.Fence;

    private const long MaxMarginMicros = 500_000;
    private const long MaxRenewalMillis = 250;

    private readonly AnonymousPipeServerStream _pipe = new(PipeDirection.Out, HandleInheritability.Inheritable);
    private readonly Lock _gate = new();
    private readonly ExclusiveGrant _grant;

    /// <summary>How long before the end of the grant the guard starts to kill, so that it has finished in time.</summary>
    private readonly long _marginMicros;
    private long _deadline = -1;

    private LockedProcess(ExclusiveGrant grant)
    {
        _grant = grant;
        _marginMicros = Math.Clamp((HeldUntil - BootClock.Micros()) / 10, 0, MaxMarginMicros);
    }

    private long HeldUntil => _grant.Fence.Waiter!.EndsAt;

    /// <summary>Runs the command, and returns its exit code when it and all of its descendants have exited.</summary>
    public static async Task<int> RunAsync(string[] words, ExclusiveGrant grant, Interrupt interrupt)
    {
        var strays = OperatingSystem.IsWindows() ? null : ProcessTree.OfThisProcess();
        strays?.Excluded.UnionWith(strays.Find()); // a shell's process substitutions are children of this process
        // The runtime would reset the terminal when this process continues, although the command has changed its modes.
        using var resumed = OperatingSystem.IsWindows()
            ? null
            : PosixSignalRegistration.Create(PosixSignal.SIGCONT, static context => context.Cancel = true);
        using var holder = new LockedProcess(grant);
        interrupt.Signaled += holder.Forward;
        interrupt.Token.ThrowIfCancellationRequested();
        using var guard = holder.StartGuard(words);
        await holder.RenewUntilExitAsync(guard);
        // If the guard has failed or was killed, this process has adopted the command.
        if (strays is not null && guard.ExitCode is not (0 or LockCommand.Lost))
            LockGuard.Kill(strays);
        return guard.ExitCode;
    }

    public void Dispose()
    {
        lock (_gate)
            _pipe.Dispose();
    }

    private Process StartGuard(string[] words)
    {
        string[] line = [.. CommandProcess.Self, LockGuard.Argument, _pipe.GetClientHandleAsString(), _grant.Name, .. words];
        var start = new ProcessStartInfo(line[0], line[1..]);
        start.Environment[FenceVariable] = JsonLine.VersionOf(_grant.Fence.Token);
        Renew();
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception failure)
        {
            throw new CommandException($"cannot start the process that supervises the command: {failure.Message}", LockCommand.Failed);
        }
        finally
        {
            _pipe.DisposeLocalCopyOfClientHandle();
        }
    }

    private async Task RenewUntilExitAsync(Process guard)
    {
        var exited = guard.WaitForExitAsync(CancellationToken.None);
        while (!exited.IsCompleted && Renew() is > 0 and var remaining)
            await Task.WhenAny(exited, Task.Delay((int)Math.Clamp(remaining / 8_000, 1, MaxRenewalMillis), _grant.Lost));
        if (!exited.IsCompleted)
            Signals.Send(guard.Id, Signals.Continue); // a stopped guard could not kill the command
        await exited;
    }

    /// <summary>Sends the deadline if it has changed, and returns the microseconds for which the grant is still held.</summary>
    private long Renew()
    {
        long until = HeldUntil;
        long deadline = Math.Max(until - _marginMicros, GuardPipe.Lost);
        if (deadline != _deadline)
            Send(_deadline = deadline);
        return until - BootClock.Micros();
    }

    private void Forward(int signal)
    {
        bool isFromKeyboard =
            signal is Signals.Interrupt or Signals.Quit && (OperatingSystem.IsWindows() || UnixProcesses.IsInForeground());
        if (!isFromKeyboard) // otherwise, the terminal has sent it to the command too
            Send(-signal);
    }

    private void Send(long message)
    {
        try
        {
            lock (_gate)
                _pipe.Write(BitConverter.GetBytes(message));
        }
        catch (Exception gone) when (gone is IOException or ObjectDisposedException)
        {
            // The guard has exited, and its exit code tells why.
        }
    }
}
