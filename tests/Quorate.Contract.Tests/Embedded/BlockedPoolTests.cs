using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Quorate.Contract.Tests.Embedded;

/// <summary>Tests that members need nothing from the thread pools of their applications.</summary>
/// <remarks>A cluster forms only if its first member starts within ten seconds (joining.md §3).</remarks>
[Trait("Platform", "Linux"), Trait("Category", "Exclusive")]
public sealed class BlockedPoolTests
{
    [Theory, InlineData(0, Misbehavior.None), FullData(60, Misbehavior.Signals)]
    public async Task A_cluster_forms_and_fails_over_and_a_client_keeps_its_lock(int seconds, Misbehavior other)
    {
        using var cluster = new HostedCluster(3);
        await cluster.MisbehaveAsync(Misbehavior.BlockedPool | other);
        int leader = await cluster.LeaderAsync();
        int survivor = (leader + 1) % 3;
        await using var client = cluster.Connect();
        await using var grant = await client.GetLock("job").AcquireAsync();
        long writes = 0;
        async Task KeepWritingAsync()
        {
            var clock = Stopwatch.StartNew();
            do Assert.Equal(++writes, await client.GetCounter("steps").AddAsync(1));
            while (clock.Elapsed.TotalSeconds < seconds / 2.0);
        }

        await KeepWritingAsync();
        cluster.AddUser("bob");
        cluster.Hosts[leader].Process.Kill();
        await KeepWritingAsync();

        await cluster.Hosts[survivor].Process.WaitForOutputAsync("reloaded");
        await cluster.WriteAsync(survivor, "bob");
        await Wait.UntilAsync(() => File.ReadAllText(cluster.AuditLogOf(survivor)).Contains("bob"));
        await cluster.Hosts[survivor].Process.WaitForOutputAsync("the thread pool of this process is starved");
        Assert.True(grant.IsHeld);
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_departure_needs_no_pool_and_no_logger()
    {
        using var cluster = new HostedCluster(3, "Quorate:Disposable=true", "Quorate:MaxSessionTimeout=8s", "shutdownTimeoutSeconds=1");
        int leader = await cluster.LeaderAsync();
        var leaving = cluster.Hosts[leader];
        await leaving.MisbehaveAsync(Misbehavior.BlockedPool | Misbehavior.BlockedLogger);

        leaving.Process.Signal(ChildProcess.SigTerm);

        var staying = cluster.Hosts[(leader + 1) % 3].Process;
        await staying.WaitUntilAsync(
            () => Regex.IsMatch(staying.Error, @"configuration at index \d+: [\w=:]+,[\w=:]+\n"),
            "two members remain"
        );
        await leaving.MisbehaveAsync(Misbehavior.BlockedLogger);
        Assert.Equal(0, leaving.Process.WaitForExitCode());
    }
}
