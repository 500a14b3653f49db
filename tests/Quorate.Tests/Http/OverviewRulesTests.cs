using System.Text.Json;
using Quorate.Hosting;
using Quorate.Http;
using Quorate.Http.Overview;
using Quorate.Kernel;
using Quorate.Runtime.Health;
using Quorate.Runtime.Membership;
using Quorate.Transport.Sockets;

namespace Quorate.Tests.Http;

/// <summary>Tests the advice, events and samples that a member derives from its status.</summary>
public class OverviewRulesTests
{
    private const long Now = 1_800_000_000_000;

    private static readonly MemberStatus s_healthy = new()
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
        UptimeSeconds = 60,
        Version = "0.2.0",
        VotersNeeded = 2,
        MayFail = 1,
        Members = [View(1), View(2), View(3)],
    };

    private static readonly MemberStatus s_alone = s_healthy with
    {
        Serving = false,
        Leader = 0,
        MayFail = -1,
        Members = [View(1), View(2, "connection refused"), View(3, "no answer")],
    };

    private static readonly Dictionary<string, MemberStatus> s_problems = new()
    {
        ["removed"] = s_healthy with { Role = "removed" },
        ["forming"] = s_alone with { Role = "forming" },
        ["no-quorum"] = s_alone,
        ["not-serving"] = s_healthy with { Serving = false, Leader = 0 },
        ["data-lost"] = s_healthy with { Serving = false, Leader = 0, QuorumLoss = "the quorum is permanently lost" },
        ["two-clusters"] = s_healthy with { ClusterConflict = "two clusters answer in one member list" },
        ["membership"] = WithWarning(ProblemKind.Membership),
        ["storage-level"] = WithWarning(ProblemKind.StorageLevel),
        ["registration"] = WithWarning(ProblemKind.Registration),
        ["rejected-settings"] = WithWarning(ProblemKind.RejectedSettings),
        ["restored"] = s_healthy with { Serving = false, WaitingFor = Readiness.OldLocks },
        ["missing"] = WithThird(View(3, "no answer")),
        ["lag"] = WithThird(View(3) with { Lags = true, Behind = 7 }),
        ["disk-full"] = WithThird(View(3) with { LowSpace = true }),
        ["disk-low"] = WithLoad(new(1, 100, 0, "")),
        ["disk-slow"] = WithLoad(new(-1, -1, 0, "") { SlowSyncMicros = 900_000 }),
        ["certificate"] = WithLoad(new(-1, -1, 0, "") { CertificateDueMillis = Now }),
        ["clock"] = s_healthy with { ClockWarnings = ["the clock of member 2 is 9 hours behind the majority's"] },
        ["memory"] = s_healthy with { MemoryWarnings = ["the memory budget of member 2 is used up"] },
        ["history-conflict"] = s_healthy with { Serving = false, Leader = 0, HistoryConflicts = ["history conflict"] },
        ["damaged"] = s_healthy with { Damaged = 1 },
        ["backup-failed"] = s_healthy with { BackupFailure = "no space" },
        ["without-vote"] = s_healthy with { WithoutVote = [3] },
        ["not-ready"] = s_healthy with { WaitingFor = "a link to member 2" },
        ["groups"] = WithGroups(1, "partition 1 has no leader"),
    };

    public static TheoryData<string> Kinds => [.. s_problems.Keys];

    [Theory, MemberData(nameof(Kinds))]
    public void Every_problem_of_the_summary_has_advice(string kind)
    {
        Assert.NotEqual("ok", s_problems[kind].Level);
        Assert.Equal(kind, Assert.Single(AdviceOf(Snapshot(s_problems[kind]))).Kind);
    }

    [Theory]
    [InlineData(nameof(CloseKind.Refused), "a translated text", "Member 3 is down.", "the process is not running")]
    [InlineData(nameof(CloseKind.Unknown), "the name server does not answer", "Member 3 is unreachable.", "running and reachable")]
    public void The_advice_for_a_missing_member_follows_the_kind_of_failure(string kind, string text, string headline, string remedy)
    {
        var status = WithThird(View(3, text) with { DisconnectKind = Enum.Parse<CloseKind>(kind) });
        var (advice, first) = AdviceTable.Of(Snapshot(status));
        Assert.StartsWith(headline, first!.Text);
        Assert.Contains(advice[0].Steps, step => step.Text.Contains(remedy, StringComparison.Ordinal));
    }

    [Fact]
    public void Every_kind_of_problem_has_an_example_with_its_own_advice()
    {
        var kinds = s_problems.Values.Select(status => Assert.Single(Snapshot(status).Problems).Kind);
        Assert.Equal(Enum.GetValues<ProblemKind>(), kinds.Append(ProblemKind.BackupOverdue).Order()); // that one has a test below
    }

    [Fact]
    public void The_advice_for_a_group_follows_its_problems_and_not_its_name()
    {
        var status = WithGroups(1, "run `quorate recover --data DIR --group closed-and-emptied`");
        Assert.Single(AdviceOf(Snapshot(status))[0].Steps);
        status = status with { Groups = [status.Groups[0] with { Problems = GroupProblems.LostQuorum }] };
        Assert.Equal([null, "quorate recover --data DIR --group NAME"], AdviceOf(Snapshot(status))[0].Steps.Select(step => step.Command));
    }

    [Theory, MemberData(nameof(Kinds))]
    public void The_summary_needs_only_the_released_JSON(string kind)
    {
        var read = JsonSerializer.Deserialize(Snapshot(s_problems[kind]).Json, ApiJson.Default.MemberStatus)!;
        Assert.Empty(read.Warnings);
        Assert.Equal((s_problems[kind].Level, s_problems[kind].Summary), (read.Level, read.Summary));
    }

    [Fact]
    public void A_healthy_cluster_has_no_advice_and_no_events()
    {
        Assert.Empty(AdviceOf(Snapshot(s_healthy)));
        Assert.Empty(Events(WithGroups(2), WithGroups(2)));
    }

    [Theory, InlineData("raft", "disk", true), InlineData("raft", "memory", false), InlineData("pbft", "disk", false)]
    [InlineData("caspaxos", "disk", false)]
    public void Recovery_is_the_last_step_and_only_where_it_works(string protocol, string storage, bool isOffered)
    {
        var steps = Assert.Single(AdviceOf(Snapshot(s_alone with { Protocol = protocol, Storage = storage }))).Steps;
        Assert.All(steps.SkipLast(1), step => Assert.Null(step.Command));
        Assert.Equal(isOffered ? "quorate recover --data DIR" : null, steps[^1].Command);
    }

    [Theory, InlineData(0, 0), InlineData(1, 1)]
    public void A_backup_is_overdue_after_two_intervals_and_the_grace_period(int late, int advice)
    {
        var report = new BackupReport("ok", Now - 2_000 - ClusterProblems.BackupGraceMillis - late, 1_000);
        Assert.Equal(advice, AdviceOf(Snapshot(s_healthy, new(2) { Backup = report })).Count);
    }

    [Fact]
    public void The_backups_of_an_older_or_faulty_member_are_unknown()
    {
        var older = new MeasuredLoad().WithOptionalNumbers([5, 6]);
        Assert.Equal((5, 6, BackupReport.Unknown), (older.SlowSyncMicros, older.CertificateDueMillis, BackupReport.Of(older)));
        Assert.Null(BackupReport.Of(older with { BackupIntervalMillis = 1, BackupMillis = long.MaxValue }).Newest);
    }

    [Theory, InlineData("a:1/quorate", "http://a:1/quorate/"), InlineData("https://a:1", "https://a:1/"), InlineData("", null)]
    [InlineData("127.0.0.1:1/<img src=x>", null), InlineData("javascript:alert(1)", null)]
    public void Only_a_valid_address_becomes_a_link(string http, string? link) =>
        Assert.Equal(link, MemberDetails.Of(s_healthy, View(2) with { Http = http }, null, default).Console);

    [Fact]
    public void Changes_of_the_status_become_events()
    {
        Assert.Contains("Quorum lost: too few voters are reachable", Events(s_healthy, s_alone));
        Assert.Contains("Quorum regained", Events(s_alone, s_healthy));
        Assert.Equal(["Member 2 was elected leader in term 4"], Events(s_healthy, s_healthy with { Term = 4 }));
        Assert.Equal(["Member 4 was added to the cluster", "Member 3 was removed from the cluster"], Events(s_healthy, WithThird(View(4))));
        Assert.Equal(["The disk of member 3 is full"], Events(s_healthy, s_problems["disk-full"]));
        Assert.Equal(["Lost contact with member 3 (no answer)"], Events(s_problems["disk-full"], s_problems["missing"]));
        Assert.Equal(["Group g1 was deleted"], Events(WithGroups(1), s_healthy));
        Assert.Equal("Group g4 was created", Events(s_healthy, WithGroups(StatusChanges.MaxGroupEvents))[^1]);
        Assert.Equal("2 more changes of groups", Events(s_healthy, WithGroups(StatusChanges.MaxGroupEvents + 1))[^1]);
    }

    [Fact]
    public void Reports_and_pauses_become_events()
    {
        static string[] After(MemberDetails? details, long micros = 0) =>
            [.. StatusChanges.Between(Snapshot(s_healthy), Snapshot(s_healthy, details, micros)).Select(e => e.Text)];
        Assert.Equal(["The memory budget of member 2 is used up"], After(new(2) { MemoryLevel = MemberDetails.FullMemory }));
        Assert.Equal(["Member 2 wrote a backup"], After(new(2) { Backup = new("ok", Now - 1_000) }));
        Assert.Empty(After(new(2) { Backup = new("ok", Now - 61_000) }));
        Assert.Empty(After(null, StatusChanges.PauseMicros));
        Assert.Single(After(null, StatusChanges.PauseMicros + 1));
    }

    [Fact]
    public void The_ring_keeps_the_newest_items()
    {
        var ring = new HistoryRing<int>(3);
        for (int i = 0; i < 3; i++)
            ring.Add(i);
        Assert.Equal([0, 1, 2], ring.Read(0).Items);
        ring.Add(3);
        Assert.Equal([1, 2, 3], ring.Read(0).Items);
        Assert.Equal([3], ring.Read(3).Items);
        Assert.Empty(ring.Read(long.MaxValue).Items);
    }

    [Fact]
    public void A_sample_covers_the_requests_of_its_own_interval()
    {
        var (sampler, latencies, status) = (new LoadSampler(), new TurnLatencies(), WithThird(View(3) with { RequestsPerSecond = 7 }));
        LoadSample? At(int second, long requests) => sampler.Take(new Instant(second * 1_000_000, Now), requests, latencies, status);
        Assert.Null(At(1, 0));
        latencies.Of(TimedOperation.TypedRead).Add(200, 50);
        latencies.Of(TimedOperation.ZooKeeperWrite).Add(7_000, 50);
        latencies.Of(TimedOperation.Commit).Add(1_000_000, 500);
        Assert.Equal(new LoadSample(Now, 50, 57, 0.25, 9.9), At(3, 100));
        Assert.Equal(new LoadSample(Now, 0, 7, null, null), At(4, 0));
        latencies.Of(TimedOperation.TypedWrite).Add(60_000_000);
        Assert.Equal(10_000, At(5, 1)?.P99);
    }

    private static MemberView View(int id, string why = "") => new(id, $"10.0.0.{id}:7101", true, why.Length == 0, 100, "") { Why = why };

    private static MemberStatus WithThird(MemberView third) => s_healthy with { Members = [View(1), View(2), third] };

    private static IReadOnlyList<Advice> AdviceOf(StatusSnapshot snapshot) => AdviceTable.Of(snapshot).Advice;

    private static MemberStatus WithWarning(ProblemKind kind) => s_healthy with { Warnings = [new(kind, "any text", 2)] };

    private static MemberStatus WithLoad(MeasuredLoad load) => s_healthy with { Warnings = [.. ResourceWarnings.Of(2, load, 0)] };

    private static MemberStatus WithGroups(int count, string trouble = "") =>
        s_healthy with
        {
            Groups =
            [
                .. Enumerable
                    .Range(1, count)
                    .Select(i => new GroupStatus
                    {
                        Name = $"g{i}",
                        Protocol = "raft",
                        State = "serving",
                        Partitions = 1,
                        Trouble = trouble,
                    }),
            ],
        };

    private static StatusSnapshot Snapshot(MemberStatus status, MemberDetails? details = null, long micros = 0) =>
        new(new Instant(micros, Now), status, [details ?? new(2)]);

    private static string[] Events(MemberStatus before, MemberStatus after) =>
        [.. StatusChanges.Between(Snapshot(before), Snapshot(after)).Select(e => e.Text)];
}
