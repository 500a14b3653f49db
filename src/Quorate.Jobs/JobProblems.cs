using System.Collections.Concurrent;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Quorate.Integrations;

namespace Quorate.Jobs;

/// <summary>
/// Logs each problem of this instance's jobs when it begins, and reports the current ones as a health check. The check is never unhealthy,
/// because restarting the instance or withholding its traffic would not repair a job.
/// </summary>
internal sealed class JobProblems(ILogger<QuorateJobs> logger) : IHealthCheck
{
    public const string CheckName = "quorate-jobs";

    private const int MaxDescribed = 10;
    private const int StepBytes = 64 * 1024;

    private static readonly TimeSpan s_recoveryTime = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<(object Source, string Subject), string> _current = new();

    public ILogger Logger { get; } = new GuardedLogger(logger);

    public int Count => _current.Count;

    /// <summary>Sets a source's problem with a subject, or clears it if the text is null.</summary>
    public void Set(object source, string subject, string? text, LogLevel level = LogLevel.Warning, Exception? cause = null)
    {
        if (text is null)
            _current.TryRemove((source, subject), out _);
        else if (_current.GetValueOrDefault((source, subject)) != text)
            Logger.Log(level, cause, "{Problem}", _current[(source, subject)] = text);
    }

    /// <summary>Repeats a step until the host stops. A failure is a problem until the source calls <see cref="Recovered"/>.</summary>
    public Task RepeatAsync(object source, string what, Func<CancellationToken, Task> step, CancellationToken stopping) =>
        RetryLoop.RunAsync(token => BeginInPool(step, token), failure => Failed(source, what, failure), stopping);

    public void Recovered(object source) => Set(source, "", null);

    /// <summary>Awaits a call that may wait indefinitely. Its source has recovered if it does not fail soon.</summary>
    public async Task RecoverDuringAsync(object source, Task call)
    {
        if (_current.ContainsKey((source, "")))
        {
            await TimeLimit.WaitAsync(call, s_recoveryTime, CancellationToken.None).ConfigureAwait(false);
            if (!call.IsFaulted)
                Recovered(source);
        }
        await call.ConfigureAwait(false);
    }

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(
            _current.Values is { Count: > 0 } texts
                ? HealthCheckResult.Degraded(string.Join(' ', texts.Order(StringComparer.Ordinal).Take(MaxDescribed)))
                : HealthCheckResult.Healthy()
        );

    /// <summary>
    /// A step that a stall cancels can end on the thread of <see cref="ThreadPoolWatch"/>. Its successor must wait for the pool, or it
    /// would take back what the instance has just given up.
    /// </summary>
    private static Task BeginInPool(Func<CancellationToken, Task> step, CancellationToken stopping) =>
        Thread.CurrentThread.IsThreadPoolThread
            ? BeginIfMemoryAllows(step, stopping)
            : Task.Run(() => BeginIfMemoryAllows(step, stopping), stopping);

    /// <summary>Fails before the step, because the runtime ends the process if an async method has no memory to record its failure.</summary>
    private static Task BeginIfMemoryAllows(Func<CancellationToken, Task> step, CancellationToken stopping)
    {
        GC.KeepAlive(GC.AllocateUninitializedArray<byte>(StepBytes));
        return step(stopping);
    }

    private void Failed(object source, string what, Exception failure)
    {
        bool isExpected = failure is QuorateException or OperationCanceledException;
        string reason = failure is OperationCanceledException ? "The cluster did not respond in time." : failure.Message;
        Set(
            source,
            "",
            $"Cannot {what} now, and will retry. {reason}",
            isExpected ? LogLevel.Warning : LogLevel.Error,
            isExpected ? null : failure
        );
    }
}
