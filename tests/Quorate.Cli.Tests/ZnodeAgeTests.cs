using Quorate.Shell;
using Quorate.TestKit.Jute;

namespace Quorate.Cli.Tests;

/// <summary>Tests how a member measures the ages of TTL nodes (zookeeper.md §2.3).</summary>
[Trait("Tier", "Slow")]
public sealed class ZnodeAgeTests
{
    [Fact]
    public async Task A_restart_keeps_the_age_of_a_TTL_node()
    {
        await using var cluster = new EmbeddedCluster();
        var options = cluster.Options("data");
        var member = cluster.Start(options);
        await member.Serving;
        long zxid = CreateTtlNode(new Uri("tcp://" + member.ZooKeeper).Port, "/t", 3_600_000);
        Task<long> AgeAsync() => member.QueryAsync(running => running.Sessions.Ages.AgeOf(zxid));
        await cluster.WaitUntilAsync(async () => await AgeAsync() > 500);
        member.ZnodeAges.Save();
        await member.DisposeAsync();

        member = cluster.Start(options);
        await member.Serving;
        await cluster.WaitUntilAsync(() =>
            member.QueryAsync(running => running.Sessions.Ages.AgeOf(zxid) > 400 + running.Sessions.Time.TimeoutClockMicros / 1_000)
        );
    }

    [NeedsFact(Needs.FakeTime)]
    public async Task TTL_nodes_ignore_jumps_of_the_wall_clock()
    {
        var options = new ClusterOptions { OwnClocks = true, Settings = ["znode.container.checkIntervalMs=50"] };
        await using var cluster = await ProcessCluster.StartAsync(1, options);
        int port = cluster[0].Port;
        CreateTtlNode(port, "/long", 600_000);
        foreach (int seconds in (int[])[7_200, 0])
        {
            cluster[0].SetClock(seconds);
            await cluster.WaitUntilAsync(async () => Math.Abs(await ClockOffsetAsync(cluster[0]) - seconds) < 600);
            CreateTtlNode(port, "/short", 200);
            await cluster.WaitUntilAsync(() => !Exists(port, "/short"));
            Assert.True(Exists(port, "/long"));
        }

        // Log time is now two hours ahead, and no typed command has raised the rules level.
        using var http = cluster[0].CreateHttpClient();
        await cluster.WaitUntilAsync(async () =>
            (await http.GetStringAsync("api/status")).Contains("in the future", StringComparison.Ordinal)
        );
        await cluster.WaitUntilAsync(async () =>
            (await http.GetStringAsync("metrics")).Contains("log_ahead_seconds{id=\"1\"} 7", StringComparison.Ordinal)
        );
        CreateTtlNode(port, "/later", 600_000);
        long created = new JuteReader(Call(port, Op.Exists, Op.PathWatch("/later", watch: false)).Body).Stat().Ctime;
        Assert.InRange(created - DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), -600_000, 600_000);
    }

    private static async Task<double> ClockOffsetAsync(ClusterMember member)
    {
        using var http = member.CreateHttpClient();
        using var response = await http.GetAsync("health/live");
        return (response.Headers.Date!.Value - DateTimeOffset.UtcNow).TotalSeconds;
    }

    private static long CreateTtlNode(int port, string path, long ttlMillis)
    {
        var reply = Call(port, Op.CreateTtl, Op.CreateTtlBody(path, [], Acl.Open, 5, ttlMillis));
        Assert.Equal(0, reply.Err);
        return reply.Zxid;
    }

    private static bool Exists(int port, string path) => Call(port, Op.Exists, Op.PathWatch(path, watch: false)).Err == 0;

    private static Reply Call(int port, int op, byte[] body)
    {
        using var connection = new RawConnection(port);
        connection.Send(new HandshakeRequest().ToFrame());
        connection.ReadFrame();
        connection.Send(RawConnection.Request(1, op, body));
        return Reply.Parse(connection.ReadFrame()!);
    }
}
