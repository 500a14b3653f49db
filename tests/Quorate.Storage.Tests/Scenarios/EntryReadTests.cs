using Quorate.Simulation;
using static Quorate.Storage.Tests.JournalSetup;

namespace Quorate.Storage.Tests;

/// <summary>
/// Entries that are only on disk are fetched in the background, and always match the log at the time of the read (DESIGN §4).
/// </summary>
public class EntryReadTests
{
    [Theory]
    [
        InlineData(StorageLevel.Disk, true, false),
        InlineData(StorageLevel.Disk, false, false),
        InlineData(StorageLevel.Disk, false, true),
        InlineData(StorageLevel.Mapped, false, false)
    ]
    public void Uncached_entries_are_fetched_in_the_background(object level, bool simulated, bool portable)
    {
        using var member = new TestMember((StorageLevel)level, simulated, portable: portable);
        member.Open();
        for (int i = 1; i <= 300; i++)
        {
            if (i == 300)
                member.Settle(); // a backlog on a slow disk could evict the last entry from the cache
            member.Append(i, 3, $"entry {i} " + new string('e', 2_000));
            member.Advance(1_000);
        }
        Assert.Equal(EntryRead.Here, member.Log.Read(300, out _));
        member.Settle();
        var old = Enumerable.Range(1, 250).ToArray(); // some of them may have moved to the head
        Assert.Contains(old, i => member.Log.Read(i, out _) == EntryRead.Later);
        Assert.Equal(EntryRead.Gone, member.Log.Read(301, out _));
        var fetch = new EntryFetch(member.Log);
        fetch.Begin(1, 300);
        Assert.Contains(old, i => fetch.Read(i, out _) == EntryRead.Later);
        AwaitFetch(member, fetch);
        for (int i = 1; i <= 300; i++)
        {
            Assert.Equal(EntryRead.Here, fetch.Read(i, out var e));
            Assert.Equal((i, 3ul, EntryKind.Command), (e.Index, e.Term, e.Kind));
            Assert.Equal($"entry {i} " + new string('e', 2_000), System.Text.Encoding.UTF8.GetString(e.Payload));
        }
    }

    [Fact]
    public void Entries_trimmed_from_the_cache_can_be_fetched_and_their_memory_is_reused()
    {
        using var member = new TestMember(StorageLevel.Disk, simulated: true, segmentBytes: 1024 * 1024, recentBytes: 8 * 1024 * 1024);
        member.Open();
        void Append(int from, int to)
        {
            for (int i = from; i <= to; i++)
            {
                member.Append(i, 3, $"entry {i} " + new string('e', 2_000));
                member.Advance(1_000);
            }
            member.Settle();
        }
        Append(1, 300);
        Assert.Equal(EntryRead.Here, member.Log.Read(5, out _));
        member.Store.Journal.TrimCache(64 * 1024);
        Assert.Equal(EntryRead.Later, member.Log.Read(5, out _));
        Assert.Equal(EntryRead.Here, member.Log.Read(300, out _));
        Append(301, 600);
        Assert.Equal(EntryRead.Here, member.Log.Read(301, out _));
        var fetch = new EntryFetch(member.Log);
        for (int first = 1; first < 600; first += 100)
        {
            fetch.Begin(first, first + 99);
            AwaitFetch(member, fetch);
            for (int i = first; i < first + 100; i++)
            {
                Assert.Equal(EntryRead.Here, fetch.Read(i, out var e));
                Assert.Equal($"entry {i} " + new string('e', 2_000), System.Text.Encoding.UTF8.GetString(e.Payload));
            }
        }
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void An_entry_damaged_after_its_write_is_logged_once_and_its_neighbors_are_read(bool unreadable)
    {
        var member = StartWithEntries();
        member.KillAndOpen();
        var bad = BatchOf(member, 20);
        if (unreadable)
            member.Sim!.MakeUnreadable(bad.Segment.Path, bad.Header.Offset);
        else
            member.Sim!.FlipBit(bad.Segment.Path, bad.Header.Offset + bad.Header.RegionOffset + 40);
        var fetch = new EntryFetch(member.Log);
        for (int again = 0; again < 2; again++)
        {
            fetch.Begin(1, 40);
            AwaitFetch(member, fetch);
            for (int i = 1; i <= 40; i++)
                Assert.Equal(i == 20 ? EntryRead.Gone : EntryRead.Here, fetch.Read(i, out _));
        }
        string named = Assert.Single(member.EventLog.Lines, l => l.Contains("was damaged after it was written", StringComparison.Ordinal));
        Assert.Contains(
            $"entry 20 was damaged after it was written: file {bad.Segment.Path}, offset {bad.Header.Offset + bad.Header.RegionOffset}, batch {bad.Header.Number}",
            named,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_fetch_never_returns_an_entry_that_was_overwritten_meanwhile()
    {
        var member = StartWithEntries();
        member.KillAndOpen();
        var fetch = new EntryFetch(member.Log);
        fetch.Begin(1, 40);
        member.Append(30, 4, "written again");
        Persist(
            member,
            0,
            new OutboxAction
            {
                Persist = PersistKind.Stamp,
                First = 10,
                Last = 12,
                Term = 4,
            }
        );
        Assert.Equal(EntryRead.Here, fetch.Read(30, out var e));
        Assert.Equal("written again"u8, e.Payload);
        Assert.Equal(EntryRead.Later, fetch.Read(29, out _));
        AwaitFetch(member, fetch);
        Assert.Equal(EntryRead.Here, fetch.Read(30, out e));
        Assert.Equal("written again"u8, e.Payload);
        Assert.Equal(EntryRead.Gone, fetch.Read(31, out _));
        Assert.Equal(EntryRead.Here, fetch.Read(11, out e));
        Assert.Equal(4ul, e.Term);
        Assert.Equal(EntryRead.Here, fetch.Read(29, out e));
        Assert.Equal(3ul, e.Term);
    }

    [Fact]
    public void A_freed_segment_is_deleted_only_after_its_reads_finish()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        for (int i = 1; i <= 200; i++)
        {
            member.Append(i, 5, new string('v', 3_000));
            member.Advance(1_000);
        }
        member.Settle();
        // The oldest freed segments become spares. This one is deleted instead.
        var read = BatchOf(member, 160).Segment.Path;
        member.Sim!.Stall(DiskQueue.Reads, member.Now + 10_000_000);
        var fetch = new EntryFetch(member.Log);
        fetch.Begin(160, 162);
        member.LogBegin(190, 5, member.Snapshot(195, 5, "s").Identity);
        for (int i = 201; i <= 204; i++)
        {
            member.Append(i, 5, "x");
            for (int k = 0; k < 20; k++)
                member.Advance(1_000);
        }
        Assert.True(member.Store.Journal.Segments.Ring <= 4, "nothing was freed");
        Assert.True(fetch.IsReading);
        Assert.Contains(read, member.Sim.Paths);
        member.Advance(10_000_000);
        AwaitFetch(member, fetch);
        member.Settle();
        Assert.Equal(EntryRead.Gone, fetch.Read(160, out _));
        Assert.DoesNotContain(read, member.Sim.Paths);
    }

    [Fact]
    public void A_move_waits_for_its_read_and_keeps_the_old_position_until_then()
    {
        for (int cut = 0; cut < 12; cut++)
        {
            var member = new TestMember(StorageLevel.Disk, simulated: true, seed: (ulong)cut + 1);
            member.Open();
            member.AppendTo(
                1,
                1,
                1,
                [
                    .. Enumerable
                        .Range(1, 3)
                        .Select(i => new Entry(EntryKind.Command, Payload.Of(System.Text.Encoding.UTF8.GetBytes("small " + i)))),
                ]
            );
            Persist(
                member,
                1,
                new OutboxAction
                {
                    Persist = PersistKind.Stage,
                    First = 4,
                    Term = 2,
                },
                new Entry(EntryKind.Command, Payload.Of("staged"u8.ToArray()))
            );
            Fill(member, 1, 26);
            member.LogBegin(24, 5, member.Snapshot(25, 5, "s").Identity);
            member.Settle();
            member.KillAndOpen(); // empties the cache
            member.Sim!.Stall(DiskQueue.Reads, member.Now + 5_000_000);
            Fill(member, 27, 60);
            Assert.DoesNotContain(Scan(member).Found.Values, b => b.Header.Ops.Any(o => o.Kind == OpKind.Moved));
            int ring = member.Store.Journal.Segments.Ring;
            member.Advance(5_000_000);
            if (cut < 10)
                member.Sim.CrashAfter(cut * 3);
            try
            {
                Fill(member, 61, 70);
                member.Settle();
                Assert.Equal(
                    [OpKind.Moved, OpKind.Moved],
                    Scan(member)
                        .Found.Values.SelectMany(b => b.Header.Ops)
                        .Where(o => o.Partition == 1 && o.Kind == OpKind.Moved)
                        .Select(o => o.Kind)
                );
                Assert.True(ring >= 3);
            }
            catch (SimCrash)
            {
                Assert.True(cut < 10);
            }
            member.Sim.Crash();
            member.Open();
            Assert.Equal(["small 1", "small 2", "small 3"], Enumerable.Range(1, 3).Select(i => member.Read(i, 1)));
            Assert.True(member.Store.Journal.Partition(1).TryReadNow(4, out var staged, staged: true));
            Assert.Equal("staged"u8, staged.Payload);
        }
    }

    [Fact]
    public void A_damaged_block_of_a_stored_snapshot_is_logged_and_not_sent()
    {
        var member = StartWithEntries();
        member.Snapshot(30, 3, new string('a', 900_000), new string('b', 900_000), new string('c', 900_000));
        var body = member.Store.Snapshots.Newest(0);
        Assert.Equal(body.Bytes, member.ReadSnapshot(body).Length);
        string path = member.Sim!.Paths.Single(p => p.EndsWith(".snapshot", StringComparison.Ordinal));
        foreach (int at in new[] { 1_500_000, 1_048_576 + 8 }) // in the content, and in the format number
        {
            member.Sim.FlipBit(path, at);
            var stream = member.Store.Snapshots.OpenBody(body)!;
            var raw = new byte[body.Bytes];
            int read = 0,
                count = 0;
            for (int i = 0; i < 10_000 && count != BodyStream.Gone; i++)
            {
                count = stream.Read(read, raw.AsSpan(read, Math.Min(10_000, raw.Length - read)));
                if (count == BodyStream.Later)
                    member.Advance(500);
                else if (count > 0)
                    read += count;
            }
            stream.End();
            Assert.Equal(BodyStream.Gone, count);
            Assert.Equal(1024 * 1024, read);
            Assert.Contains(member.EventLog.Lines, l =>
                l.Contains($"the snapshot at 30 was damaged after it was stored: file {path}, offset 1048576", StringComparison.Ordinal)
            );
            member.EventLog.Lines.Clear();
            member.Sim.FlipBit(path, at);
        }
    }

    private static void Fill(TestMember member, int from, int to)
    {
        for (int i = from; i <= to; i++)
        {
            member.Append(i, 5, new string('v', 3_000));
            member.Advance(1_000);
        }
        for (int k = 0; k < 20; k++)
            member.Advance(1_000);
    }

    private static void AwaitFetch(TestMember member, EntryFetch fetch) =>
        member.AdvanceUntil(() => !fetch.IsReading, "the read completes");
}
