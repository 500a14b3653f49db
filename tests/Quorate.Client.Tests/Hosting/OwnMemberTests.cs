using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Hosting;
using Quorate.Shell;

namespace Quorate.Client.Tests.Hosting;

/// <summary>Tests that the sessions of an application's client return to its embedded member.</summary>
[Trait("Tier", "Full"), Trait("Platform", "Linux")]
public class OwnMemberTests
{
    [Theory, InlineData(false), InlineData(true)]
    public async Task All_sessions_return_after_a_pause_and_keep_their_locks_and_events(bool joins)
    {
        await using var cluster = new EmbeddedCluster();
        int port = Ports.FreeRange(2);
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.AddQuorate(o => Configure(o, 3));
        cluster.Start(Configure(new(), 1));
        cluster.Start(Configure(new(), 2));
        var host = builder.Build();
        await using var disposal = (IAsyncDisposable)host;
        await host.StartAsync();
        var client = (ConnectedClient)host.Services.GetRequiredService<QuorateClient>();
        var member = host.Services.GetRequiredService<QuorateMember>();
        await cluster.WaitUntilReadyAsync([member, .. cluster.Members]);
        await client.Groups.CreateAsync("g", new QuorateGroupOptions { Partitions = 1 });
        var map = (ConnectedMap<string, int>)client.GetGroup("g").GetMap<string, int>("m");
        int written = 0;
        await WriteUntilAsync(sessionsAtOwn: 2);
        await using var held = await client.GetLock("l").AcquireAsync();
        await using var changes = map.WatchAsync().GetAsyncEnumerator();
        await changes.MoveNextAsync();
        int first = written;
        await using var news = (await client.Messages.WithLossTolerance().SubscribeAsync<int>("news")).GetAsyncEnumerator();

        var resumed = new TaskCompletionSource();
        MemberRunner.Of(member).Post(() => resumed.Task.Wait(Wait.Timeout));
        await WriteUntilAsync(sessionsAtOwn: 0);
        resumed.SetResult();
        await WriteUntilAsync(sessionsAtOwn: 2);

        await client.Messages.PublishAsync("news", 7);
        Assert.Equal((true, 7), (await news.MoveNextAsync(), news.Current.Value));
        Assert.False(held.Lost.IsCancellationRequested);
        for (int next = first + 1; next <= written; next++)
            Assert.Equal((true, next), (await changes.MoveNextAsync(), changes.Current.Entry!.Value));

        Task WriteUntilAsync(int sessionsAtOwn) =>
            cluster.WaitUntilAsync(async () =>
            {
                await map.SetAsync("k", ++written);
                PartitionSession[] sessions = [client.Root, map.Rows.Client.Session!];
                return sessions.Count(one => one.Core.IsServed && one.Core.Server == member.ZooKeeper) == sessionsAtOwn;
            });

        QuorateOptions Configure(QuorateOptions o, int id)
        {
            (o.Peer, o.ZooKeeper) = ($"127.0.0.{id}:{port}", $"127.0.0.{id}:{port + 1}");
            (o.Data, o.SegmentBytes) = (cluster.PathOf($"{id}"), 32 << 20);
            if (joins)
                (o.Join, o.ClusterName) = ($"127.0.0.1:{port},127.0.0.2:{port},127.0.0.3:{port}", "shop");
            else
                (o.Id, o.Members) = (id, $"1=127.0.0.1:{port},2=127.0.0.2:{port},3=127.0.0.3:{port}");
            return o;
        }
    }
}
