namespace Quorate.Report.Pauses;

/// <summary>A small read that one server answers from its own copy, and a small write. Each has its own connection.</summary>
internal sealed record ProbeClient(Func<Task> Read, Func<Task> Write)
{
    public static async Task<ProbeClient> OpenAsync(string system, Address server, ClientPool pool)
    {
        if (system == PauseSystem.EtcdName)
        {
            var store = new EtcdStore($"http://{server}", clients: 2); // it lives as long as the process
            await Reconnecting.RetryAsync(() => store.SetAsync(0, server.Port), default);
            return new(() => store.GetLocalAsync(1, server.Port), () => store.SetAsync(0, server.Port));
        }
        string path = "";
        var create = Caller(server, pool, () => ZooKeeperOperation.Create(path = $"/probe-{Guid.NewGuid():N}"));
        await Reconnecting.RetryAsync(create, default);
        return new(Caller(server, pool, () => ZooKeeperOperation.Get(path)), Caller(server, pool, () => ZooKeeperOperation.Set(path)));
    }

    /// <summary>Returns a function that sends an operation, and first connects or reconnects its session if necessary.</summary>
    private static Func<Task> Caller(Address server, ClientPool pool, Func<ZooKeeperOperation> operation)
    {
        ZooKeeperSession? session = null;
        return async () =>
        {
            session ??= await pool.ZooKeeperAsync(server);
            if (!session.IsOpen)
                session = await pool.ResumeAsync(session, server);
            await session.CallAsync(operation());
        };
    }
}
