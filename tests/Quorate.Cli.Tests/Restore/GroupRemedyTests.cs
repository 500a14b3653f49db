using Quorate.Shell;

namespace Quorate.Cli.Tests.Restore;

/// <summary>Follows what <c>quorate recover --join</c> advises for groups (joining.md §8.1).</summary>
[Trait("Tier", "Slow")]
public sealed class GroupRemedyTests : RunningInstances
{
    public GroupRemedyTests() => _secret = "";

    [Fact]
    public async Task Groups_without_a_quorum_are_repaired_while_the_cluster_keeps_its_other_data()
    {
        var voter = await StartReadyAsync(0, static o => o.Labels = "side=a");
        var holder = await StartReadyAsync(1, static o => o.Labels = "side=b,pair=yes");
        var lost = await StartReadyAsync(2, static o => o.Labels = "side=c,pair=yes");
        CreateGroup(voter, "cache", "--replicas", "1", "--label", "side=a", "--storage", "memory");
        CreateGroup(voter, "orders", "--replicas", "2", "--label", "pair=yes");
        CreateGroup(voter, "single", "--replicas", "1", "--label", "side=c");
        CreateGroup(voter, "wide", "--replicas", "3");
        CreateGroup(voter, "scratch", "--replicas", "2", "--label", "pair=yes", "--storage", "mapped");
        long[] tokens = [await WriteAsync(voter, "cache"), await WriteAsync(voter, "orders"), await WriteAsync(voter, "wide")];
        await using var client = await _cluster.ConnectAsync(voter);
        await using var held = await client.GetLock("held").AcquireAsync();
        await voter.PauseAutopilotAsync();
        await lost.StopAsync();

        Assert.Contains("is not replaced", Recover("--use", "copies", "--gone", _peers[2], "--begin-empty", "--yes").Error);
        string listing = Recover().AssertSuccess();
        Assert.Contains("Group scratch is not on disk", Recover([.. LineOf(listing, "--group orders"), "--yes"]).AssertSuccess());
        TestedCommand.Run([.. LineOf(listing, "quorate groups delete single")[1..], "--yes"]).AssertSuccess();

        await _cluster.WaitUntilAsync(async () =>
            holder.IsServing && await holder.QueryAsync(static m => m.Groups!.All.All(static p => p.Sessions.Serving), default)
        );
        await AssertDataAsync(voter, 1, tokens[1], "orders");
        await AssertDataAsync(voter, 1, tokens[0], "cache");
        await AssertDataAsync(voter, 1, tokens[2], "wide");
        Assert.True(held.IsHeld);
        await voter.ResumeAutopilotAsync();
        await StartReadyAsync(3, static o => o.Labels = "side=c,pair=yes");
        CreateGroup(voter, "single", "--replicas", "1");
        await client.Groups.DeleteAsync("scratch"); // the status warns for a while that it has restarted empty
        await _cluster.WaitUntilAsync(async () => await voter.StatusAsync() is { Level: "ok" });
    }

    [Fact]
    public async Task A_memory_group_outlasts_the_pauses_of_two_members()
    {
        var voter = await StartReadyAsync(0, static o => o.Labels = "cache=yes");
        await StartReadyAsync(1, static o => o.Labels = "cache=yes,pair=yes");
        await StartReadyAsync(2, static o => o.Labels = "cache=yes,pair=yes");
        var lost = await StartReadyAsync(3, static o => o.Labels = "pair=yes");
        CreateGroup(voter, "cache", "--replicas", "3", "--label", "cache=yes", "--storage", "memory");
        TestedCommand
            .Run("groups", "create", "orders", "--partitions", "3", "--replicas", "2", "--label", "pair=yes", "--servers", voter.ZooKeeper)
            .AssertSuccess();
        long token = await WriteAsync(voter, "cache");
        await voter.PauseAutopilotAsync();
        await lost.StopAsync();

        string output = Recover("--group", "orders", "--gone", _peers[3], "--yes").AssertSuccess();

        Assert.Equal(2, output.Split("pauses briefly").Length - 1);
        Assert.DoesNotContain("RESTART EMPTY", output);
        await AssertDataAsync(voter, 1, token, "cache");
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_memory_group_serves_after_a_recovery_with_fewer_members_than_its_replicas()
    {
        var voter = await StartReadyAsync(0);
        var survivor = await StartReadyAsync(1);
        CreateGroup(voter, "cache", "--replicas", "2", "--storage", "memory");
        long token = await WriteAsync(voter, "cache");
        await LoseAsync(voter, survivor);

        Recover("--use", "copies", "--gone", _peers[0], "--yes").AssertSuccess();

        await _cluster.WaitUntilReadyAsync(survivor);
        await AssertDataAsync(survivor, 0, token, "cache");
    }
}
