using Quorate.Client.Core;

namespace Quorate.Client.Tests.Core;

/// <summary>Merges the follows of several partitions (keys.md §5). Each event carries its partition and position.</summary>
public class FollowMergeTests
{
    [Fact]
    public void Existing_rows_come_first_and_every_later_state_has_whole_versions()
    {
        for (ulong seed = 1; seed <= Amounts.Seeds(100, 300); seed++)
        {
            var random = new Prng(seed);
            var sent = new List<Event>[1 + random.Below(6)];
            for (int partition = 0; partition < sent.Length; partition++)
                sent[partition] = Draw(partition, ref random);

            var merged = Merge(sent, ref random);

            int listed = merged.FindIndex(static e => e.IsComplete);
            Assert.Equal(sent.Sum(static events => events.Count(static e => e.IsExisting)), listed);
            Assert.All(merged[..listed], static e => Assert.True(e.IsExisting));
            for (int i = listed + 1; i < merged.Count; i++)
                Assert.True(merged[i].IsComplete || merged[i + 1].Partition == merged[i].Partition, $"seed {seed}: event {i} is cut off");
            foreach (var (partition, events) in sent.Index())
                Assert.Equal(events.Where(static e => !e.IsComplete), merged.Where(e => e.Partition == partition && !e.IsComplete));
        }
    }

    [Fact]
    public void A_partition_that_stops_inside_a_version_does_not_delay_the_others()
    {
        var merge = new FollowMerge(2);
        Add(merge, [new(0, 1, RowEventKind.Complete)]);
        Add(merge, [new(1, 1, RowEventKind.Complete)]);
        Event[] whole = [new(1, 2, RowEventKind.Present), new(1, 3, RowEventKind.Complete)];

        Assert.Empty(Add(merge, [new(0, 2, RowEventKind.Removed)]));
        Assert.Equal(whole, Add(merge, whole));
    }

    [Fact]
    public void A_listed_partition_is_not_read_until_all_are_listed()
    {
        var merge = new FollowMerge(2);

        Assert.Empty(Add(merge, [new(0, 1, RowEventKind.Complete), new(0, 2, RowEventKind.Present), new(0, 3, RowEventKind.Complete)]));
        Assert.Equal((false, true), (merge.Wants(0), merge.Wants(1)));
        Assert.Equal(3, Add(merge, [new(1, 1, RowEventKind.Complete)]).Count);
        Assert.Equal((true, true), (merge.Wants(0), merge.Wants(1)));
    }

    /// <summary>Draws the existing rows of a partition, and then versions of one to three changes.</summary>
    private static List<Event> Draw(int partition, ref Prng random)
    {
        List<Event> events = [];
        for (long version = 0, versions = random.Below(10); version <= versions; version++)
        {
            for (long left = random.Between(version == 0 ? 0 : 1, 4); left > 0; left--)
                events.Add(new(partition, events.Count, version > 0 && random.Chance(0.3) ? RowEventKind.Removed : default, version == 0));
            events.Add(new(partition, events.Count, RowEventKind.Complete));
        }
        return events;
    }

    /// <summary>Passes the events in random batches, which may end inside a version.</summary>
    private static List<Event> Merge(List<Event>[] sent, ref Prng random)
    {
        var merge = new FollowMerge(sent.Length);
        var left = sent.Select(static events => new Queue<Event>(events)).ToList();
        List<Event> merged = [];
        while (left.Where((events, partition) => events.Count > 0 && merge.Wants(partition)).ToList() is { Count: > 0 } ready)
        {
            var next = ready[(int)random.Below(ready.Count)];
            int count = Math.Min(next.Count, 1 + (int)random.Below(5));
            merged.AddRange(Add(merge, [.. Enumerable.Range(0, count).Select(_ => next.Dequeue())]));
        }
        return merged;
    }

    private static List<Event> Add(FollowMerge merge, Event[] batch)
    {
        var w = new ByteWriter();
        foreach (var e in batch)
            new RowEvent
            {
                Kind = e.Kind,
                IsExisting = e.IsExisting,
                Version = e.Position,
                Key = new[] { (byte)e.Partition },
            }.Write(w);
        merge.Add(batch[0].Partition, w.Written);
        List<Event> output = [];
        for (var r = new ByteReader(merge.Output.Written); !r.AtEnd; )
        {
            var one = RowEvent.Read(ref r);
            output.Add(new(one.Key[0], one.Version, one.Kind, one.IsExisting));
        }
        merge.Output.Clear();
        return output;
    }

    private sealed record Event(int Partition, long Position, RowEventKind Kind, bool IsExisting = false)
    {
        public bool IsComplete => Kind == RowEventKind.Complete;
    }
}
