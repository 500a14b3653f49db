using static Quorate.Storage.Tests.JournalSetup;

namespace Quorate.Storage.Tests;

/// <summary>Checks which logs are moved, which take a snapshot, and how large the reserve must be (storage.md §3.2, §3.3).</summary>
public class SpaceReclamationTests
{
    /// <summary>Writes to one busy partition while the others keep their logs. Returns the bytes of journal per byte of payload.</summary>
    private static double WriteAmplification(TestMember member, int others, int entries, int bytes, out List<int> due)
    {
        member.Open();
        member.Settle();
        for (int p = 1; p <= others; p++)
        for (int i = 1; i <= entries; i++)
        {
            member.AppendTo(p, i, 1, new Entry(EntryKind.Command, Payload.Of(new byte[bytes])));
            member.Advance(500);
        }
        member.Settle();
        long before = member.Store.Journal.BytesWritten,
            asked = 0;
        for (int i = 1; i <= 1_200; i++)
        {
            member.Append(i, 1, new string('b', 7_000));
            asked += 7_000;
            member.Advance(1_000);
            if (i % 40 != 0)
                continue;
            member.Settle();
            member.LogBegin(i - 3, 1, member.Snapshot(i - 2, 1, "s").Identity);
        }
        member.Settle();
        due = [.. Enumerable.Range(1, others).Where(p => member.Store.Journal.Partition(p).SnapshotDue(1_000))];
        return (member.Store.Journal.BytesWritten - before) / (double)asked;
    }

    [Fact]
    public void Five_logs_of_nearly_a_segment_do_not_keep_rewriting_each_other()
    {
        // This scales down the example in storage.md §3.2: five logs of 60 MiB, with segments of 64 MiB.
        var member = new TestMember(StorageLevel.Disk, simulated: true, segmentBytes: 256 * 1024);
        double written = WriteAmplification(member, others: 5, entries: 30, bytes: 8_000, out var due);
        Assert.Equal([1, 2, 3, 4, 5], due); // each is too large to be moved, and pins the oldest segment
        Assert.True(written < 2.5, $"{written:F1} bytes written per byte of payload");
    }

    [Fact]
    public void Small_logs_are_moved_up_to_a_total_size_and_the_others_take_snapshots()
    {
        // This scales down the example in storage.md §3.2. Of 90 logs of 14,000 bytes, at most 1 MiB may be moved.
        var member = new TestMember(StorageLevel.Disk, simulated: true, segmentBytes: 1024 * 1024);
        double written = WriteAmplification(member, others: 90, entries: 2, bytes: 7_000, out var due);
        long together = Enumerable.Range(1, 90).Except(due).Sum(p => member.Store.Journal.Partition(p).LiveBytes);
        Assert.NotEmpty(due);
        Assert.True(due.Count < 45, $"{due.Count} of 90 logs need a snapshot, although more than half may be moved");
        Assert.True(together <= member.Options.SegmentBytes, $"{together} bytes are moved in each cycle of the ring");
        Assert.True(written < 2.5, $"{written:F1} bytes written per byte of payload");
    }

    [Fact]
    public void Small_logs_are_moved_in_several_batches()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true, segmentBytes: 1024 * 1024, recentBytes: 16 * 1024 * 1024);
        member.Open();
        member.Settle();
        for (int p = 1; p <= 60; p++)
            member.AppendTo(p, 1, 1, new Entry(EntryKind.Command, Payload.Of(new byte[7_000])));
        member.Settle();
        long mostBatches = 0;

        for (int i = 1; i <= 300; i++)
        {
            long before = member.Store.Journal.BatchesWritten;
            member.Append(i, 1, new string('b', 7_000));
            member.Settle();
            mostBatches = Math.Max(mostBatches, member.Store.Journal.BatchesWritten - before);
        }

        Assert.InRange(mostBatches, 60 / 5, 60); // 1/32 of a segment is reached with five logs
    }

    [Fact]
    public void The_reserve_fits_the_current_state_and_not_only_the_last_snapshot()
    {
        var member = StartWithEntries();
        member.Snapshot(10, 3, "small");
        member.Settle();
        const int state = 600_000;
        for (int bytes = 0; bytes <= state; bytes += 20_000)
        {
            member.Log.SnapshotDue(bytes); // the host reports the size, and the reserve grows before more writes are admitted
            member.Settle();
        }
        member.Sim!.Capacity = member.Sim.UsedBytes;
        var e = member.Snapshot(30, 3, new string('s', state));
        Assert.Equal((SnapshotEventKind.Stored, ""), (e.Kind, e.Reason));
    }

    [Fact]
    public void A_reserve_that_cannot_be_recreated_counts_as_empty()
    {
        var member = StartWithEntries();
        member.Settle();
        Assert.True(member.Store.Snapshots.ReserveBytes > 0);
        var writer = member.Store.Snapshots.BeginWrite(0, new SnapshotIdentity(10, 3, 1)); // takes the reserve
        writer.Append(new byte[20_000]);
        writer.Finish(1);
        Assert.Equal(SnapshotEventKind.Stored, member.NextEvent().Kind); // replaces no file that could become the next reserve
        member.Sim!.Capacity = member.Sim.UsedBytes;
        for (int i = 0; i < 20; i++)
            member.Advance(5_000);
        Assert.True(member.Store.Snapshots.ReserveBytes > 0 || member.Log.LowSpace, "there is no reserve, but low space is not reported");
        if (member.Log.LowSpace)
            Assert.Equal(0, member.Store.Snapshots.ReserveBytes);
        member.Sim.Capacity = long.MaxValue;
        for (int i = 0; i < 60; i++)
            member.Advance(50_000);
        Assert.False(member.Log.LowSpace);
        Assert.True(member.Store.Snapshots.ReserveBytes > 0);
    }

    [Fact]
    public void A_snapshot_that_runs_out_of_space_fails_and_returns_the_reserve()
    {
        var member = StartWithEntries();
        member.Settle();
        long reserved = member.Store.Snapshots.ReserveBytes;
        member.Sim!.Capacity = member.Sim.UsedBytes;
        var e = member.Snapshot(10, 3, new string('s', (int)reserved + 300_000)); // larger than any state that the reserve was sized for
        Assert.Equal(SnapshotEventKind.Failed, e.Kind);
        Assert.Contains("no space left", e.Reason, StringComparison.Ordinal);
        for (int i = 0; i < 20; i++)
        {
            member.Advance(5_000);
            member.Sim.Capacity = Math.Min(member.Sim.Capacity, member.Sim.UsedBytes); // another program takes all freed space at once
        }
        Assert.True(member.Store.Snapshots.ReserveBytes >= reserved, "the space of the reserve was released");
        Assert.DoesNotContain(member.Sim.Paths, p => p.Contains(".snapshot", StringComparison.Ordinal));
        Assert.Equal(SnapshotEventKind.Stored, member.Snapshot(12, 3, new string('s', (int)reserved / 2)).Kind);
    }

    [Fact]
    public void Surplus_spare_segments_are_deleted_so_that_the_reserve_can_grow()
    {
        var member = StartWithEntries();
        for (int i = 0; i < 10 && member.Store.Journal.Segments.Spare <= 2; i++)
            FreeSegments(member);
        Assert.True(member.Store.Journal.Segments.Spare > 2, "no more than two segments are spare");
        member.Sim!.Capacity = member.Sim.UsedBytes;
        member.Log.SnapshotDue((int)member.Store.Snapshots.ReserveBytes);
        for (int i = 0; i < 60; i++)
            member.Advance(50_000);
        Assert.False(member.Log.LowSpace, "the reserve is too small while surplus segments exist");
        Assert.Equal(2, member.Store.Journal.Segments.Spare);
    }

    /// <summary>Extends the log by several segments, and then drops all its entries.</summary>
    private static void FreeSegments(TestMember member)
    {
        for (int i = 0; i < 500 && member.Store.Journal.Segments.Ring < 5; i++)
        {
            member.Append(member.Log.Map.Last + 1, 3, new string('e', 5_000));
            member.Settle();
        }
        var e = member.Snapshot(member.Log.Map.Last, 3, "small");
        member.LogBegin(member.Log.Map.Last, 3, e.Identity);
        member.Settle();
    }
}
