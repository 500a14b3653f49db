using Quorate.Backups;
using Quorate.Hosting;
using Quorate.Recovery;
using Quorate.Runtime.Joining;
using Quorate.Shell;

namespace Quorate.Cli.Tests.Restore;

/// <summary>Tests <c>quorate recover --join</c> against running instances that have no HTTP port (joining.md §8).</summary>
[Trait("Tier", "Slow")]
public sealed class RunningRecoveryTests : RunningInstances
{
    private const long Floor = 1L << 55;

    [Fact, Trait("Tier", "Full")]
    public async Task Two_survivors_keep_the_partitions_that_only_one_of_them_has()
    {
        string audit = _cluster.PathOf("audit");
        var voter = await StartReadyAsync(0);
        QuorateMember[] survivors =
        [
            await StartReadyAsync(1, o => (o.Labels, o.AuditLog) = ("side=a", audit)),
            await StartReadyAsync(2, static o => o.Labels = "side=b"),
        ];
        foreach (string side in new[] { "a", "b" })
            TestedCommand
                .Run(
                    "groups",
                    "create",
                    side,
                    "--partitions",
                    "1",
                    "--replicas",
                    "1",
                    "--label",
                    $"side={side}",
                    "--servers",
                    voter.ZooKeeper
                )
                .AssertSuccess();
        long token = Math.Max(await WriteAsync(voter, "a"), await WriteAsync(voter, "b"));
        Assert.Contains("a quorum of the voters answers", Recover("--use", "empty", "--yes").Error);
        await LoseAsync(voter, survivors);

        Assert.Matches($@"(?s)(copy .* ago.*){{2}}silent voter.*--use copies --gone {_peers[0]}", Recover().AssertSuccess());
        Assert.Contains($"add --gone {_peers[0]}", Recover("--use", "copies", "--yes").Error);
        Assert.Contains("pass --yes", Recover("--use", "copies", "--gone", "1").Error);
        Recover("--use", "copies", "--gone", _peers[0], "--yes").AssertSuccess();

        await _cluster.WaitUntilAsync(() => survivors.Any(static member => member.IsServing));
        await survivors.First(static member => member.IsServing).ResumeAutopilotAsync();
        await _cluster.WaitUntilReadyAsync(survivors);
        await AssertDataAsync(survivors[0], 1, token, "a");
        await AssertDataAsync(survivors[1], 1, token, "b");
        Assert.All(survivors, AssertSetAside);
        await survivors[0].DisposeAsync();
        Assert.Contains("\"what\":\"recover suspend\"", await File.ReadAllTextAsync(audit));
    }

    [
        Theory,
        InlineData("raft", "listed"),
        FullData("raft", "empty"),
        FullData("zab", "sent"),
        FullData("zab", "empty"),
        FullData("multi-paxos", "empty")
    ]
    public async Task A_backup_keeps_new_instances_waiting_until_an_operator_chooses(string protocol, string choice)
    {
        string backup = Path.Join(Directory.CreateDirectory(_cluster.PathOf("backups")).FullName, "night.qbak");
        var lost = await StartReadyAsync(0, o => (o.Protocol, o.TokensAbove) = (protocol, Floor));
        long token = await WriteAsync(lost);
        long floor = choice == "listed" ? 2 * token : token;
        TestedCommand.Run("backup", backup, "--servers", lost.ZooKeeper).AssertSuccess();
        await lost.StopAsync();
        QuorateMember[] waiting =
        [
            Start(1, o => (o.Protocol, o.BackupDirectory) = (protocol, _cluster.PathOf("backups"))),
            Start(2, o => o.Protocol = protocol),
        ];
        await _cluster.WaitUntilAsync(async () => await waiting[1].StatusAsync() is { Level: "error" } s && s.Summary.Contains(backup));
        string[] flags = choice switch
        {
            "listed" => ["--use", "backup", "--above", $"{floor}"],
            "sent" => ["--use", "backup", "--backup", backup],
            _ => ["--use", "empty"],
        };

        Recover([.. flags, "--max-lease", "3", "--yes"]).AssertSuccess();

        await _cluster.WaitUntilReadyAsync(waiting);
        await AssertDataAsync(waiting[1], choice == "empty" ? 0 : 1, floor);
        TestedCommand.Run("groups", "create", "later", "--partitions", "1", "--servers", waiting[0].ZooKeeper).AssertSuccess();
        await AssertDataAsync(waiting[1], 0, floor, "later");
    }

    [Fact]
    public async Task A_backup_that_is_newer_than_every_copy_stops_the_recovery()
    {
        string backups = Directory.CreateDirectory(_cluster.PathOf("backups")).FullName;
        var voter = await StartReadyAsync(0);
        await (await StartReadyAsync(1)).StopAsync();
        var stoppedAt = DateTime.UtcNow;
        await WriteAsync(voter);
        await _cluster.WaitUntilAsync(() => DateTime.UtcNow > stoppedAt.AddSeconds(2)); // beyond the allowance for clock skew
        TestedCommand.Run("backup", Path.Join(backups, "later.qbak"), "--servers", voter.ZooKeeper).AssertSuccess();
        await voter.StopAsync();

        Start(1, o => o.BackupDirectory = backups);

        Assert.Contains("may still be running", Recover("--use", "copies", "--gone", "1", "--yes").Error);
        Assert.Contains("pass --yes", Recover("--use", "copies", "--gone", "1", "--accept-later-backup").Error);
    }

    [Fact, Trait("Tier", "Full")]
    public async Task An_old_disk_does_not_serve_while_its_successor_is_stopped_until_an_operator_chooses_it()
    {
        string backups = _cluster.PathOf("backups");
        void Share(QuorateOptions o) => o.BackupDirectory = backups;
        var voter = await StartReadyAsync(0, Share);
        var survivor = await StartReadyAsync(1, Share);
        long token = await WriteAsync(voter);
        await LoseAsync(voter, survivor);
        Recover("--use", "empty", "--gone", _peers[0], "--yes").AssertSuccess();
        await _cluster.WaitUntilReadyAsync(survivor);
        await _cluster.WaitUntilAsync(() => Directory.Exists(backups) && Directory.GetFiles(backups, "*.cluster").Length == 1);
        string successor = (await survivor.StatusAsync()).Cluster;
        await survivor.StopAsync();
        await File.WriteAllTextAsync(Path.Join(backups, "quorate-0.cluster"), "A damaged notice hides no other.");

        var old = Start(0, Share);

        await _cluster.WaitUntilAsync(async () => old.IsServing || (await old.StatusAsync()).Summary.Contains("as backupDirectory shows"));
        Assert.False(old.IsServing);
        Recover("--retire", successor, "--gone", _peers[1], "--accept-lower-tokens", "--yes").AssertSuccess();
        await old.StopAsync();
        await AssertDataAsync(await StartReadyAsync(0, Share), 1, token);
    }

    [Fact]
    public async Task A_backup_from_after_the_start_of_a_waiting_instance_stops_the_recovery()
    {
        string backups = Directory.CreateDirectory(_cluster.PathOf("backups")).FullName;
        Start(1, o => (o.BackupDirectory, o.AllowForming) = (backups, false));
        var startedAt = DateTime.UtcNow;
        var hidden = await StartReadyAsync(0, static o => o.Join = o.Peer = $"127.0.0.1:{Ports.Free(1)[0]}");
        await _cluster.WaitUntilAsync(() => DateTime.UtcNow > startedAt.AddSeconds(2)); // beyond the allowance for clock skew
        TestedCommand.Run("backup", Path.Join(backups, "later.qbak"), "--servers", hidden.ZooKeeper).AssertSuccess();

        Start(2, static o => o.AllowForming = false);

        Assert.Contains("may still be running", Recover("--use", "empty", "--yes").Error);
    }

    [Fact]
    public async Task A_notice_without_a_backup_is_evidence_and_raises_the_token_floor()
    {
        var options = new QuorateOptions { ClusterName = "shop", BackupDirectory = _cluster.PathOf("backups") };
        var members = new ClusterConfiguration([new(new ReplicaId(1), 1, true, _peers[1])]);
        var successor = new ClusterSighting(2, Origin: 1, new(1, members)) { Stage = ClusterStage.HasServed, Epoch = 999_999 };
        var notices = new ClusterNotices(options, new EventLogQueue());
        await _cluster.WaitUntilAsync(() => notices.Poll(successor) is [_]);

        var waiting = Start(0, o => o.BackupDirectory = options.BackupDirectory);

        await _cluster.WaitUntilAsync(async () => waiting.IsServing || await waiting.StatusAsync() is { Level: "error" });
        Assert.Contains($"far above {(1_000_000L << 32) - 1}", Recover().AssertSuccess());
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_restarted_survivor_states_its_age_and_is_not_refused_for_a_backup_that_it_contains()
    {
        string backups = Directory.CreateDirectory(_cluster.PathOf("backups")).FullName;
        var voter = await StartReadyAsync(0);
        var survivor = await StartReadyAsync(1);
        await voter.PauseAutopilotAsync();
        var writtenAt = DateTime.UtcNow;
        await _cluster.WaitUntilAsync(() => DateTime.UtcNow > writtenAt.AddSeconds(2)); // beyond the allowance for clock skew
        var scheduled = new MemberBackup(survivor, MemberRunner.Of(survivor).Member!.ClusterId); // unlike the command, it writes no entry
        await scheduled.WriteAsync(Path.Join(backups, "idle.qbak"), default);
        await voter.StopAsync();
        await survivor.StopAsync();

        Start(1, o => o.BackupDirectory = backups);

        Assert.Matches("last write .* ago", Recover().AssertSuccess());
        Assert.Contains("pass --yes", Recover("--use", "copies", "--gone", "1").Error);
    }

    [Fact]
    public async Task A_failed_recovery_changes_nothing()
    {
        var voter = await StartReadyAsync(0);
        var survivor = await StartReadyAsync(1);
        long token = await WriteAsync(voter);
        string directory = (await survivor.StatusAsync()).Directory;
        await LoseAsync(voter, survivor);
        await File.WriteAllTextAsync(_cluster.PathOf("notes"), "This file is no backup.");

        var failed = Recover("--use", "backup", "--backup", _cluster.PathOf("notes"), "--gone", _peers[0], "--yes");

        Assert.Equal(1, failed.Code);
        Assert.Contains(_peers[1], failed.Error);
        await _cluster.WaitUntilReadyAsync(Start(0), survivor);
        await AssertDataAsync(survivor, 1, token);
        Assert.Equal(directory, (await survivor.StatusAsync()).Directory);
        Assert.Empty(Directory.GetDirectories(survivor.Options.Data, "recovery.*"));
    }

    [Fact]
    public async Task The_later_of_two_clusters_stops_and_is_retired_with_the_operator_key()
    {
        _secret = "";
        var first = await StartReadyAsync(0, o => o.Join = _peers[0]);
        long token = await WriteAsync(first);
        TestedCommand.Run("groups", "create", "orders", "--partitions", "1", "--servers", first.ZooKeeper).AssertSuccess(); // reserves epochs
        var later = await StartReadyAsync(1, o => o.Join = _peers[1]);
        string id = (await later.StatusAsync()).Cluster;
        var witness = Start(2);
        await _cluster.WaitUntilAsync(async () => await later.StatusAsync() is { Level: "error" } s && s.Summary.Contains("--retire"));

        Assert.Contains("--accept-lower-tokens", Recover("--retire", id, "--yes").Error);
        Recover("--retire", id, "--accept-lower-tokens", "--yes").AssertSuccess();

        await _cluster.WaitUntilReadyAsync(first, later, witness);
        await AssertDataAsync(later, 1, token);
        AssertSetAside(later);
    }

    [Fact]
    public async Task A_successor_with_another_secret_forms_no_cluster_when_the_members_have_stopped()
    {
        QuorateMember[] members = [await StartReadyAsync(0), await StartReadyAsync(1)];
        var successor = Start(2, static o => (o.ClusterSecret, o.Secret) = ("", Secrets.TestSecrets.Own));
        await _cluster.WaitUntilAsync(async () => await successor.StatusAsync() is { Level: "error" });

        await Task.WhenAll(members.Select(static member => member.StopAsync()));

        var later = Start(3, static o => (o.ClusterSecret, o.Secret) = ("", Secrets.TestSecrets.Own));
        await _cluster.WaitUntilAsync(async () => later.IsServing || (await later.StatusAsync()).Summary.Contains("were not trusted"));
        Assert.False(later.IsServing);
    }

    [Fact]
    public async Task The_command_needs_the_secret()
    {
        await StartReadyAsync(0);

        foreach (string wrong in new[] { _secret + "!", "" })
        {
            _secret = wrong;
            Assert.Contains("no instance of shop answers", Recover().Error);
        }
    }

    [Fact]
    public async Task Without_a_secret_the_command_needs_the_operator_key()
    {
        _secret = "";
        string key = Path.Join((await StartReadyAsync(0)).Options.Data, "operator.key");
        File.Delete(key);
        Directory.CreateDirectory(key); // unreadable even for root

        Assert.Contains("needs the operator's key", Recover().Error);
    }
}
