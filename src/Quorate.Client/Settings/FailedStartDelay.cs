using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Hosting;

namespace Quorate.Client;

/// <summary>Keeps the embedded member running after a failed start, because a setting that no options cover may be the cause.</summary>
internal sealed class FailedStartDelay(MapSettings map, IHostApplicationLifetime lifetime, Task memberEnded, TimeSpan time, ClientLog log)
    : IDisposable
{
    private readonly Stopwatch _running = Stopwatch.StartNew();
    private readonly TaskCompletionSource _canceled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<IDisposable> _registrations = [];
    private volatile BackgroundService[] _workers = [];
    private CancellationToken _start;
    private object? _deciding;
    private Task? _delay;

    /// <summary>After a longer run, the member has already been available for a repair.</summary>
    private bool HasWorkerFailedEarly =>
        _running.Elapsed < time
        && Array.Exists(_workers, static worker => worker.ExecuteTask is { Exception.InnerException: not OperationCanceledException });

    /// <summary>Sets the services whose failure stops the host, instead of throwing from its start.</summary>
    public void Observe(BackgroundService[] workers)
    {
        _workers = workers;

        // Decide before the host cancels the workers, because they may throw in response.
        _registrations.Add(lifetime.ApplicationStopping.Register(() => _ = WaitAsync()));

        // The lifetime does not tell a requested stop from one that a worker has caused.
        foreach (var signal in (PosixSignal[])[PosixSignal.SIGTERM, PosixSignal.SIGINT])
            _registrations.Add(PosixSignalRegistration.Create(signal, _ => _canceled.TrySetResult()));
    }

    /// <summary>Skips the delay if the caller cancels the start.</summary>
    public void SkipIfCanceled(CancellationToken start) => _start = start;

    public void Dispose() => _registrations.ForEach(static registration => registration.Dispose());

    /// <summary>Waits if the start has failed. The first call decides, and all calls share one delay.</summary>
    public Task WaitAsync() => LazyInitializer.EnsureInitialized(ref _delay, ref _deciding, DelayIfFailedAsync);

    private Task DelayIfFailedAsync()
    {
        bool isStopping = lifetime.ApplicationStopping.IsCancellationRequested;
        bool hasFailed = isStopping
            ? HasWorkerFailedEarly
            : !lifetime.ApplicationStarted.IsCancellationRequested && !_start.IsCancellationRequested;
        if (!hasFailed || memberEnded.IsCompleted || _canceled.Task.IsCompleted)
            return Task.CompletedTask;
        log.Log(
            LogEvent.Setting,
            Severity.Error,
            $"The application failed to start. If a value in {map} is the cause, correct it with `quorate map undo` or `quorate map put`. "
                + $"The member runs for another {time.TotalSeconds} s to allow that."
        );
        return Task.WhenAny(
            memberEnded,
            _canceled.Task,
            Task.Delay(time, isStopping ? CancellationToken.None : lifetime.ApplicationStopping)
        );
    }
}
