using System.Text.Json;
using Xunit.Abstractions;

namespace Quorate.Upgrade.Tests;

/// <summary>Tests what an operator sets and sees of the rollback window (docs/run/upgrading.md), with a single member.</summary>
public sealed class RollbackWindowTests(ITestOutputHelper output) : IDisposable
{
    private readonly JoiningInstance _member = new(output.WriteLine);

    public void Dispose() => _member.Dispose();

    [Theory, NewestRelease]
    public async Task The_status_shows_the_window_and_the_command_ends_it(string release)
    {
        var old = EarlierRelease.Named(release);
        string audit = _member.Data + ".audit";
        await StartAsync(old.Command, "hold");
        await RestartAsync(TestedCommand.Path, null);
        await Wait.UntilAsync(() => Rollback().GetProperty("until").ValueKind == JsonValueKind.String);
        Assert.InRange((Rollback().GetProperty("until").GetDateTimeOffset() - DateTimeOffset.UtcNow).TotalHours, 23.9, 24);
        Assert.Matches($@"rollback\W+possible to release {release} until \d{{4}}-", Run("status").Output);

        await RestartAsync(TestedCommand.Path, " Hold ", "--audit-log", audit);
        Assert.True(Rollback().GetProperty("isHeld").GetBoolean());
        Run("upgrade", "finish").AssertSuccess();
        Run("upgrade", "finish").AssertSuccess();

        Assert.False(Rollback().GetProperty("isPossible").GetBoolean());
        await Wait.UntilAsync(() => File.ReadAllText(audit).Contains("\"what\":\"upgrade finish\""));
        AssertRefused(old);
    }

    [Theory, NewestRelease]
    public async Task The_window_ends_by_itself_without_any_client(string release)
    {
        await StartAsync(EarlierRelease.Named(release).Command, null);
        await RestartAsync(TestedCommand.Path, "2s");
        await _member.Process.WaitUntilAsync(
            () => _member.Process.Output.Contains("window has ended, because its time"),
            "the window ends"
        );
        AssertRefused(EarlierRelease.Named(release));
    }

    [Theory]
    [InlineData("24", "is neither 'hold' nor a time with a unit")]
    [InlineData("-1h", "is neither 'hold' nor a time with a unit")]
    [InlineData("3651d", "at most 3650 days")]
    [InlineData("forever", "is neither 'hold' nor a time with a unit")]
    public void An_invalid_length_is_refused(string length, string message)
    {
        _member.Start(TestedCommand.Path, [], ("QUORATE_ROLLBACKWINDOW", length));
        Assert.Equal(2, _member.Process.WaitForExitCode());
        Assert.Contains(message, _member.Process.Error);
    }

    [Theory, InlineData("0"), InlineData("3650d")]
    public async Task A_new_cluster_has_no_window_at_any_length(string length)
    {
        await StartAsync(TestedCommand.Path, length);
        Assert.False(Rollback().GetProperty("isPossible").GetBoolean());
    }

    [Fact]
    public void The_length_is_refused_where_the_previous_release_would_fail_on_it()
    {
        _member.Start(TestedCommand.Path, ["--set", "rollbackWindow=hold"]);
        Assert.Equal(2, _member.Process.WaitForExitCode());
        Assert.Contains("set the environment variable QUORATE_ROLLBACKWINDOW", _member.Process.Error);
    }

    private void AssertRefused(EarlierRelease old)
    {
        _member.Process.Signal(ChildProcess.SigTerm);
        Assert.Equal(0, _member.Process.WaitForExitCode());
        _member.Start(old.Command, []);
        Assert.Equal(2, _member.Process.WaitForExitCode());
        Assert.Contains("written by a newer version", _member.Process.Error);
    }

    private Task StartAsync(string program, string? length, params string[] arguments)
    {
        _member.Start(
            program,
            ["--set", ClusterOptions.SmallSegments, .. arguments],
            length is null ? [] : [("QUORATE_ROLLBACKWINDOW", length)]
        );
        return _member.WaitForHealthAsync("ready");
    }

    private Task RestartAsync(string program, string? length, params string[] arguments)
    {
        _member.Process.Signal(ChildProcess.SigTerm);
        Assert.Equal(0, _member.Process.WaitForExitCode());
        return StartAsync(program, length, arguments);
    }

    private ProcessResult Run(params string[] arguments) => TestedCommand.Run([.. arguments, "--http", _member.Http]);

    private JsonElement Rollback() => JsonSerializer.Deserialize<JsonElement>(Run("status", "--json").Output).GetProperty("rollback");
}
