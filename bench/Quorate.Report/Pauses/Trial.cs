namespace Quorate.Report.Pauses;

/// <summary>
/// One run of a scenario on one cluster. The scenario prepares its data and clients, passes its event to one of the methods that measure,
/// and then verifies the outcome.
/// </summary>
internal sealed class Trial(Cluster cluster, bool hasProbes, CancellationToken cancelled) : IDisposable
{
    private int? _killed;

    public Cluster Cluster => cluster;
    public CancellationToken Cancelled => cancelled;
    public ClientPool Clients { get; } = new(cancelled);
    public TrialResult Result { get; } = new();
    public bool HasKilled => _killed is not null;

    /// <summary>Gets the client addresses of the servers that are not killed.</summary>
    public Address[] Survivors => [.. SurvivorIndexes.Select(cluster.Client)];

    private IEnumerable<int> SurvivorIndexes => Enumerable.Range(0, cluster.Servers.Count).Where(index => index != _killed);

    public Task<int> LeaderAsync() => PauseSystem.LeaderAsync(cluster, cancelled);

    public async Task<Address> FollowerAsync() => ServerOf(await LeaderAsync() + 1);

    /// <summary>Returns a server for a client, so that consecutive clients are spread evenly.</summary>
    public Address ServerOf(int client) => cluster.Client(client % cluster.Servers.Count);

    /// <summary>Prepares many clients, a few at a time, so that the setup is not a mass event itself.</summary>
    public async Task<T[]> PrepareAsync<T>(int count, Func<int, Task<T>> prepare)
    {
        var clients = new T[count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = cancelled };
        await Parallel.ForAsync(0, count, options, async (i, _) => clients[i] = await prepare(i));
        return clients;
    }

    /// <summary>Polls a condition until it holds or the scenario times out.</summary>
    public async Task UntilAsync(Func<Task<bool>> condition)
    {
        while (!await condition())
            await Task.Delay(100, cancelled);
    }

    /// <summary>Waits until each watcher has received exactly this many events. Throws if one was disconnected before that.</summary>
    public async Task UntilEventsAsync(IReadOnlyList<LeanConnection> watchers, int events)
    {
        await UntilAsync(() => Task.FromResult(watchers.All(watcher => watcher.Events >= events || !watcher.IsOpen)));
        if (watchers.Where(watcher => watcher.Events != events).ToList() is [var first, ..] wrong)
            throw new InvalidDataException(
                $"{wrong.Count} of {watchers.Count} watchers did not receive {events} events; "
                    + $"one received {first.Events}, and the state of its connection is: {first.EndReason ?? "open"}"
            );
    }

    /// <summary>Measures an event, which lasts until its task completes.</summary>
    public Task MeasureAsync(Func<Task> during) => ObserveMembersAsync(() => ProbeAsync(during));

    /// <summary>Measures the failure of a server, and the recovery that follows.</summary>
    public async Task MeasureKillAsync(int server, Func<Task> recovery)
    {
        await ChooseVictimAsync(server);
        await MeasureAsync(() =>
        {
            cluster.Stop(server);
            return recovery();
        });
    }

    /// <summary>
    /// Kills the leader together with some clients, and measures until their sessions have expired. The unrelated clients start after the
    /// failover, which would otherwise hide the pause that the expiry causes.
    /// </summary>
    public async Task MeasureExpiryAsync(IEnumerable<IDisposable> clients, Func<Task> expiry)
    {
        int leader = await LeaderAsync();
        await ChooseVictimAsync(leader);
        await ObserveMembersAsync(() =>
        {
            cluster.Stop(leader);
            foreach (var client in clients)
                client.Dispose();
            return ProbeAsync(expiry);
        });
    }

    public void Dispose() => Clients.Dispose();

    private async Task ChooseVictimAsync(int server)
    {
        Result.ExpectedElections = server == await LeaderAsync() ? 1 : 0;
        _killed = server;
    }

    private async Task ObserveMembersAsync(Func<Task> during)
    {
        using var observer =
            cluster.Name == PauseSystem.QuorateName ? new MemberObserver([.. SurvivorIndexes.Select(cluster.Extra)]) : null;
        await (observer?.BeginAsync(cancelled) ?? Task.CompletedTask);
        int lostBefore = Clients.CountLost(Survivors);
        try
        {
            await during();
        }
        finally
        {
            // The figures of a failed event are the most interesting ones.
            Result.Members = observer is null ? null : await observer.EndAsync(cancelled);
            Result.Disconnects = Clients.CountLost(Survivors) - lostBefore + (Result.Probes?.Disconnects ?? 0);
        }
    }

    private async Task ProbeAsync(Func<Task> during)
    {
        await using var probes = hasProbes ? new Probes(cluster.Name, Survivors) : null;
        await (probes?.UntilReadyAsync(cancelled) ?? Task.CompletedTask);
        try
        {
            await during().WaitAsync(cancelled);
        }
        finally
        {
            await Task.Delay(300, cancelled); // the other servers may apply the event later than the one that has replied
            Result.Probes = probes is null ? null : await probes.StopAsync(cancelled);
        }
    }
}

/// <summary>The measurements of a trial. Those that it did not reach are null.</summary>
internal sealed class TrialResult
{
    public MemberResult? Members { get; set; }
    public ProbeResult? Probes { get; set; }
    public int? Disconnects { get; set; }
    public int ExpectedElections { get; set; }

    /// <summary>Gets or sets why the scenario did not have its expected outcome.</summary>
    public string? Failure { get; set; }
}
