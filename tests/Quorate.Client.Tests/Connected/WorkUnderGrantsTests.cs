using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Client.Tests.Hosting;

namespace Quorate.Client.Tests.Connected;

/// <summary>Tests that the work which the client runs under a grant stops with that grant, whatever the application blocks.</summary>
[Collection(nameof(StarvedPoolTests))]
[Trait("Tier", "Slow")]
public sealed class WorkUnderGrantsTests(MemberFixture member) : IClassFixture<MemberFixture>
{
    [Theory]
    [InlineData("lock"), InlineData("election"), InlineData("queue")]
    public async Task A_blocked_callback_on_Lost_does_not_delay_the_token_of_the_work(string kind)
    {
        await using var client = (ConnectedClient)member.Connect();
        using var stop = new CancellationTokenSource();
        var seen = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Task WorkAsync(Grant grant, CancellationToken token)
        {
            grant.Lost.Register(() => seen.TrySetResult(SpinWait.SpinUntil(() => token.IsCancellationRequested, TimeSpan.FromSeconds(10))));
            client.Root.Abandon();
            return seen.Task;
        }

        var running = RunAsync(client, kind, WorkAsync, stop.Token);

        Assert.True(await seen.Task);
        await stop.CancelAsync();
        await Task.WhenAny(running);
    }

    [Theory]
    [InlineData("lock"), InlineData("election"), InlineData("queue")]
    public async Task Work_does_not_begin_if_its_grant_was_lost_while_it_waited_for_the_thread_pool(string kind)
    {
        await using var client = (ConnectedClient)member.Connect();
        using var stop = new CancellationTokenSource();
        var began = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Task running = null!;

        await StarvedPool.RunAsync(() =>
        {
            client.Root.Deliver(_ => SpinWait.SpinUntil(() => Volatile.Read(ref running) is not null)); // no grant before the first await
            running = RunAsync(client, kind, (grant, _) => Task.FromResult(began.TrySetResult(grant.IsHeld)), stop.Token);
            Blocking.Run(() => client.GetCounter("answered after the grant").IncrementAsync());
            client.Root.Abandon();
        });

        if (kind == "lock")
            await Assert.ThrowsAsync<QuorateLostException>(() => running);
        Assert.True(kind == "lock" ? !began.Task.IsCompleted : await began.Task.WaitAsync(Wait.Timeout));
        await stop.CancelAsync();
        await Task.WhenAny(running);
    }

    [Fact]
    public async Task A_leader_service_is_stopped_without_the_thread_pool()
    {
        var builder = Hosts.With(member.Address);
        var calls = new System.Collections.Concurrent.ConcurrentQueue<string>();
        builder.Services.AddSingleton<Action<string>>(calls.Enqueue).AddLeaderService<PlainService>("plain");
        using var host = builder.Build();
        await host.StartAsync();
        await Wait.UntilAsync(() => calls.Contains("start"));

        await StarvedPool.RunAsync(() =>
        {
            ((ConnectedClient)host.Services.GetRequiredService<QuorateClient>()).Root.Abandon();
            Wait.Until(() => calls.Contains("stop"));
        });

        await Wait.UntilAsync(() => calls.SequenceEqual(["start", "stop", "start"]));
        await host.StopAsync();
    }

    private static Task RunAsync(QuorateClient client, string kind, Func<Grant, CancellationToken, Task> work, CancellationToken stop)
    {
        string name = $"{Guid.NewGuid()}";
        return kind switch
        {
            "lock" => client.GetLock(name).RunAsync(work, stop),
            "election" => client.GetElection(name).RunAsync(work, stop),
            _ => Task.WhenAll(client.GetWorkQueue<int>(name).AddAsync(1, stop), client.GetWorkQueue<int>(name).RunAsync(1, work, stop)),
        };
    }

    private sealed class PlainService(Action<string> record) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Record("start");

        public Task StopAsync(CancellationToken cancellationToken) => Record("stop");

        private Task Record(string call)
        {
            record(call);
            return Task.CompletedTask;
        }
    }
}
