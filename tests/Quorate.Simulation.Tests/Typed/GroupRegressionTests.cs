namespace Quorate.Simulation.Tests.Typed;

/// <summary>Runs seeds of the simulation of groups that once failed.</summary>
[Trait("Tier", "Full")]
public class GroupRegressionTests
{
    private static readonly SimOptions s_options = new() { World = WorldKind.Groups, FaultMicros = 6_000_000 };

    [Fact]
    public void A_move_completes_without_a_trailing_log_once_the_writes_pause() =>
        SeededRun.AssertPasses(53, s_options with { Protocol = "raft" });

    [Fact]
    public void A_group_whose_only_replica_lost_its_disk_is_deleted_by_force() =>
        SeededRun.AssertPasses(171, s_options with { Protocol = "zab" });

    [Fact]
    public void An_older_copy_never_replaces_the_last_replica_that_is_in_sync() =>
        SeededRun.AssertPasses(301, s_options with { Protocol = "zab" });

    [Fact]
    public void A_watch_may_report_a_gap_if_only_its_own_partition_had_full_disks() =>
        SeededRun.AssertPasses(494, s_options with { Protocol = "raft" });

    [Fact]
    public void The_final_check_waits_for_an_event_that_is_in_flight() => SeededRun.AssertPasses(258, s_options with { Protocol = "zab" });
}
