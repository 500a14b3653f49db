namespace Quorate.TestKit.Application;

/// <summary>Creates, uses and discards every kind of thing, each time by a new name.</summary>
internal static class Soak
{
    private const int NamesPerGroup = 10;

    /// <summary>A long run fills the member with deleted groups, whose replicas count until their names are free after 40 s.</summary>
    private static readonly TimeSpan s_waitForDeletedGroups = TimeSpan.FromMinutes(1);

    /// <param name="client">The client that outlasts everything.</param>
    /// <param name="connectionString">The connection string of the short-lived clients.</param>
    /// <param name="groups">The number of groups, gossip groups and clients. The default group gets ten times as many names.</param>
    public static Task RunAsync(QuorateClient client, string connectionString, int groups) =>
        Parallel.ForAsync(0, groups, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (_, _) =>
            await Task.WhenAll([
                UseGroupAsync(client, NewName()),
                UseGossipAsync(client, NewName()),
                UseStateMachineAsync(client, NewName()),
                UseClientAsync(connectionString, NewName()),
                .. Enumerable.Range(0, NamesPerGroup).Select(_ => UsePrimitivesAsync(client, NewName())),
                .. Enumerable.Range(0, NamesPerGroup).Select(_ => UseMessagesAsync(client, NewName())),
            ])
        );

    private static string NewName() => "n" + Guid.NewGuid().ToString("N")[..20];

    private static async Task UseGroupAsync(QuorateClient client, string name)
    {
        using var timeout = new CancellationTokenSource(s_waitForDeletedGroups);
        await client.Groups.CreateAsync(name, new QuorateGroupOptions { Partitions = 2 }, timeout.Token);
        await UsePrimitivesAsync(client.GetGroup(name), name);
        await client.Groups.DeleteAsync(name);
    }

    private static async Task UseGossipAsync(QuorateClient client, string name)
    {
        await client.Groups.CreateAsync(name, new QuorateGroupOptions { Protocol = "gossip" });
        var gossip = client.GetGossip(name);
        await gossip.GetMap<int, int>(name).PutAsync(1, 1);
        await gossip.GetSet<int>(name).AddAsync(1);
        await gossip.GetRegister<int>(name).PutAsync(1);
        await gossip.GetFlag(name).EnableAsync();
        await gossip.GetCounter(name).AddAsync(1);
        await ReadFirstAsync(gossip.GetCounter(name).FollowAsync());
        await client.Groups.DeleteAsync(name);
    }

    private static async Task UseStateMachineAsync(QuorateClient client, string name)
    {
        await using (var copy = await client.OpenStateMachineAsync<Registers>(name))
            await copy.ExecuteAsync(new Swap(1, 1));
        await client.DeleteStateMachineAsync(name);
    }

    /// <summary>The end of the session must remove the entry.</summary>
    private static async Task UseClientAsync(string connectionString, string name)
    {
        await using var client = QuorateClient.Create(connectionString);
        await client.GetMap<int, int>(name).RegisterAsync(1, 1);
    }

    private static async Task UseMessagesAsync(QuorateClient client, string name)
    {
        var messages = await client.Messages.SubscribeAsync<int>(name);
        await client.Messages.PublishAsync(name, 1);
        await ReadFirstAsync(messages);
    }

    private static Task UsePrimitivesAsync(QuorateGroup group, string name) =>
        Task.WhenAll(UseLocksAsync(group, name), UseMapAsync(group, name), UseValuesAsync(group, name), UseQueuesAsync(group, name));

    private static async Task UseLocksAsync(QuorateGroup group, string name)
    {
        await using var grant = await group.GetLock(name).AcquireAsync();
        await UseAsync(group.GetMap<int, int>("fenced-" + name), map => map.FencedBy(grant.Fence).SetAsync(1, 1));
        await using var reader = await group.GetReaderWriterLock(name).AcquireReadLockAsync();
        await using var permit = await group.GetSemaphore(name, 1).AcquireAsync();
        await using var refused = await group.GetSemaphore(name, 1).TryAcquireAsync(TimeSpan.FromMilliseconds(1));
        await using var leadership = await group.GetElection(name).CampaignAsync();
        await Task.WhenAll(group.GetBarrier(name, 2).SignalAndWaitAsync(), group.GetBarrier(name, 2).SignalAndWaitAsync());
    }

    private static Task UseMapAsync(QuorateGroup group, string name) => UseAsync(group.GetMap<int, int>(name), async map =>
        {
            await map.History.EnableAsync();
            await map.SetAsync(1, 1, TimeSpan.FromHours(1));
            await ReadFirstAsync(map.WatchEventsAsync());
            await ReadFirstAsync(map.FollowAsync());
            await using (var cache = map.CreateCache())
                await cache.GetAsync(1);
            await map.History.DisableAsync();
        });

    private static async Task UseValuesAsync(QuorateGroup group, string name)
    {
        await UseAsync(group.GetVariable<int>(name), static variable => variable.SetAsync(1));
        await UseAsync(group.GetCounter(name), static counter => counter.AddAsync(1));
        await UseAsync(group.GetCounterMap<int>(name), static counters => counters.AddAsync(1, 1));
        await UseAsync(group.GetList<int>(name), static list => list.AddAsync(1));
        await UseAsync(group.GetSet<int>(name), static set => set.AddAsync(1));
        await UseAsync(group.GetMultimap<int, int>(name), static multimap => multimap.AddAsync(1, 1));
        await UseAsync(group.GetTree<int>(name), static tree => tree.SetAsync("/a", 1));
        await UseAsync(group.GetCountdown(name, 2), static countdown => countdown.SignalAsync());
        await group.GetIdGenerator(name).NextAsync();
        await group.PurgePrimitiveAsync(QuoratePrimitiveKind.IdGenerator, name);
    }

    private static async Task UseQueuesAsync(QuorateGroup group, string name)
    {
        await UseAsync(group.GetQueue<int>(name, 1), static queue => queue.EnqueueAsync(1));
        await UseAsync(group.GetWorkQueue<int>(name), static async queue =>
        {
            await queue.AddRangeAsync([1, 2]);
            await using var item = await queue.TakeAsync();
            await item.CompleteAsync();
        });
        await UseAsync(group.GetTopic<int>(name), static async topic =>
        {
            var messages = await topic.SubscribeAsync();
            await topic.PublishAsync(1);
            await ReadFirstAsync(messages);
        });
        await group.GetLog<int>(name).AppendAsync(1);
        await group.PurgePrimitiveAsync(QuoratePrimitiveKind.Log, name);
    }

    private static async Task UseAsync<T>(T data, Func<T, Task> use)
        where T : QuorateData<T>
    {
        await use(data);
        await data.DeleteAsync();
    }

    private static async Task ReadFirstAsync<T>(IAsyncEnumerable<T> stream)
    {
        await using var items = stream.GetAsyncEnumerator();
        await items.MoveNextAsync();
    }
}
