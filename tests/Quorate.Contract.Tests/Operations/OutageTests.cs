namespace Quorate.Contract.Tests.Operations;

/// <summary>docs/run/monitoring.md, and what commands and HTTP do while members are down.</summary>
public sealed class OutageTests
{
    private static readonly string[] s_waitingCommands =
    [
        "groups",
        "groups create new",
        "groups set orders --replicas 2",
        "groups delete other --yes",
        "groups balance",
        "groups promote other --partition 1 --member 1 --yes",
        "map put m k 1",
        "map get m k",
        "map remove m k",
        "map list m",
        "counter add c",
        "holder lock l",
    ];

    [Fact]
    public async Task Command_probes_and_metrics_agree_while_the_cluster_loses_one_member_and_then_its_quorum()
    {
        using var cluster = Procedures.StartCluster(3, "groups=orders=2");
        var member = cluster[0];
        await member.UntilHoldsAsync("orders", count => count == 2);
        await member.UntilLevelAsync("ok", "all 3 members are up to date");
        await AssertMetricsAsync(member, level: 0, mayFail: 1, safeToStop: 1);
        await member.RepeatAsync("status --safe-to-stop", "member 1 is safe to stop");
        await member.UntilAsync("/health/safe-to-stop", response => response.Code == 200);

        cluster[2].Terminate();
        await member.UntilLevelAsync("warning", "member 3 is missing from partitions");
        await AssertMetricsAsync(member, level: 1, mayFail: 0, safeToStop: 0);
        await member.UntilMetricAsync("quorate_members_linked", 2);
        await member.UntilMetricAsync("quorate_groups_troubled", 1);
        member.Command("status --safe-to-stop").Expect(1, "member 1 is not safe to stop");
        (await member.SendAsync("GET /health/safe-to-stop")).Expect(503, "not safe to stop");
        await member.UntilAsync("/health/ready", response => response.Code == 200);

        cluster[1].Kill();
        await member.UntilLevelAsync("error", "2 of 3 voters must be running");
        await AssertMetricsAsync(member, level: 2, mayFail: -1, safeToStop: 0);
        (await member.SendAsync("GET /health/ready")).Expect(503);
        (await member.SendAsync("GET /health/live")).Expect(200);
        member.Command("status").Expect(1, "2 of 3 voters must be running");
        member.Command("status --safe-to-stop").Expect(1, "this member is not serving");

        await cluster[1].StartUntilReadyAsync(); // a member that is down does not block readiness
        await cluster[2].StartUntilReadyAsync();
        await AssertMetricsAsync(member, level: 0, mayFail: 1, safeToStop: 1);
    }

    [Fact]
    public async Task Without_a_quorum_commands_end_at_their_timeout_and_HTTP_lets_64_requests_wait()
    {
        using var cluster = Procedures.StartCluster(3);
        cluster[2].Terminate();
        using (var create = Commands.Start($"groups create orders --partitions 1 --servers {cluster.Servers}"))
            await Wait.UntilAsync(() => create.Error.Contains("the first group needs all members"));
        cluster[1].Kill();
        await cluster[0].UntilLevelAsync("error");

        var reads = Enumerable.Range(0, 65).Select(_ => cluster[0].SendAsync("GET /api/maps/m/k")).ToList();
        (await await Task.WhenAny(reads)).Expect(503, "too many concurrent requests (limit 64)");
        foreach (string line in s_waitingCommands)
            cluster.Command(line + " --timeout 0.1").Expect(1, "timed out after 0.1 s");
        using var patient = Commands.Start($"counter add patient --timeout 120 --servers {cluster.Servers}");

        cluster[1].Start();
        cluster[2].Start();
        await Wait.UntilAsync(() => patient.HasExited);
        Assert.Equal((0, "1\n"), (patient.ExitCode, patient.Output));
        Assert.Single(await Task.WhenAll(reads), response => response.Body.Contains("too many concurrent requests (limit 64)"));
        await cluster[0].UntilHoldsAsync("orders", count => count == 1); // ending the command did not end the creation
    }

    private static async Task AssertMetricsAsync(ClusterMember member, int level, int mayFail, int safeToStop)
    {
        await member.UntilMetricAsync("quorate_status_level", level);
        await member.UntilMetricAsync("quorate_cluster_may_fail", mayFail);
        await member.UntilMetricAsync("quorate_member_safe_to_stop", safeToStop);
    }
}
