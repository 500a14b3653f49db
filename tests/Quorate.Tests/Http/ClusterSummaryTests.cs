namespace Quorate.Tests.Http;

/// <summary>Tests the summary at the top of a member's status.</summary>
public class ClusterSummaryTests
{
    private static MemberView View(int id, bool linked = true, string why = "") =>
        new(id, $"10.0.0.{id}:7101", true, linked, 100, "")
        {
            Why = why,
            Since = linked ? "" : $"2026-12-03T18:15:3{id}Z",
            Behind = 0,
            Lags = false,
        };

    private static MemberStatus Status(params MemberView[] members) =>
        new()
        {
            Id = 1,
            Role = "follower",
            Serving = true,
            Term = 3,
            Leader = 2,
            Commit = 100,
            Applied = 100,
            Zxid = "0x0",
            Sessions = 0,
            Connections = 0,
            Watches = 0,
            Nodes = 5,
            DataBytes = 44,
            Storage = "disk",
            LowSpace = false,
            Cluster = "c",
            Directory = "d",
            Run = 1,
            ZooKeeper = "",
            Peer = "",
            UptimeSeconds = 1,
            Version = "0.1.0",
            Time = "2026-12-03T20:00:00Z",
            VotersNeeded = 2,
            MayFail = 1,
            Members = members,
        };

    private static void AssertSummary(string level, string text, MemberStatus status) =>
        Assert.Equal((level, text), (status.Level, status.Summary));

    [Fact]
    public void A_healthy_cluster_is_up_to_date()
    {
        AssertSummary("ok", "all 3 members are up to date", Status(View(1), View(2), View(3)));
        AssertSummary("ok", "this member is alone and up to date", Status(View(1)));
    }

    [Fact]
    public void Missing_members_are_listed_with_the_time_and_the_reason()
    {
        AssertSummary(
            "warning",
            "member 3 (connection refused) is missing since 18:15:33 UTC; no further failure can be tolerated",
            Status(View(1), View(2), View(3, linked: false, "connection refused")) with
            {
                MayFail = 0,
            }
        );
        AssertSummary(
            "warning",
            "members 4 and 5 are missing since 18:15:35 UTC; no further failure can be tolerated",
            Status(View(1), View(2), View(3), View(4, linked: false), View(5, linked: false)) with
            {
                MayFail = 0,
            }
        );
        AssertSummary(
            "warning",
            "members 4 and 5 (no answer) are missing since 18:15:35 UTC",
            Status(View(1), View(2), View(3), View(4, false, "no answer"), View(5, false, "no answer")) with
            {
                MayFail = null,
            }
        );
        AssertSummary(
            "warning",
            "member 5 is missing since 18:15:35 UTC; one more may fail",
            Status(View(1), View(2), View(3), View(4), View(5, linked: false))
        );
    }

    [Fact]
    public void A_member_that_is_missing_since_an_earlier_day_is_shown_with_the_date() =>
        AssertSummary(
            "warning",
            "member 2 is missing since 2026-12-03 18:15:32 UTC; one more may fail",
            Status(View(1), View(2, linked: false), View(3)) with
            {
                Time = "2026-12-04T01:00:00Z",
            }
        );

    [Fact]
    public void The_absence_of_a_leader_is_explained()
    {
        static MemberStatus Leaderless(params MemberView[] members) => Status(members) with { Serving = false, Leader = 0 };
        AssertSummary(
            "error",
            "no leader: 2 of 3 voters must be running; member 2 (no such host) and member 3 are missing since 18:15:33 UTC",
            Leaderless(View(1), View(2, linked: false, "no such host"), View(3, linked: false)) with
            {
                MayFail = -1,
            }
        );
        AssertSummary("error", "no leader: an election is under way", Leaderless(View(1), View(2), View(3)));
        AssertSummary(
            "error",
            "no leader: member 2 came back without current data and cannot vote; 2 of 3 voters must be running with their data; "
                + "member 3 is missing since 18:15:33 UTC",
            Leaderless(View(1), View(2), View(3, linked: false)) with
            {
                WithoutVote = [2],
            }
        );
        AssertSummary(
            "error",
            "no leader: too few voters can be reached; members 2 and 3 are missing since 18:15:33 UTC",
            Leaderless(View(1), View(2, linked: false), View(3, linked: false)) with
            {
                MayFail = -1,
                VotersNeeded = null,
            }
        );
        AssertSummary(
            "error",
            "no leader: damaged entries can prevent one. Start all members, and only as a last resort run `quorate members accept-loss`; "
                + "3 entries of this member's log are damaged",
            Leaderless(View(1), View(2), View(3)) with
            {
                Damaged = 3,
            }
        );
    }

    [Fact]
    public void A_member_that_does_not_serve_reports_what_it_lacks()
    {
        AssertSummary(
            "error",
            "this member is not serving yet: it is 1,540 entries behind",
            Status(View(1), View(2)) with
            {
                Serving = false,
                Applied = 100,
                Commit = 1640,
            }
        );
        AssertSummary(
            "error",
            "this member was removed from the cluster: stop it, or add it again",
            Status(View(2)) with
            {
                Serving = false,
                Role = "removed",
            }
        );
        AssertSummary(
            "warning",
            "there is no cluster yet: waiting for member 2 (no such host)",
            Status(View(1), View(2, linked: false, "no such host")) with
            {
                Serving = false,
                Role = "forming",
            }
        );
    }

    [Fact]
    public void Full_disks_and_slow_members_are_named()
    {
        AssertSummary("warning", "the disk of member 2 is full", Status(View(1), View(2) with { LowSpace = true }, View(3)));
        AssertSummary(
            "warning",
            "the disks of members 1 and 2 are full: new writes are refused",
            Status(View(1), View(2) with { LowSpace = true }, View(3)) with
            {
                LowSpace = true,
                WritesRefused = true,
            }
        );
        AssertSummary("warning", "member 3 is 1,200 entries behind", Status(View(1), View(2), View(3) with { Behind = 1200, Lags = true }));
        AssertSummary("ok", "all 3 members are up to date", Status(View(1), View(2), View(3) with { Behind = 1200, Lags = false }));
        AssertSummary("warning", "member 3 is behind", Status(View(1), View(2), View(3) with { Behind = 0, Lags = true }));
    }

    [Fact]
    public void A_totem_learner_names_its_promotion_instead_of_an_election() =>
        AssertSummary(
            "error",
            "this member is not serving: with totem, only voters serve. Run `quorate members promote 1`",
            Status(View(1), View(2), View(3)) with
            {
                Protocol = "totem",
                Role = "learner",
                Serving = false,
                Leader = 0,
            }
        );

    [Fact]
    public void A_missing_vote_an_unfinished_start_and_troubled_groups_are_warnings()
    {
        var fine = Status(View(1), View(2), View(3));
        AssertSummary("warning", "member 2 has not regained its vote", fine with { WithoutVote = [2] });
        AssertSummary("warning", "this member is not ready: it is waiting for its vote", fine with { WaitingFor = "its vote" });
        var group = new GroupStatus
        {
            Name = "g",
            Protocol = "raft",
            State = "serving",
            Partitions = 1,
            Trouble = "t",
        };
        AssertSummary("warning", "group g: t; group g: t; group g: t and 2 more", fine with { Groups = [.. Enumerable.Repeat(group, 5)] });
        AssertSummary("warning", "group g is being created", fine with { Groups = [group with { State = "making", Trouble = "" }] });
    }

    /// <summary>A member of the first release reports neither the required voters nor the tolerated failures.</summary>
    [Fact]
    public void Unknown_values_are_omitted() =>
        AssertSummary(
            "warning",
            "member 3 is missing",
            Status(View(1), View(2), View(3, linked: false) with { Since = "" }) with
            {
                MayFail = null,
                VotersNeeded = null,
            }
        );

    [Fact]
    public void A_member_that_lags_with_a_slow_disk_does_not_blame_its_leader()
    {
        const string slow = "the disk of member 1 is slow (a sync takes 6,000 ms)";
        var status = Status(View(1) with { Lags = true }, View(2), View(3)) with { Serving = false, ResourceWarnings = [slow] };

        AssertSummary("error", $"this member is not serving: it is behind the others; {slow}", status);
    }
}
