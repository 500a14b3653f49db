namespace Quorate;

/// <summary>Defines a scheduled job. Each attempt creates the job in a new service scope.</summary>
public interface IQuorateJob
{
    /// <summary>Runs one occurrence. If the method throws, or its process exits, the occurrence is retried.</summary>
    /// <param name="context">The occurrence.</param>
    /// <param name="cancellationToken">
    /// A token that is canceled when a stopping host can wait no longer, the attempt times out, or this instance can no longer be sure that
    /// it is the only one that runs the occurrence.
    /// </param>
    Task RunAsync(QuorateJobContext context, CancellationToken cancellationToken);
}

/// <summary>Handles the one-off jobs that <see cref="QuorateJobs"/> enqueues. Each attempt creates the class in a new service scope.</summary>
/// <typeparam name="TArguments">The arguments, whose type identifies the job.</typeparam>
public interface IQuorateJob<in TArguments>
    where TArguments : IQuorateJobArguments
{
    /// <summary>Runs one job. If the method throws, or its process exits, the job is retried, so it should be idempotent.</summary>
    /// <param name="arguments">The arguments that were enqueued.</param>
    /// <param name="context">The job's id and attempt.</param>
    /// <param name="cancellationToken">
    /// A token that is canceled when the job is stopped or replaced, a stopping host can wait no longer, the attempt times out, or this
    /// instance can no longer be sure that it is the only one that runs the job.
    /// </param>
    Task RunAsync(TArguments arguments, QuorateJobContext context, CancellationToken cancellationToken);
}

/// <summary>Describes the occurrence that a job is running.</summary>
/// <param name="Name">The name of the job.</param>
/// <param name="ScheduledAt">The time of the occurrence in UTC. For a manual run, it is the time of the request.</param>
public sealed record QuorateJobContext(string Name, DateTimeOffset ScheduledAt)
{
    /// <summary>Gets the id of the occurrence. It is the same in every attempt, so it can serve as an idempotency key.</summary>
    /// <remarks>In a one-off job, use <see cref="JobId"/> instead.</remarks>
    public long Id { get; init; }

    /// <summary>Gets the id with which a one-off job was enqueued, or <see langword="null"/> in a scheduled job.</summary>
    public string? JobId { get; init; }

    /// <summary>Gets the number of this attempt, starting at 1.</summary>
    public int Attempt { get; init; } = 1;

    /// <summary>Gets a value indicating whether an operator requested this run.</summary>
    public bool IsManual { get; init; }
}
