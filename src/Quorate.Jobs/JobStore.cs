namespace Quorate.Jobs;

/// <summary>Names the primitives of all jobs. Their common prefix lets one permission cover them.</summary>
internal sealed class JobStore(QuorateClient client)
{
    public QuorateClient Client => client;

    /// <summary>Gets the <see cref="ScheduleRecord"/> of each job.</summary>
    public QuorateMap<string, byte[]> Schedules { get; } = client.GetMap<string, byte[]>("jobs:schedules");

    /// <summary>Gets the <see cref="RunRecord"/> of each job.</summary>
    public QuorateMap<string, byte[]> Runs { get; } = client.GetMap<string, byte[]>("jobs:runs");

    /// <summary>Gets the <see cref="InstanceRecord"/> of each running instance, in the order in which they started.</summary>
    public QuorateMap<long, byte[]> Instances { get; } = client.GetMap<long, byte[]>("jobs:instances");

    /// <summary>Gets the counter that numbers the instances.</summary>
    public QuorateCounter Starts { get; } = client.GetCounter("jobs:starts");

    public QuorateWorkQueue<byte[]> QueueOf(string job, WorkQueueOptions? options = null) =>
        client.GetWorkQueue<byte[]>($"jobs:{job}", options);

    public QuorateLock LockOf(string job) => client.GetLock($"jobs:{job}");

    public async Task<ScheduleRecord?> ReadAsync(QuorateTransaction transaction, string job, CancellationToken cancellationToken) =>
        await transaction.GetAsync(Schedules, job, cancellationToken).ConfigureAwait(false) is { } entry
            ? JobJson.Read<ScheduleRecord>(entry.Value)
            : null;
}
