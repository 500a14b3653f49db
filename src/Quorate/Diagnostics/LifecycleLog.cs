using System.Globalization;

namespace Quorate.Hosting;

/// <summary>
/// Logs a member's startup and shutdown, and the reason for stopping. A marker file in the data directory reveals an unclean shutdown at
/// the next start. Thread-safe.
/// </summary>
internal sealed class LifecycleLog(QuorateOptions options, IEventLog eventLog)
{
    private RunningFile? _running;
    private string? _stopReason;

    /// <summary>Logs the startup line, followed by the notices about settings.</summary>
    public void Begin(int members)
    {
        string size = members == 1 ? "alone" : string.Create(CultureInfo.InvariantCulture, $"one of {members}");
        string data =
            options.Storage == "memory"
                ? "no persistent data (storage memory)"
                : $"data {Path.GetFullPath(options.Data)} (storage {options.Storage})";
        string who =
            options.Join.Length > 0
                ? $"an instance of cluster {options.ClusterName} at {options.Join}, protocol {options.Protocol}"
                : string.Create(CultureInfo.InvariantCulture, $"member {options.Id}, {size}, protocol {options.Protocol}");
        eventLog.Log(
            LogEvent.Started,
            Severity.Info,
            $"quorate {QuorateVersion.Text} starts: {who}, {data}, process {Environment.ProcessId}"
        );
        foreach (var notice in options.Notices)
            eventLog.Log(LogEvent.Setting, notice.Level, notice.Text);
    }

    /// <summary>Checks and writes the marker file, once this process owns the data directory.</summary>
    /// <param name="bootId">An ID that changes when the machine boots; empty if unknown.</param>
    public void Opened(string bootId)
    {
        if (options.Storage == "memory")
            return;
        if (new NewDirectory(options.Data, options.Storage).RestrictPermissions() is { } readable)
            eventLog.Log(LogEvent.Setting, Severity.Warning, readable);
        _running = new RunningFile(Path.Join(Path.GetFullPath(options.Data), options.Storage), bootId);
        if (_running.PreviousRun is { } before)
            eventLog.Log(LogEvent.Started, Severity.Warning, $"the previous run did not shut down cleanly: {before}");
        if (_running.Write() is { } wrong)
            eventLog.Log(LogEvent.Started, Severity.Info, $"an unclean shutdown of this run will not be detected: {wrong}");
    }

    /// <summary>Logs the first stop request immediately, so that a user who pressed Ctrl-C gets feedback.</summary>
    public void Stopping(string reason)
    {
        if (Interlocked.CompareExchange(ref _stopReason, reason, null) is null)
            eventLog.Log(LogEvent.Stopping, Severity.Info, $"stopping: {reason}; finishing work in progress");
    }

    /// <summary>Removes the marker file and logs the final line.</summary>
    public void Ended(Exception? failure)
    {
        _running?.Remove();
        if (failure is null)
            eventLog.Log(LogEvent.Stopped, Severity.Info, $"stopped: {_stopReason ?? "shutdown requested"}");
        else
            eventLog.Log(LogEvent.Stopped, Severity.Error, $"stopped by a failure: {failure.Message.ReplaceLineEndings(" ")}");
    }
}
