namespace Quorate.Contract.Tests.Operations;

/// <summary>docs/build/groups.md, "Storage levels", "Delete a group" and "Monitoring and recovery".</summary>
public sealed class GroupLossTests
{
    /// <summary>A lost or deleted partition waits this long before it begins again. No test needs a session to last.</summary>
    private const string ShortSessions = "maxSessionTimeout=4s";

    [Fact]
    public async Task When_most_members_restart_at_once_a_group_in_memory_is_emptied_and_reported_unless_it_uses_primary_backup()
    {
        using var cluster = Procedures.StartCluster(
            3,
            ShortSessions,
            "groups=cache=1:storage=memory,backed=1:primary-backup:storage=memory"
        );
        string[] groups = ["cache", "backed"];
        foreach (string group in groups)
            await cluster[0].UntilHoldsAsync(group, count => count == 1);
        foreach (string group in groups)
            await PutAsync(cluster[0], group);
        long before = await PutAsync(cluster[0], "cache");
        await cluster.UntilOkAsync();
        await cluster[0].UntilMetricAsync("quorate_partitions_emptied_total", 0);

        cluster[1].Kill();
        cluster[2].Kill();
        await Task.WhenAll(cluster[1].StartUntilReadyAsync(), cluster[2].StartUntilReadyAsync());
        await cluster[0].UntilMetricAsync("quorate_partitions_emptied_total", 1);
        await cluster[0].UntilLogAsync("the data is lost, because too many of the partition's members restarted at once");
        (await GetAsync(cluster[0], "backed")).Expect(200, "17");
        (await GetAsync(cluster[0], "cache")).Expect(404, "there is no such entry");
        Assert.True(await PutAsync(cluster[0], "cache") > before);
        await cluster[0].UntilLevelAsync("warning", "was emptied"); // also after it has begun again
        await cluster[0].UntilMetricAsync("quorate_status_level", 1);
        Commands.Run($"groups --json --servers {cluster[0].Address}").Expect(0, "was emptied");
    }

    [Fact]
    public async Task Deleting_a_group_ends_its_locks_and_waits_and_a_group_of_the_settings_comes_back_empty()
    {
        using var cluster = Procedures.StartMemberWithShortWaits("groups=orders=1");
        await cluster[0].UntilHoldsAsync("orders", count => count == 1);
        long before = await PutAsync(cluster[0], "orders");
        await using var holder = cluster.Connect();
        await using var waiter = cluster.Connect();
        var grant = await holder.GetGroup("orders").GetLock("night").AcquireAsync();
        Assert.Equal("lock@orders/night", grant.Fence.Name);
        var waiting = waiter.GetGroup("orders").GetLock("night").AcquireAsync();
        cluster.Command("groups delete orders").Expect(2, "pass --yes");
        cluster.Command("groups delete unknown --yes").Expect(3, "group unknown does not exist");

        cluster.Command("groups delete orders --yes").Expect(0, "deleted group orders");
        await Wait.UntilAsync(() => grant.Lost.IsCancellationRequested);
        await Assert.ThrowsAnyAsync<QuorateException>(() => waiting.WaitAsync(Wait.Timeout));
        await cluster[0].UntilAsync(Entry("orders"), response => response.Body.Contains("there is no such entry"));
        Assert.True(await PutAsync(cluster[0], "orders") > before);
    }

    [Fact]
    public async Task An_operator_can_promote_a_stale_backup_and_force_a_deletion_only_after_the_member_with_the_data_is_gone()
    {
        using var cluster = Procedures.StartCluster(3, ShortSessions);
        var (stale, witness, lost) = (cluster[0], cluster[1], cluster[2]);
        foreach (var member in new[] { stale, lost })
        {
            member.Terminate();
            member.Arguments = ["--label", "pair=yes", "--label", $"member={member.Id}"];
            await member.StartUntilReadyAsync();
        }
        await cluster.UntilOkAsync();
        cluster.Command("groups create pair --protocol primary-backup --partitions 1 --replicas 2 --label pair=yes").Expect(0);
        cluster.Command("groups create single --partitions 1 --replicas 1 --label member=3").Expect(0);
        await PutAsync(witness, "pair");
        await cluster.UntilOkAsync();
        const string promote = "groups promote pair --partition 1 --member 1 --yes --timeout 60";
        cluster.Command(promote).Expect(1);
        cluster.Command("groups delete single --force --yes --timeout 60").Expect(1);

        stale.Terminate();
        long unshared = await PutAsync(witness, "pair", "18");
        lost.Kill();
        await stale.StartUntilReadyAsync();
        await witness.UntilAsync("/api/groups", response =>
            response.Body.Contains("waits for member 3, the only one with all committed data")
            && response.Body.Contains("quorate groups promote pair --partition 1 --member 1")
        );
        cluster.Command(promote).Expect(0, "member 1 is the primary of partition 1");
        cluster.Command("groups delete single --yes --timeout 60").Expect(0);
        await witness.UntilAsync("/api/groups", response => response.Body.Contains("quorate groups delete single --force"));
        cluster.Command("groups delete single --force --yes --timeout 60").Expect(0);

        (await GetAsync(witness, "pair")).Expect(200, "17");
        Assert.True(await PutAsync(witness, "pair") > unshared);
        await witness.UntilAsync("/api/groups", response => response.Code == 200 && !response.Body.Contains("\"single\""));
    }

    private static string Entry(string group) => $"/api/maps/stock/bolts?group={group}";

    private static Task<Response> GetAsync(ClusterMember member, string group) =>
        member.UntilAsync(Entry(group), response => response.Code < 500);

    /// <summary>Repeats a write until it is acknowledged, and returns its version.</summary>
    private static async Task<long> PutAsync(ClusterMember member, string group, string value = "17")
    {
        var last = new Response(0, "");
        await Wait.UntilAsync(async () => (last = await member.SendAsync("PUT " + Entry(group), value)).Code == 200);
        return long.Parse(last.Text("version"));
    }
}
