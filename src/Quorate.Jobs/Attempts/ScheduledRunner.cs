namespace Quorate.Jobs;

/// <summary>Runs the attempts of a scheduled job.</summary>
internal sealed class ScheduledRunner(JobDefinition job, JobInstance instance, JobRunner runner, JobClock clock)
    : AttemptRunner(job, instance, clock.Local)
{
    protected override bool Accepts(Occurrence occurrence) => true;

    protected override string DescribeForeign(WorkItem<byte[]> item) =>
        $"Item {item.Id} of the queue {item.Name} is not an occurrence. Add runs with 'quorate jobs run'.";

    protected override Task<byte[]> CreateMarkAsync(CancellationToken cancellationToken) =>
        Task.FromResult(WorkerLease.MarkOf(Guid.Empty.ToByteArray()));

    protected override Task<bool> ExistsAsync(QuorateTransaction transaction, Attempt attempt, CancellationToken cancellationToken) =>
        Task.FromResult(true);

    /// <summary>Completes the item before its record is removed, so that a crash in between leaves no dead letter.</summary>
    protected override async Task<Exception?> RunStartedAsync(Attempt attempt, CancellationToken held)
    {
        var failure = await runner.RunScheduledAsync(attempt, held).ConfigureAwait(false);
        if (failure is null)
            await attempt.Item.CompleteAsync(CancellationToken.None).ConfigureAwait(false);
        return failure;
    }

    protected override Task FinishAsync(QuorateTransaction transaction, Attempt attempt, CancellationToken cancellationToken)
    {
        attempt.Remove(transaction);
        return Task.CompletedTask;
    }
}
