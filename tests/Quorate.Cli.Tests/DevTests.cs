using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quorate.Commands;
using Quorate.Lab.Bench;

namespace Quorate.Cli.Tests;

/// <summary>Tests <c>quorate dev</c> and the benchmarks that start their own members.</summary>
[Trait("Tier", "Slow")]
public partial class DevTests
{
    [GeneratedRegex(@"^n(\d) +\| started, pid (\d+)", RegexOptions.Multiline)]
    private static partial Regex Started();

    private static int CountReady(string output) => Regex.Count(output, @"^n\d +\| ready: ", RegexOptions.Multiline);

    [Fact]
    public async Task Three_members_serve_and_a_killed_one_restarts_and_Ctrl_C_stops_them_all()
    {
        using var directory = new TemporaryDirectory();
        var (zookeeper, peer, http) = LocalCluster.FreePorts(3);
        using var dev = Command.Start(
            "dev",
            "--nodes",
            "3",
            "--data",
            directory.Path,
            "--zookeeper-port",
            Text(zookeeper),
            "--peer-port",
            Text(peer),
            "--http-port",
            Text(http),
            "--set",
            "segmentBytes=33554432"
        );
        dev.WaitFor(output => CountReady(output) == 3 && output.Contains($"console: http://127.0.0.1:{http}/", StringComparison.Ordinal));
        var servers = Enumerable.Range(0, 3).Select(i => new Address("127.0.0.1", zookeeper + i)).ToArray();
        using (var client = BenchConnection.Open(servers[0]))
            Assert.Equal(0, client.Create("/kept", "x"u8).Error);

        int victim = int.Parse(
            Started().Matches(dev.Out).First(m => m.Groups[1].Value == "2").Groups[2].Value,
            CultureInfo.InvariantCulture
        );
        Assert.True(Signals.Send(victim, Signals.Kill));
        dev.WaitFor(output => CountReady(output) == 4);
        using (var client = BenchConnection.Open(servers[1]))
        {
            client.Sync("/kept");
            Assert.Equal(RawRequests.NodeExists, client.Create("/kept", []).Error);
        }
        await TransferAsync(http);

        dev.Signal(2);
        Assert.Equal(0, dev.WaitForEnd(12));
        foreach (Match match in Started().Matches(dev.Out))
            Assert.False(Signals.Send(int.Parse(match.Groups[2].Value, CultureInfo.InvariantCulture), 0), match.Value + " still runs");
    }

    /// <summary>
    /// Nine replication windows do not fit into a segment of the default size (sessions.md §4.3), so the command raises it.
    /// </summary>
    [Fact]
    public void Nine_members_serve()
    {
        using var directory = new TemporaryDirectory();
        var (zookeeper, peer, http) = LocalCluster.FreePorts(9);
        using var dev = Command.Start(
            "dev",
            "--nodes",
            "9",
            "--data",
            directory.Path,
            "--zookeeper-port",
            Text(zookeeper),
            "--peer-port",
            Text(peer),
            "--http-port",
            Text(http)
        );
        dev.WaitFor(output => CountReady(output) == 9);
        dev.Signal(2);
        Assert.Equal(0, dev.WaitForEnd(30));
    }

    /// <summary>Clients that trust no single member tolerate a missing one, and fail at once if too few remain.</summary>
    [Fact]
    public void Direct_clients_work_with_three_members_of_four_and_not_with_one()
    {
        using var directory = new TemporaryDirectory();
        var (zookeeper, peer, http) = LocalCluster.FreePorts(4);
        using var dev = Command.Start(
            "dev",
            "--protocol",
            "pbft",
            "--data",
            directory.Path,
            "--zookeeper-port",
            Text(zookeeper),
            "--peer-port",
            Text(peer),
            "--http-port",
            Text(http),
            "--set",
            "segmentBytes=33554432",
            "--set",
            "fastReads=true"
        );
        dev.WaitFor(output => CountReady(output) == 4);
        string[] bench =
        [
            "bench",
            "get100",
            "--direct",
            "--keys-file",
            Path.Combine(directory.Path, "group.keys"),
            "--conns",
            "2",
            "--pipeline",
            "2",
            "--keys",
            "20",
            "--seconds",
            "0.5",
            "--json",
            "--servers",
        ];
        var (code, _, error) = Command.Run([.. bench, "127.0.0.1:" + Text(zookeeper)]);
        Assert.Equal(1, code);
        Assert.Contains("3 are required: list all of them", error, StringComparison.Ordinal);
        var result = JsonDocument
            .Parse(
                Command
                    .Run([.. bench, $"127.0.0.1:1,{string.Join(',', Enumerable.Range(zookeeper, 3).Select(p => "127.0.0.1:" + Text(p)))}"])
                    .Out
            )
            .RootElement;
        Assert.Equal((1, 0), (result.GetProperty("lost_conns").GetInt32(), result.GetProperty("errors").GetInt32()));
        Assert.True(result.GetProperty("ops").GetInt64() > 0);
    }

    /// <summary>Requests a transfer from a follower, which redirects to the leader's HTTP address (DESIGN §8).</summary>
    private static async Task TransferAsync(int http)
    {
        int leader = await LeaderAsync(http),
            target = (leader % 3) + 1;
        Assert.Equal(
            (0, "done\n", ""),
            Command.Run("transfer-leadership", "--to", Text(target), "--http", "127.0.0.1:" + Text(http + target - 1))
        );
        for (int tries = 0; await LeaderAsync(http) != target; tries++)
        {
            Assert.True(tries < 100, "leadership did not move");
            await Task.Delay(50);
        }
    }

    private static async Task<int> LeaderAsync(int http)
    {
        using var client = new HttpClient();
        for (int tries = 0; tries < 200; tries++)
        {
            int leader = JsonDocument
                .Parse(await client.GetStringAsync($"http://127.0.0.1:{Text(http)}/api/status"))
                .RootElement.GetProperty("leader")
                .GetInt32();
            if (leader > 0)
                return leader;
            await Task.Delay(50);
        }
        throw new InvalidOperationException("nobody leads");
    }

    [Fact]
    public void A_failover_is_measured()
    {
        using var failover = Command.Start("bench", "failover", "--dev", "--rounds", "1", "--json");
        Assert.Equal(0, failover.WaitForEnd(60));
        double median = JsonDocument.Parse(failover.Out).RootElement.GetProperty("median_ms").GetDouble();
        Assert.InRange(median, 1, 10_000);
    }

    [Fact]
    public void A_listing_over_partitions_is_compared_with_one_partition()
    {
        using var scale = Command.Start("bench", "scale", "--only", "list", "--entries", "500", "--rounds", "1", "--json");
        Assert.Equal(0, scale.WaitForEnd(90));
        var results = JsonSerializer.Deserialize<Dictionary<string, double>>(scale.Out)!;
        Assert.Equal(["list_ratio", "list_ms_1", "list_ms_16"], results.Keys);
        Assert.Equal(results["list_ms_16"] / results["list_ms_1"], results["list_ratio"], 0.01 + (results["list_ratio"] / 100));
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
