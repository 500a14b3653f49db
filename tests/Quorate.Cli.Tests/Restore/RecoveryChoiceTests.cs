using Quorate.Shell;

namespace Quorate.Cli.Tests.Restore;

/// <summary>Tests the options and defaults of <c>quorate recover --join</c> (joining.md §8).</summary>
[Trait("Tier", "Slow")]
public sealed class RecoveryChoiceTests : RunningInstances
{
    public RecoveryChoiceTests() => _secret = "";

    private string Backups => Directory.CreateDirectory(_cluster.PathOf("backups")).FullName;

    [Theory, InlineData("copies", 3), InlineData("backup", 3), FullData("empty", 1)]
    public async Task The_new_cluster_waits_for_the_longest_lease_and_has_the_target_of_its_data(string source, int target)
    {
        var voter = await StartReadyAsync(0);
        await voter.SetVoterTargetAsync(3);
        BackUp(voter, "own.qbak");
        var survivor = await StartReadyAsync(1, o => o.BackupDirectory = Backups);
        await LoseAsync(voter, survivor);

        Recover("--use", source, "--max-lease", "600", "--gone", _peers[0], "--yes").AssertSuccess();

        string? FindWait() => _cluster.Log.Messages().FirstOrDefault(static line => line.Contains("clients are refused for"));
        await _cluster.WaitUntilAsync(() => FindWait() is not null);
        Assert.Matches(@"refused for 60\d s", FindWait());
        Assert.False(survivor.IsServing);
        Assert.Equal(target, await survivor.QueryAsync(static m => m.Managed!.Autopilot.Target.Voters, default));
    }

    [Fact]
    public async Task The_default_backup_never_belongs_to_another_cluster()
    {
        var voter = await StartReadyAsync(0);
        var survivor = await StartReadyAsync(1);
        string own = BackUp(voter, "own.qbak");
        await LoseAsync(voter, survivor);
        var other = _cluster.Start(_cluster.Options("other"));
        await _cluster.WaitUntilReadyAsync(other);
        string newer = BackUp(other, "newer.qbak");
        Start(2, o => o.BackupDirectory = Backups);
        string[] restore = ["--use", "backup", "--gone", _peers[0]];

        AssertProposes(own, Recover(restore));
        File.Delete(own);
        Assert.Contains("--backup FILE", Recover(restore).Error);
        AssertProposes(newer, Recover([.. restore, "--backup", "newer.qbak"]));
    }

    [Fact]
    public async Task A_retirement_needs_no_confirmation_for_a_voter_whose_address_answers_in_the_other_cluster()
    {
        var voter = await StartReadyAsync(0);
        var survivor = await StartReadyAsync(1);
        string[] retire = ["--retire", (await voter.StatusAsync()).Cluster, "--accept-lower-tokens", "--yes"];
        await LoseAsync(voter, survivor);
        await survivor.StopAsync();
        var kept = await StartReadyAsync(2);
        survivor = Start(1);
        Assert.Contains($"add --gone {_peers[0]}", Recover(retire).Error);
        await survivor.StopAsync();
        await StartReadyAsync(0, o => o.Data = _cluster.PathOf("replaced"));
        survivor = Start(1);

        Recover(retire).AssertSuccess();

        await _cluster.WaitUntilReadyAsync(survivor);
        Assert.Equal((await kept.StatusAsync()).Cluster, (await survivor.StatusAsync()).Cluster);
    }

    /// <summary>The output first lists all backups, and then names the chosen one.</summary>
    private static void AssertProposes(string backup, ProcessResult unconfirmed)
    {
        Assert.Contains("pass --yes", unconfirmed.Error);
        Assert.Contains(backup, unconfirmed.Output.Split('\n').Last(static line => line.Contains(".qbak")));
    }

    private string BackUp(QuorateMember member, string name)
    {
        string path = Path.Join(Backups, name);
        TestedCommand.Run("backup", path, "--servers", member.ZooKeeper).AssertSuccess();
        return path;
    }
}
