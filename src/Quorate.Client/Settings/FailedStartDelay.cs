using System.Diagnostics;
using Microsoft.Extensions.Hosting;

namespace Quorate.Client;

/// <summary>Keeps the embedded member running after a failed start, because a setting that no options cover may be the cause.</summary>
internal sealed class FailedStartDelay(MapSettings map, IHostApplicationLifetime lifetime, Task memberEnded, TimeSpan time, ClientLog log)
{
    private readonly Stopwatch _running = Stopwatch.StartNew();
    private volatile BackgroundService[] _workers = [];
    private object? _deciding;
    private Task? _delay;

    /// <summary>After a longer run, the member has already been available for a repair.</summary>
    private bool HasWorkerFailedEarly =>
        _running.Elapsed < time && Array.Exists(_workers, static worker => worker.ExecuteTask is { IsFaulted: true });

    /// <summary>Sets the services whose failure stops the host, instead of throwing from its start.</summary>
    public void Observe(BackgroundService[] workers) => _workers = workers;

    /// <summary>Waits if the start has failed. The first call decides, and all calls share one delay.</summary>
    public Task WaitAsync() => LazyInitializer.EnsureInitialized(ref _delay, ref _deciding, DelayIfFailedAsync);

    private Task DelayIfFailedAsync()
    {
        bool isStopping = lifetime.ApplicationStopping.IsCancellationRequested;
        bool hasFailed = isStopping ? HasWorkerFailedEarly : !lifetime.ApplicationStarted.IsCancellationRequested;
        if (!hasFailed || memberEnded.IsCompleted)
            return Task.CompletedTask;
        log.Log(
            LogEvent.Setting,
            3,
            $"The application failed to start. If a value in {map} is the cause, correct it with `quorate map undo` or `quorate map put`. "
                + $"The member runs for another {time.TotalSeconds} s to allow that."
        );
        return Task.WhenAny(memberEnded, Task.Delay(time, isStopping ? CancellationToken.None : lifetime.ApplicationStopping));
    }
}
