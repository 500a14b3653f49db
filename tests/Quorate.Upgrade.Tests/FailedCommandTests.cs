using System.Text;
using Xunit.Abstractions;

namespace Quorate.Upgrade.Tests;

/// <summary>Fails a command that overflows the stack, while a copy of release 0.4.0 that has applied it is unreachable.</summary>
public sealed class FailedCommandTests(ITestOutputHelper output) : IDisposable
{
    private const string Add = """{"$Add":{"amount":1}}""";
    private readonly List<ChildProcess> _replicas = [];
    private readonly ProcessCluster _cluster = ProcessCluster.Start(1);

    public void Dispose()
    {
        foreach (var replica in _replicas)
        {
            output.WriteLine(replica.Tail());
            replica.Kill();
            replica.Dispose();
        }
        _cluster.Dispose();
    }

    [Theory, NewestRelease]
    public async Task The_command_is_found_after_every_process_has_died_and_an_old_copy_stops_and_then_reloads(string release)
    {
        await using var client = QuorateClient.Create(_cluster.Servers);
        var old = Start(Path.GetDirectoryName(EarlierRelease.Named(release).Command)!, "survives");
        await old.WaitForOutputAsync($"release {release}");
        long innocent = await AppendAsync(client, Add);
        Assert.Contains($"Cannot fail command {innocent}.0", Run("repair", "--fail", $"{innocent}.0", "--yes").Error);
        long at;
        await using (await client.GetLock("tally:state-machine").AcquireAsync()) // prevents a snapshot
        {
            at = await AppendAsync(client, Add, """{"$Recurse":{}}""", Add);
            await UntilItPrintsAsync(old, "total 1003.");
            old.Signal(ChildProcess.SigStop);
            await Wait.UntilAsync(async () => await client.GetStateMachineInfoAsync("tally") is { Copies: [] });
        }

        await CrashUntilItShowsAsync($"ended while it applied record {at}.");
        await CrashUntilItShowsAsync($"ended while it applied command {at}.1.");
        Assert.Matches($@"\n{at}\.1 .*Recurse", Run("show", "--commands").AssertSuccess().Insert(0, "\n"));
        var repair = Run("repair", "--fail", $"{at}.1", "--yes");
        repair.AssertSuccess();
        Assert.Contains("may have returned results", repair.Error);

        old.Signal(ChildProcess.SigCont);
        await UntilItPrintsAsync(old, "Deploy the newer release");
        await UntilItPrintsAsync(Start(ApplicationRollbackTests.CurrentFolder, "dies"), "total 3.");
        await UntilItPrintsAsync(old, "total 3.");
        Assert.Contains("and would keep its time", Run("repair", "--reset-time", "--yes").Error);
    }

    private static Task<long> AppendAsync(QuorateClient client, params string[] commands) =>
        client
            .GetLog<byte[]>("tally:state-machine")
            .AppendAsync(Encoding.UTF8.GetBytes(string.Join('\n', [$$"""{"id":"{{Guid.NewGuid()}}","version":1}""", .. commands])));

    private static Task UntilItPrintsAsync(ChildProcess replica, string text) =>
        replica.WaitUntilAsync(
            () =>
            {
                replica.WriteLine("");
                return replica.Output.Contains(text);
            },
            text
        );

    private async Task CrashUntilItShowsAsync(string text)
    {
        var replica = Start(ApplicationRollbackTests.CurrentFolder, "dies");
        Assert.NotEqual(0, replica.WaitForExitCode());
        await using var client = QuorateClient.Create(_cluster.Servers);
        await Wait.UntilAsync(async () => await client.GetStateMachineInfoAsync("tally") is { Copies: [] });
        Assert.Contains(text, Run("show").AssertSuccess());
    }

    private ProcessResult Run(string verb, params string[] options) => _cluster.Run(["state-machine", verb, "tally", .. options]);

    private ChildProcess Start(string folder, string fate)
    {
        string shop = Path.Join(ApplicationRollbackTests.CurrentFolder, "Quorate.Shop.dll");
        string[] command = ["dotnet", shop, folder, "Replica", $"{_cluster.Servers};sessionTimeout=4s", fate];
        _replicas.Add(ChildProcess.Start(command, OldProcesses.Options with { KeepInputOpen = true }));
        return _replicas[^1];
    }
}
