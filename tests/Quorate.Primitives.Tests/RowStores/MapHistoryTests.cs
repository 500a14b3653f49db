using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>Tests the invariants of map-history.md §1 against the row store.</summary>
public sealed class MapHistoryTests
{
    private const int Kept = 3;
    private const long Day = 24 * 60 * 60 * 1000;
    private Partition _partition = new();
    private long _number;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_key_keeps_its_last_changes_however_many_writes_are_pending_or_lost(bool isLeaderless)
    {
        _partition = new() { IsLeaderless = isLeaderless };
        Enable(Kept, Day);
        var random = new Random(1);
        var expected = Enumerable.Range(0, 8).Select(static _ => new List<(long Version, int? Before, int? After)>()).ToArray();
        for (int i = 1; i <= 3_000; i++)
        {
            (byte Key, int? Value)[] writes = [.. Enumerable.Range(0, 1 + random.Next(3)).Select(_ => RandomWrite(random))];
            Change(writes, then: answer => Expect(expected, writes, answer.Zxid));
            if (random.Next(10) == 0)
                _partition.Apply(random.Next(_partition.PendingEntries + 1));
            if (i % 170 == 0)
                _partition.ChangeLeader(_partition.PendingEntries / 2);
            if (i % 100 != 0)
                continue;
            _partition.Settle();
            _partition.Restore(slice: 100);
            foreach (var (key, changes) in expected.Index())
                Assert.Equal(changes.TakeLast(Kept).Reverse(), Read([(byte)key]).Changes.Select(Summary));
            Assert.Equal(expected.Sum(static changes => Math.Min(changes.Count, Kept)), Read(null).Changes.Count);
        }
    }

    [Fact]
    public void A_change_is_kept_for_its_age_which_a_new_limit_counts_from_the_change()
    {
        Enable(Kept, 60_000);
        Change([(1, 10)]);
        Pass(30_000);
        Change([(1, 11)]);
        Pass(29_999);
        Assert.Equal(2, Read(null).Changes.Count);
        Pass(1);
        Assert.Single(Read(null).Changes);

        Enable(Kept, 40_000);
        Pass(9_999);
        Assert.Single(Read([1]).Changes);
        Pass(1);
        Assert.Empty(Read([1]).Changes);
        Assert.Equal(1, _partition.Leader.Store.Stored.HistoryRows);
    }

    [Fact]
    public void A_full_cluster_removes_entries_without_growing_and_marks_the_history()
    {
        Enable(Kept, Day);
        Change([(1, 10)]);
        _partition.Settle();
        int rows = _partition.Leader.Store.Stored.HistoryRows;

        Change([(1, null)], isFull: true, then: static answer => Assert.Equal(AnswerCode.Done, answer.Code));
        _partition.Settle();

        var (head, changes) = Read([1]);
        Assert.Equal(rows, _partition.Leader.Store.Stored.HistoryRows);
        Assert.Equal(_partition.TimeMillis, head.UnrecordedMillis);
        Assert.False(Assert.Single(changes).IsCurrent);
    }

    [Fact]
    public void No_size_of_the_log_entry_lets_the_history_refuse_a_batch()
    {
        Enable(Kept, Day);
        (byte, int?)[] batch = [.. Enumerable.Range(0, 100).Select(static key => ((byte)key, (int?)key))];
        var recorded = new HashSet<int>();
        for (int maxBytes = 3_500; maxBytes < 50_000; maxBytes += 97)
        {
            Change(batch, maxBytes: maxBytes, then: static answer => Assert.Equal(AnswerCode.Done, answer.Code));
            _partition.Settle();
            recorded.Add(Read(null).Changes.Count(change => change.Version == _partition.Zxid));
        }
        Assert.Superset(new HashSet<int> { 0, 50, 100 }, recorded);
    }

    [Fact]
    public void An_earlier_level_refuses_a_history_as_older_members_do()
    {
        _partition.Level = Since.MapHistory - 1;
        Assert.Equal("data has no such command", Enable(Kept, Day));
    }

    private static (byte, int?) RandomWrite(Random random) => ((byte)random.Next(8), random.Next(3) == 0 ? null : random.Next(1000));

    /// <summary>Adds one change for each key whose state a command has replaced.</summary>
    private static void Expect(List<(long Version, int? Before, int? After)>[] expected, (byte Key, int? Value)[] writes, long version)
    {
        foreach (var (key, after) in writes.GroupBy(static write => write.Key).Select(static same => same.Last()))
            if (expected[key].LastOrDefault().After is var before && (before, after) != (null, null))
                expected[key].Add((version, before, after));
    }

    private static (long, int?, int?) Summary(ListedChange listed) =>
        (
            listed.Version,
            listed.Change.HasPrevious ? BitConverter.ToInt32(listed.Change.Previous) : null,
            listed.Value is { } value ? BitConverter.ToInt32(value) : null
        );

    private void Pass(long millis)
    {
        _partition.Settle();
        _partition.ClockMillis += millis;
        _partition.Settle();
    }

    private string Enable(int changes, long ageMillis)
    {
        string refusal = "";
        var request = Begin((byte)HistoryOperation.EnableHistory);
        request.Int32(changes);
        request.Int64(ageMillis);
        request.Sized([]);
        _partition.Prepare(1, request.Written, answer => refusal = answer.Reason);
        _partition.Settle();
        return refusal;
    }

    private void Change((byte Key, int? Value)[] writes, bool isFull = false, int maxBytes = 1 << 20, Action<Answer>? then = null)
    {
        var request = Begin((byte)DataOperation.Change);
        request.Int32(writes.Length);
        foreach (var (key, value) in writes)
        {
            new DataChange
            {
                Action = value is null ? DataAction.Remove : DataAction.Set,
                Key = new[] { key },
                Value = value is null ? [] : BitConverter.GetBytes(value.Value),
            }.Write(request);
        }
        PrimitiveRequest.AddOrigin(request, new ChangeAuthor("ann", "host", "app", 7).ToBytes(), isFull);
        _partition.Prepare(1, request.Written, then, maxBytes);
    }

    private ByteWriter Begin(byte operation)
    {
        var w = new ByteWriter();
        w.Int32(PrimitiveRequest.MarkerOf(_partition.Level));
        w.Int64(++_number);
        w.Int64(_number - 1);
        w.Byte((byte)PrimitiveKind.Map);
        w.Text("m");
        w.Byte(operation);
        default(FenceMark).Write(w);
        return w;
    }

    private (HistoryHead Head, List<ListedChange> Changes) Read(byte[]? key)
    {
        var r = new ByteReader(_partition.Query(PrimitiveKind.Map, "m", (byte)HistoryOperation.ReadHistory, w =>
            {
                default(FenceMark).Write(w);
                new HistoryQuery(key, HistoryQuery.MaxPage).Write(w);
            }));
        Assert.Equal(AnswerCode.Done, (AnswerCode)r.Byte());
        var page = (Head: HistoryHead.Read(ref r), Changes: new List<ListedChange>());
        for (int left = r.Int32(); left > 0; left--)
            page.Changes.Add(ListedChange.Read(ref r));
        return page;
    }
}
