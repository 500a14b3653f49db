using System.Text.Json;
using Quorate.Commands;
using Quorate.Lab.Bench;

namespace Quorate.Cli.Tests;

/// <summary>Tests <c>quorate dev</c>.</summary>
[Trait("Tier", "Slow")]
public class DevTests
{
    [Fact]
    public async Task Three_members_serve_and_a_killed_one_restarts_and_Ctrl_C_stops_them_all()
    {
        using var cluster = new DevCluster(3);
        using var dev = cluster.Start("--nodes", "3", "--set", ClusterOptions.SmallSegments, "--set", "electionTimeoutMs=500");
        await dev.WaitUntilAsync(() => DevCluster.CountReady(dev) == 3);
        await dev.WaitForOutputAsync($"console: http://{cluster.HttpAddress(1)}/");
        using (var client = BenchConnection.Open(cluster.ClientAddress(1)))
            Assert.Equal(0, client.Create("/kept", "x"u8).Error);

        DevCluster.Kill(dev, 2);
        await dev.WaitUntilAsync(() => DevCluster.CountReady(dev) == 4);
        using (var client = BenchConnection.Open(cluster.ClientAddress(2)))
        {
            client.Sync("/kept");
            Assert.Equal(RawRequests.NodeExists, client.Create("/kept", []).Error);
        }
        await TransferAsync(cluster);

        dev.Signal(ChildProcess.SigInt);
        Assert.Equal(0, dev.WaitForExitCode(12));
        Assert.DoesNotContain(DevCluster.Starts(dev), start => Signals.Send(start.Pid, 0));
    }

    /// <summary>
    /// Nine replication windows do not fit into a segment of the default size (sessions.md §4.3), so the command raises it.
    /// </summary>
    [Fact]
    public void Nine_members_serve()
    {
        using var cluster = new DevCluster(9);
        using var dev = cluster.Start("--nodes", "9", "--set", "electionTimeoutMs=500");
        dev.WaitUntil(() => DevCluster.CountReady(dev) == 9);
        dev.Signal(ChildProcess.SigInt);
        Assert.Equal(0, dev.WaitForExitCode());
    }

    /// <summary>Clients that trust no single member tolerate a missing one, and fail at once if too few remain.</summary>
    [Fact]
    [Trait("Category", "Exclusive")]
    public void Direct_clients_work_with_three_members_of_four_and_not_with_one()
    {
        using var cluster = new DevCluster(4);
        using var dev = cluster.Start("--protocol", "pbft", "--set", "segmentBytes=33554432", "--set", "fastReads=true");
        dev.WaitUntil(() => DevCluster.CountReady(dev) == 4);
        string[] bench = "bench get100 --direct --conns 2 --pipeline 2 --keys 20 --seconds 0.5 --json".Split(' ');
        ProcessResult RunAgainst(string servers) =>
            ManagedCommand.Run([.. bench, "--keys-file", Path.Combine(cluster.Data, "group.keys"), "--servers", servers]);

        var (code, _, error) = RunAgainst($"{cluster.ClientAddress(1)}");
        Assert.Equal(1, code);
        Assert.Contains("3 are required: list all of them", error, StringComparison.Ordinal);

        string three = string.Join(',', Enumerable.Range(1, 3).Select(cluster.ClientAddress));
        var result = JsonElement.Parse(RunAgainst($"127.0.0.1:{Ports.Free()},{three}").Output);
        Assert.Equal((1, 0), (result.GetProperty("lost_conns").GetInt32(), result.GetProperty("errors").GetInt32()));
        Assert.True(result.GetProperty("ops").GetInt64() > 0);
    }

    /// <summary>Requests a transfer from a follower, which redirects to the leader's HTTP address (DESIGN §8).</summary>
    private static async Task TransferAsync(DevCluster cluster)
    {
        using var http = new HttpClient();
        async Task<int> LeaderAsync() =>
            JsonElement.Parse(await http.GetStringAsync($"http://{cluster.HttpAddress(1)}/api/status")).GetProperty("leader").GetInt32();

        int leader = 0;
        await Wait.UntilAsync(async () => (leader = await LeaderAsync()) > 0);
        int target = (leader % 3) + 1;
        var transfer = TestedCommand.Run("transfer-leadership", "--to", $"{target}", "--http", cluster.HttpAddress(target));
        Assert.Equal(new ProcessResult(0, "done\n", ""), transfer);
        await Wait.UntilAsync(async () => await LeaderAsync() == target);
    }
}
