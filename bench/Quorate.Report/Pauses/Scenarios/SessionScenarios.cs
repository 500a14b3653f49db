namespace Quorate.Report.Pauses;

/// <summary>Sessions that end while they own many ephemeral znodes or locks.</summary>
internal static class SessionScenarios
{
    private static readonly TimeSpan s_sessionTimeout = TimeSpan.FromSeconds(6);

    public static Scenario Close(int ephemerals) =>
        new("close-session", $"a session with {ephemerals:N0} ephemeral znodes closes", async trial =>
        {
            var session = await trial.Clients.ZooKeeperAsync(await trial.FollowerAsync());
            await session.CallAsync(ZooKeeperOperation.Create("/closed"));
            foreach (int[] some in Enumerable.Range(0, ephemerals).Chunk(2000))
                await session.MultiAsync(some.Select(static i => ZooKeeperOperation.CreateEphemeral($"/closed/{i}")));
            await trial.MeasureAsync(async () =>
            {
                await session.CloseAsync();
                await UntilEmptyAsync(trial, "/closed");
            });
        });

    public static Scenario ExpireEphemerals(int sessions, int ephemerals) =>
        new(
            "expire-ephemerals",
            $"{sessions:N0} sessions with {ephemerals:N0} ephemeral znodes each fail with the leader, and expire together",
            trial => ExpireEphemeralsAsync(trial, sessions, ephemerals)
        );

    public static Scenario ExpireLocks(int clients, int locks) =>
        new("expire-locks", $"{clients:N0} clients with {locks:N0} locks each fail with the leader, and expire together", trial =>
            ExpireLocksAsync(trial, clients, locks)
        )
        {
            Peer = PauseSystem.EtcdName,
            OnEtcd = trial => EtcdScenarios.ExpireLeasesAsync(trial, clients, locks),
        };

    /// <summary>Throws if the expiry began before the unrelated clients started, because they would then have missed a pause.</summary>
    public static void CheckNoneExpired(long found, long created)
    {
        if (found != created)
            throw new InvalidDataException($"only {found} of {created} items were left when the measurement began");
    }

    private static async Task ExpireEphemeralsAsync(Trial trial, int count, int ephemerals)
    {
        var leader = trial.ServerOf(await trial.LeaderAsync());
        await (await trial.Clients.ZooKeeperAsync(leader)).CallAsync(ZooKeeperOperation.Create("/expired"));
        var sessions = await trial.PrepareAsync(count, async owner =>
        {
            var session = await trial.Clients.ZooKeeperAsync(leader, s_sessionTimeout);
            await session.MultiAsync(
                Enumerable.Range(0, ephemerals).Select(i => ZooKeeperOperation.CreateEphemeral($"/expired/{owner}-{i}"))
            );
            return session;
        });
        await trial.MeasureExpiryAsync(sessions, async () =>
        {
            var observer = await trial.Clients.ZooKeeperAsync(trial.Survivors[0]);
            CheckNoneExpired(await observer.CountChildrenAsync("/expired"), count * ephemerals);
            await observer.CloseAsync();
            await UntilEmptyAsync(trial, "/expired");
        });
    }

    private static async Task ExpireLocksAsync(Trial trial, int count, int locks)
    {
        var leader = trial.ServerOf(await trial.LeaderAsync());
        await using var observer = QuorateClient.Create($"{await trial.FollowerAsync()}");
        await observer.ConnectAsync(trial.Cancelled);
        var sessions = await trial.PrepareAsync(count, async owner =>
        {
            var session = await trial.Clients.TypedAsync(leader, s_sessionTimeout);
            await Task.WhenAll(Enumerable.Range(0, locks).Select(i => session.LockAsync($"{owner}-{i}")));
            return session;
        });
        await trial.MeasureExpiryAsync(sessions, async () =>
        {
            var holders = await Task.WhenAll(Enumerable.Range(0, count).Select(FirstHolderAsync));
            CheckNoneExpired(holders.Count(static holder => holder is not null), count);
            await trial.UntilAsync(async () => await FirstHolderAsync(0) is null);
            await trial.UntilAsync(async () =>
                !await observer.ListPrimitivesAsync("", QuoratePrimitiveKind.Lock, trial.Cancelled).AnyAsync(trial.Cancelled)
            );
        });

        Task<Holder?> FirstHolderAsync(int owner) => observer.GetLock($"{owner}-0").GetHolderAsync(trial.Cancelled);
    }

    /// <summary>Waits until a znode has no children on any surviving server.</summary>
    private static Task UntilEmptyAsync(Trial trial, string path) =>
        Task.WhenAll(
            trial.Survivors.Select(async server =>
            {
                ZooKeeperSession? observer = null;
                int children = -1;
                await trial.UntilAsync(async () =>
                {
                    await Reconnecting.RetryAsync(CountAsync, trial.Cancelled);
                    return children == 0;
                });

                async Task CountAsync()
                {
                    observer = observer is { IsOpen: true } ? observer : await trial.Clients.ZooKeeperAsync(server);
                    children = await observer.CountChildrenAsync(path);
                }
            })
        );
}
