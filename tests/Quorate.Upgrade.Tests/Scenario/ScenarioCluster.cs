using System.Text.Json;

namespace Quorate.Upgrade.Tests.Scenario;

/// <summary>The three processes of a scenario, and the commands that an operator runs against them.</summary>
/// <param name="joins">Whether they use <c>--join</c>, instead of <c>--members</c>.</param>
/// <param name="hasSecret">Whether they have a secret, which release 0.3.0 lacks.</param>
internal sealed class ScenarioCluster(bool joins, bool hasSecret, Action<string> log) : IDisposable
{
    public const string Name = "shop";
    public const int SessionSeconds = 8;

    private readonly TemporaryDirectory _directory = new();

    public ScenarioMember[] Members { get; } = [.. Enumerable.Range(1, 3).Select(id => new ScenarioMember(id, new(log)))];

    public bool Joins => joins;

    public bool HasSecret => hasSecret;

    public string BackupFile => _directory.PathOf("manual.qbak");

    public string Seeds => string.Join(',', Members.Select(static m => m.Instance.Peer));

    /// <summary>Gets the newest secret that every member accepts.</summary>
    private string Secret => SecretOf((Members.Min(static m => m.SecretSteps) + 1) / 2);

    public void Dispose()
    {
        Array.ForEach(Members, static m => m.Instance.Dispose());
        _directory.Dispose();
    }

    public string[] MembershipOf(ScenarioMember member) =>
        joins ? [] : ["--id", $"{member.Id}", "--members", string.Join(',', Members.Select(static m => $"{m.Id}={m.Instance.Peer}"))];

    /// <summary>Starts a member. The second one holds the rollback window, so every release must tolerate that variable.</summary>
    public void Start(ScenarioMember member)
    {
        string[] settings =
        [
            "electionTimeoutMs=1000",
            $"minSessionTimeout={SessionSeconds}s",
            $"maxSessionTimeout={SessionSeconds}s",
            $"backupDirectory={_directory.PathOf("backups")}",
            ClusterOptions.SmallSegments,
            .. joins ? (string[])[$"join={Seeds}", $"clusterName={Name}", "formingDelayMs=500"] : [],
            .. joins && !hasSecret ? (string[])["replaceAfterMs=20000"] : [], // release 0.3.0 waits even if the address has a new disk
            .. hasSecret ? (string[])[$"secret={SecretOf((member.SecretSteps + 1) / 2)}"] : [],
            .. member.SecretSteps % 2 == 1 ? (string[])[$"previousSecret={SecretOf(member.SecretSteps / 2)}"] : [],
        ];
        string[] arguments = [.. MembershipOf(member), .. settings.SelectMany(static setting => new[] { "--set", setting })];
        member.Instance.Start(member.Program, arguments, member.Id == 2 ? [("QUORATE_ROLLBACKWINDOW", "hold")] : []);
    }

    /// <summary>Returns the connection string for some members.</summary>
    public string Servers(params ScenarioMember[] members) =>
        string.Join(',', members.Select(static m => m.Instance.Address))
        + $";operationTimeout=10s;sessionTimeout={SessionSeconds}s"
        + (
            hasSecret
                ? $"{(joins ? $";clusterName={Name}" : "")};clientKey={Run(TestedCommand.Path, "client-key").AssertSuccess().Trim()}"
                : ""
        );

    public ProcessResult Run(string program, params string[] arguments)
    {
        (string, string)[] secret = hasSecret ? [("QUORATE_SECRET", Secret)] : [];
        var result = ChildProcess.Run([program, .. arguments], 120, new() { Environment = secret });
        if (arguments[0] is not ("status" or "client-key"))
            log($"$ quorate {string.Join(' ', arguments)}\n{result.Output}{result.Error}");
        return result;
    }

    public JsonElement StatusOf(ScenarioMember member)
    {
        var result = Run(TestedCommand.Path, "status", "--json", "--http", member.Instance.Http);
        Assert.True(result.Output.Length > 0, result.Error);
        return JsonSerializer.Deserialize<JsonElement>(result.Output);
    }

    /// <summary>Waits until every member is ready and safe to stop, as an operator does before the next step.</summary>
    public async Task SettleAsync()
    {
        foreach (string check in (string[])["ready", "safe-to-stop"])
        foreach (var member in Members)
            await member.Instance.WaitForHealthAsync(check);
    }

    private static string SecretOf(int number) => $"secret number {number} of the seeded upgrade scenario";
}

/// <summary>One place in a <see cref="ScenarioCluster"/>, with the release and the settings of its next start.</summary>
internal sealed record ScenarioMember(int Id, JoiningInstance Instance)
{
    public string Program { get; set; } = "";

    /// <summary>Gets or sets the restarts that have changed its secret. After an odd number, it also has the previous secret.</summary>
    public int SecretSteps { get; set; }

    public void Stop()
    {
        Instance.Process.Signal(ChildProcess.SigTerm);
        Assert.True(Instance.Process.WaitForExitCode() == 0, Instance.Process.Tail());
    }

    public void LoseDisk()
    {
        Instance.Process.Kill();
        if (Directory.Exists(Instance.Data))
            Directory.Delete(Instance.Data, recursive: true);
    }
}
