using Quorate.Interop.Tests.Ground;
using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Kills;

/// <summary>Breaks the lock of an a2f511f client, which does not watch its entry (sessions.md §9).</summary>
public sealed class BreakLockTests
{
    private readonly string _scratch = Path.Combine(Mode.Scratch, "break-" + Guid.NewGuid().ToString("N"));

    /// <summary>Both commands take a file lock, so the second one fails if it starts while the first one runs.</summary>
    [InteropFact(Needs.Quorate | Needs.Release)]
    public void The_old_holder_stops_before_the_next_one_starts_although_the_leader_is_killed()
    {
        using var members = Ensemble.Start(zookeeper: false, 3);
        var (leader, follower) = (members.Leader(), members.Follower());
        using var holder = Lock("holder", follower.Address, "echo held; exec sleep 600");
        WaitFor(() => holder.OutText.Contains("held", StringComparison.Ordinal), "the old client holds the lock");
        using var next = Lock("next", members.Servers, "true");
        var listed = Child.Run(Path.Combine(_scratch, "list"), [Mode.Quorate, "sessions", "--servers", leader.Address], 60);
        Assert.Matches(@"typed "".*, process \d+"" from .*\n  holds lock job", listed.Out);

        follower.Pause(); // so the holder is not notified
        using var breaker = new Child(
            Path.Combine(_scratch, "break"),
            [Mode.Quorate, "break", "lock", "job", "--yes", "--servers", leader.Address]
        );
        WaitFor(() => breaker.OutText.Contains("is revoked", StringComparison.Ordinal) || breaker.HasExited, "the session is revoked");
        leader.Kill();
        follower.Continue();

        foreach (var (child, code) in new[] { (breaker, 0), (holder, 123), (next, 0) })
            Assert.True(child.WaitForExit(60) && child.ExitCode == code, child.OutText + child.ErrText + members.Words());
    }

    private Child Lock(string name, string servers, string script) =>
        new(
            Path.Combine(_scratch, name),
            [
                Path.Combine(Mode.Release, "Quorate.Cli"),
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
            ]
        );
}
