using Xunit.Abstractions;

namespace Quorate.Upgrade.Tests;

/// <summary>Breaks a lock that the client of an earlier release holds. That of 0.1.1 does not watch its entry (sessions.md §9).</summary>
public sealed class BreakLockTests(ITestOutputHelper output)
{
    private readonly string _resource = Path.Join(Scratch.NewDirectory(), "resource");

    [Theory, NewestRelease]
    public void A_holder_of_the_newest_release_stops_before_the_next_one_starts(string release) => BreakWhileLeaderIsKilled(release);

    [Theory, OlderReleases, Trait("Tier", "Full")]
    public void A_holder_of_an_older_release_stops_before_the_next_one_starts(string release) => BreakWhileLeaderIsKilled(release);

    /// <summary>Both commands take a file lock, so the second one fails if it starts while the first one runs.</summary>
    private void BreakWhileLeaderIsKilled(string release)
    {
        string old = EarlierRelease.Named(release).Command;
        using var cluster = ProcessCluster.Start(3, new ClusterOptions { Log = output.WriteLine });
        var (leader, follower) = (cluster.Leader(), cluster.Follower());
        using var holder = Lock(old, follower.Address, "echo held; exec sleep 600");
        holder.WaitUntil(() => holder.Output.Contains("held", StringComparison.Ordinal));
        using var next = Lock(old, cluster.Servers, "true");
        Assert.Matches(
            @"typed "".*, process \d+"" from .*\n  holds lock job",
            TestedCommand.Run("sessions", "--servers", leader.Address).Output
        );

        follower.Pause(); // The holder is not notified while its member is paused.
        using var breaker = ChildProcess.Start([TestedCommand.Path, "break", "lock", "job", "--yes", "--servers", leader.Address]);
        Wait.Until(() => breaker.Output.Contains("is revoked", StringComparison.Ordinal) || breaker.HasExited, "the session is revoked");
        leader.Kill();
        follower.Resume();

        foreach (var (child, code) in new[] { (breaker, 0), (holder, 123), (next, 0) })
            Assert.True(child.WaitForExitCode() == code, $"Expected the exit code {code}, but got {child.ExitCode}.\n{child.Tail()}");
    }

    private ChildProcess Lock(string command, string servers, string script) =>
        ChildProcess.Start(
            [command, "lock", "job", "--servers", servers, "--", "flock", "--nonblock", _resource, "sh", "-c", script],
            OldProcesses.Options
        );
}
