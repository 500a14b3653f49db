using Quorate.Simulation.Scenarios;

namespace Quorate.Simulation.Tests.Faults;

/// <summary>
/// The table "Single disk faults" of docs/faults.md, a test a cell: each fault of a disk at a lone member, at a minority (one of three) and at all. Plays of whole members with clients;
/// equal states at equal positions, Raft's own promises and one leader a term are held after every turn of them.
/// </summary>
public class StoragePromisesTests
{
    private const string NothingLost = """
        expect node /a data first
        expect node /b data changed
        expect node /c data third
        expect digests equal
        """;

    private const string Whole = """
        expect node /a data first
        expect node /b data second
        expect node /c data third
        expect digests equal
        """;

    /// <summary>Instants after a write was sent at which the power goes: before, within and behind the disk's own work.</summary>
    private static IEnumerable<int> Instants => Enumerable.Range(0, 12).Select(i => i * 35);

    // ---- Lost: what no sync covered is gone in any subset

    [Fact]
    public void Lost_at_a_lone_member()
    {
        foreach (int micros in Instants)
            Plays.Holds(
                Plays.Lone(micros + 1),
                "X set /b changed\nX asks create /d fourth\n",
                $"run {micros}us\npower n1\nstart n1\nuntil X connected\nsettle\n",
                NothingLost,
                "expect not n1 said damaged"
            );
    }

    [Fact]
    public void Lost_at_a_minority()
    {
        foreach (int micros in Instants)
            Plays.Holds(
                Plays.Three(micros + 1),
                "X set /b changed\nX asks create /d fourth\n",
                $"run {micros}us\npower n3\nrun 100ms\nstart n3\nsettle\n",
                NothingLost,
                "expect not n3 said damaged"
            );
    }

    [Fact]
    public void Lost_at_all()
    {
        foreach (int micros in Instants)
            Plays.Holds(
                Plays.Three(micros + 1),
                "X set /b changed\nX asks create /d fourth\n",
                $"run {micros}us\npower n1 n2 n3\nstart n1\nstart n2\nstart n3\nuntil X connected\nsettle\n",
                NothingLost,
                "expect not n1 said damaged"
            );
    }

    // ---- Torn: some sectors of the last write are there

    [Fact]
    public void Torn_at_a_lone_member()
    {
        foreach (int micros in Instants)
            Plays.Holds(
                Plays.Lone(micros + 2),
                "X set /b changed\nX asks create /d *12KiB\n",
                $"run {micros}us\npower n1\nstart n1\nuntil X connected\nsettle\n",
                NothingLost,
                "expect not n1 said damaged"
            );
    }

    [Fact]
    public void Torn_at_a_minority()
    {
        foreach (int micros in Instants)
            Plays.Holds(
                Plays.Three(micros + 2),
                "X set /b changed\nX asks create /d *12KiB\n",
                $"run {micros}us\npower n3\nrun 100ms\nstart n3\nsettle\n",
                NothingLost,
                "expect not n3 said damaged"
            );
    }

    [Fact]
    public void Torn_at_all()
    {
        foreach (int micros in Instants)
            Plays.Holds(
                Plays.Three(micros + 2),
                "X set /b changed\nX asks create /d *12KiB\n",
                $"run {micros}us\npower n1 n2 n3\nstart n1\nstart n2\nstart n3\nuntil X connected\nsettle\n",
                NothingLost,
                "expect not n1 said damaged"
            );
    }

    // ---- Dropped and misdirected: a durable batch is not where it should be, and another may be overwritten

    [Theory, InlineData("loses-write"), InlineData("misdirects")]
    public void Misdirected_at_a_lone_member(string how)
    {
        Plays.Holds(
            Plays.Lone(),
            $"disk n1 {how} .segment\nX set /b changed\nX set /a changed\nrun 1s\npower n1\nstart n1\n",
            "expect n1 down\nexpect n1 said offset\nexpect n1 said Restore\nexpect n1 said .segment\nstart n1\nexpect n1 down\n"
        );
    }

    [Theory, InlineData("loses-write"), InlineData("misdirects")]
    public void Misdirected_at_a_minority(string how)
    {
        Plays.Holds(
            Plays.Three(),
            $"disk n3 {how} .segment\nX set /b changed\nX set /c third\nrun 1s\npower n3\nstart n3\n",
            "until n3 votes\nsettle\nexpect n3 said offset\nexpect n3 said \"new directory id\"\n",
            NothingLost
        );
    }

    [Theory, InlineData("loses-write"), InlineData("misdirects")]
    public void Misdirected_at_all(string how)
    {
        Plays.Holds(
            Plays.Three(),
            $"disk n1 {how} .segment\ndisk n2 {how} .segment\ndisk n3 {how} .segment\nX set /b changed\nX set /c third\nrun 1s\npower n1 n2 n3\nstart n1\nstart n2\nstart n3\nrun 10s\n",
            "expect nobody serves\nexpect n1 said offset\nexpect n2 said offset\nexpect n3 said offset\n"
        );
    }

    // ---- Flipped: a bit of a committed record, or of the newest snapshot

    [Fact]
    public void Flipped_at_a_lone_member() =>
        Plays.Holds(
            Plays.Lone(),
            "kill n1\ndisk n1 flip log second\nstart n1\n",
            "expect n1 down\nexpect n1 said offset\nexpect n1 said Restore\nexpect n1 said .segment\n"
        );

    [Fact]
    public void Flipped_at_a_minority() =>
        Plays.Holds(
            Plays.Three(),
            "kill n3\ndisk n3 flip log second\nstart n3\nsettle\n",
            "expect n3 said offset\nexpect n3 said \"damaged entry repaired\"\ntransfer n3\nX get /b\nexpect X told \"second, version 0\"\n",
            Whole
        );

    [Fact]
    public void Flipped_at_all() =>
        Plays.Holds(
            Plays.Three(),
            "kill n1 n2 n3\ndisk n1 flip log second\ndisk n2 flip log second\ndisk n3 flip log second\nstart n1\nstart n2\nstart n3\nrun 10s\n",
            "expect nobody serves\nexpect nobody leads\nexpect n1 said offset\nexpect n2 said offset\nexpect n3 said offset\n"
        );

    [Fact]
    public void Flipped_in_the_snapshot_of_a_lone_member() =>
        Plays.Holds(
            Plays.Lone().Replace("cluster 1", "cluster 1 trailing=0", StringComparison.Ordinal),
            "snapshot n1\nrun 500ms\nkill n1\ndisk n1 flip snapshot second\nstart n1\n",
            "expect n1 down\nexpect n1 said .snapshot\nexpect n1 said Restore\n"
        );

    [Fact]
    public void Flipped_in_the_snapshot_of_a_minority() =>
        Plays.Holds(
            Plays.Three(settings: "trailing=0"),
            "snapshot n3\nrun 500ms\nkill n3\ndisk n3 flip snapshot second\nstart n3\nuntil n3 serves\nsettle\n",
            "expect n3 said .snapshot\nexpect n3 said \"installing a snapshot\"\n",
            Whole
        );

    [Fact]
    public void Flipped_in_the_snapshots_of_all() =>
        Plays.Holds(
            Plays.Three(settings: "trailing=0"),
            "snapshot n1\nsnapshot n2\nsnapshot n3\nrun 500ms\nkill n1 n2 n3\ndisk n1 flip snapshot second\ndisk n2 flip snapshot second\ndisk n3 flip snapshot second\nstart n1\nstart n2\nstart n3\nrun 10s\n",
            "expect nobody serves\nexpect n1 said .snapshot\nexpect n2 said .snapshot\nexpect n3 said .snapshot\n"
        );

    // ---- Unreadable: a block answers EIO

    [Theory, InlineData("log"), InlineData("snapshot")]
    public void Unreadable_at_a_lone_member(string where) =>
        Plays.Holds(
            Plays.Lone().Replace("cluster 1", "cluster 1 trailing=0", StringComparison.Ordinal),
            where == "log" ? "" : "snapshot n1\nrun 500ms\n",
            $"kill n1\ndisk n1 unreadable {where} second\nstart n1\n",
            "expect n1 down\nexpect n1 said Restore\n"
        );

    [Theory, InlineData("log"), InlineData("snapshot")]
    public void Unreadable_at_a_minority(string where) =>
        Plays.Holds(
            Plays.Three(settings: "trailing=0"),
            where == "log" ? "" : "snapshot n3\nrun 500ms\n",
            $"kill n3\ndisk n3 unreadable {where} second\nstart n3\nuntil n3 votes\nsettle\n",
            Whole
        );

    [Theory, InlineData("log"), InlineData("snapshot")]
    public void Unreadable_at_all(string where) =>
        Plays.Holds(
            Plays.Three(settings: "trailing=0"),
            where == "log" ? "" : "snapshot n1\nsnapshot n2\nsnapshot n3\nrun 500ms\n",
            $"kill n1 n2 n3\ndisk n1 unreadable {where} second\ndisk n2 unreadable {where} second\ndisk n3 unreadable {where} second\nstart n1\nstart n2\nstart n3\nrun 10s\n",
            "expect nobody serves\nexpect n1 said offset\n"
        );

    // ---- Stale: a sync failed, and its pages are called clean

    [Fact]
    public void Stale_at_a_lone_member() =>
        Plays.Holds(
            Plays.Lone(),
            "X set /b changed\ndisk n1 eio sync .segment\nX asks set /c lost\nrun 100ms\nexpect n1 down\nexpect not X told \"ok, version 1\"\npower n1\nstart n1\nuntil X connected\nsettle\n",
            "expect node /b data changed\nexpect n1 said \"this member stops\"\n"
        );

    [Fact]
    public void Stale_at_a_minority() =>
        Plays.Holds(
            Plays.Three(),
            "X set /b changed\ndisk n3 eio sync .segment\nX set /a first\nrun 100ms\nexpect n3 down\nexpect n3 said \"this member stops\"\nX get /b\nexpect X told \"changed, version 1\"\nstart n3\nsettle\n",
            NothingLost
        );

    [Fact]
    public void Stale_at_all() =>
        Plays.Holds(
            Plays.Three(),
            "X set /b changed\ndisk n1 eio sync .segment\ndisk n2 eio sync .segment\ndisk n3 eio sync .segment\nX asks create /d fourth\nrun 200ms\nexpect n1 down\nexpect n2 down\nexpect n3 down\npower n1 n2 n3\nstart n1\nstart n2\nstart n3\nuntil X connected\nsettle\n",
            NothingLost
        );

    // ---- Full

    [Fact]
    public void Full_at_a_lone_member() =>
        Plays.Holds(
            Plays.Lone(),
            "X set /b changed\nX create /fill\ndisk n1 full\n",
            "repeat 60 X asks set /fill *15KiB\nrun 5s\nexpect n1 up\nexpect n1 said \"is full\"\ndisk n1 room\nrun 5s\nexpect n1 said \"has "
                + "free space again\"\nX create /d fourth\nexpect X told /d\n",
            NothingLost
        );

    [Fact]
    public void Full_at_a_minority() =>
        Plays.Holds(
            Plays.Three(settings: "snapshot=256KiB"),
            "X set /b changed\nX create /fill\ndisk n3 full\n",
            "repeat 60 X set /fill *15KiB\nexpect n3 up\nexpect n3 said \"is full\"\ndisk n3 room\nrun 5s\nexpect n3 said \"has free space "
                + "again\"\nsettle\n",
            NothingLost
        );

    [Fact]
    public void Full_at_all() =>
        Plays.Holds(
            Plays.Three(),
            "X set /b changed\nX create /fill\ndisk n1 full\ndisk n2 full\ndisk n3 full\n",
            "repeat 60 X asks set /fill *15KiB\nrun 5s\nexpect n1 up\nexpect n2 up\nexpect n3 up\nexpect n1 said \"is full\"\ndisk n1 "
                + "room\ndisk n2 room\ndisk n3 room\nrun 5s\nX create /d fourth\nexpect X told /d\nsettle\n",
            NothingLost
        );

    // ---- Slow and stalled

    [Fact]
    public void Slow_at_a_lone_member() =>
        Plays.Holds(
            Plays.Lone(),
            "disk n1 takes 50ms\nX set /b changed\nexpect X told \"ok, version 1\"\ndisk n1 stall 2s\nX set /b changed\nsettle\n",
            NothingLost
        );

    [Fact]
    public void Slow_at_a_minority() =>
        Plays.Holds(
            Plays.Three(),
            "disk n3 takes 50ms\ndisk n3 stall 2s\nX set /b changed\nexpect X told \"ok, version 1\"\nexpect n1 leads\nrun 3s\nsettle\n",
            NothingLost
        );

    [Fact]
    public void Slow_at_all() =>
        Plays.Holds(
            Plays.Three(),
            "disk n1 takes 50ms\ndisk n2 takes 50ms\ndisk n3 takes 50ms\nX set /b changed\nexpect X told \"ok, version 1\"\ndisk n1 stall 2s\ndisk n2 stall 2s\ndisk n3 stall 2s\nX asks set /a first\nrun 5s\nsettle\n",
            NothingLost
        );

    // ---- The whole disk gone

    /// <summary>Nothing is promised, and nothing old is served: another cluster begins, which the world sees as its promises broken.</summary>
    [Fact]
    public void Gone_at_a_lone_member()
    {
        const string Anew = "kill n1\nwipe n1\nstart n1\nrun 3s\nexpect n1 serves\nclient Y n1\nY create /other\n";
        var (_, broken) = Scenario.Run(Plays.Lone() + Anew);
        Assert.StartsWith("StateMachineSafety", broken, StringComparison.Ordinal);
    }

    [Fact]
    public void Gone_at_a_minority() =>
        Plays.Holds(
            Plays.Three(),
            "kill n3\nwipe n3\nstart n3\nuntil n3 votes\nsettle\nkill n1\nuntil X connected\nX get /b\nexpect X told \"second, version 0\"\n",
            Whole
        );

    /// <summary>As at a lone member: they form anew.</summary>
    [Fact]
    public void Gone_at_all()
    {
        var (_, broken) = Scenario.Run(
            Plays.Three() + "kill n1 n2 n3\nwipe n1\nwipe n2\nwipe n3\nstart n1\nstart n2\nstart n3\nrun 5s\nexpect n1 serves\n"
        );
        Assert.StartsWith("ElectionSafety", broken, StringComparison.Ordinal);
    }

    [Fact]
    public void Gone_at_a_majority_is_said() =>
        Plays.Holds(Plays.Three(), "kill n2 n3\nwipe n2\nwipe n3\nstart n2\nstart n3\nrun 20s\n", "expect nobody serves\n");
}
