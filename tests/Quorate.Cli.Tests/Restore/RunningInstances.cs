using System.Text.RegularExpressions;
using Quorate.Shell;

namespace Quorate.Cli.Tests.Restore;

/// <summary>Runs instances without an HTTP port for the tests of <c>quorate recover --join</c>.</summary>
public abstract class RunningInstances : IAsyncLifetime
{
    private protected readonly EmbeddedCluster _cluster = new();
    private protected readonly string[] _peers = [.. Ports.Free(5).Select(static port => $"127.0.0.1:{port}")];
    private protected string _secret = "the secret of the tests";

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

    private protected static void AssertSetAside(QuorateMember member)
    {
        string root = Path.Join(member.Options.Data, "disk");
        string former = Assert.Single(Directory.GetFiles(root, "identity.*"), Path.HasExtension);
        Assert.NotEmpty(Directory.GetFiles(Path.Join(root, Path.GetExtension(former)[1..]), "*.segment"));
    }

    private protected static string[] LineOf(string output, string start) =>
        Assert.Single(Regex.Matches(output, $@"(?m)^    {start}\b.*")).Value.Trim().Split(' ');

    private protected static void CreateGroup(QuorateMember member, string name, params string[] flags) =>
        TestedCommand.Run(["groups", "create", name, "--partitions", "1", .. flags, "--servers", member.ZooKeeper]).AssertSuccess();

    private protected ProcessResult Recover(params string[] flags) =>
        ChildProcess.Run(
            [TestedCommand.Path, "recover", "--join", string.Join(',', _peers), "--cluster-name", "shop", .. flags],
            options: new() { Environment = [("QUORATE_CLUSTER_SECRET", _secret)] }
        );

    private protected QuorateMember Start(int index, Action<QuorateOptions>? configure = null)
    {
        var options = _cluster.Options($"{index}");
        (options.Join, options.Peer) = (string.Join(',', _peers), _peers[index]);
        (options.ClusterName, options.ClusterSecret, options.Voters, options.MaxSessionTimeout) = ("shop", _secret, 1, 4000);
        options.ElectionTimeoutMs = EmbeddedCluster.ElectionTimeoutMs;
        configure?.Invoke(options);
        return _cluster.Start(options);
    }

    private protected async Task<QuorateMember> StartReadyAsync(int index, Action<QuorateOptions>? configure = null)
    {
        var member = Start(index, configure);
        await _cluster.WaitUntilReadyAsync(member);
        return member;
    }

    /// <summary>Stops the only voter. Without the pause, it would hand its vote over.</summary>
    private protected async Task LoseAsync(QuorateMember voter, params QuorateMember[] survivors)
    {
        await voter.PauseAutopilotAsync();
        await voter.StopAsync();
        await _cluster.WaitUntilAsync(() => !survivors.Any(static member => member.IsServing));
    }

    /// <summary>Increments a counter, and returns a fencing token.</summary>
    private protected async Task<long> WriteAsync(QuorateMember member, string group = "default")
    {
        await using var client = await _cluster.ConnectAsync(member);
        await using var grant = await client.GetGroup(group).GetLock("night").AcquireAsync();
        await client.GetGroup(group).GetCounter("sold").IncrementAsync();
        return grant.Fence.Token;
    }

    private protected async Task AssertDataAsync(QuorateMember member, long count, long above, string group = "default")
    {
        await using var client = await _cluster.ConnectAsync(member);
        await using var grant = await client.GetGroup(group).GetLock("night").AcquireAsync();
        Assert.InRange(grant.Fence.Token, above + 1, long.MaxValue);
        Assert.Equal(count + 1, await client.GetGroup(group).GetCounter("sold").IncrementAsync());
    }
}
