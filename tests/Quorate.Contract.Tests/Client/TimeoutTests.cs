namespace Quorate.Contract.Tests.Client;

/// <summary>docs/build/client.md: timeouts. The sessions outlast the test, so only the operation timeout can end a call.</summary>
[Trait("Tier", Tier.FullOnNet8)]
public sealed class TimeoutTests(SingleMember member) : IClassFixture<SingleMember>
{
    [Fact]
    public async Task The_operation_timeout_ends_reads_and_writes_but_no_wait_for_other_clients()
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        var stop = timeout.Token;
        await using var client = member.Cluster.Connect(o => o.ConnectionString += ";sessionTimeout=2m;operationTimeout=2s");
        await using var holder = member.Cluster.Connect();
        var (held, counter) = (await holder.GetLock("held").AcquireAsync(stop), client.GetCounter("sent"));
        var acquiring = client.GetLock("held").AcquireAsync(stop);
        var taking = client.GetWorkQueue<int>("empty").TakeAsync(stop);
        await counter.GetAsync(stop);

        member.Cluster[0].Pause();
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => counter.GetAsync(stop)) is QuorateUnavailableException);
        var waiting = holder.GetCounter("patient").IncrementAsync(stop);
        var sent = counter.IncrementAsync(stop);
        Task[] calls = [.. Calls(client, stop), .. Calls(client.GetGroup(SharedCluster.Group), stop), .. RootCalls(client, stop)];
        await Assert.ThrowsAsync<QuorateOutcomeUnknownException>(() => sent);
        foreach (var call in calls)
        {
            var failure = await Record.ExceptionAsync(() => call);
            bool hasTimedOut = failure is QuorateUnavailableException or QuorateOutcomeUnknownException;
            Assert.True(hasTimedOut, $"Call {Array.IndexOf(calls, call)}: {failure}");
        }

        member.Cluster[0].Resume();
        await held.DisposeAsync();
        await holder.GetWorkQueue<int>("empty").AddAsync(5, stop);
        await using var grant = await acquiring;
        await using var item = await taking;
        Assert.Equal((true, 5, 1), (grant.IsHeld, item.Value, await waiting));
    }

    private static Task[] Calls(QuorateGroup group, CancellationToken stop) =>
        [
            group.GetMap<string, int>("m").GetAsync("a", stop),
            group.GetMap<string, int>("m").SetAsync("a", 1, stop),
            group.GetMap<string, int>("m").UpdateAsync("a", _ => 1, stop),
            group.GetMap<string, int>("m").CountAsync(stop),
            group.GetMap<string, int>("m").ReadAllAsync(stop).CountAsync(stop).AsTask(),
            group.GetMap<string, int>("m").RegisterAsync("b", 1, stop),
            group.GetIdGenerator("i").NextAsync(stop),
            group.GetWorkQueue<int>("q").AddAsync(1, stop),
            group.GetLog<int>("l").AppendAsync(1, stop),
            group.GetLock("free").TryAcquireAsync(TimeSpan.Zero, stop),
            group.GetLock("free").GetHolderAsync(stop),
            group.TransactAsync((transaction, token) => transaction.GetAsync(group.GetCounter("c"), token), stop),
        ];

    private static Task[] RootCalls(QuorateClient client, CancellationToken stop) =>
        [
            client.GetGossip(SharedCluster.GossipGroup).GetFlag("f").SeeAsync(stop),
            client.Members.ListAsync(stop),
            client.Groups.ListAsync(stop),
            client.Messages.SendAsync("t", 1, null, stop),
        ];
}
