namespace Quorate.Jobs;

/// <summary>Reads the jobs of one scope. An unreadable record hides no other job.</summary>
internal static class JobListing
{
    public static async Task<IReadOnlyList<QuorateJobInfo>> ReadAsync(JobStore store, CancellationToken cancellationToken)
    {
        var instances = await RunningInstances.ReadAsync(store, cancellationToken).ConfigureAwait(false);
        var jobs = new List<Task<QuorateJobInfo>>();
        await foreach (var entry in store.Schedules.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            if (JobDefinition.IsName(entry.Key))
                jobs.Add(DescribeAsync(store, entry, instances, cancellationToken));
        return await Task.WhenAll(jobs).ConfigureAwait(false);
    }

    private static async Task<QuorateJobInfo> DescribeAsync(
        JobStore store,
        Entry<string, byte[]> entry,
        RunningInstances instances,
        CancellationToken cancellationToken
    )
    {
        var record = JobJson.TryRead<ScheduleRecord>(entry.Value) ?? new(new("unreadable", "unknown"), default, null, false);
        var queue = store.QueueOf(entry.Key);
        var runs = JobJson.TryRead<RunRecord>((await store.Runs.GetAsync(entry.Key, cancellationToken).ConfigureAwait(false))?.Value);
        return new(entry.Key, record.Schedule.Expression, record.Schedule.TimeZone)
        {
            Scope = store.Scope,
            MovedTo = instances.With(entry.Key).Any() ? null : record.MovedTo,
            Instances = instances.With(entry.Key).Count(),
            IsPaused = record.IsPaused,
            NextRun = record.IsPaused ? null : record.NextRun,
            LastRun = runs?.Last,
            LastFailure = runs?.LastFailure,
            RecentRuns = runs?.Recent() ?? [],
            QueueName = queue.Name,
            Pending = await queue.CountAsync(cancellationToken).ConfigureAwait(false),
            DeadLetters = await queue.DeadLetters.CountAsync(cancellationToken).ConfigureAwait(false),
        };
    }
}
