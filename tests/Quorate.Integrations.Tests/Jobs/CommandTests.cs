using System.Text.Json.Nodes;

namespace Quorate.Integrations.Tests.Jobs;

public sealed class CommandTests : JobHost
{
    [Fact]
    public async Task The_command_lists_runs_pauses_and_removes_a_job()
    {
        string Run(params string[] arguments) => TestedCommand.Run(["jobs", .. arguments, "--servers", Address]).AssertSuccess();
        Assert.Equal("there are no jobs\n", Run());
        Work = static (_, _) => throw new IOException("no\npaper");
        var host = await StartAsync("0 3 * * *", static o => o.MaxAttempts = 1);
        await AdvanceToAsync(Start);

        Run("run", "Report");
        await WaitForAsync(static job => job.DeadLetters == 1);

        Assert.Equal(
            $"""
            Report: 0 3 * * * (UTC)
              next run    2026-03-27T03:00:00Z
              last run    2026-03-27T00:00:30Z on {Environment.MachineName}, failed
              last error  2026-03-27T00:00:30Z System.IO.IOException: no·paper
              queue       jobs:Report: pending 0, dead letters 1

            """,
            Run()
        );
        Run("pause", "Report");
        Assert.True((bool)JsonNode.Parse(Run("--json"))!["paused"]!);
        Run("resume", "Report");
        Assert.False((await WaitForAsync(static _ => true)).IsPaused);
        await host.StopAsync();
        Run("remove", "Report");
        Assert.Equal(3, TestedCommand.Run("jobs", "run", "Report", "--servers", Address).Code);
        Assert.Empty(await Client.ListPrimitivesAsync(kind: QuoratePrimitiveKind.WorkQueue).ToListAsync());
    }
}
