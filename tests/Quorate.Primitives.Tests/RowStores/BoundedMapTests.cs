using System.Text;
using Quorate.Primitives.Maps;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests writes with a size limit (primitives.md §17).</summary>
public sealed class BoundedMapTests
{
    /// <summary>The size of an entry of the map "c" with a key of one byte and no value.</summary>
    private const int Small = BoundedMaps.EntryBytes + 2;

    private Partition _partition = new();
    private AnswerCode _last;

    [Theory, Trait("Tier", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public void The_limit_holds_at_every_version_however_many_writes_are_pending(bool isLeaderless)
    {
        _partition = new() { IsLeaderless = isLeaderless };
        const int Limit = 40_000;
        var random = new Random(1);
        long largest = 0;
        _partition.Applied = _ => largest = Math.Max(largest, Entries().Sum(entry => entry.Size));
        for (int i = 1; i <= 4_000; i++)
        {
            Send($"{random.Next(600)}", random.Next(20) == 0 ? 3_000 : random.Next(100), Limit, ttlMillis: random.Next(3) * 100);
            _partition.ClockMillis++;
            if (random.Next(20) == 0)
                _partition.RunDue();
            if (random.Next(50) == 0)
                _partition.Apply(random.Next(_partition.PendingEntries + 1));
            if (i % 900 == 0)
                _partition.ChangeLeader(_partition.PendingEntries / 2);
            if (i % 700 != 0)
                continue;
            _partition.Settle();
            _partition.Restore(slice: 100);
        }
        _partition.Settle();
        Assert.InRange(largest, Limit - Small, Limit);
    }

    [Fact]
    public void An_entry_may_fill_the_limit_and_a_larger_one_changes_nothing()
    {
        Set("a", 0, Small + 500);
        Assert.Equal((AnswerCode.Invalid, "a"), (Set("b", 501, Small + 500), Keys()));
        Assert.Equal((AnswerCode.Done, "b"), (Set("b", 500, Small + 500), Keys()));
    }

    [Fact]
    public void The_least_recently_written_entry_is_evicted_and_an_overwrite_evicts_none()
    {
        foreach (char key in "cabccc")
            Set($"{key}", 0, 3 * Small);
        Assert.Equal("abc", Keys());
        Set("d", 0, 3 * Small);
        Assert.Equal("bcd", Keys());
        Set("b", 1, 3 * Small);
        Assert.Equal("bd", Keys());
    }

    [Fact]
    public void A_renewal_counts_as_a_write()
    {
        foreach (char key in "abc")
            Set($"{key}", 0, 3 * Small, ttlMillis: 60_000);
        _partition.ClockMillis += 10;
        _partition.Send(1, PrimitiveKind.Map, "c", (byte)DataOperation.Change, w =>
        {
            TestMark.Write(null, w);
            new DataChange
            {
                Action = DataAction.Expire,
                Key = "a"u8,
                TtlMillis = 60_000,
            }.WriteAsList(w);
        });
        Set("d", 0, 3 * Small);
        Assert.Equal("acd", Keys());
    }

    [Fact, Trait("Tier", "Slow")]
    public void A_map_far_above_its_limit_shrinks_in_steps_and_keeps_its_newest_entries()
    {
        for (int i = 1_000; i < 6_000; i++)
            Send($"{i}", 0, long.MaxValue);
        int steps = 1;
        for (; Set("last", 0, 100 * (Small + 3)) == AnswerCode.No; steps++)
            Assert.DoesNotContain("last", Keys());
        Assert.InRange(steps, 2, 10);
        Assert.Equal(100, Entries().Count);
        Assert.EndsWith(string.Concat(Enumerable.Range(5_985, 15)) + "last", Keys());
    }

    [Fact]
    public void Older_rules_refuse_a_bounded_write_and_a_load_like_an_unknown_operation()
    {
        _partition.Level = Since.BoundedMaps - 1;
        Assert.Equal(AnswerCode.Invalid, Set("a", 0, Small));
        foreach (var kind in ExportEntry.Kinds)
        {
            var reasons = new List<string>();
            foreach (byte code in (byte[])[(byte)ExportOperation.Load, (byte)DataOperation.SetBounded, 99])
                _partition.Send(1, kind, "c", code, w => w.Bytes(new byte[12]), answer => reasons.Add(answer.Reason));
            _partition.Settle();
            Assert.NotEmpty(Assert.Single(reasons.Distinct()));
        }
    }

    [Fact]
    public void The_records_of_expired_and_deleted_maps_do_not_accumulate()
    {
        long Records() => _partition.Leader.MemoryOf(MemoryPart.OtherRecords);
        for (int i = 0; i < 200; i++)
        {
            Send("a", 0, 10 * Small, ttlMillis: 1, name: $"cache{i}");
            _partition.ClockMillis += 10;
            _partition.Settle();
        }
        Assert.InRange(Records(), 1, 1_000);

        Set("a", 0, Small);
        long before = Records();
        for (int step = 0; step < 2; step++)
            _partition.Send(1, PrimitiveKind.Map, "c", (byte)DataOperation.Change, static w =>
                TestChange.Write([new(DataAction.RemoveRange, [], [])], w)
            );
        _partition.Settle();
        Assert.True(Records() < before);
    }

    private string Keys() => string.Concat(Entries().Select(entry => entry.Key));

    private List<(string Key, long Size)> Entries()
    {
        var entries = new List<(string, long)>();
        for (var scan = _partition.Leader.Store.RowsOf(PrimitiveKind.Map, "c"u8).Scan([]); scan.TryNext(out var row); )
            entries.Add((Encoding.UTF8.GetString(row.Key), Small - 1 + row.Key.Length + row.Value.Length));
        return entries;
    }

    private AnswerCode Set(string key, int bytes, long limit, long ttlMillis = 0)
    {
        Send(key, bytes, limit, ttlMillis);
        _partition.Settle();
        return _last;
    }

    private void Send(string key, int bytes, long limit, long ttlMillis = 0, string name = "c") =>
        _partition.Send(
            1,
            PrimitiveKind.Map,
            name,
            (byte)DataOperation.SetBounded,
            w =>
            {
                TestMark.Write(null, w);
                new DataChange
                {
                    Action = DataAction.Set,
                    Key = Encoding.UTF8.GetBytes(key),
                    Value = new byte[bytes],
                    TtlMillis = ttlMillis,
                }.WriteAsList(w);
                w.Int64(limit);
            },
            answer => _last = answer.Code
        );
}
