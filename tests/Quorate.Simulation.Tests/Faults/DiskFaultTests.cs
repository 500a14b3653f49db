using Quorate.Simulation.Scenarios;

namespace Quorate.Simulation.Tests.Faults;

/// <summary>
/// Tests each cell of the table "Single disk faults" in docs/reference/faults.md: each fault at a single member, at one of three members,
/// and at all three. The scenarios check after every turn that replicas are equal and that Raft's invariants hold.
/// </summary>
public class DiskFaultTests
{
    private const string NothingLost = """
        expect node /a data first
        expect node /b data changed
        expect node /c data third
        expect digests equal
        """;

    private const string InitialData = """
        expect node /a data first
        expect node /b data second
        expect node /c data third
        expect digests equal
        """;

    /// <summary>Gets the delays between a write and the power failure, which fall before, during and after the disk operation.</summary>
    private static IEnumerable<int> PowerFailureDelays => Enumerable.Range(0, 12).Select(i => i * 35);

    // Lost writes: any subset of the unsynced writes disappears.

    [Fact]
    public void Lost_writes_at_a_single_member_lose_nothing_acknowledged()
    {
        foreach (int micros in PowerFailureDelays)
            ScenarioScripts.AssertPasses(
                ScenarioScripts.SingleMember(micros + 1),
                "X set /b changed\nX asks create /d fourth\n",
                $"run {micros}us\npower n1\nstart n1\nuntil X connected\nsettle\n",
                NothingLost,
                "expect not n1 said damaged"
            );
    }

    [Fact]
    public void Lost_writes_at_a_minority_lose_nothing_acknowledged()
    {
        foreach (int micros in PowerFailureDelays)
            ScenarioScripts.AssertPasses(
                ScenarioScripts.ThreeMembers(micros + 1),
                "X set /b changed\nX asks create /d fourth\n",
                $"run {micros}us\npower n3\nrun 100ms\nstart n3\nsettle\n",
                NothingLost,
                "expect not n3 said damaged"
            );
    }

    [Fact]
    public void Lost_writes_at_all_members_lose_nothing_acknowledged()
    {
        foreach (int micros in PowerFailureDelays)
            ScenarioScripts.AssertPasses(
                ScenarioScripts.ThreeMembers(micros + 1),
                "X set /b changed\nX asks create /d fourth\n",
                $"run {micros}us\npower n1 n2 n3\nstart n1\nstart n2\nstart n3\nuntil X connected\nsettle\n",
                NothingLost,
                "expect not n1 said damaged"
            );
    }

    // Torn writes: only some sectors of the last write reach the disk.

    [Fact]
    public void A_torn_write_at_a_single_member_loses_nothing_acknowledged()
    {
        foreach (int micros in PowerFailureDelays)
            ScenarioScripts.AssertPasses(
                ScenarioScripts.SingleMember(micros + 2),
                "X set /b changed\nX asks create /d *12KiB\n",
                $"run {micros}us\npower n1\nstart n1\nuntil X connected\nsettle\n",
                NothingLost,
                "expect not n1 said damaged"
            );
    }

    [Fact]
    public void A_torn_write_at_a_minority_loses_nothing_acknowledged()
    {
        foreach (int micros in PowerFailureDelays)
            ScenarioScripts.AssertPasses(
                ScenarioScripts.ThreeMembers(micros + 2),
                "X set /b changed\nX asks create /d *12KiB\n",
                $"run {micros}us\npower n3\nrun 100ms\nstart n3\nsettle\n",
                NothingLost,
                "expect not n3 said damaged"
            );
    }

    [Fact]
    public void Torn_writes_at_all_members_lose_nothing_acknowledged()
    {
        foreach (int micros in PowerFailureDelays)
            ScenarioScripts.AssertPasses(
                ScenarioScripts.ThreeMembers(micros + 2),
                "X set /b changed\nX asks create /d *12KiB\n",
                $"run {micros}us\npower n1 n2 n3\nstart n1\nstart n2\nstart n3\nuntil X connected\nsettle\n",
                NothingLost,
                "expect not n1 said damaged"
            );
    }

    // Dropped and misdirected writes: a synced batch is not at its offset, and may have overwritten another one.

    [Theory, InlineData("loses-write"), InlineData("misdirects")]
    public void A_misdirected_write_stops_a_single_member(string how)
    {
        ScenarioScripts.AssertPasses(
            ScenarioScripts.SingleMember(),
            $"disk n1 {how} .segment\nX set /b changed\nX set /a changed\nrun 1s\npower n1\nstart n1\n",
            "expect n1 down\nexpect n1 said offset\nexpect n1 said Restore\nexpect n1 said .segment\nstart n1\nexpect n1 down\n"
        );
    }

    [Theory, InlineData("loses-write"), InlineData("misdirects")]
    public void A_misdirected_write_at_a_minority_is_repaired(string how)
    {
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(),
            $"disk n3 {how} .segment\nX set /b changed\nX set /c third\nrun 1s\npower n3\nstart n3\n",
            "until n3 votes\nsettle\nexpect n3 said offset\nexpect n3 said \"new directory id\"\n",
            NothingLost
        );
    }

    [Theory, InlineData("loses-write"), InlineData("misdirects")]
    public void Misdirected_writes_at_all_members_stop_the_service(string how)
    {
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(),
            $"disk n1 {how} .segment\ndisk n2 {how} .segment\ndisk n3 {how} .segment\nX set /b changed\nX set /c third\nrun 1s\npower n1 n2 n3\nstart n1\nstart n2\nstart n3\nrun 10s\n",
            "expect nobody serves\nexpect n1 said offset\nexpect n2 said offset\nexpect n3 said offset\n"
        );
    }

    // Flipped bits in a committed record or in the newest snapshot.

    [Fact]
    public void A_flipped_bit_in_the_log_stops_a_single_member() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.SingleMember(),
            "kill n1\ndisk n1 flip log second\nstart n1\n",
            "expect n1 down\nexpect n1 said offset\nexpect n1 said Restore\nexpect n1 said .segment\n"
        );

    [Fact]
    public void A_flipped_bit_in_the_log_of_a_minority_is_repaired() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(),
            "kill n3\ndisk n3 flip log second\nstart n3\nsettle\n",
            "expect n3 said offset\nexpect n3 said \"damaged entry repaired\"\ntransfer n3\nX get /b\nexpect X told \"second, version 0\"\n",
            InitialData
        );

    [Fact]
    public void Flipped_bits_in_the_logs_of_all_members_stop_the_service() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(),
            "kill n1 n2 n3\ndisk n1 flip log second\ndisk n2 flip log second\ndisk n3 flip log second\nstart n1\nstart n2\nstart n3\nrun 10s\n",
            "expect nobody serves\nexpect nobody leads\nexpect n1 said offset\nexpect n2 said offset\nexpect n3 said offset\n"
        );

    [Fact]
    public void A_flipped_bit_in_the_snapshot_stops_a_single_member() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.SingleMember().Replace("cluster 1", "cluster 1 trailing=0", StringComparison.Ordinal),
            "snapshot n1\nrun 500ms\nkill n1\ndisk n1 flip snapshot second\nstart n1\n",
            "expect n1 down\nexpect n1 said .snapshot\nexpect n1 said Restore\n"
        );

    [Fact]
    public void A_flipped_bit_in_the_snapshot_of_a_minority_is_repaired() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(settings: "trailing=0"),
            "snapshot n3\nrun 500ms\nkill n3\ndisk n3 flip snapshot second\nstart n3\nuntil n3 serves\nsettle\n",
            "expect n3 said .snapshot\nexpect n3 said \"installing a snapshot\"\n",
            InitialData
        );

    [Fact]
    public void Flipped_bits_in_the_snapshots_of_all_members_stop_the_service() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(settings: "trailing=0"),
            "snapshot n1\nsnapshot n2\nsnapshot n3\nrun 500ms\nkill n1 n2 n3\ndisk n1 flip snapshot second\ndisk n2 flip snapshot second\ndisk n3 flip snapshot second\nstart n1\nstart n2\nstart n3\nrun 10s\n",
            "expect nobody serves\nexpect n1 said .snapshot\nexpect n2 said .snapshot\nexpect n3 said .snapshot\n"
        );

    // Unreadable blocks: a read returns EIO.

    [Theory, InlineData("log"), InlineData("snapshot")]
    public void An_unreadable_block_stops_a_single_member(string where) =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.SingleMember().Replace("cluster 1", "cluster 1 trailing=0", StringComparison.Ordinal),
            where == "log" ? "" : "snapshot n1\nrun 500ms\n",
            $"kill n1\ndisk n1 unreadable {where} second\nstart n1\n",
            "expect n1 down\nexpect n1 said Restore\n"
        );

    [Theory, InlineData("log"), InlineData("snapshot")]
    public void An_unreadable_block_at_a_minority_is_repaired(string where) =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(settings: "trailing=0"),
            where == "log" ? "" : "snapshot n3\nrun 500ms\n",
            $"kill n3\ndisk n3 unreadable {where} second\nstart n3\nuntil n3 votes\nsettle\n",
            InitialData
        );

    [Theory, InlineData("log"), InlineData("snapshot")]
    public void Unreadable_blocks_at_all_members_stop_the_service(string where) =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(settings: "trailing=0"),
            where == "log" ? "" : "snapshot n1\nsnapshot n2\nsnapshot n3\nrun 500ms\n",
            $"kill n1 n2 n3\ndisk n1 unreadable {where} second\ndisk n2 unreadable {where} second\ndisk n3 unreadable {where} second\nstart n1\nstart n2\nstart n3\nrun 10s\n",
            "expect nobody serves\nexpect n1 said offset\n"
        );

    // Failed syncs: the kernel marks the unwritten pages as clean.

    [Fact]
    public void A_failed_sync_stops_a_single_member_until_it_restarts() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.SingleMember(),
            "X set /b changed\ndisk n1 eio sync .segment\nX asks set /c lost\nrun 100ms\nexpect n1 down\nexpect not X told \"ok, version 1\"\npower n1\nstart n1\nuntil X connected\nsettle\n",
            "expect node /b data changed\nexpect n1 said \"this member stops\"\n"
        );

    [Fact]
    public void A_failed_sync_at_a_minority_stops_only_that_member() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(),
            "X set /b changed\ndisk n3 eio sync .segment\nX set /a first\nrun 100ms\nexpect n3 down\nexpect n3 said \"this member stops\"\nX get /b\nexpect X told \"changed, version 1\"\nstart n3\nsettle\n",
            NothingLost
        );

    [Fact]
    public void Failed_syncs_at_all_members_lose_nothing_acknowledged() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(),
            "X set /b changed\ndisk n1 eio sync .segment\ndisk n2 eio sync .segment\ndisk n3 eio sync .segment\nX asks create /d fourth\nrun 200ms\nexpect n1 down\nexpect n2 down\nexpect n3 down\npower n1 n2 n3\nstart n1\nstart n2\nstart n3\nuntil X connected\nsettle\n",
            NothingLost
        );

    // Full disks.

    [Fact]
    public void A_single_member_recovers_from_a_full_disk() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.SingleMember(),
            "X set /b changed\nX create /fill\ndisk n1 full\n",
            "repeat 60 X asks set /fill *15KiB\nrun 5s\nexpect n1 up\nexpect n1 said \"is full\"\ndisk n1 room\nrun 5s\nexpect n1 said \"has "
                + "free space again\"\nX create /d fourth\nexpect X told /d\n",
            NothingLost
        );

    [Fact]
    public void A_minority_recovers_from_a_full_disk() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(settings: "snapshot=256KiB"),
            "X set /b changed\nX create /fill\ndisk n3 full\n",
            "repeat 60 X set /fill *15KiB\nexpect n3 up\nexpect n3 said \"is full\"\ndisk n3 room\nrun 5s\nexpect n3 said \"has free space "
                + "again\"\nsettle\n",
            NothingLost
        );

    [Fact]
    public void All_members_recover_from_full_disks() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(),
            "X set /b changed\nX create /fill\ndisk n1 full\ndisk n2 full\ndisk n3 full\n",
            "repeat 60 X asks set /fill *15KiB\nrun 5s\nexpect n1 up\nexpect n2 up\nexpect n3 up\nexpect n1 said \"is full\"\ndisk n1 "
                + "room\ndisk n2 room\ndisk n3 room\nrun 5s\nX create /d fourth\nexpect X told /d\nsettle\n",
            NothingLost
        );

    // Slow and stalled disks.

    [Fact]
    public void A_slow_disk_at_a_single_member_loses_nothing() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.SingleMember(),
            "disk n1 takes 50ms\nX set /b changed\nexpect X told \"ok, version 1\"\ndisk n1 stall 2s\nX set /b changed\nsettle\n",
            NothingLost
        );

    [Fact]
    public void A_slow_disk_at_a_minority_does_not_block_writes() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(),
            "disk n3 takes 50ms\ndisk n3 stall 2s\nX set /b changed\nexpect X told \"ok, version 1\"\nexpect n1 leads\nrun 3s\nsettle\n",
            NothingLost
        );

    [Fact]
    public void Slow_disks_at_all_members_lose_nothing() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(),
            "disk n1 takes 50ms\ndisk n2 takes 50ms\ndisk n3 takes 50ms\nX set /b changed\nexpect X told \"ok, version 1\"\ndisk n1 stall 2s\ndisk n2 stall 2s\ndisk n3 stall 2s\nX asks set /a first\nrun 5s\nsettle\n",
            NothingLost
        );

    // Lost disks.

    /// <summary>No guarantee applies, and no old data is served. A new cluster forms, which the simulator reports as a violation.</summary>
    [Fact]
    public void A_single_member_that_lost_its_disk_forms_a_new_cluster()
    {
        const string Restart = "kill n1\nwipe n1\nstart n1\nrun 3s\nexpect n1 serves\nclient Y n1\nY create /other\n";
        var (_, broken) = Scenario.Run(ScenarioScripts.SingleMember() + Restart);
        Assert.StartsWith("StateMachineSafety", broken, StringComparison.Ordinal);
    }

    [Fact]
    public void A_lost_disk_at_a_minority_is_repaired() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(),
            "kill n3\nwipe n3\nstart n3\nuntil n3 votes\nsettle\nkill n1\nuntil X connected\nX get /b\nexpect X told \"second, version 0\"\n",
            InitialData
        );

    /// <summary>As with a single member, the simulator reports the new cluster as a violation.</summary>
    [Fact]
    public void Members_that_all_lost_their_disks_form_a_new_cluster()
    {
        var (_, broken) = Scenario.Run(
            ScenarioScripts.ThreeMembers()
                + "kill n1 n2 n3\nwipe n1\nwipe n2\nwipe n3\nstart n1\nstart n2\nstart n3\nrun 5s\nexpect n1 serves\n"
        );
        Assert.StartsWith("ElectionSafety", broken, StringComparison.Ordinal);
    }

    [Fact]
    public void Lost_disks_at_a_majority_stop_the_service() =>
        ScenarioScripts.AssertPasses(
            ScenarioScripts.ThreeMembers(),
            "kill n2 n3\nwipe n2\nwipe n3\nstart n2\nstart n3\nrun 20s\n",
            "expect nobody serves\n"
        );
}
