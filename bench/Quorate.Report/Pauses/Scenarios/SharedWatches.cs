namespace Quorate.Report.Pauses;

/// <summary>
/// Sessions that watch the same znodes through a failover, as configuration caches do. They are spread over the servers, and each that is
/// disconnected restores its watches at the next server.
/// </summary>
internal sealed class SharedWatches(Trial trial, List<string> paths)
{
    private ZooKeeperSession[] _sessions = [];
    private long _createdAt;

    public static Scenario Failover(int sessions, int znodes) =>
        new("restore-watches", $"the leader is killed while {sessions:N0} sessions watch the same {znodes:N0} znodes", trial =>
            new SharedWatches(trial, [.. Enumerable.Range(0, znodes).Select(static i => $"/shared/{i}")]).RunAsync(sessions)
        );

    private async Task RunAsync(int sessions)
    {
        var creator = await trial.Clients.ZooKeeperAsync(trial.ServerOf(0));
        await creator.MultiAsync(paths.Prepend("/shared").Select(static path => ZooKeeperOperation.Create(path)));
        _createdAt = creator.LastZxid;
        await creator.CloseAsync();
        _sessions = await trial.PrepareAsync(sessions, async i => await WatchAsync(await trial.Clients.ZooKeeperAsync(trial.ServerOf(i))));
        await trial.MeasureKillAsync(await trial.LeaderAsync(), RecoverAsync);

        await RecoverAsync();
        string[] changed = [paths[0], paths[paths.Count / 2], paths[^1]];
        await _sessions[0].MultiAsync(changed.Select(ZooKeeperOperation.Set));
        await trial.UntilEventsAsync(_sessions, changed.Length);
    }

    private async Task<ZooKeeperSession> WatchAsync(ZooKeeperSession session)
    {
        await session.SetWatchesAsync(paths, _createdAt);
        return session;
    }

    /// <summary>Waits until every session has its watches, and has read through its current connection.</summary>
    private Task RecoverAsync() =>
        trial.UntilAsync(async () =>
        {
            ZooKeeperSession[] before = [.. _sessions];
            await Task.WhenAll(Enumerable.Range(0, _sessions.Length).Select(RecoverOneAsync));
            return _sessions.SequenceEqual(before) && Array.TrueForAll(_sessions, static session => session.IsOpen);
        });

    private Task RecoverOneAsync(int index)
    {
        int server = trial.Cluster.Servers.ToList().IndexOf(_sessions[index].Server);
        return Reconnecting.RetryAsync(AttemptAsync, trial.Cancelled);

        async Task AttemptAsync()
        {
            if (!_sessions[index].IsOpen)
            {
                server += trial.Survivors.Contains(trial.ServerOf(server + 1)) ? 1 : 2;
                _sessions[index] = await WatchAsync(await trial.Clients.ResumeAsync(_sessions[index], trial.ServerOf(server)));
            }
            await _sessions[index].CallAsync(ZooKeeperOperation.Get("/shared"));
        }
    }
}
