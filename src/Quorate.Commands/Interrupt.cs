using System.Runtime.InteropServices;

namespace Quorate.Commands;

/// <summary>Turns SIGINT, SIGTERM and SIGHUP into a cancellation token, and keeps the runtime from terminating the process.</summary>
internal sealed class Interrupt : IDisposable
{
    private readonly CancellationTokenSource _source = new();
    private string? _reason;
    private readonly List<PosixSignalRegistration> _registrations = [];

    public Interrupt()
    {
        foreach (var signal in new[] { PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP })
            _registrations.Add(PosixSignalRegistration.Create(signal, context =>
                {
                    context.Cancel = true;
                    Raise(
                        signal switch
                        {
                            PosixSignal.SIGINT => "Ctrl-C (SIGINT)",
                            PosixSignal.SIGHUP => "the terminal was closed (SIGHUP)",
                            _ => signal.ToString(),
                        }
                    );
                }));
    }

    public CancellationToken Token => _source.Token;

    /// <summary>Gets the reason for the first interruption, or an empty string if there was none.</summary>
    public string Reason => Volatile.Read(ref _reason) ?? "";

    public void Raise(string reason)
    {
        Interlocked.CompareExchange(ref _reason, reason, null);
        _source.Cancel();
    }

    public static int Run(Func<CancellationToken, Task<int>> command) => RunAsync(command).GetAwaiter().GetResult();

    /// <summary>Runs a command with a token that a signal cancels. Returns the command's exit code, or 130 if it was canceled.</summary>
    public static async Task<int> RunAsync(Func<CancellationToken, Task<int>> command)
    {
        using var interrupt = new Interrupt();
        try
        {
            return await command(interrupt.Token);
        }
        catch (OperationCanceledException) when (interrupt.Token.IsCancellationRequested)
        {
            return 130;
        }
    }

    public void Dispose()
    {
        foreach (var registration in _registrations)
            registration.Dispose();
        _source.Dispose();
    }
}
