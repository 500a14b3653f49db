using System.Text.RegularExpressions;

namespace Quorate.Upgrade.Tests.Scenario;

/// <summary>Draws an operator's actions and faults for a cluster between two releases, and checks it after each one (README.md).</summary>
/// <param name="upgraded">The release to upgrade to, or null for this checkout.</param>
internal sealed partial class UpgradeScenario(int seed, EarlierRelease old, EarlierRelease? upgraded, Action<string> log) : IAsyncDisposable
{
    /// <summary>The format of release 0.4.0, which has <c>secret</c> and <c>recover --join</c>, and from which upgrades have a window.</summary>
    private const int WindowFormat = 17;

    private readonly Random _random = new(seed);
    private readonly ScenarioCluster _cluster = new(joins: seed % 2 == 1, hasSecret: old.Format >= WindowFormat, log);
    private readonly ScenarioLoad _load = new();
    private readonly string _new = upgraded?.Command ?? TestedCommand.Path;
    private string _servers = "";
    private int? _backedUp;

    /// <summary>Whether the manual promises that the old release can still run the cluster.</summary>
    private bool _mayRollBack = true;

    private ScenarioMember[] Members => _cluster.Members;

    private bool HasWindow => old.Format >= WindowFormat;

    private bool IsUpgraded => Array.TrueForAll(Members, m => m.Program == _new);

    public async ValueTask DisposeAsync()
    {
        await _load.DisposeAsync();
        _cluster.Dispose();
    }

    public async Task RunAsync(int steps)
    {
        foreach (var member in Members)
            Start(member, old.Command);
        await _cluster.SettleAsync();
        _servers = _cluster.Servers(Members);
        await CreateGroupAsync();
        _load.Start(_servers);
        await CheckAsync();
        if (!HasWindow && seed % 4 >= 2)
            await _load.StopAsync(); // only a cluster without clients can return to such a release
        for (int step = 0; step < steps; step++)
        {
            var member = Members[_random.Next(Members.Length)];
            var actions = ActionsFor(member).SelectMany(static a => Enumerable.Repeat(a.Run, a.Weight)).ToArray();
            var action = actions[_random.Next(actions.Length)];
            log($"=== {DateTime.UtcNow:HH:mm:ss} seed {seed}, step {step}: {action.Method.Name} at member {member.Id}");
            await action(member);
            await CheckAsync();
        }
        await _load.AssertNothingIsLostAsync(_servers);
    }

    private (int Weight, Func<ScenarioMember, Task> Run)[] ActionsFor(ScenarioMember member) =>
        [
            (IsUpgraded ? 0 : 12, UpgradeAsync),
            (
                member.Program != _new ? 0
                : !IsUpgraded ? 2
                : _load.IsRunning ? 5
                : 30,
                RollBackAsync
            ),
            (member.Program == _new ? (_mayRollBack ? 1 : 6) : 0, RollBackWithEmptyDiskAsync),
            (HasWindow && _mayRollBack && member.Program == _new ? (IsUpgraded ? 4 : 1) : 0, FinishAsync),
            (1, EmptyDiskAsync),
            (1, KillAsync),
            (_load.IsRunning ? (_backedUp is null ? 4 : 1) : 0, BackUpAsync),
            (_load.IsRunning && _backedUp is not null ? 3 : 0, RestoreAsync),
            (_load.IsRunning && (HasWindow || IsUpgraded) ? 2 : 0, LoseQuorumAsync),
            (_cluster.HasSecret ? 2 : 0, ChangeSecretAsync),
            (HasWindow ? 0 : 4, PauseOrResumeClientsAsync),
        ];

    /// <summary>A member that has exited fails its health check. A status of "ok" must mean that the cluster serves.</summary>
    private async Task CheckAsync()
    {
        await _cluster.SettleAsync();
        if (_load.IsRunning)
        {
            await _load.AssertProgressAsync();
            await _load.AssertNothingIsLostAsync(_servers);
            _mayRollBack &= HasWindow || !IsUpgraded;
        }
        if (HasWindow && Array.Find(Members, m => m.Program == _new) is { } member)
            Assert.Equal(_mayRollBack, _cluster.StatusOf(member).GetProperty("rollback").GetProperty("isPossible").GetBoolean());
    }

    private Task UpgradeAsync(ScenarioMember member) =>
        RestartAsync(member.Program == _new ? Array.Find(Members, m => m.Program != _new)! : member, _new);

    /// <summary>After the way back has closed, the old release must refuse the directory, and the operator upgrades again.</summary>
    private async Task RollBackAsync(ScenarioMember member)
    {
        await RestartAsync(member, old.Command);
        if (_mayRollBack)
            return;
        Assert.Equal(2, member.Instance.Process.WaitForExitCode());
        Assert.Contains("newer version", member.Instance.Process.Error);
        Start(member, _new);
    }

    private async Task RollBackWithEmptyDiskAsync(ScenarioMember member)
    {
        member.LoseDisk();
        Start(member, old.Command);
        if (_mayRollBack)
            return;
        var witness = Array.Find(Members, m => m != member)!;
        await Wait.UntilAsync(
            async () =>
            {
                Assert.False(await member.Instance.PassesAsync("ready"), "An outdated member has become ready.");
                return _cluster.StatusOf(witness).GetProperty("summary").GetString()!.Contains($"runs release {old.Name}");
            },
            "the status names the outdated member"
        );
        if (_load.IsRunning)
            await _load.AssertProgressAsync();
        Assert.False(await member.Instance.PassesAsync("ready"), "An outdated member has become ready.");
        await RestartAsync(member, _new); // the advice of the status
    }

    private Task FinishAsync(ScenarioMember member)
    {
        var result = _cluster.Run(_new, "upgrade", "finish", "--http", member.Instance.Http);
        Assert.Equal(IsUpgraded, result.Code == 0);
        _mayRollBack = !IsUpgraded;
        return Task.CompletedTask;
    }

    private Task EmptyDiskAsync(ScenarioMember member)
    {
        member.LoseDisk();
        return KillAsync(member);
    }

    private Task KillAsync(ScenarioMember member)
    {
        member.Instance.Process.Kill();
        _cluster.Start(member);
        return Task.CompletedTask;
    }

    private Task BackUpAsync(ScenarioMember member)
    {
        _backedUp = _load.Count;
        File.Delete(_cluster.BackupFile);
        _cluster.Run(member.Program, "backup", _cluster.BackupFile, "--servers", member.Instance.Address).AssertSuccess();
        return Task.CompletedTask;
    }

    /// <summary>Restores with the first member's release. Once the way back has closed, the backup may be from before that.</summary>
    private Task RestoreAsync(ScenarioMember unused)
    {
        Array.ForEach(Members, static m => m.LoseDisk());
        _load.Forgive(_backedUp!.Value);
        var first = Members[0];
        string[] restore = ["restore", _cluster.BackupFile, "--data", first.Instance.Data, "--set", ClusterOptions.SmallSegments];
        _cluster.Run(first.Program, [.. restore, .. _cluster.MembershipOf(first), .. SafetyOptions()]).AssertSuccess();
        return StartNewClusterAsync(Members);
    }

    /// <summary>Loses two disks, and recovers with one of the lines that the command suggests.</summary>
    private async Task LoseQuorumAsync(ScenarioMember survivor)
    {
        int replicated = await _load.AssertNothingIsLostAsync(_cluster.Servers(survivor));
        var lost = Array.FindAll(Members, m => m != survivor);
        Array.ForEach(lost, static m => m.LoseDisk());
        if (!_cluster.Joins)
        {
            survivor.Stop();
            _cluster.Run(survivor.Program, ["recover", "--data", survivor.Instance.Data, "--yes", .. SafetyOptions()[..2]]).AssertSuccess();
            _load.Forgive(replicated);
            await StartNewClusterAsync(Members);
            return;
        }
        string[] recover = ["recover", "--join", _cluster.Seeds, "--cluster-name", ScenarioCluster.Name];
        string listing = "";
        await Wait.UntilAsync(() => Suggestion().IsMatch(listing = Text(_cluster.Run(_new, recover))), "the command suggests a recovery");
        var lines = Suggestion().Matches(listing).Select(static m => m.Groups[1].Value).Where(static l => !l.Contains("FILE")).ToList();
        string line = lines[_random.Next(lines.Count)];
        _cluster.Run(_new, [.. recover, .. line.Split(' '), "--yes", .. SafetyOptions()]).AssertSuccess();
        _load.Forgive(line.Contains("copies") ? replicated : 0);
        await StartNewClusterAsync(lost);

        static string Text(ProcessResult result) => result.Output + result.Error;
    }

    /// <summary>Takes the next restart of the procedure in docs/run/security.md.</summary>
    private async Task ChangeSecretAsync(ScenarioMember unused)
    {
        var member = Members.MinBy(static m => m.SecretSteps)!;
        member.SecretSteps++;
        await RestartAsync(member, member.Program);
        if (_cluster.Servers(Members) is var servers && servers == _servers)
            return;
        await _load.StopAsync();
        _load.Start(_servers = servers);
    }

    private async Task PauseOrResumeClientsAsync(ScenarioMember unused)
    {
        if (_load.IsRunning)
            await _load.StopAsync();
        else
            _load.Start(_servers);
    }

    /// <summary>Data from before the end of a window has a window again, because it has the old rules.</summary>
    private async Task StartNewClusterAsync(ScenarioMember[] stopped)
    {
        Array.ForEach(stopped, _cluster.Start);
        await _cluster.SettleAsync();
        await CreateGroupAsync();
        if (HasWindow && !_mayRollBack)
            _mayRollBack = _cluster.StatusOf(Members[0]).GetProperty("rollback").GetProperty("isPossible").GetBoolean();
        _backedUp = null; // a backup of the earlier cluster would bring back what this one has given up, with its own rules
    }

    private async Task CreateGroupAsync()
    {
        await using var client = QuorateClient.Create(_servers);
        if (!(await client.Groups.ListAsync()).Any(static group => group.Name == ScenarioLoad.Group))
            await client.Groups.CreateAsync(ScenarioLoad.Group, new QuorateGroupOptions { Partitions = 2 });
    }

    private string[] SafetyOptions() => ["--above", $"{_load.HighestToken}", "--max-lease", $"{ScenarioCluster.SessionSeconds}"];

    private Task RestartAsync(ScenarioMember member, string program)
    {
        member.Stop();
        Start(member, program);
        return Task.CompletedTask;
    }

    private void Start(ScenarioMember member, string program)
    {
        member.Program = program;
        _cluster.Start(member);
    }

    [GeneratedRegex(@"^ +(--use .*?)\r?$", RegexOptions.Multiline)]
    private static partial Regex Suggestion();
}
