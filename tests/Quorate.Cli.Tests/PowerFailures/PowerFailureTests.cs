using Xunit.Abstractions;

namespace Quorate.Cli.Tests.PowerFailures;

/// <summary>Replays the system calls of each command that writes files, with a power failure at each sync (storage.md §8).</summary>
[Trait("Tier", "Slow"), Trait("Platform", "Linux")]
public sealed class PowerFailureTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory _root = new();

    /// <summary>Gets the replays. Each name begins with the command, which <see cref="CommandCoverageTests"/> looks for.</summary>
    internal static Dictionary<string, Func<string, Task<Replay>>> Replays { get; } =
        new()
        {
            ["backup"] = static root => new FileReplays(root).CopyFromMemberAsync("backup"),
            ["export --map"] = static root => new FileReplays(root).CopyFromMemberAsync("export", "--map", "map"),
            ["export --backup"] = static root => Task.FromResult(new FileReplays(root).ExportBackup()),
            ["export --all"] = static root => Task.FromResult(new FileReplays(root).ExportAll()),
            ["export --zookeeper-dir"] = static root => Task.FromResult(new FileReplays(root).ExportBackupForZooKeeper()),
            ["export --zookeeper-dir --data"] = static root => new ServeReplays(root).ExportAsync(),
            ["keys new"] = static root => Task.FromResult(new FileReplays(root).CreateKey("disk")),
            ["keys new --storage mapped"] = static root => Task.FromResult(new FileReplays(root).CreateKey("mapped")),
            ["user add"] = static root => Task.FromResult(new FileReplays(root).AddUser()),
            ["user remove"] = static root => Task.FromResult(new FileReplays(root).RemoveUser()),
            ["restore"] = static _ => DirectoryReplays.RecordAsync("restore"),
            ["recover --data"] = static _ => DirectoryReplays.RecordAsync("recover --data"),
            ["recover --group"] = static _ => DirectoryReplays.RecordAsync("recover --group"),
            ["recover --use copies"] = static root => new ServeReplays(root).RecoverAsync("copies"),
            ["recover --use backup"] = static root => new ServeReplays(root).RecoverAsync("backup"),
            ["recover --use empty"] = static root => new ServeReplays(root).RecoverAsync("empty"),
            ["recover --retire"] = static root => new ServeReplays(root).RetireAsync(),
            ["serve"] = static root => new ServeReplays(root).ServeAsync(),
            ["serve, with snapshots"] = static root => new ServeReplays(root).TakeSnapshotsAsync(),
            ["serve, after a restore"] = static root => new ServeReplays(root).ServeRestoredAsync(),
            ["serve --storage mapped"] = static root => new ServeReplays(root).ServeMappedAsync(),
            ["serve --members"] = static root => new ServeReplays(root).InstallSnapshotAsync(),
            ["serve --join"] = static root => new ServeReplays(root).JoinAsync(),
            ["serve --disposable"] = static root => new ServeReplays(root).LeaveAsync(),
            ["serve --import"] = static root => new ServeReplays(root).ImportAsync(),
            ["serve --record"] = static root => new ServeReplays(root).RecordAsync(),
            ["dev"] = static root => new ServeReplays(root).DevelopAsync(),
            ["dev --fresh"] = static root => new ServeReplays(root).DevelopFreshAsync(),
            ["upgrade finish"] = static root => new ServeReplays(root).UpgradeAsync(EarlierRelease.Named("0.3.0")),
        };

    /// <summary>Gets the replays that run only in <c>./test --full</c>, because their members take long.</summary>
    private static string[] Long { get; } =
    [
        "export --zookeeper-dir --data",
        "recover --data",
        "recover --group",
        "recover --use backup",
        "recover --use copies",
        "recover --use empty",
        "recover --retire",
        "serve, with snapshots",
        "serve, after a restore",
        "serve --members",
        "serve --join",
        "serve --disposable",
        "serve --record",
        "dev",
        "dev --fresh",
        "upgrade finish",
    ];

    public static TheoryData<string> Names => [.. Replays.Keys.Where(static name => Amounts.Full || !Long.Contains(name))];

    public void Dispose() => _root.Dispose();

    /// <summary>QUORATE_SEEDS sets the size of the sample, which is added to the required states.</summary>
    [NeedsTheory(Needs.Strace), MemberData(nameof(Names))]
    public async Task A_power_failure_loses_nothing_that_was_reported(string command)
    {
        var replay = await Replays[command](_root.Path);
        var all = replay.Recording.States(seed: 1);
        int count = Math.Min(all.Length, all.Count(static state => state.IsRequired) + (int)Amounts.Seeds(4, replay.FullSample));

        string[] violations = await Aftermath.JudgeAsync(all[..count], replay.Rule, replay.AtOnce);

        output.WriteLine($"{count} of {all.Length} states");
        Assert.True(violations.Length == 0, $"{violations.Length} of {count} states:\n{string.Join('\n', violations)}");
    }

    [NeedsFact(Needs.Strace)]
    public async Task Without_the_syncs_of_the_journal_a_write_is_lost()
    {
        var replay = await new ServeReplays(_root.Path).JoinAsync();
        var states = replay.Recording.Without(static sync => sync.Path.EndsWith(".segment")).States(seed: 1);

        string[] violations = await Aftermath.JudgeAsync(states.Where(static s => s is { IsRequired: true, Reports: [_] }), replay.Rule, 1);

        Assert.NotEmpty(violations);
    }

    [NeedsTheory(Needs.Strace), InlineData(false, "users is incomplete"), InlineData(true, "users is lost")]
    public async Task Without_a_sync_the_required_states_violate_the_rule(bool ofDirectory, string violation)
    {
        var replay = new FileReplays(_root.Path).RemoveUser();
        var states = replay.Recording.Without(sync => sync.IsDirectory == ofDirectory).States(seed: 1);

        string[] violations = await Aftermath.JudgeAsync(states.Where(static state => state.IsRequired), replay.Rule, 1);

        Assert.Contains(violations, found => found.EndsWith(violation, StringComparison.Ordinal));
    }

    [NeedsTheory(Needs.Strace)]
    [InlineData("echo text >file", "write"), InlineData("ln -s file link", "symlink"), InlineData("mkfifo pipe", "mknod")]
    public void A_call_that_the_model_lacks_fails_the_replay(string script, string call)
    {
        using var shell = new TracedCommand(_root.Path, ["-c", script], "/bin/sh");

        Assert.Contains($"this call: {call}", Assert.Throws<NotSupportedException>(shell.Finish).Message);
    }
}
