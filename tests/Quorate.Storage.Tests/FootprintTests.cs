namespace Quorate.Storage.Tests;

/// <summary>Counts the work and memory that storage needs beside the writes themselves.</summary>
public class FootprintTests
{
    [Fact]
    public void Asking_whether_a_snapshot_is_due_does_not_scan_a_moved_log_each_time()
    {
        using var member = JournalSetup.StartWithEntries();
        member.Log.Move(member.Log.OldestBatch());
        member.Settle();
        var table = member.Store.Journal.Table;
        long before = table.ScannedEntries;
        member.Log.OldestBatch();
        Assert.Equal(40, table.ScannedEntries - before);
        Assert.True(member.Log.SnapshotDue(stateBytes: 0));

        before = table.ScannedEntries;
        for (int turn = 0; turn < 100; turn++)
            Assert.False(member.Log.SnapshotDue(stateBytes: 1024 * 1024));
        Assert.Equal(before, table.ScannedEntries);
    }

    [Fact]
    public void The_cache_grows_to_its_limit_only_when_reads_miss_it()
    {
        using var member = new TestMember(StorageLevel.Disk, simulated: true, recentBytes: 1024 * 1024);
        member.Options = member.Options with { InitialRecentBytes = 256 * 1024, SnapshotDueBytes = int.MaxValue };
        member.Open();
        Assert.InRange(CachedAfterWrites(), 8, 32); // the cache evicts whole chunks of 96 KiB
        for (int i = 0; i < 20; i++)
        {
            new EntryFetch(member.Log).Begin(1, 100);
            member.Settle();
        }
        Assert.InRange(CachedAfterWrites(), 96, 132);

        int CachedAfterWrites()
        {
            for (int i = 0; i < 200; i++)
            {
                member.Append(member.Log.Map.Last + 1, 1, new string('e', 3_000)); // a batch of 8 KiB
                member.Settle();
            }
            return Enumerable.Range(1, (int)member.Log.Map.Last).Count(i => member.Log.HasInMemory(i, i));
        }
    }

    [Fact]
    public void Batches_larger_than_a_chunk_stay_cached_without_a_miss()
    {
        using var member = new TestMember(StorageLevel.Disk, simulated: true, recentBytes: 8 * 1024 * 1024);
        member.Options = member.Options with
        {
            InitialRecentBytes = 1024 * 1024,
            SegmentBytes = 8 * 1024 * 1024,
            SnapshotDueBytes = int.MaxValue,
        };
        member.Open();
        for (int batch = 0; batch < 2; batch++)
        {
            for (int i = 0; i < 400; i++)
                member.Append(member.Log.Map.Last + 1, 1, new string('e', 3_000));
            member.Settle();
        }
        Assert.True(member.Log.HasInMemory(1, 800));
    }

    [Fact]
    public void A_long_replay_delays_each_snapshot_once()
    {
        const long End = 10 + SnapshotTiming.ShortReplay + 1;
        var timing = new SnapshotTiming();
        Assert.True(timing.HasReplayed(snapshot: 0, applied: 10, committed: End - 1));
        Assert.False(timing.HasReplayed(snapshot: 0, applied: 10, committed: End));
        Assert.False(timing.HasReplayed(snapshot: 0, applied: End - 1, committed: 3 * End));
        Assert.True(timing.HasReplayed(snapshot: 0, applied: End, committed: 3 * End));
        Assert.False(timing.HasReplayed(snapshot: End, applied: End + 1, committed: 3 * End));
    }

    [Fact]
    public void A_quiet_partition_takes_its_snapshot_early_and_releases_surplus_segments()
    {
        using var member = new TestMember(StorageLevel.Disk, simulated: true, segmentBytes: 256 * 1024);
        member.Options = member.Options with { SnapshotDueBytes = 2_000_000 };
        var journal = member.Open().Journal;
        var entries = Enumerable.Repeat(new Entry(EntryKind.Command, Payload.Of(new byte[8])), 1_000).ToArray();
        Append(38);
        var timing = new SnapshotTiming();
        const long Short = SnapshotTiming.ShortReplay,
            Few = SnapshotTiming.QuietEntries;
        Assert.False(IsDue(0, Short));
        Assert.False(IsDue(1_000_000, Short));
        timing = new SnapshotTiming();
        Assert.False(IsDue(2_000_000, Short + Few + 1));
        Assert.False(IsDue(2_999_999, Short + 2 * Few + 1));
        Assert.True(IsDue(3_000_000, Short + 2 * Few + 1));

        member.LogBegin(38_000, 1, member.Snapshot(38_000, 1, "s").Identity);
        member.Settle();
        Append(1);
        Assert.InRange(journal.Segments.Ring, 1, 2);
        Assert.Equal(SegmentRing.MinSpares, journal.Segments.Spare);
        Append(10);
        Assert.False(journal.Ring.ReleasesSurplus);

        bool IsDue(long micros, long applied) => timing.IsDue(member.Log, journal, new Instant(micros, 0), 2_000_000, applied, applied);

        void Append(int batches)
        {
            for (int i = 0; i < batches; i++)
            {
                member.AppendTo(0, member.Log.Map.Last + 1, 1, entries);
                member.Settle();
            }
        }
    }

    [Theory]
    [InlineData(SnapshotTiming.ShortReplay, false)]
    [InlineData(SnapshotTiming.ShortReplay + 1, true)]
    public void The_end_of_a_burst_releases_surplus_segments_even_if_no_snapshot_is_due(long applied, bool releases)
    {
        using var member = JournalSetup.StartWithEntries();
        var timing = new SnapshotTiming();
        for (int second = 0; second < 2; second++)
            Assert.False(
                timing.IsDue(member.Log, member.Store.Journal, new Instant(second * 1_000_000, 0), int.MaxValue, applied, applied)
            );
        Assert.Equal(releases, member.Store.Journal.Ring.ReleasesSurplus);
    }

    [Fact]
    public void The_advice_for_a_segment_that_is_too_small_suffices_for_all_partitions()
    {
        const int EntryBytes = 8 * 1024;
        int smallest = (int)StorageOptions.MinSegmentBytes(EntryBytes);
        Assert.Contains("increase it by 1 MiB", Assert.Throws<StorageRefusal>(() => AddAll(smallest)).Message, StringComparison.Ordinal);
        Assert.Equal(257, AddAll(smallest + 1024 * 1024));

        static int AddAll(int segmentBytes)
        {
            using var member = new TestMember(StorageLevel.Disk, simulated: true, segmentBytes: segmentBytes, maxEntryBytes: EntryBytes);
            var journal = member.Open().Journal;
            for (int partition = 1; partition <= 256; partition++)
                journal.Partition(partition);
            return journal.Partitions.Count;
        }
    }

    [Fact]
    public void An_idle_partition_does_not_keep_the_segments_of_a_burst()
    {
        using var member = new TestMember(StorageLevel.Disk, simulated: true, segmentBytes: 256 * 1024);
        var journal = member.Open().Journal;
        member.AppendTo(1, 1, 1, new Entry(EntryKind.Command, Payload.Of("idle"u8.ToArray())));
        int last = 0;
        while (journal.Segments.Ring < 6)
        {
            member.Append(++last, 1, new string('b', 7_000));
            member.Settle();
        }
        journal.Ring.ReleasesSurplus = true;
        member.LogBegin(last, 1, member.Snapshot(last, 1, "s").Identity);
        for (int i = 0; i < 20; i++)
            member.Advance(100_000);
        Assert.Equal((1, SegmentRing.MinSpares), journal.Segments);
        Assert.Equal(EntryRead.Here, journal.Partition(1).Read(1, out var moved));
        Assert.Equal("idle"u8, moved.Payload);

        long written = journal.BytesWritten;
        for (int i = 0; i < 20; i++)
            member.Advance(100_000);
        Assert.Equal(written, journal.BytesWritten);
    }

    [Fact]
    public void Only_urgent_and_received_snapshots_are_awaited()
    {
        using var member = JournalSetup.StartWithEntries();
        var snapshots = member.Store.Snapshots;
        var writer = snapshots.BeginWrite(0, new SnapshotIdentity(10, 3, 0));
        Assert.False(snapshots.IsAwaited);
        writer.IsUrgent = true;
        Assert.True(snapshots.IsAwaited);
        writer.Finish(0);
        member.Settle();
        Assert.False(snapshots.IsAwaited);
        snapshots.BeginReceive(0, new SnapshotIdentity(50, 3, 0), 8192);
        Assert.True(snapshots.IsAwaited);
    }
}
