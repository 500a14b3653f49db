using System.Text;
using Quorate.Primitives;
using Quorate.Primitives.Locks;
using Quorate.Runtime.Membership;
using Quorate.Simulation.Fencing;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Time;

/// <summary>Tests the times that complete members display during and after a wrong wall clock (time.md §3).</summary>
[Trait("Tier", "Slow")]
public sealed class WrongClockTests
{
    private const long Year = 365L * 24 * 60 * 60 * 1000;
    private FenceCluster _cluster = null!;
    private FenceClient _client = null!;
    private long _rightOffset;
    private int _locks;

    private SimMember Leader => _cluster.Members.First(static m => m.Member.Sessions.Leading);

    [Theory]
    [InlineData("raft", Year), InlineData("raft", -Year), InlineData("totem", Year)]
    public void A_clock_that_the_majority_contradicts_is_reported_and_not_used(string protocol, long error)
    {
        Start(3, protocol);
        var wrong = Leader;
        wrong.Clock.WallOffsetMillis += error;
        AssertDisplayed(0);
        RunSeconds(4);
        AssertDisplayed(0);
        string warning = $"the clock of member {wrong.Number} is 365 days {(error > 0 ? "ahead of" : "behind")} the majority's";
        Assert.All(_cluster.Members, m => Assert.Equal([warning], m.Member.Clocks.Warnings));
        Assert.All(_cluster.Members, static m => Assert.InRange(m.Member.Clocks.SkewMillis, Year - 1_000, Year + 1_000));

        wrong.Clock.WallOffsetMillis -= error;
        RunSeconds(4);
        Assert.All(_cluster.Members, static m => Assert.Empty(m.Member.Clocks.Warnings));
    }

    [Theory]
    [InlineData("raft", 1), InlineData("raft", 3), InlineData("totem", 3)]
    public void Displayed_times_return_from_a_timestamp_in_the_future(string protocol, int members)
    {
        Start(members, protocol);
        SetClocks(Year);
        AssertDisplayed(Year);
        SetClocks(0);
        AssertDisplayed(0);
        Assert.InRange(Leader.Member.Clocks.LogAheadMillis, Year - 60_000, Year);
        Assert.InRange(Leader.Member.Now.WallMillis - Leader.Member.Sessions.Table.LastWriteMillis, 0, 1_000);
        Assert.Contains("365 days in the future", Assert.Single(Leader.Member.Clocks.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(4_000, 4_000), InlineData(6_000, 0)]
    public void Displayed_times_decrease_only_beyond_the_tolerance(long ahead, long displayed)
    {
        Start(1, "raft");
        SetClocks(ahead);
        AssertDisplayed(ahead);
        Leader.Clock.WallOffsetMillis = _rightOffset;
        AssertDisplayed(displayed);
    }

    [Fact]
    public void A_log_that_an_older_release_has_stamped_recovers_without_a_command()
    {
        Start(3, "raft");
        Restart(_cluster.Members[2], announcesRules: false);
        SetClocks(Year);
        AssertDisplayed(Year);
        SetClocks(0);
        Assert.Equal(RulesLevel.Initial, Leader.Machine.Level);

        Restart(_cluster.Members[2], announcesRules: true);
        Assert.Equal(Since.DisplayedTimes, Leader.Machine.Level);
        AssertDisplayed(0);
    }

#if MUTANTS
    [Fact, Trait("Category", "Mutants")]
    public void The_tests_find_the_planted_bugs()
    {
        PlantedBug.AssertCaught(Mutant.WrongClockTrusted, () =>
            A_clock_that_the_majority_contradicts_is_reported_and_not_used("raft", Year)
        );
        PlantedBug.AssertCaught(Mutant.FutureTimeDisplayed, () => Displayed_times_return_from_a_timestamp_in_the_future("raft", 1));
    }
#endif

    private void Start(int members, string protocol)
    {
        _cluster = new FenceCluster(members, RowStoreLimits.Default, protocol);
        _client = _cluster.NewClient();
        _rightOffset = Leader.Clock.WallOffsetMillis;
        RunSeconds(2);
    }

    private void Restart(SimMember member, bool announcesRules)
    {
        member.Kill();
        member.AnnouncesRules = announcesRules;
        member.Start();
        _cluster.RunUntil(() => _cluster.Members.All(static m => m.Member.Serving), "all members serve");
        RunSeconds(2);
    }

    private void SetClocks(long error)
    {
        foreach (var member in _cluster.Members)
            member.Clock.WallOffsetMillis = _rightOffset + error;
        RunSeconds(4);
    }

    /// <summary>Runs the members, and lets them report once per second as their hosts do.</summary>
    private void RunSeconds(int seconds)
    {
        for (; seconds > 0; seconds--)
        {
            _cluster.Run(1_000_000);
            foreach (var member in _cluster.Members)
                member.Member.Measured(new MeasuredLoad(-1, -1, 0, ""));
        }
    }

    /// <summary>Acquires a new lock, and checks how far the time of its grant is from the right time.</summary>
    private void AssertDisplayed(long error)
    {
        string name = $"lock{++_locks}";
        var grant = _client.Acquire(new SimLock(PrimitiveKind.Lock, "", name), 0);
        _cluster.RunUntil(() => grant.IsHeld, "the lock is granted");
        _cluster.Run(100_000);
        var rows = Leader.Machine.Store.RowsOf(PrimitiveKind.Lock, Encoding.UTF8.GetBytes(name));
        Assert.True(rows.TryGetFrom(WaitQueueKeys.FirstPosition, out var first));
        Assert.True(rows.TryGet(first.Value, out var entry));
        var r = new ByteReader(entry.Value);
        long right = Leader.Member.Now.WallMillis - Leader.Clock.WallOffsetMillis + _rightOffset;
        Assert.InRange(WaiterEntry.Read(ref r).SinceMillis - right, error - 1_000, error + 1_000);
    }
}
