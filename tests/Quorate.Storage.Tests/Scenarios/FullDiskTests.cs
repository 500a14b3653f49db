namespace Quorate.Storage.Tests;

/// <summary>A full disk is not a failed write (storage.md §3).</summary>
public class FullDiskTests
{
    [Fact]
    public void A_full_disk_is_reported_delays_ordinary_writes_and_recovers_automatically()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        member.Settle();
        member.Sim!.Capacity = member.Sim.UsedBytes;
        AssertFillsUpAndRecovers(member, () => member.Sim.Capacity = long.MaxValue);
    }

    [Fact]
    public void Segments_whose_size_was_raised_survive_a_full_disk()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true, segmentBytes: 72 * 1024);
        member.Open();
        member.Settle();
        member.Options = member.Options with { SegmentBytes = 128 * 1024 };
        member.KillAndOpen();
        member.Settle();
        member.Sim!.Capacity = member.Sim.UsedBytes;
        AssertFillsUpAndRecovers(member, () => member.Sim.Capacity = long.MaxValue);
    }

    [Fact]
    public void A_segment_size_that_the_disk_cannot_hold_is_refused_and_can_be_undone()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        member.Append(1, 1, "kept");
        member.Settle();
        var (former, used) = (member.Options, member.Sim!.UsedBytes);
        member.Sim.Capacity = used + 2 * former.SegmentBytes;
        member.Options = former with { SegmentBytes = 2 * former.SegmentBytes };

        Assert.Equal(DiskFailure.Full, Assert.Throws<DiskException>(() => member.KillAndOpen()).Failure);

        Assert.Equal(used, member.Sim.UsedBytes);
        member.Options = former;
        member.KillAndOpen();
        Assert.Equal("kept", member.Read(1));
    }

    [Fact]
    public void Used_segments_of_a_former_size_are_not_reused()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true, segmentBytes: 72 * 1024);
        member.Open();
        long last = 0;
        while (member.Store.Journal.Segments.Ring < 3)
        {
            member.Append(++last, 1, "entry");
            member.Settle();
        }
        member.Options = member.Options with { SegmentBytes = 128 * 1024 };
        member.KillAndOpen();
        member.LogBegin(last, 1, member.Snapshot(last, 1, "state").Identity);
        member.AdvanceUntil(() => member.Store.Journal.Segments.Ring == 1, "the old segments are freed");
        Assert.Equal(SegmentRing.MinSpares, member.Store.Journal.Segments.Spare);
    }

    [Fact]
    public void The_last_spare_segment_is_reserved_for_urgent_records()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        member.Settle();
        member.Sim!.Capacity = member.Sim.UsedBytes;
        Ticket last;
        long i = 1;
        do
        {
            last = member.Append(i++, 1, new string('f', 3_000));
            for (int k = 0; k < 4; k++)
                member.Advance(1_000);
        } while (member.Log.Durable == last && i < 5_000);
        Assert.True(member.Log.Durable < last, "no write waits although the disk is full");
        Assert.Equal(1, member.Store.Journal.Segments.Spare);
        last = member.Vote(9, 2);
        for (int k = 0; k < 10; k++)
            member.Advance(1_000);
        Assert.Equal(last, member.Log.Durable);
        member.KillAndOpen();
        Assert.Equal(new Promise(9, 2, 14), member.Log.Promise);
    }

    /// <summary>
    /// While the next segment is being created, it is unknown whether that will fail. If urgent batches could fill the last segment
    /// meanwhile, the next start would have no space for its opening.
    /// </summary>
    [Fact]
    public void The_last_segment_keeps_a_quarter_for_recovery_while_the_next_is_being_created()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        member.Settle();
        member.Sim!.Capacity = member.Sim.UsedBytes;
        member.Sim.Stall(DiskQueue.Background, long.MaxValue / 2); // the creation does not finish before the kill
        Ticket last;
        long i = 1;
        ulong term = 1;
        do
        {
            member.Append(i++, 1, new string('f', 3_000));
            last = member.Vote(++term, 2);
            for (int k = 0; k < 4; k++)
                member.Advance(1_000);
        } while (member.Log.Durable == last && i < 5_000);
        Assert.True(member.Log.Durable < last, "no write waits although the disk is full");
        Assert.Equal(0, member.Store.Journal.Segments.Spare);
        member.KillAndOpen();
        Assert.Null(member.Store.Failed);
        last = member.Vote(term + 1, 3);
        for (int k = 0; k < 10; k++)
            member.Advance(1_000);
        Assert.Equal(new Promise(term + 1, 3, 21), member.Log.Promise);
    }

    [TmpfsFact]
    [Trait("Platform", "Linux")]
    [Trait("Tier", "Slow")]
    public void A_full_tmpfs_is_reported_delays_ordinary_writes_and_recovers_automatically()
    {
        Assert.True(Tmpfs.TryMount(out var tmpfs, out string why), why);
        using (tmpfs)
        {
            string ballast = Path.Join(tmpfs.Path, "ballast");
            using var member = new TestMember(StorageLevel.Disk, simulated: false, directory: tmpfs.Path);
            member.Open();
            member.Settle();
            using (var f = File.Create(ballast))
            {
                var zeros = new byte[4096];
                try
                {
                    while (true)
                        f.Write(zeros);
                }
                catch (IOException e)
                {
                    Assert.NotEmpty(e.Message); // the file system is full, as intended
                }
            }
            AssertFillsUpAndRecovers(member, () => File.Delete(ballast));
            member.Store.Dispose();
            member.Open();
            Assert.Equal(new Promise(9, 2, 14), member.Log.Promise);
        }
    }

    private static void AssertFillsUpAndRecovers(TestMember member, Action freeSpace)
    {
        long i = 1;
        Ticket last = default;
        while (!member.Store.Journal.LowSpace && i < 5_000)
        {
            last = member.Append(i++, 1, new string('f', 3000));
            member.AdvanceWithDisk(1_000);
        }
        Assert.True(member.Log.LowSpace);
        Assert.True(member.Log.SnapshotDue(100));
        for (int k = 0; k < 20; k++)
            member.Advance(1_000);
        Assert.Null(member.Store.Failed);
        // Writes that must not be refused continue up to the last spare segment, and then wait. They take far less than the half segment
        // that flow control allows (sessions.md §4.3). A promise is written even then.
        do
        {
            last = member.Append(i++, 1, new string('m', 3000));
            for (int k = 0; k < 200 && member.Log.Durable < last; k++)
                member.AdvanceWithDisk(1_000);
        } while (member.Log.Durable == last && i < 5_000);
        var held = member.Log.Durable;
        Assert.True(held < last, "no write waits although the disk is full");
        var promise = member.Vote(9, 2);
        member.AdvanceUntil(() => member.Log.Durable == promise, "the promise is durable on the full disk", stepMicros: 10_000);
        Assert.Null(member.Store.Failed);
        // The reserve allows a snapshot on the full disk. The log then shrinks, and writes resume.
        long at = member.Log.Map.Last - 30;
        var e = member.Snapshot(at, 1, new string('s', 20_000));
        Assert.Equal(SnapshotEventKind.Stored, e.Kind);
        member.LogBegin(at, 1, e.Identity);
        last = member.Append(i++, 9, "through");
        member.AdvanceUntil(() => member.Log.Durable == last, "writes resume after the snapshot", stepMicros: 10_000);
        freeSpace();
        member.AdvanceUntil(() => !member.Log.LowSpace, "low space is cleared", stepMicros: 10_000);
        Assert.Null(member.Store.Failed);
    }

    [Fact]
    public void A_replaced_snapshots_file_becomes_the_next_reserve()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        for (int i = 1; i <= 30; i++)
            member.Append(i, 1, "e" + i);
        member.Settle();
        member.Snapshot(10, 1, new string('a', 50_000));
        member.Settle();
        Assert.True(member.Store.Snapshots.ReserveBytes > 0);
        member.Sim!.Capacity = member.Sim.UsedBytes; // from here on, only the reserve has space
        for (int i = 11; i <= 30; i++)
        {
            Assert.Equal(SnapshotEventKind.Stored, member.Snapshot(i, 1, new string('b', 50_000)).Kind);
            for (int k = 0; k < 20; k++)
                member.Advance(1_000);
            Assert.True(member.Store.Snapshots.ReserveBytes > 0, $"no reserve after the snapshot at {i}");
        }
        Assert.Single(member.Sim.Paths, p => p.EndsWith(".snapshot", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Deleted_data_leaves_the_snapshot_of_a_full_disk(bool restarts)
    {
        var member = OpenWithSnapshotOnFullDisk(100_000);
        if (restarts)
            member.KillAndOpen();
        member.AdvanceUntil(() => member.Log.LowSpace, "the snapshot has used up the reserve");
        Assert.False(member.Log.SnapshotDue(100_000));

        Assert.True(member.Log.SnapshotDue(10));

        Assert.Equal(SnapshotEventKind.Stored, member.Snapshot(2, 1, "small").Kind);
        member.Append(3, 1, "later");
        Assert.False(member.Log.SnapshotDue(10));
        member.AdvanceUntil(() => !member.Log.LowSpace, "writes are admitted again");
    }

    [Fact]
    public void A_reserve_without_headroom_admits_writes()
    {
        var member = OpenWithSnapshotOnFullDisk(5_000);
        member.AdvanceUntil(() => member.Log.LowSpace, "the reserve cannot regain its former size");
        member.AdvanceUntil(() => !member.Log.LowSpace, "writes are admitted again");
        Assert.True(member.Store.Snapshots.ReserveBytes >= member.Options.SegmentBytes + 5_000);
    }

    private static TestMember OpenWithSnapshotOnFullDisk(int stateBytes)
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        member.Append(1, 1, "put", "delete");
        member.Settle();
        member.Sim!.Capacity = member.Sim.UsedBytes;
        member.Log.SnapshotDue(stateBytes);
        Assert.Equal(SnapshotEventKind.Stored, member.Snapshot(1, 1, new string('s', stateBytes)).Kind);
        return member;
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(300_000, true)]
    public void A_burst_fits_on_a_full_disk_if_spares_were_kept_for_it(int keptBytes, bool fits)
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        member.Store.Journal.Ring.KeepSparesFor(keptBytes);
        member.Settle();
        member.Sim!.Capacity = member.Sim.UsedBytes;
        long last = 0;
        while (!member.Log.LowSpace)
        {
            member.Append(++last, 1, "entry");
            member.Settle();
        }

        for (int i = 0; i < 50; i++)
            member.Append(++last, 1, new string('b', 6_000));
        var promise = member.Vote(9, 2);
        member.Settle();

        Assert.Equal(fits, member.Log.Durable == promise);
        Assert.Equal(fits, !member.Log.FirstSpareUsedUp);
    }

    [Fact]
    public void A_pinned_snapshot_stays_until_its_stream_is_done()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        for (int i = 1; i <= 30; i++)
            member.Append(i, 1, "e" + i);
        member.Settle();
        member.Snapshot(10, 1, "old");
        var old = member.Store.Snapshots.Newest(0);
        var stream = member.Store.Snapshots.OpenBody(old)!;
        member.Snapshot(20, 1, "new");
        member.Settle();
        Assert.Equal(20, member.Store.Snapshots.Newest(0).Snapshot.Index);
        Assert.Equal(old.Bytes, TestMember.ReadAll(stream, () => member.Advance(500)).Length);
        stream.End();
        member.Settle();
        Assert.Null(member.Store.Snapshots.OpenBody(old));
        Assert.Single(member.Sim!.Paths, p => p.EndsWith(".snapshot", StringComparison.Ordinal));
    }

    [Fact]
    public void An_abandoned_snapshot_leaves_no_file()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        for (int i = 1; i <= 30; i++)
            member.Append(i, 1, "e" + i);
        member.Settle();
        var writer = member.Store.Snapshots.BeginWrite(0, new SnapshotIdentity(10, 1, 0));
        writer.Append(new byte[3_000_000]);
        member.Advance(500);
        writer.Abandon();
        member.Settle();
        for (int k = 0; k < 20; k++)
            member.Advance(5_000);
        Assert.False(member.Store.Snapshots.TryTakeEvent(out _));
        Assert.DoesNotContain(member.Sim!.Paths, p => p.Contains(".snapshot", StringComparison.Ordinal));
        Assert.True(member.Store.Snapshots.ReserveBytes > 0);
        Assert.Equal(SnapshotEventKind.Stored, member.Snapshot(10, 1, "x").Kind);
    }

    [Fact]
    public void The_reserve_holds_the_state_even_if_its_slack_does_not_fit()
    {
        const int Segment = StorageOptions.SmallSegmentBytes;
        var member = new TestMember(StorageLevel.Disk, simulated: true, segmentBytes: Segment);
        member.Open();
        member.AdvanceUntil(() => member.Store.Journal.Segments.Spare == 2 && member.Store.Snapshots.ReserveBytes > 0, "space is reserved");
        member.Sim!.Capacity = member.Sim.UsedBytes + Segment;

        member.Log.SnapshotDue(2 * Segment);
        member.AdvanceUntil(() => member.Log.LowSpace, "low space is reported");

        Assert.InRange(member.Store.Snapshots.ReserveBytes, 2 * Segment, 3 * Segment);
    }

    [Fact]
    public void The_reserve_grows_ahead_of_the_state_or_reports_low_space()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        member.Settle();
        Assert.True(member.Store.Snapshots.ReserveBytes >= member.Options.SegmentBytes);
        member.Sim!.Capacity = member.Sim.UsedBytes + 300_000;
        member.Log.SnapshotDue(250_000);
        member.Settle();
        Assert.True(member.Store.Snapshots.ReserveBytes >= 250_000);
        Assert.False(member.Log.LowSpace);
        member.Log.SnapshotDue(900_000);
        for (int k = 0; k < 20; k++)
            member.Advance(1_000);
        Assert.True(member.Log.LowSpace);
        Assert.Null(member.Store.Failed);
        member.Sim.Capacity = long.MaxValue;
        for (int k = 0; k < 40; k++)
            member.Advance(100_000);
        Assert.False(member.Log.LowSpace);
    }
}
