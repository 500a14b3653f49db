namespace Quorate.Interop.Tests.Kills;

/// <summary>Breaks the lock of an a2f511f client, which does not watch its entry (sessions.md §9).</summary>
public sealed class BreakLockTests
{
    private readonly string _scratch = Scratch.NewDirectory();

    /// <summary>Both commands take a file lock, so the second one fails if it starts while the first one runs.</summary>
    [NeedsFact(Needs.Release)]
    public void The_old_holder_stops_before_the_next_one_starts_although_the_leader_is_killed()
    {
        using var members = ProcessCluster.Start(3, new ClusterOptions { ElectionTimeoutMs = null });
        var (leader, follower) = (members.Leader(), members.Follower());
        using var holder = Lock(follower.Address, "echo held; exec sleep 600");
        Wait.Until(() => holder.Output.Contains("held", StringComparison.Ordinal), "the old client holds the lock");
        using var next = Lock(members.Servers, "true");
        var listed = TestedCommand.Run("sessions", "--servers", leader.Address);
        Assert.Matches(@"typed "".*, process \d+"" from .*\n  holds lock job", listed.Output);

        follower.Pause(); // so the holder is not notified
        using var breaker = ChildProcess.Start([TestedCommand.Path, "break", "lock", "job", "--yes", "--servers", leader.Address]);
        Wait.Until(() => breaker.Output.Contains("is revoked", StringComparison.Ordinal) || breaker.HasExited, "the session is revoked");
        leader.Kill();
        follower.Resume();

        foreach (var (child, code) in new[] { (breaker, 0), (holder, 123), (next, 0) })
            Assert.True(child.WaitForExit(60) && child.ExitCode == code, child.Output + child.Error + members.Output());
    }

    private ChildProcess Lock(string servers, string script) =>
        ChildProcess.Start([
            Path.Combine(OldReleases.Release, "Quorate.Cli"),
            "lock",
            "job",
            "--servers",
            servers,
            "--",
            "flock",
            "--nonblock",
            Path.Combine(_scratch, "resource"),
            "sh",
            "-c",
            script,
        ]);
}
