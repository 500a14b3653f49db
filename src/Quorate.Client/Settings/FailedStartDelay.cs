using Microsoft.Extensions.Hosting;

namespace Quorate.Client;

/// <summary>Keeps the embedded member running after a failed start, because a setting that no options cover may be the cause.</summary>
internal sealed class FailedStartDelay(MapSettings map, IHostApplicationLifetime lifetime, Task memberEnded, ClientLog log)
{
    /// <summary>Waits if the host, which is being disposed, has neither started nor been asked to stop.</summary>
    public void WaitIfFailed(TimeSpan time)
    {
        var stopping = lifetime.ApplicationStopping;
        if (lifetime.ApplicationStarted.IsCancellationRequested || stopping.IsCancellationRequested || memberEnded.IsCompleted)
            return;
        log.Log(
            LogEvent.Setting,
            3,
            $"The application failed to start. If a value in {map} is the cause, correct it with `quorate map undo` or `quorate map put`. "
                + $"The member runs for another {time.TotalSeconds} s to allow that."
        );
        Task.WaitAny(memberEnded, Task.Delay(time, stopping));
    }
}
