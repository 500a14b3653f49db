namespace Quorate.Storage.Tests;

/// <summary>The heap that the logs of one journal may need (storage.md §3.4).</summary>
public sealed class LogLimitTests
{
    private const long Limit = 1024 * 1024;

    private static Entry EntryOf(int bytes) => new(EntryKind.Command, Payload.Of(new byte[bytes]));

    private static Ground OpenInMemory()
    {
        var g = new Ground(StorageLevel.Memory, simulated: true, segmentBytes: 64 * 1024 * 1024, recentBytes: 64 * 1024);
        g.Options = g.Options with { MemoryLogBytes = Limit };
        g.Open();
        return g;
    }

    /// <summary>Appends to a partition, and shortens its log as a host would.</summary>
    private static void Write(Ground g, int partition, int bytes, bool shortens = true)
    {
        var log = g.Store.Journal.Partition(partition);
        g.AppendTo(partition, log.Map.Last + 1, 1, EntryOf(bytes));
        g.Pump(10);
        if (!shortens || log.WantedFirst <= log.Map.First)
            return;
        g.Box(partition).PersistLogBegin(log.WantedFirst - 1, 1, new SnapshotIdentity(log.Map.Last, 1, 0));
        g.Hand(partition);
    }

    [Fact]
    public void Logs_in_memory_stay_within_one_limit_while_another_log_cannot_be_shortened()
    {
        using var g = OpenInMemory();
        g.AppendTo(9, 1, 1, new Entry(EntryKind.Command, Payload.Of("stuck"u8.ToArray())));
        for (int i = 0; i < 3_000; i++)
        {
            Write(g, i % 8, 4_000);
            Assert.Equal(0, g.Store.Journal.ExcessBytes);
        }
        Assert.Equal("stuck", g.Read(1, partition: 9));
        Assert.All(Enumerable.Range(0, 8).Select(g.Store.Journal.Partition), static log =>
        {
            Assert.InRange(log.LiveBytes, Limit / 8 / 8, Limit / 8);
            Assert.True(log.HasInMemory(log.Map.First, log.Map.Last));
        });
    }

    [Fact]
    public void A_log_in_memory_that_is_not_shortened_counts_from_twice_the_limit_until_it_is()
    {
        using var g = OpenInMemory();
        for (int i = 0; i < 1_000; i++)
            Write(g, 0, 4_000, shortens: false);
        Assert.InRange(g.Store.Journal.ExcessBytes, Limit, 6 * Limit);
        Write(g, 0, 4_000);
        g.Pump(10);
        Assert.Equal(0, g.Store.Journal.ExcessBytes);
    }

    [Fact]
    public void Logs_on_disk_are_shortened_just_past_the_limit_of_entries()
    {
        using var g = new Ground(StorageLevel.Disk, simulated: true);
        g.Options = g.Options with { MaxEntries = 100 };
        g.Open();
        for (int i = 0; i < 100; i++)
            Write(g, i < 10 ? 1 : 0, 8, shortens: false);
        g.Pump(200_000);
        Assert.Equal(0, g.Log.WantedFirst);
        Write(g, 0, 8, shortens: false);
        g.Pump(200_000);
        Assert.Equal(91 + 1 - 50 / 4, g.Log.WantedFirst);
        Assert.Equal(0, g.Store.Journal.Partition(1).WantedFirst);
    }

    [Fact]
    public void Recovery_keeps_few_header_records_and_reads_the_others_again()
    {
        using var g = new Ground(StorageLevel.Disk, simulated: true);
        g.Options = g.Options with { MaxEntries = 8 };
        g.Open();
        for (int index = 1; index <= 40; index++)
        {
            g.Append(index, 1, $"entry {index}");
            g.Vote((ulong)index, 2);
            g.Settle();
        }
        for (int start = 0; start < 2; start++)
        {
            g.KillAndOpen();
            Assert.Equal(40UL, g.Log.Promise.Term);
            for (int index = 1; index <= 40; index++)
                Assert.Equal($"entry {index}", g.Read(index));
        }
    }
}
