using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quorate.Integrations;

namespace Quorate.Jobs;

/// <summary>Calls the method that runs a job, given an object of its class.</summary>
internal delegate Task JobCall(object job, QuorateJobContext context, CancellationToken cancellationToken);

/// <summary>Runs, measures and records the attempts of one job.</summary>
internal sealed class JobRunner(
    JobDefinition job,
    JobInstance instance,
    JobClock clock,
    JobTelemetry telemetry,
    IServiceScopeFactory scopes
)
{
    private const int MaxErrorLength = 1024;

    /// <summary>The history is only informative, so it delays a job for no longer than this.</summary>
    private static readonly TimeSpan s_recordTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long a job may take to stop after its timeout.</summary>
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(5);

    private const long SampleIntervalMillis = 1_000;

    private long _nextSample;

    public static string Describe(Exception failure) =>
        $"{failure.GetType()}: {failure.Message}" is var text && text.Length > MaxErrorLength ? text[..MaxErrorLength] : text;

    /// <returns>The failure of the attempt, or null if the item is done.</returns>
    /// <exception cref="OperationCanceledException">The attempt was interrupted.</exception>
    public async Task<Exception?> RunScheduledAsync(Attempt attempt, CancellationToken cancellationToken)
    {
        var occurrence = attempt.Occurrence;
        if (await IsPrematureAsync(occurrence, cancellationToken).ConfigureAwait(false))
        {
            instance.Logger.LogInformation(
                "A fast clock enqueued the job {Job} for {Time:u}. It will run at that time.",
                job.Name,
                occurrence.ScheduledAt
            );
            return null;
        }
        return await RunAsync(attempt, static (job, context, token) => ((IQuorateJob)job).RunAsync(context, token), cancellationToken)
            .ConfigureAwait(false);
    }

    public async Task<Exception?> RunAsync(Attempt attempt, JobCall call, CancellationToken cancellationToken)
    {
        var occurrence = attempt.Occurrence;
        var context = new QuorateJobContext(job.Name, occurrence.ScheduledAt)
        {
            Id = occurrence.Id ?? attempt.Item.Id,
            JobId = occurrence.JobId,
            Attempt = attempt.Number,
            IsManual = occurrence.IsManual,
        };
        var run = new QuorateJobRun(occurrence.ScheduledAt, clock.Now, attempt.Number, Environment.MachineName);
        bool isRecorded = job.OneOff is null || TakeSample();
        if (isRecorded)
            await RecordAsync(run).ConfigureAwait(false);
        var failure = await MeasureAsync(call, context, cancellationToken).ConfigureAwait(false);
        if (isRecorded || failure is not null || attempt.Number > 1)
            await RecordAsync(run with { FinishedAt = clock.Now, Error = failure is null ? null : Describe(failure) })
                .ConfigureAwait(false);
        return failure;
    }

    /// <summary>All workers of a job update one history, so recording every one-off job would make them wait for each other.</summary>
    private bool TakeSample()
    {
        var (next, now) = (Volatile.Read(ref _nextSample), Environment.TickCount64);
        return now >= next && Interlocked.CompareExchange(ref _nextSample, now + SampleIntervalMillis, next) == next;
    }

    private async Task<bool> IsPrematureAsync(Occurrence occurrence, CancellationToken cancellationToken) =>
        ClockRepair.IsPremature(occurrence, job.Schedule, clock.Now)
        && await clock.ReadAsync(isInDoubt: true, cancellationToken).ConfigureAwait(false) is { IsConfirmed: true } time
        && ClockRepair.IsPremature(occurrence, job.Schedule, time.Now);

    private async Task<Exception?> MeasureAsync(JobCall call, QuorateJobContext context, CancellationToken cancellationToken)
    {
        var attempt = telemetry.Begin(context, clock.Now);
        try
        {
            await RunWithTimeoutAsync(call, context, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            telemetry.End(attempt, "interrupted");
            throw;
        }
        catch (Exception failure)
        {
            telemetry.End(attempt, "failed", failure);
            return failure;
        }
        telemetry.End(attempt, "succeeded");
        return null;
    }

    /// <summary>A job that ignores its timeout is left behind, so that it cannot block the later occurrences.</summary>
    private async Task RunWithTimeoutAsync(JobCall call, QuorateJobContext context, CancellationToken cancellationToken)
    {
        using var timeout = new TimeLimit(job.Options.Timeout, clock.Local, CancellationToken.None);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        using var abandoned = new CancellationTokenSource();
        using var registration = timeout.Token.Register(() => abandoned.CancelAfter(s_stopTimeout));
        var token = either.Token;
        var attempt = Task.Run(() => RunInScopeAsync(call, context, token), CancellationToken.None);
        try
        {
            await attempt.WaitAsync(abandoned.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException canceled) when (timeout.Token.IsCancellationRequested)
        {
            string ignored = attempt.IsCompleted ? "" : " It ignores its cancellation token, and is still running.";
            throw new TimeoutException(
                $"The job {job.Name} did not finish within its timeout of {job.Options.Timeout}.{ignored}",
                timeout.CallbackFailure ?? canceled
            );
        }
    }

    /// <summary>A job that returns after its token was canceled may have stopped early, so it does not count as finished.</summary>
    private async Task RunInScopeAsync(JobCall call, QuorateJobContext context, CancellationToken cancellationToken)
    {
        var scope = scopes.CreateAsyncScope();
        await using var disposed = scope.ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        await call(scope.ServiceProvider.GetRequiredService(job.Type), context, cancellationToken).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
    }

    private async Task RecordAsync(QuorateJobRun run)
    {
        try
        {
            await instance.Store.Runs.WithTimeout(s_recordTimeout).UpdateAsync(job.Name, Add).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            instance.Logger.LogWarning("Cannot record the last run of the job {Job}. {Reason}", job.Name, failure.Message);
        }

        byte[] Add(Entry<string, byte[]>? stored) =>
            JobJson.Write((JobJson.TryRead<RunRecord>(stored?.Value) ?? new(null, null)).With(run));
    }
}
