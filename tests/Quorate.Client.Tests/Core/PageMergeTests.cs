using System.Text;
using Quorate.Client.Core;

namespace Quorate.Client.Tests.Core;

/// <summary>Merges the pages of partitions that answer as <see cref="Wire.DataOperation.Read"/> describes (keys.md §5).</summary>
public class PageMergeTests
{
    private const int LargeValueBytes = 2_000,
        LargestPageBytes = LargeValueBytes + 32;

    [Theory, InlineData(false), InlineData(true)]
    public void Every_row_of_the_range_is_returned_once_in_order_within_the_budget(bool isBackwards)
    {
        for (ulong seed = 1; seed <= Amounts.Seeds(40, 200); seed++)
        {
            var random = new Prng(seed);
            var group = Partitions.Draw(ref random);
            var range = (random.Chance(0.5) ? KeyRange.All : KeyRange.All.From(Key(random.Below(400))).Until(Key(random.Below(1_000)))) with
            {
                IsBackwards = isBackwards,
            };
            bool withValues = random.Chance(0.8);
            var expected = group
                .Rows.SelectMany(static rows => rows)
                .Where(row => range.Contains(Key(row.Key)))
                .OrderBy(row => row.Key)
                .Select(row => (row.Key, Bytes: withValues ? row.Value : 0));

            var listed = List(group, range, withValues, group.Rows.Length * (16 << (int)random.Below(12)));

            Assert.Equal(isBackwards ? expected.Reverse() : expected, listed);
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Rows_that_exist_throughout_are_returned_while_others_come_and_go(bool isBackwards)
    {
        for (ulong seed = 1; seed <= Amounts.Seeds(40, 200); seed++)
        {
            var random = new Prng(seed);
            var group = Partitions.Draw(ref random);
            var untouched = group.Rows.SelectMany(static rows => rows.Keys).ToHashSet();
            group.BeforePage = (partition, _) =>
            {
                var rows = group.Rows[partition];
                long key =
                    random.Chance(0.5) && rows.Count > 0
                        ? rows.Keys[(int)random.Below(rows.Count)]
                        : (random.Below(100) * group.Rows.Length) + partition;
                untouched.Remove(key);
                if (!rows.Remove(key))
                    rows.Add(key, LargeValueBytes);
            };

            var keys = List(group, KeyRange.All with { IsBackwards = isBackwards }, true, group.Rows.Length * 64)
                .ConvertAll(row => row.Key);

            Assert.Equal(isBackwards ? keys.Distinct().OrderDescending() : keys.Distinct().Order(), keys);
            Assert.Subset(keys.ToHashSet(), untouched);
        }
    }

    [Fact]
    public void A_large_row_that_is_deleted_before_it_is_read_does_not_leave_its_successor_in_memory()
    {
        var group = new Partitions(8);
        for (int key = 0; key < 16; key++)
            group.Rows[key % 8].Add(key, LargeValueBytes);
        group.BeforePage = (partition, page) =>
        {
            if (page.MaxBytes is null)
                group.Rows[partition].Remove(partition);
        };

        var listed = List(group, KeyRange.All, true, 8 * 64);

        Assert.Equal([8L, 9, 10, 11, 12, 13, 14, 15], listed.Select(row => row.Key));
    }

    [Fact]
    public void No_row_is_returned_while_a_page_is_missing()
    {
        var group = new Partitions(2);
        group.Rows[0].Add(2, 0);
        group.Rows[1].Add(1, 0);
        var merge = new PageMerge(2, KeyRange.All, withValues: true);
        var requests = merge.TakeRequests();

        Assert.True(merge.TryReceive(0, group.Answer(0, requests[0].Page)));
        Assert.False(merge.TryNext(Read, out _));
        Assert.Empty(merge.TakeRequests());
        Assert.True(merge.TryReceive(1, group.Answer(1, requests[1].Page)));
        Assert.True(merge.TryNext(Read, out var first));
        Assert.Equal(1, first.Key);
    }

    [Fact]
    public void Partitions_that_run_low_together_are_refilled_in_one_round_trip()
    {
        var group = new Partitions(16);
        for (int key = 0; key < 16 * 100; key++)
            group.Rows[key % 16].Add(key, 10);
        var merge = new PageMerge(16, KeyRange.All, withValues: true);
        List<int> rounds = [];
        long next = 0;

        while (merge.TakeRequests() is { Length: > 0 } requests)
        {
            rounds.Add(requests.Length);
            foreach (var (partition, page) in requests)
                Assert.True(merge.TryReceive(partition, group.Answer(partition, page)));
            while (merge.TryNext(Read, out var row))
                Assert.Equal(next++, row.Key);
        }

        Assert.Equal([16, 16], rounds);
        Assert.Equal(16 * 100, next);
    }

    [Fact]
    public void A_truncated_page_is_refused()
    {
        var group = new Partitions(1);
        group.Rows[0].Add(1, 10);
        byte[] page = group.Answer(0, new PageRequest(KeyRange.All, true, 1));
        for (int length = 0; length < page.Length; length++)
            Assert.False(new PageMerge(1, KeyRange.All, withValues: true).TryReceive(0, page.AsSpan(0, length)), $"{length} bytes");
    }

    private static byte[] Key(long number) => Encoding.UTF8.GetBytes(FormattableString.Invariant($"{number:D4}"));

    /// <summary>The partitions report a row's number as its version.</summary>
    private static (long Key, int Bytes) Read(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value)
    {
        Assert.Equal(Key(version), key.ToArray());
        return (version, value.Length);
    }

    private static List<(long Key, int Bytes)> List(Partitions group, KeyRange range, bool withValues, int budget)
    {
        List<(long, int)> listed = [];
        var merge = new PageMerge(group.Rows.Length, range, withValues, budget);
        while (merge.TakeRequests() is { Length: > 0 } requests)
        {
            foreach (var (partition, page) in requests)
            {
                byte[] answer = group.Answer(partition, page);
                Assert.True(merge.TryReceive(partition, answer));
                Assert.InRange(merge.HeldBytes, 1, budget + LargestPageBytes);
            }
            while (merge.TryNext(Read, out var row))
                listed.Add(row);
        }
        return listed;
    }

    /// <summary>The rows of each partition, as the number of a key and the size of its value.</summary>
    private sealed class Partitions(int count)
    {
        public SortedList<long, int>[] Rows { get; } = [.. Enumerable.Range(0, count).Select(static _ => new SortedList<long, int>())];

        public Action<int, PageRequest>? BeforePage { get; set; }

        public static Partitions Draw(ref Prng random)
        {
            var group = new Partitions(1 + (int)random.Below(16));
            for (long left = random.Below(200); left > 0; left--)
            {
                long key = random.Below(1_000);
                group.Rows[key % group.Rows.Length][key] = random.Chance(0.2) ? LargeValueBytes : (int)random.Below(30);
            }
            return group;
        }

        public byte[] Answer(int partition, PageRequest page)
        {
            BeforePage?.Invoke(partition, page);
            var rows = Rows[partition].Where(row => page.Range.Contains(Key(row.Key))).ToList();
            if (page.Range.IsBackwards)
                rows.Reverse();
            var w = new ByteWriter();
            w.Int32(0);
            int sent = 0;
            foreach (var (key, bytes) in rows.Take(page.MaxRows))
            {
                byte[] value = new byte[page.WithValues ? bytes : 0];
                if (w.Length + 20 + value.Length >= page.MaxBytes)
                    break;
                w.Sized(Key(key));
                w.Int64(key);
                w.Sized(value);
                sent++;
            }
            w.PatchInt32(0, sent);
            w.Bool(sent < rows.Count);
            if (sent == 0 && rows.Count > 0)
                w.Sized(Key(rows[0].Key));
            return w.Written.ToArray();
        }
    }
}
