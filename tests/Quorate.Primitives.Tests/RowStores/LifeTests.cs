using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Rows that go by themselves (primitives.md §2): by running time, which no wall clock moves and no change of leaders loses.
/// </summary>
public sealed class LifeTests
{
    private const long Second = 1000,
        Minute = 60 * Second,
        Hour = 60 * Minute;
    private Partition _partition = new();

    private void Change(params PlainChange[] changes) =>
        _partition.Send(
            1,
            PrimitiveKind.Map,
            "stock",
            (byte)DataOperation.Change,
            w => PlainChange.Write(changes, w),
            a => Assert.Equal(AnswerCode.Done, a.Code)
        );

    private static PlainChange Set(byte key, long lifeMillis) => new(DataAction.Set, [key], [1], LifeMillis: lifeMillis);

    private void Pass(long millis, long step = Second)
    {
        for (; millis > 0; millis -= step)
        {
            _partition.ClockMillis += Math.Min(step, millis);
            _partition.RunDue();
            _partition.Apply(int.MaxValue);
        }
    }

    [Fact]
    public void A_row_lives_as_long_as_was_said_whatever_the_wall_clock_shows()
    {
        Change(Set(1, 10 * Second), Set(2, Minute), Set(3, 0));
        Pass(9 * Second);
        _partition.TimeMillis += 365 * 24 * Hour;
        Change(Set(4, 10 * Second));
        Pass(Second - 1);
        Assert.Equal(4, _partition.Watched.Count);
        Pass(1);
        Assert.Equal(3, _partition.Watched.Count);
        Pass(10 * Second);
        Assert.Equal(2, _partition.Watched.Count);
        Pass(Minute);
        Assert.Equal("Map stock 03", Assert.Single(_partition.Watched.Keys));
    }

    [Fact]
    public void A_change_of_leaders_and_a_restart_lose_less_than_a_minute()
    {
        Change(Set(1, Hour));
        Pass(25 * Minute);
        _partition.ChangeLeader();
        Pass(25 * Minute);
        _partition.Restore(100);
        _partition.ChangeLeader();
        Pass(9 * Minute);
        Assert.Single(_partition.Watched);
        Pass(3 * Minute);
        Assert.Empty(_partition.Watched);
    }

    /// <summary>What a client read stays right: a life that begins anew changes no version.</summary>
    [Fact]
    public void A_life_can_begin_anew_and_end_without_another_version()
    {
        Change(Set(1, 10 * Second), Set(2, 10 * Second), Set(3, 0));
        Pass(8 * Second);
        Change(
            new(DataAction.Expire, [1], [], LifeMillis: DataChange.KeepTtl),
            new(DataAction.Expire, [2], [], LifeMillis: 0),
            new(DataAction.Expire, [3], [], LifeMillis: DataChange.KeepTtl),
            new(DataAction.Expire, [4], [], LifeMillis: 5)
        );
        Pass(9 * Second);
        var rows = DataTests.ReadAll(_partition, PrimitiveKind.Map, "stock", [], [], false);
        Assert.Equal([1, 2, 3], rows.Select(r => (int)r.Key[0]));
        Assert.All(rows, r => Assert.Equal((1L, (byte)1), (r.Version, r.Value[0])));
        Pass(Hour, Minute);
        Assert.Equal(2, _partition.Watched.Count);
    }

    [Fact]
    public void Many_that_end_at_once_go_some_at_a_time()
    {
        for (int i = 0; i < 5000; i += 500)
        {
            var some = Enumerable.Range(i, 500);
            Change([.. some.Select(n => new PlainChange(DataAction.Set, [(byte)(n >> 8), (byte)n], [], LifeMillis: Second))]);
        }
        _partition.Apply(int.MaxValue);
        _partition.ClockMillis += Second;
        int turns = 0;
        for (; _partition.RunDue() > 0; turns++)
        {
            Assert.Equal(0, _partition.RunDue()); // it is under way
            _partition.Apply(int.MaxValue);
        }
        Assert.Empty(_partition.Watched);
        Assert.InRange(turns, 5, 10);
    }

    /// <summary>Where nobody leads the written time is a little old: a life may be longer for that, and never shorter.</summary>
    [Fact]
    public void Where_nobody_leads_a_row_lives_as_long_and_a_little_longer()
    {
        _partition = new Partition { JudgesAtApply = true };
        Change(Set(1, Hour));
        Pass(1500);
        Change(Set(2, 5 * Second));
        Pass(5 * Second - 1, 100);
        Assert.Equal(2, _partition.Watched.Count);
        Pass(4 * Second, 100);
        Assert.Single(_partition.Watched);
    }

    /// <summary>What a member says of the time that passed since the number was written that stands there.</summary>
    private void Say(byte member, long running)
    {
        var w = new ByteWriter();
        w.Int32(PrimitiveRequest.Marker);
        w.Sized(RowKeys.RunningTime);
        w.Int64(running);
        w.Int64(_partition.Leader.Store.WrittenRunning);
        _partition.Prepare(0, w.Written, member: member);
    }

    /// <summary>Both replicas count by their own clocks, and say so.</summary>
    private void PassAtBoth(long millis)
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

    /// <summary>Where members may lie, one of them says again and again that much time passed, or none.</summary>
    [Theory]
    [InlineData(Hour)]
    [InlineData(0)]
    [InlineData(long.MinValue)]
    public void Nobody_ends_a_life_by_saying_that_it_is_late_or_keeps_it_by_saying_nothing(long lie)
    {
        _partition = new Partition { JudgesAtApply = true, Witnesses = 2 };
        Change(Set(1, Minute));
        for (int i = 0; i < 1000; i++)
            Say(3, lie);
        Assert.Single(_partition.Watched);
        for (int i = 0; i < 59; i++)
        {
            PassAtBoth(Second);
            Say(3, lie);
        }
        Assert.Single(_partition.Watched);
        PassAtBoth(6 * Second);
        Assert.Empty(_partition.Watched);
    }

    /// <summary>After a time in which nothing was decided, several requests to write the time down may be on their way.</summary>
    [Fact]
    public void Where_nobody_leads_no_time_counts_twice()
    {
        _partition = new Partition { JudgesAtApply = true };
        Change(Set(1, Hour));
        Pass(1500);
        _partition.ClockMillis += 10 * Second;
        var asked = new List<byte[]>();
        foreach (var member in new[] { _partition.Leader, _partition.Follower })
        {
            member.HasDue(1);
            Assert.True(member.HasDue(_partition.ClockMillis));
            member.CollectDue(10, asked);
            Assert.False(member.HasDue(_partition.ClockMillis)); // it is under way
        }
        Change(Set(2, 100));
        foreach (byte[] request in asked)
            _partition.Prepare(0, request);
        Assert.Equal(2, _partition.Watched.Count);
        Pass(4 * Second, 100);
        Assert.Single(_partition.Watched);
    }

    /// <summary>Each of its rows rings when its time is over: it leaves another one, which stays.</summary>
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
    public void A_primitive_is_told_that_the_time_of_its_row_is_over()
    {
        static PartitionStateMachine Machine() => new(new DataTree(), new RowStore(new() { [PrimitiveKind.Map] = new Alarm() }));
        _partition = new Partition(Machine(), Machine());
        _partition.Send(1, PrimitiveKind.Map, "clock", 7, w => w.Int64(10 * Second));
        _partition.Send(1, PrimitiveKind.Map, "clock", 8, w => w.Int64(Hour));
        Pass(9 * Second);
        Assert.Equal(["Map clock 07", "Map clock 08"], _partition.Watched.Keys);
        Pass(2 * Second);
        Assert.Equal(["Map clock 0007", "Map clock 08"], _partition.Watched.Keys);
        _partition.End(1);
        _partition.Settle();
        Assert.Equal(["Map clock 0007", "Map clock 0008"], _partition.Watched.Keys);
    }
}
