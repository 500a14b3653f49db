using System.ComponentModel;
using Quorate.Commands;
using Quorate.Wire.Platform;

namespace Quorate.Cli.Locking;

/// <summary>
/// The process between <c>quorate lock</c> and its command. It kills the command and all descendants unless the holder keeps extending a
/// deadline, and exits only after all of them have exited (command-line.md §4).
/// </summary>
internal sealed class LockGuard(string lockName, GuardPipe holder, GuardedCommand command)
{
    /// <summary>The first argument of a guard. It is followed by the pipe's handle, the name of the lock, and the command.</summary>
    public const string Argument = "--guard-lock";

    /// <summary>The longest wait. It also bounds the delay after a suspension of the machine, during which timeouts pause.</summary>
    private const int TickMillis = 100;

    // The times after the command's exit at which remaining descendants receive SIGTERM and SIGKILL.
    private const long TermAfterMicros = 1_000_000;
    private const long KillAfterMicros = 6_000_000;

    /// <summary>How long the guard searches for descendants that exist, but that it cannot see.</summary>
    private const long SearchMicros = 10_000_000;

    private static readonly SemaphoreSlim s_changed = new(0);

    private long? _exitedAt;
    private bool _hasSentTerm;

    public static int Run(string pipeHandle, string lockName, string[] words)
    {
        using var interrupt = new Interrupt(Timeout.InfiniteTimeSpan); // only the holder reacts to signals
        UnixProcesses.SetName("lock-guard"u8); // so that `killall quorate` does not kill it together with the holder
        var holder = new GuardPipe(pipeHandle);
        holder.Start(Wake);
        if (interrupt.Token.IsCancellationRequested)
            return interrupt.ExitCode;
        if (holder.IsClosed || BootClock.Micros() >= holder.Deadline)
            return Program.Fail($"the command was not started because the lock {lockName} was lost", LockCommand.Lost);
        try
        {
            return new LockGuard(lockName, holder, new GuardedCommand(words, pipeHandle, Wake)).Supervise();
        }
        catch (CommandException failure)
        {
            return Program.Fail(failure.Message, failure.Code);
        }
        catch (Win32Exception failure)
        {
            return Program.Fail($"cannot supervise the command: {failure.Message}", LockCommand.Failed);
        }
        catch (Exception failure) when (IsShortage(failure))
        {
            UnixProcesses.KillChildren();
            return Program.Fail($"the command was killed because it cannot be supervised: {failure.Message}", LockCommand.Failed);
        }
    }

    public static string LostMessage(string lockName) =>
        $"the command was killed because the lock {lockName} was lost; another client may hold it now";

    /// <summary>Kills the processes, and reports those that survive.</summary>
    public static void Kill(ProcessTree descendants)
    {
        try
        {
            Report(descendants.Kill());
        }
        catch (Exception failure) when (IsShortage(failure))
        {
            UnixProcesses.KillChildren(descendants.Excluded);
        }
    }

    /// <summary>Reading /proc takes descriptors and memory, of which the command may have left none on the machine.</summary>
    private static bool IsShortage(Exception failure) =>
        OperatingSystem.IsLinux() && (failure is IOException || Shortage.HasCaused(failure));

    private static void Report(IReadOnlyList<int> survivors)
    {
        if (survivors.Count > 0)
            Program.Fail($"these processes keep running, because this user may not kill them: {string.Join(", ", survivors)}");
    }

    private static void Wake() => s_changed.Release();

    private int Supervise()
    {
        while (!command.HasEnded())
        {
            long remaining = holder.Deadline - BootClock.Micros();
            if (remaining <= 0 || holder.IsClosed)
                return Abort(remaining <= 0 ? LostMessage(lockName) : "the command was killed because `quorate lock` has ended");
            while (holder.Signals.TryDequeue(out int signal))
                Forward(signal);
            if (command.ExitCode is not null)
                StopRemaining();
            if (command.Descendants.NeedsSampling)
                command.Descendants.Find();
            s_changed.Wait((int)Math.Min((remaining / 1000) + 1, TickMillis));
        }
        if (_hasSentTerm)
            Program.Fail("the command left processes running, which were stopped before the lock was released");
        return command.ExitCode!.Value;
    }

    /// <summary>Kills without a graceful stop, which would let the command keep running while the next holder starts.</summary>
    private int Abort(string reason)
    {
        // A search can miss a process that keeps replacing itself, so only the system's report that no child is left counts.
        long giveUpAt = BootClock.Micros() + SearchMicros;
        IReadOnlyList<int> survivors;
        do survivors = command.Descendants.Kill();
        while (survivors.Count == 0 && !command.HasEnded() && BootClock.Micros() < giveUpAt);
        Report(survivors);
        if (survivors.Count == 0 && !command.HasEnded())
            Program.Fail("some processes of the command keep running, because they cannot be found in /proc");
        return Program.Fail(reason, LockCommand.Lost);
    }

    /// <summary>Sends a request to stop to all processes, because a shell that exits leaves its children running.</summary>
    private void Forward(int signal)
    {
        if (OperatingSystem.IsWindows())
            command.Descendants.Send(Signals.Kill);
        else if (signal is Signals.Term or Signals.HangUp or Signals.Interrupt or Signals.Quit)
            command.Descendants.Send(signal);
        else if (command.ExitCode is null)
            Signals.Send(command.Id, signal);
    }

    /// <summary>Stops the processes that have outlived the command. The lock stays held as long as one of them runs.</summary>
    private void StopRemaining()
    {
        long elapsed = BootClock.Micros() - (_exitedAt ??= BootClock.Micros());
        if (elapsed >= TermAfterMicros && !_hasSentTerm)
        {
            _hasSentTerm = true;
            command.Descendants.Send(OperatingSystem.IsWindows() ? Signals.Kill : Signals.Term);
        }
        else if (elapsed >= KillAfterMicros)
            command.Descendants.Kill();
    }
}
