using Quorate.Runtime.Joining;

namespace Quorate.Simulation.Tests.Joining;

/// <summary>Tests how the last members end their cluster (joining.md §6.1).</summary>
[Trait("Tier", "Slow")]
public class StoppingTests
{
    private const long Second = 1_000_000;

    [Fact]
    public void No_write_is_acknowledged_after_a_final_backup_has_begun()
    {
        var (fleet, backups) = Formed();
        fleet.CreateGroup("raft", partitions: 1);
        var root = fleet.NewWriter(0, null);
        var group = fleet.NewWriter(fleet.Group!.Partitions[0].Number, root);
        fleet.Until(() => root.Written > 0 && group.Written > 0, "both clients write");
        var departures = StopAll(fleet);
        fleet.Until(() => backups.Final.Count > 0, "a final backup begins");
        fleet.Run(Second / 50); // responses may be on their way
        long written = root.Written + group.Written;

        fleet.Run(3 * Second);

        Assert.Equal(written, root.Written + group.Written);
        backups.Final.ForEach(static complete => complete(true));
        fleet.Until(() => fleet.Running.Length == 0, "all have stopped");
        Assert.All(departures, static departure => Assert.Null(departure.Failure));
    }

    [Fact]
    public void The_quorum_remains_until_the_last_final_backup_has_ended()
    {
        var (fleet, backups) = Formed();
        var departures = StopAll(fleet);
        fleet.Until(() => backups.Final.Count == 3, "all final backups begin");

        backups.Final[0](true);
        backups.Final[1](false);
        fleet.Run(3 * Second);

        Assert.Equal(3, fleet.Running.Length);
        backups.Final[2](true);
        fleet.Until(() => fleet.Running.Length == 0, "all have stopped");
        Assert.Single(departures, static departure => departure.Failure is not null);
    }

    [Fact]
    public void The_last_members_wait_ten_timeouts_for_an_application_and_then_report_missing_writes()
    {
        var (fleet, backups) = Formed();
        fleet.Running[0].Drain();
        var departures = StopAll(fleet, skip: 1);

        fleet.Run(Departure.MaxTimeouts * fleet.Settings.LeaveTimeoutMicros - Second);

        Assert.Empty(backups.Final);
        Assert.InRange(backups.Provisional, 2 * 3, int.MaxValue);
        fleet.Until(() => backups.Final.Count == 2, "the released members give up", 5 * Second);
        backups.Final.ForEach(static complete => complete(true));
        fleet.Until(() => fleet.Running.Length == 1, "they have stopped");
        Assert.All(departures, static departure => Assert.Contains("the newest writes may be missing", departure.Failure?.Message));
    }

    [Theory, InlineData(0, 22), InlineData(2, 12)]
    public void A_final_backup_that_never_ends_is_a_failure(int killed, int seconds)
    {
        var (fleet, backups) = Formed();
        var departures = StopAll(fleet);
        fleet.Until(() => backups.Final.Count == 3, "all final backups begin");

        Array.ForEach(fleet.Running[..killed], static instance => instance.Kill());

        fleet.Until(() => !departures[^1].Alive, "the member gives up", seconds * Second);
        Assert.Contains("DISCARDED", departures[^1].Failure?.Message);
    }

    [Fact]
    public void Members_that_wait_in_vain_for_a_lost_one_write_a_final_backup()
    {
        var (fleet, backups) = Formed();
        fleet.Running[0].Kill();

        StopAll(fleet);

        fleet.Run(fleet.Settings.LeaveTimeoutMicros + Second);
        Assert.Equal(2, backups.Final.Count);
        backups.Final.ForEach(static complete => complete(true));
        fleet.Until(() => fleet.Running.Length == 0, "both have stopped");
        Assert.Equal(2, fleet.LogLines.Count(static line => line.Contains("is in the final backup")));
    }

    [Fact]
    public void A_stopping_standby_is_not_admitted()
    {
        var (fleet, _) = Formed();
        var standby = fleet.AddReady(1)[0];
        standby.Drain();

        fleet.Members[0].Stop();
        fleet.Run(3 * Second);

        Assert.DoesNotContain(fleet.LogLines, line => line.Contains($"admitting {standby.PeerAddress}"));
        Assert.Equal(2, fleet.Configuration.Members.Length);
    }

#if MUTANTS
    [Fact, Trait("Category", "Mutants")]
    public void Each_planted_bug_fails_its_test()
    {
        static void AssertFails(Mutant mutant, Action test) =>
            PlantedBug.AssertFails(mutant, test, static e => e is Xunit.Sdk.XunitException);
        AssertFails(Mutant.FinalBackupBesideClients, No_write_is_acknowledged_after_a_final_backup_has_begun);
        AssertFails(Mutant.FinalBackupLosesQuorum, The_quorum_remains_until_the_last_final_backup_has_ended);
        AssertFails(
            Mutant.DrainingApplicationIgnored,
            The_last_members_wait_ten_timeouts_for_an_application_and_then_report_missing_writes
        );
        AssertFails(Mutant.TimeoutSkipsFinalBackup, Members_that_wait_in_vain_for_a_lost_one_write_a_final_backup);
        AssertFails(Mutant.StoppingCandidateAdmitted, A_stopping_standby_is_not_admitted);
    }
#endif

    private static (Fleet, RecordedBackups) Formed()
    {
        var (fleet, backups) = (new Fleet(), new RecordedBackups());
        fleet.Settings = fleet.Settings with { Voters = 3, MaxMembers = 3, LeaveTimeoutMicros = 2 * Second };
        Array.ForEach(fleet.AddReady(3), instance => instance.Backups = backups);
        fleet.UntilSettled(voters: 3);
        fleet.Run(Second);
        return (fleet, backups);
    }

    private static SimInstance[] StopAll(Fleet fleet, int skip = 0)
    {
        var stopping = fleet.Running[skip..];
        Array.ForEach(stopping, static instance => instance.Stop());
        return stopping;
    }

    /// <summary>Lets a test decide when and how each final backup ends.</summary>
    private sealed class RecordedBackups : IDepartureBackups
    {
        public List<Action<bool>> Final { get; } = [];

        public int Provisional { get; private set; }

        public void Write(bool isFinal, int[] stalled, Action<bool> completed)
        {
            if (isFinal)
            {
                Final.Add(completed);
                return;
            }
            Provisional++;
            completed(true);
        }
    }
}
