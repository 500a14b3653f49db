using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Tests rows with a time to live (primitives.md §2). Expiry uses running time, which ignores the wall clock and survives leader changes.
/// </summary>
public sealed class TimeToLiveTests
{
    private const long Second = 1000,
        Minute = 60 * Second,
        Hour = 60 * Minute;
    private Partition _partition = new();

    private void Change(params TestChange[] changes) =>
        _partition.Send(
            1,
            PrimitiveKind.Map,
            "stock",
            (byte)DataOperation.Change,
            w => TestChange.Write(changes, w),
            a => Assert.Equal(AnswerCode.Done, a.Code)
        );

    private static TestChange Set(byte key, long ttlMillis) => new(DataAction.Set, [key], [1], TtlMillis: ttlMillis);

    private void Advance(long millis, long step = Second)
    {
        for (; millis > 0; millis -= step)
        {
            _partition.ClockMillis += Math.Min(step, millis);
            _partition.Leader.CountTime(_partition.ClockMillis, isServing: true);
            _partition.Follower.CountTime(_partition.ClockMillis, isServing: true);
            _partition.RunDue();
            _partition.Apply(int.MaxValue);
        }
    }

    [Fact]
    public void A_row_expires_after_its_time_to_live_whatever_the_wall_clock_shows()
    {
        Change(Set(1, 10 * Second), Set(2, Minute), Set(3, 0));
        Advance(9 * Second);
        _partition.TimeMillis += 365 * 24 * Hour;
        Change(Set(4, 10 * Second));
        Advance(Second - 1);
        Assert.Equal(4, _partition.Watched.Count);
        Advance(1);
        Assert.Equal(3, _partition.Watched.Count);
        Advance(10 * Second);
        Assert.Equal(2, _partition.Watched.Count);
        Advance(Minute);
        Assert.Equal("Map stock 03", Assert.Single(_partition.Watched.Keys));
    }

    [Fact]
    public void A_leader_change_and_a_restart_lose_less_than_a_minute()
    {
        Change(Set(1, Hour));
        Advance(25 * Minute);
        _partition.ChangeLeader();
        Advance(25 * Minute);
        _partition.Restore(100);
        _partition.ChangeLeader();
        Advance(9 * Minute);
        Assert.Single(_partition.Watched);
        Advance(3 * Minute);
        Assert.Empty(_partition.Watched);
    }

    private void AssertExpiresBetween(long earliest, long latest)
    {
        Advance(earliest - 1, 50);
        Assert.Single(_partition.Watched);
        Advance(latest - earliest + 1, 50);
        Assert.Empty(_partition.Watched);
    }

    private void RestartAndLead()
    {
        _partition.Restore(100);
        _partition.ChangeLeader();
    }

    [Fact]
    public void A_failover_does_not_add_the_uptime_of_the_old_leader()
    {
        Advance(100 * 24 * Hour, Hour);
        Assert.Equal(0, _partition.Zxid); // an idle partition writes nothing
        Change(Set(1, 2 * Second));
        _partition.ChangeLeader(survive: 1);
        AssertExpiresBetween(2 * Second, 3 * Second);
    }

    [Theory]
    [InlineData(500), InlineData(1_900), InlineData(5_500)]
    public void Frequent_leader_changes_do_not_add_up(long term)
    {
        long left = 12 * Second;
        Change(Set(1, left));
        for (; left > term; left -= term)
        {
            Advance(term, 50);
            _partition.ChangeLeader();
        }
        AssertExpiresBetween(left, left + 2 * Second);
    }

    [Fact]
    public void A_restart_loses_at_most_two_seconds()
    {
        Change(Set(1, 20 * Second));
        Advance(15_900, 50);
        RestartAndLead();
        AssertExpiresBetween(4_100, 6_100);
    }

    /// <summary>The follower has counted for an hour since the time was logged, and the restarted leader has not.</summary>
    [Theory]
    [InlineData(true), InlineData(false)]
    public void A_follower_that_has_counted_further_than_its_leader_expires_nothing_early(bool isUpgraded)
    {
        _partition.Level = isUpgraded ? Since.ContinuedTime : Since.ContinuedTime - 1;
        Change(Set(1, Second));
        Advance(Hour, Minute);
        RestartAndLead();
        Change(Set(2, 10 * Second));
        _partition.ChangeLeader(survive: 1);
        AssertExpiresBetween(10 * Second, 12 * Second);
    }

    [Fact]
    public void An_outage_does_not_count()
    {
        Change(Set(1, 10 * Second));
        Advance(500, 50);
        _partition.Follower.CountTime(_partition.ClockMillis += Hour, isServing: false);
        _partition.ChangeLeader();
        AssertExpiresBetween(9_500, 11_500);
    }

    /// <summary>Renewing a time to live does not change the version, so a client's earlier read stays valid.</summary>
    [Fact]
    public void A_time_to_live_can_be_renewed_or_removed_without_a_new_version()
    {
        Change(Set(1, 10 * Second), Set(2, 10 * Second), Set(3, 0));
        Advance(8 * Second);
        Change(
            new(DataAction.Expire, [1], [], TtlMillis: DataChange.KeepTtl),
            new(DataAction.Expire, [2], [], TtlMillis: 0),
            new(DataAction.Expire, [3], [], TtlMillis: DataChange.KeepTtl),
            new(DataAction.Expire, [4], [], TtlMillis: 5)
        );
        Advance(9 * Second);
        var rows = DataTests.ReadAll(_partition, PrimitiveKind.Map, "stock", [], [], false);
        Assert.Equal([1, 2, 3], rows.Select(r => (int)r.Key[0]));
        Assert.All(rows, r => Assert.Equal((1L, (byte)1), (r.Version, r.Value[0])));
        Advance(Hour, Minute);
        Assert.Equal(2, _partition.Watched.Count);
    }

    [Fact]
    public void Rows_that_expire_together_are_removed_in_batches()
    {
        for (int i = 0; i < 5000; i += 500)
        {
            var some = Enumerable.Range(i, 500);
            Change([.. some.Select(n => new TestChange(DataAction.Set, [(byte)(n >> 8), (byte)n], [], TtlMillis: Second))]);
        }
        _partition.Apply(int.MaxValue);
        _partition.ClockMillis += Second;
        int turns = 0;
        for (; _partition.RunDue() > 0; turns++)
        {
            Assert.Equal(0, _partition.RunDue()); // the request is already pending
            _partition.Apply(int.MaxValue);
        }
        Assert.Empty(_partition.Watched);
        Assert.InRange(turns, 5, 10);
    }

    /// <summary>Without a leader, the recorded time lags slightly, so a row may live longer but never shorter.</summary>
    [Fact]
    public void Without_a_leader_a_row_lives_at_least_as_long_as_its_time_to_live()
    {
        _partition = new Partition { IsLeaderless = true };
        Change(Set(1, Hour));
        Advance(1500);
        Change(Set(2, 5 * Second));
        Advance(5 * Second - 1, 100);
        Assert.Equal(2, _partition.Watched.Count);
        Advance(4 * Second, 100);
        Assert.Single(_partition.Watched);
    }

    /// <summary>Submits a member's report of the running time, relative to the value that is currently recorded.</summary>
    private void ReportTime(byte member, long running)
    {
        var w = new ByteWriter();
        w.Int32(PrimitiveRequest.Marker);
        w.Sized(RowKeys.RunningTime);
        w.Int64(running);
        w.Int64(_partition.Leader.Store.WrittenRunning);
        _partition.Prepare(0, w.Written, member: member);
    }

    /// <summary>Advances the time while both replicas measure it with their own clocks and report it.</summary>
    private void AdvanceAtBoth(long millis)
    {
        for (; millis > 0; millis -= 100)
        {
            _partition.ClockMillis += 100;
            for (byte member = 1; member <= 2; member++)
            {
                var machine = member == 1 ? _partition.Leader : _partition.Follower;
                var requests = new List<byte[]>();
                if (machine.HasDue(_partition.ClockMillis))
                    machine.CollectDue(0, requests);
                foreach (byte[] request in requests)
                    _partition.Prepare(0, request, member: member);
            }
        }
    }

    /// <summary>A Byzantine member repeatedly reports that much time has passed, or none.</summary>
    [Theory]
    [InlineData(Hour)]
    [InlineData(0)]
    [InlineData(long.MinValue)]
    public void A_Byzantine_member_can_neither_hasten_nor_prevent_an_expiry(long reported)
    {
        _partition = new Partition { IsLeaderless = true, Witnesses = 2 };
        Change(Set(1, Minute));
        for (int i = 0; i < 1000; i++)
            ReportTime(3, reported);
        Assert.Single(_partition.Watched);
        for (int i = 0; i < 59; i++)
        {
            AdvanceAtBoth(Second);
            ReportTime(3, reported);
        }
        Assert.Single(_partition.Watched);
        AdvanceAtBoth(6 * Second);
        Assert.Empty(_partition.Watched);
    }

    /// <summary>After a period without decisions, several requests to record the time may be in flight.</summary>
    [Fact]
    public void Without_a_leader_no_time_is_counted_twice()
    {
        _partition = new Partition { IsLeaderless = true };
        Change(Set(1, Hour));
        Advance(1500);
        _partition.ClockMillis += 10 * Second;
        var requests = new List<byte[]>();
        foreach (var member in new[] { _partition.Leader, _partition.Follower })
        {
            member.HasDue(1);
            Assert.True(member.HasDue(_partition.ClockMillis));
            member.CollectDue(10, requests);
            Assert.False(member.HasDue(_partition.ClockMillis)); // the request is already pending
        }
        Change(Set(2, 100));
        foreach (byte[] request in requests)
            _partition.Prepare(0, request);
        Assert.Equal(2, _partition.Watched.Count);
        Advance(4 * Second, 100);
        Assert.Single(_partition.Watched);
    }

    /// <summary>Reacts to the end of each of its rows by writing another, permanent row.</summary>
    private sealed class Alarm : IPrimitive
    {
        public AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
        {
            rows.Put([operation], [9], rows.Session, tellsEnd: true, lifeMillis: arguments.Int64());
            return AnswerCode.Done;
        }

        public AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer) => AnswerCode.Invalid;

        public void Ended(in Row row, Rows rows) => rows.Put([0, .. row.Key], row.Value);
    }

    [Fact]
    public void A_primitive_is_notified_when_its_row_expires()
    {
        static PartitionStateMachine Machine() => new(new DataTree(), new RowStore(new() { [PrimitiveKind.Map] = new Alarm() }));
        _partition = new Partition(Machine(), Machine());
        _partition.Send(1, PrimitiveKind.Map, "clock", 7, w => w.Int64(10 * Second));
        _partition.Send(1, PrimitiveKind.Map, "clock", 8, w => w.Int64(Hour));
        Advance(9 * Second);
        Assert.Equal(["Map clock 07", "Map clock 08"], _partition.Watched.Keys);
        Advance(2 * Second);
        Assert.Equal(["Map clock 0007", "Map clock 08"], _partition.Watched.Keys);
        _partition.End(1);
        _partition.Settle();
        Assert.Equal(["Map clock 0007", "Map clock 0008"], _partition.Watched.Keys);
    }
}
