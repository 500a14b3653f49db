namespace Quorate.Storage.Tests;

/// <summary>The heap that the logs of one journal may need (storage.md §3.4).</summary>
public sealed class LogLimitTests
{
    private const long Limit = 1024 * 1024;

    private static Entry EntryOf(int bytes) => new(EntryKind.Command, Payload.Of(new byte[bytes]));

    private static TestMember OpenInMemory()
    {
        var member = new TestMember(StorageLevel.Memory, simulated: true, segmentBytes: 64 * 1024 * 1024, recentBytes: 64 * 1024);
        member.Options = member.Options with { MemoryLogBytes = Limit };
        member.Open();
        return member;
    }

    /// <summary>Appends to a partition, and shortens its log as a host would.</summary>
    private static void Write(TestMember member, int partition, int bytes, bool shortens = true)
    {
        var log = member.Store.Journal.Partition(partition);
        member.AppendTo(partition, log.Map.Last + 1, 1, EntryOf(bytes));
        member.Advance(10);
        if (!shortens || log.WantedFirst <= log.Map.First)
            return;
        member.OutboxOf(partition).PersistLogBegin(log.WantedFirst - 1, 1, new SnapshotIdentity(log.Map.Last, 1, 0));
        member.Gather(partition);
    }

    [Fact]
    public void Logs_in_memory_stay_within_one_limit_while_another_log_cannot_be_shortened()
    {
        using var member = OpenInMemory();
        member.AppendTo(9, 1, 1, new Entry(EntryKind.Command, Payload.Of("stuck"u8.ToArray())));
        for (int i = 0; i < 3_000; i++)
        {
            Write(member, i % 8, 4_000);
            Assert.Equal(0, member.Store.Journal.ExcessBytes);
        }
        Assert.Equal("stuck", member.Read(1, partition: 9));
        Assert.All(Enumerable.Range(0, 8).Select(member.Store.Journal.Partition), static log =>
        {
            Assert.InRange(log.LiveBytes, Limit / 8 / 8, Limit / 8);
            Assert.True(log.HasInMemory(log.Map.First, log.Map.Last));
        });
    }

    [Fact]
    public void A_log_in_memory_that_is_not_shortened_counts_from_twice_the_limit_until_it_is()
    {
        using var member = OpenInMemory();
        for (int i = 0; i < 1_000; i++)
            Write(member, 0, 4_000, shortens: false);
        Assert.InRange(member.Store.Journal.ExcessBytes, Limit, 6 * Limit);
        Write(member, 0, 4_000);
        member.Advance(10);
        Assert.Equal(0, member.Store.Journal.ExcessBytes);
    }

    [Fact]
    public void A_log_is_kept_for_a_peer_only_within_what_the_other_logs_leave_of_the_limit()
    {
        using var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Options = member.Options with { MaxEntries = 100 };
        member.Open();
        for (int i = 0; i < 100; i++)
            Write(member, i < 40 ? 1 : 0, 8, shortens: false);
        Assert.Equal(0, member.Log.HoldLimit(snapshotIndex: 60, snapshotBytes: 0));
        Write(member, 1, 8, shortens: false);
        Assert.Equal(1, member.Log.HoldLimit(snapshotIndex: 60, snapshotBytes: 0));
    }

    [Fact]
    public void Logs_on_disk_are_shortened_just_past_the_limit_of_entries()
    {
        using var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Options = member.Options with { MaxEntries = 100 };
        member.Open();
        for (int i = 0; i < 100; i++)
            Write(member, i < 10 ? 1 : 0, 8, shortens: false);
        member.Advance(200_000);
        Assert.Equal(0, member.Log.WantedFirst);
        Write(member, 0, 8, shortens: false);
        member.Advance(200_000);
        Assert.Equal(91 + 1 - 50 / 4, member.Log.WantedFirst);
        Assert.Equal(0, member.Store.Journal.Partition(1).WantedFirst);
    }

    [Fact]
    public void Recovery_keeps_few_header_records_and_reads_the_others_again()
    {
        using var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Options = member.Options with { MaxEntries = 8 };
        member.Open();
        for (int index = 1; index <= 40; index++)
        {
            member.Append(index, 1, $"entry {index}");
            member.Vote((ulong)index, 2);
            member.Settle();
        }
        for (int start = 0; start < 2; start++)
        {
            member.KillAndOpen();
            Assert.Equal(40UL, member.Log.Promise.Term);
            for (int index = 1; index <= 40; index++)
                Assert.Equal($"entry {index}", member.Read(index));
        }
    }
}
