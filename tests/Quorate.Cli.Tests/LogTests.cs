using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorate.Commands;
using Quorate.Hosting;
using Quorate.Shell;

namespace Quorate.Cli.Tests;

/// <summary>Tests that the log records each start and stop with its reason.</summary>
public partial class LogTests
{
    [GeneratedRegex(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z (debug|info |warn |error) .+|ready: .+$")]
    private static partial Regex Line();

    /// <summary>
    /// Runs a member three times. The first run is killed. The second reports that, in JSON, and receives SIGTERM. The third reports
    /// nothing about its predecessor, and receives Ctrl-C.
    /// </summary>
    [Fact]
    [Trait("Tier", "Slow")]
    public void A_log_starts_with_the_identity_and_ends_with_the_reason_and_reports_an_unclean_shutdown()
    {
        using var directory = new TemporaryDirectory();
        string data = Path.Combine(directory.Path, "data");
        string killed = Run(data, Signals.Kill);
        Assert.All(killed.Split('\n', StringSplitOptions.RemoveEmptyEntries), line => Assert.Matches(Line(), line));
        Assert.Contains(
            $"quorate {QuorateVersion.Text} starts: member 1, alone, protocol raft, data {data} (storage disk), process ",
            killed.Split('\n')[0],
            StringComparison.Ordinal
        );

        var lines = Run(data, Signals.Term, "--log-format", "json")
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(l => JsonElement.Parse(l))
            .ToList();
        Assert.All(lines, l => Assert.Equal(1, l.GetProperty("member").GetInt32()));
        var warning = Assert.Single(lines, l =>
            l.GetProperty("level").GetString() == "warn" && l.GetProperty("event").GetInt32() == (int)LogEvent.Started
        );
        Assert.StartsWith(
            "the previous run did not shut down cleanly: it was killed, or it crashed (process ",
            warning.GetProperty("text").GetString(),
            StringComparison.Ordinal
        );
        // The member works until it has stopped, so other events can come between these two.
        var events = lines.ConvertAll(static l => ((LogEvent)l.GetProperty("event").GetInt32(), l.GetProperty("text").GetString()));
        Assert.Single(events, (LogEvent.Stopping, "stopping: SIGTERM; finishing work in progress"));
        Assert.Equal((LogEvent.Stopped, "stopped: SIGTERM"), events[^1]);

        string interrupted = Run(data, ChildProcess.SigInt, "--log-level", "debug");
        Assert.DoesNotContain("did not shut down cleanly", interrupted, StringComparison.Ordinal);
        Assert.Contains(" debug ", interrupted, StringComparison.Ordinal);
        Assert.EndsWith("stopped: Ctrl-C (SIGINT)", interrupted.TrimEnd(), StringComparison.Ordinal);
    }

    private static string Run(string data, int signal, params string[] more)
    {
        using var member = TestedCommand.Start([
            "serve",
            "--data",
            data,
            "--zookeeper",
            "127.0.0.1:0",
            "--http",
            "none",
            "--set",
            ClusterOptions.SmallSegments,
            .. more,
        ]);
        member.WaitForOutput("ready: ");
        member.Signal(signal);
        member.WaitForExitCode(10);
        return member.Output;
    }

    [Fact]
    public async Task An_embedded_member_logs_through_the_application_with_category_and_event_id()
    {
        var log = new FakeLogCollector();
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Logging.AddProvider(new FakeLoggerProvider(log));
        builder.Services.AddQuorate(o => (o.Storage, o.ZooKeeper) = ("memory", "127.0.0.1:0"));
        using (var host = builder.Build())
        {
            await host.StartAsync();
            await host.Services.GetRequiredService<QuorateMember>().Serving.WaitAsync(TimeSpan.FromSeconds(30));
            await host.StopAsync();
        }
        var ours = log.GetSnapshot().Where(l => l.Category == "Quorate.Shell.QuorateMember").ToList();
        Assert.StartsWith(
            "quorate 0.5.0 starts: member 1, alone, protocol raft, no persistent data (storage memory), process ",
            ours[0].Message,
            StringComparison.Ordinal
        );
        Assert.Equal(
            (LogEvent.Started, "Started", "1"),
            ((LogEvent)ours[0].Id.Id, ours[0].Id.Name, ours[0].GetStructuredStateValue("Member"))
        );
        Assert.Equal("stopped: the application is shutting down", ours[^1].Message);
    }

    [Fact]
    public void A_killed_process_is_distinguished_from_a_machine_restart()
    {
        using var directory = new TemporaryDirectory();
        var first = new RunningFile(directory.Path, "boot 1");
        Assert.Null(first.PreviousRun);
        Assert.Null(first.Write());
        Assert.StartsWith(
            "it was killed, or it crashed (process ",
            new RunningFile(directory.Path, "boot 1").PreviousRun,
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "the machine went down or was restarted (process ",
            new RunningFile(directory.Path, "boot 2").PreviousRun,
            StringComparison.Ordinal
        );
        first.Remove();
        Assert.Null(new RunningFile(directory.Path, "boot 2").PreviousRun);
    }
}
