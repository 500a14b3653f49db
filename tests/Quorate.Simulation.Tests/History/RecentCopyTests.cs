using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.History;

/// <summary>Tests copies of a running member's directory that lack only its last acknowledgments (storage.md §6.5).</summary>
[Trait("Tier", "Slow")]
public class RecentCopyTests
{
    [Theory, InlineData("raft", null), InlineData("zab", null), InlineData("multi-paxos", null), InlineData("totem", null)]
    [InlineData("raft", GroupRow.Disk), InlineData("raft", GroupRow.Mapped), InlineData(GroupRow.PrimaryBackup, GroupRow.Disk)]
    public void A_copy_that_lacks_one_write_joins_no_quorum_after_it_has_met_the_member_that_has_it(string protocol, string? storage)
    {
        var fork = new ForkedCluster(protocol, storage);
        var copied = fork.Copied[0];
        fork.Copy(restarts: false);
        fork.Write(1);
        fork.RestoreCopies();

        // It starts its protocols before it hears from member 1.
        fork.First.PausedUntil = fork.Cluster.Schedule.NowMicros + 500_000;
        copied.Start();
        fork.Cluster.Until(() => copied.Member.HasOlderCopy, "the copy is recognized");
        Assert.True(copied.Member.Host!.Begun);
        fork.Cluster.Run(100_000);
        fork.First.Kill();
        fork.Last.Start();
        AssertNoneServes(fork);
        copied.Kill();
        copied.Start();
        AssertNoneServes(fork);

        fork.First.Start();
        fork.Cluster.Until(() => !copied.Alive, "the copy is discarded");
        fork.Write(1);
    }

    [Fact]
    public void A_member_remembers_the_last_acknowledgment_of_a_peer_that_has_stopped_before_it()
    {
        var fork = new ForkedCluster("raft");
        fork.Copy(restarts: false);
        fork.Write(1);
        fork.RestoreCopies();
        fork.Cluster.Run(100_000);
        fork.First.Kill();
        fork.First.Start();
        fork.Copied[0].Start();
        fork.Cluster.Until(() => fork.Copied[0].Member.HasOlderCopy, "the copy is recognized");
    }

    /// <summary>Each start adds batches to the journal, until it has more than the original had.</summary>
    [Fact]
    public void A_copy_that_was_started_repeatedly_before_it_met_a_peer_is_recognized()
    {
        var fork = new ForkedCluster("raft");
        var copied = fork.Copied[0];
        fork.Copy(restarts: false);
        fork.Write(1);
        fork.RestoreCopies();
        fork.Cluster.Run(100_000);
        fork.First.Kill();
        for (int starts = 1; starts < RecentStarts.MaxCount; starts++)
        {
            copied.Start();
            fork.Cluster.Run(500_000);
            copied.Kill();
        }

        fork.First.Start();
        copied.Start();
        fork.Cluster.Until(() => copied.Member.HasOlderCopy, "the copy is recognized");
    }

    private static void AssertNoneServes(ForkedCluster fork)
    {
        fork.Cluster.Run(2_000_000);
        Assert.DoesNotContain(fork.Members, fork.Serves);
    }
}
