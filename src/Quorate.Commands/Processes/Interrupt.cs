namespace Quorate.Commands;

/// <summary>Turns the signals that would terminate the process into a cancellation token (command-line.md §3).</summary>
internal sealed class Interrupt : IDisposable
{
    /// <summary>The exit code after SIGINT, SIGTERM or SIGHUP.</summary>
    public const int Interrupted = 130;

    private static readonly TimeSpan s_cleanupTime = TimeSpan.FromSeconds(20);
    private static readonly List<Interrupt> s_active = [];
    private static int s_lastSignal;

    // It is never disposed, because a signal can arrive while the command ends.
    private readonly CancellationTokenSource _source = new();
    private readonly TerminationSignals _signals;
    private readonly Timer _exit;
    private string? _reason;
    private int _signal;

    /// <param name="cleanupTime">The initial <see cref="CleanupTime"/>.</param>
    public Interrupt(TimeSpan? cleanupTime = null)
    {
        CleanupTime = cleanupTime ?? s_cleanupTime;
        _exit = new Timer(_ => Environment.Exit(ExitCode));
        lock (s_active)
            s_active.Add(this);
        _signals = new TerminationSignals(OnSignal);
    }

    /// <summary>Occurs for each signal, with its number.</summary>
    public event Action<int>? Signaled;

    /// <summary>Gets whether a command handles the signals, or has just handled one.</summary>
    public static bool IsHandled => Any(static _ => true) || Volatile.Read(ref s_lastSignal) != 0;

    /// <summary>Gets whether a command has been interrupted and has not ended yet.</summary>
    public static bool IsPending => Any(static interrupt => interrupt.Token.IsCancellationRequested);

    /// <summary>Gets or sets the time after an interruption at which the process exits even if the command is blocked.</summary>
    public TimeSpan CleanupTime { get; set; }

    public CancellationToken Token => _source.Token;

    /// <summary>Gets the reason for the first interruption, or an empty string if there was none.</summary>
    public string Reason => Volatile.Read(ref _reason) ?? "";

    /// <summary>Gets the exit code of a command that the interruption has kept from finishing.</summary>
    public int ExitCode => ExitCodeFor(_signal);

    /// <summary>Gets the exit code of a server that has stopped cleanly. It is 0 unless a signal that requests no stop ended it.</summary>
    public int ServerExitCode => ExitCode == Interrupted ? 0 : ExitCode;

    public static int ExitCodeFor(int signal) =>
        signal is 0 or Signals.Interrupt or Signals.Term or Signals.HangUp ? Interrupted : Signals.ExitCodeOf(signal);

    /// <summary>Returns the last signal that a command has handled, or 0. SIGINT is returned once, because a shell outlives it.</summary>
    public static int TakeLastSignal() => Interlocked.CompareExchange(ref s_lastSignal, 0, Signals.Interrupt);

    public void Raise(string reason)
    {
        if (Interlocked.CompareExchange(ref _reason, reason, null) is not null)
            return;
        _exit.Change(CleanupTime, Timeout.InfiniteTimeSpan); // does nothing after Dispose
        _source.Cancel();
    }

    /// <inheritdoc cref="RunAsync"/>
    public static int Run(Func<CancellationToken, Task<int>> command, TimeSpan? cleanupTime = null) =>
        RunAsync(command, cleanupTime).GetAwaiter().GetResult();

    /// <summary>Runs a command that prints a report and has nothing to clean up, and stops waiting for it when a signal arrives.</summary>
    public static int RunUncancelable(Func<Task<int>> command) =>
        Run(interrupted =>
            Task.Run(() => StandardStreams.Output.InBlocks(() => command().GetAwaiter().GetResult())).WaitAsync(interrupted)
        );

    /// <summary>Runs a command with a token that a signal cancels. An interrupted command never has the exit code 0.</summary>
    public static async Task<int> RunAsync(Func<CancellationToken, Task<int>> command, TimeSpan? cleanupTime = null)
    {
        using var interrupt = new Interrupt(cleanupTime);
        try
        {
            int code = await command(interrupt.Token);
            return code is 0 or Interrupted && interrupt.Token.IsCancellationRequested ? interrupt.ExitCode : code;
        }
        catch (Exception ended) when (ended is OperationCanceledException or OutputException && interrupt.Token.IsCancellationRequested)
        {
            return interrupt.ExitCode;
        }
    }

    /// <summary>Runs a command that prints events until it is interrupted, or until the reader of its output has exited.</summary>
    public static Task<int> FollowAsync(Func<CancellationToken, Task<int>> command) =>
        RunAsync(interrupted => StandardStreams.WhileOutputWorksAsync(command, interrupted));

    public void Dispose()
    {
        _signals.Dispose();
        _exit.Dispose();
        lock (s_active)
            s_active.Remove(this);
    }

    private static bool Any(Predicate<Interrupt> condition)
    {
        lock (s_active)
            return s_active.Exists(condition);
    }

    private bool OnSignal(int signal)
    {
        Interlocked.CompareExchange(ref _signal, signal, 0);
        Volatile.Write(ref s_lastSignal, signal);
        Raise(
            signal switch
            {
                Signals.Interrupt => "Ctrl-C (SIGINT)",
                Signals.HangUp => "the terminal was closed (SIGHUP)",
                Signals.Term => "SIGTERM",
                _ => $"signal {signal}",
            }
        );
        Signaled?.Invoke(signal);
        return true;
    }
}
