using System.Text.Json;

namespace Quorate.Cli.Tests.Restore;

/// <summary>Tests <c>quorate backup verify</c> and <c>quorate restore</c>.</summary>
[Trait("Tier", "Slow")]
public sealed class RestoreCommandTests
{
    [Theory]
    [InlineData("multi-paxos", false)]
    [InlineData("totem", true)]
    public async Task The_commands_verify_restore_and_serve_without_further_settings(string protocol, bool asRaft)
    {
        await using var cluster = SampleData.CreateCluster();
        var (options, file, data) = (cluster.Options("old"), cluster.PathOf("cluster.qbak"), cluster.PathOf("new"));
        options.Protocol = protocol;
        var old = cluster.Start(options);
        await using (var client = await cluster.ConnectAsync(old))
            await client.GetMap<string, string>("map").SetAsync("key", "value");
        Assert.Equal(0, InProcessCommand.Run("backup", file, "--servers", old.ZooKeeper).Code);
        using var verified = JsonDocument.Parse(TestedCommand.Run("backup", "verify", file, "--json").Output);
        Assert.Equal(1, verified.RootElement.GetProperty("groups")[0].GetProperty("entries").GetInt32());
        Assert.Equal("", TestedCommand.Run(["restore", file, "--data", data, "--id", "7", asRaft ? "--as-raft" : "--json"]).Error);
        using var serve = TestedCommand.Start(
            "serve",
            "--data",
            data,
            "--zookeeper",
            "127.0.0.1:0",
            "--http",
            "none",
            "--set",
            "tickTime=100"
        );
        serve.WaitForOutput("ready: id=7");
        await using var reader = QuorateClient.Create(serve.Output.Split("ready: id=7 zookeeper=")[1].Split(' ')[0]);
        Assert.Equal("value", await reader.GetMap<string, string>("map").GetValueOrDefaultAsync("key"));
    }
}
