using System.Text.Json;
using Quorate.Lab.Bench;

namespace Quorate.Cli.Tests;

/// <summary>Runs short benchmarks against real members.</summary>
[Trait("Tier", "Slow")]
public sealed class BenchRunTests
{
    [Fact]
    public void A_short_benchmark_reports_no_errors_in_JSON() => AssertNoErrors("mix1k", connections: 1, pipeline: 1);

    [Theory]
    [InlineData("set100")]
    [InlineData("get100")]
    [InlineData("mix1k")]
    [InlineData("create10")]
    [Trait("Tier", "Full")]
    public void A_benchmark_of_every_mode_reports_no_errors_in_JSON(string mode) => AssertNoErrors(mode, connections: 4, pipeline: 8);

    /// <summary>Runs the load of the command without its warm-up, which takes two seconds.</summary>
    [Fact]
    public async Task The_load_of_every_mode_has_no_errors()
    {
        await using var cluster = await ProcessCluster.StartAsync(1);
        var options = new LoadOptions
        {
            Servers = [new("127.0.0.1", cluster[0].Port)],
            Connections = 4,
            Pipeline = 8,
            Keys = 50,
            Seconds = 0.05,
            WarmSeconds = 0,
        };
        // The second load that creates nodes has the process ID of the first, like every run in a container.
        foreach (var mode in Enum.GetValues<LoadMode>().Append(LoadMode.Create))
            await Wait.UntilAsync(async () =>
            {
                var result = await Load.Start(options with { Mode = mode }).MeasureAsync(null, default);
                Assert.True(result.Clean, $"{result}");
                return result.Ops > 0;
            });
    }

    [Fact, Trait("Tier", "Full")]
    public void A_failover_is_measured()
    {
        using var cluster = ProcessCluster.Start(3, new ClusterOptions { ElectionTimeoutMs = 500 });
        string pids = string.Join(',', cluster.Members.Select(static member => member.PidFile));
        AssertFailoverIsMeasured("--servers", cluster.Servers, "--pids", pids, "--conns", "1");
    }

    [Fact]
    public void A_failover_of_temporary_members_is_measured() => AssertFailoverIsMeasured("--dev", "--conns", Amounts.Full ? "6" : "0");

    [Fact, Trait("Tier", "Full")]
    public void A_listing_over_partitions_is_compared_with_one_partition()
    {
        string json = ManagedCommand.Run("bench", "scale", "--only", "list", "--entries", "500", "--rounds", "1", "--json").AssertSuccess();
        var results = JsonSerializer.Deserialize<Dictionary<string, double>>(json)!;
        Assert.Equal(["list_ratio", "list_ms_1", "list_ms_16"], results.Keys);
        Assert.Equal(results["list_ms_16"] / results["list_ms_1"], results["list_ratio"], 0.01 + (results["list_ratio"] / 100));
    }

    private static void AssertNoErrors(string mode, int connections, int pipeline)
    {
        using var cluster = ProcessCluster.Start(1);
        string command =
            $"bench {mode} --servers {cluster.Servers} --conns {connections} --pipeline {pipeline} --seconds 0.5 --keys 50 --json";
        var (code, json, error) = ManagedCommand.Run(command.Split(' '));
        Assert.Equal((0, ""), (code, error));
        Assert.True(JsonElement.Parse(json).GetProperty("ops").GetInt64() > 0);
    }

    private static void AssertFailoverIsMeasured(params string[] members)
    {
        string json = ManagedCommand.Run(["bench", "failover", .. members, "--rounds", "1", "--json"]).AssertSuccess();
        Assert.InRange(JsonElement.Parse(json).GetProperty("median_ms").GetDouble(), 1, 10_000);
    }
}
