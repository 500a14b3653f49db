using Quorate.Simulation;
using static Quorate.Storage.Tests.JournalSetup;

namespace Quorate.Storage.Tests;

/// <summary>
/// Checks how recovery finds headers, and that freeing a segment neither loses nor restores data (storage.md §1.3, §1.5).
/// </summary>
public class SegmentRecyclingTests
{
    [Fact]
    public void User_data_is_never_mistaken_for_a_header()
    {
        var member = StartWithEntries();
        member.Kill();
        var top = Scan(member).Found.Values.Last();
        member.Open();
        member.Settle();
        top = Scan(member).Found.Values.Last();
        // The next batch's region begins 512 bytes after its front header, and the entry's payload 16 bytes later. The payload puts a valid
        // header with a high number, which needs no earlier batch, at the start of the batch's second block.
        long at = top.Header.Offset + top.Header.Length;
        var forged = new BatchHeader
        {
            Number = 1_000,
            Segment = top.Segment.Number,
            Offset = at + Limits.BlockBytes,
            Length = 2 * Limits.BlockBytes,
            RegionOffset = BatchHeader.FixedBytes,
            Previous = 999,
            Needed = 1_000,
        };
        var w = new ByteWriter(256);
        forged.WriteFixed(w, new byte[BatchHeader.KeyBytes]);
        forged.Seal(w, 0);
        var payload = new byte[8_000];
        w.Written.CopyTo(payload.AsSpan(Limits.BlockBytes - 528));
        member.AppendTo(0, 41, 3, new Entry(EntryKind.Command, Payload.Of(payload)));
        member.Settle();
        var seen = member.Sim!.Peek(top.Segment.Path).AsSpan((int)forged.Offset, w.Length);
        Assert.True(seen.SequenceEqual(w.Written), "the forged header is not at the start of a block");
        member.KillAndOpen();
        Assert.Equal(41, member.Log.Map.Last);
        Assert.Equal(3ul, member.Log.Promise.Term);
        Assert.StartsWith("entry 7", member.Read(7), StringComparison.Ordinal);
    }

    [Fact]
    public void A_segment_with_a_damaged_first_block_is_still_searched()
    {
        var member = StartWithEntries(entries: 3);
        for (int i = 4; i <= 60; i++)
        {
            member.Append(i, 3, new string('x', 3_000));
            member.Advance(1_000);
        }
        member.Settle();
        member.Kill();
        var first = Scan(member).Found.Values.Last(b => b.Header.Offset == 0);
        member.Sim!.MakeUnreadable(first.Segment.Path, 0);
        member.Open();
        Assert.Equal(60, member.Log.Map.Last);
        Assert.True(member.Log.Mark.Count <= 1, "more than the first block's batch is marked");
    }

    /// <summary>
    /// A partition ends (partitions.md §4.4), some segments with its log are overwritten, and the member restarts. The first entries of
    /// that log are missing. If that counted as damage of unknown content, it would affect all members at once.
    /// </summary>
    [Fact]
    public void The_remains_of_an_ended_partition_are_not_damage()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        var assignment = new ReplicaAssignment(5, AssignmentState.Begun, "orders", "raft", 1, ClusterConfiguration.None);
        member.Store.Assignments.Set(assignment);
        for (int i = 1; i <= 80; i++)
        {
            member.AppendTo(5, i, 1, new Entry(EntryKind.Command, Payload.Of(new byte[3_000])));
            member.Advance(1_000);
        }
        member.Settle();
        long over = member.Store.Assignments.Set(assignment with { State = AssignmentState.Over });
        while (member.Store.Assignments.Saved < over)
            member.Advance(1_000);
        member.Store.Forget(5);
        for (int i = 1; i <= 120; i++)
        {
            member.Append(i, 1, new string('x', 3_000));
            member.Settle();
            if (i % 10 != 0)
                continue;
            member.LogBegin(i - 1, 1, member.Snapshot(i - 1, 1, "s" + i).Identity);
            member.Settle();
            member.KillAndOpen();
            Assert.False(member.Store.Fresh);
            Assert.Empty(member.Store.Damage);
        }
    }

    [Fact]
    public void Truncated_entries_do_not_reappear_when_segments_are_freed()
    {
        for (ulong seed = 1; seed <= 6; seed++)
        {
            var member = new TestMember(StorageLevel.Disk, simulated: true, seed: seed);
            member.Open();
            long next = 1;
            var kept = new Dictionary<long, string>();
            for (int round = 0; round < 14; round++)
            {
                for (int i = 0; i < 14; i++)
                {
                    kept[next] = $"round {round} " + new string('r', 2_500);
                    member.Append(next, 5, kept[next]);
                    next++;
                    member.Advance(1_000);
                }
                long cut = next - 4;
                member.OutboxOf().PersistCut(cut);
                member.Gather();
                next = cut + 1;
                member.Settle();
                if (round % 2 == 1)
                    member.LogBegin(cut - 3, 5, member.Snapshot(cut - 3, 5, "s" + round).Identity);
                member.Settle();
                if (round % 3 == 1)
                    member.Sim!.Crash();
                else
                    member.Kill();
                member.Open();
                Assert.Equal(next - 1, member.Log.Map.Last);
                for (long i = member.Log.Map.First; i < next; i++)
                    Assert.Equal(kept[i], member.Read(i));
            }
        }
    }

    [Fact]
    public void Entries_that_a_switch_truncated_do_not_reappear_after_the_staged_run_is_moved()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        static Entry[] Of(params string[] texts) =>
            [.. texts.Select(t => new Entry(EntryKind.Command, Payload.Of(System.Text.Encoding.UTF8.GetBytes(t))))];
        void Fill(int from, int to)
        {
            for (int i = from; i <= to; i++)
            {
                member.Append(i, 5, new string('v', 3_000));
                member.Advance(1_000);
            }
            member.Settle();
        }
        // 1. The first segment gets entries 1 to 5 and staged entries 4 to 6. 2. The second gets entries 6 to 8, and then the switch that
        // truncates the log from 4 on and adopts the staged entries.
        member.AppendTo(1, 1, 1, Of("1", "2", "3", "4", "5"));
        Persist(
            member,
            1,
            new OutboxAction
            {
                Persist = PersistKind.Stage,
                First = 4,
                Term = 2,
            },
            Of("s4", "s5", "s6")
        );
        Fill(1, 20);
        member.AppendTo(1, 6, 1, Of("6", "7", "8"));
        Persist(member, 1, new OutboxAction { Persist = PersistKind.Switch });
        member.Settle();
        // 3. The first segment is freed, and its live entries are moved. The second is still needed.
        member.LogBegin(17, 5, member.Snapshot(18, 5, "s").Identity);
        Fill(21, 60);
        member.Kill();
        var scan = Scan(member);
        ulong needed = scan.Found.Values.Max(b => b.Header.Needed);
        Assert.True(
            scan.Found.Values.Any(b =>
                b.Header.Number >= needed && b.Header.Ops.Any(o => o.Partition == 1 && o.Kind == OpKind.Append && o.First == 6)
            ),
            "the batch with the truncated entries must still be needed"
        );
        Assert.False(
            scan.Found.Values.Any(b => b.Header.Number >= needed && b.Header.Ops.Any(o => o.Partition == 1 && o.Kind == OpKind.Stage)),
            "the batch with the staged run must not be needed"
        );
        member.Open();
        Assert.Equal(6, member.Store.Journal.Partition(1).Map.Last);
        Assert.Equal(["1", "2", "3", "s4", "s5", "s6"], Enumerable.Range(1, 6).Select(i => member.Read(i, 1)!));
    }

    [Fact]
    public void A_moved_run_survives_a_power_failure_at_any_point_of_the_move()
    {
        int crashes = 0;
        for (int after = 0; after < 60; after++)
        {
            var member = new TestMember(StorageLevel.Disk, simulated: true, seed: (ulong)after + 1);
            member.Open();
            member.AppendTo(1, 1, 1, new Entry(EntryKind.Command, Payload.Of("small"u8.ToArray())));
            member.Vote(7, 2, partition: 1);
            for (int i = 1; i <= 26; i++)
            {
                member.Append(i, 5, new string('v', 3_000));
                member.Advance(1_000);
            }
            member.Settle();
            member.LogBegin(24, 5, member.Snapshot(25, 5, "s").Identity);
            member.Sim!.CrashAfter(after);
            try
            {
                for (int i = 27; i <= 60; i++)
                {
                    member.Append(i, 5, new string('v', 3_000));
                    member.Advance(1_000);
                }
                member.Settle();
            }
            catch (SimCrash)
            {
                crashes++;
            }
            member.Sim.Crash();
            member.Open();
            Assert.Equal("small", member.Read(1, 1));
            Assert.Equal(7ul, member.Store.Journal.Partition(1).Promise.Term);
        }
        Assert.NotEqual(0, crashes);
    }

    [Fact]
    public void A_moved_run_releases_its_old_position_one_batch_later()
    {
        // 1. Only a small partition still needs the oldest segment.
        var member = StartWithSmallPartition(out var texts);
        // 2. Its entries are moved in the last batch, which is torn: its header is intact, but its entries are not.
        var moving = FillUntil(member, static b => b.Header.Ops.Any(o => o.Partition == 1 && o.Kind == OpKind.Moved));
        member.Kill();
        var run = moving.Header.Ops.First(o => o.Partition == 1 && o.HasBytes);
        member.Sim!.FlipBit(moving.Segment.Path, moving.Header.Offset + moving.Header.RegionOffset + run.Offset + 20);
        // 3. Recovery discards that batch, whose header still names the old copies as needed.
        member.Open();
        Assert.Contains(member.EventLog.Lines, l => l.Contains("torn and is discarded", StringComparison.Ordinal));
        Assert.Equal(texts, Enumerable.Range(1, 3).Select(i => member.Read(i, 1)));
    }

    [Fact]
    public void Moved_entries_keep_their_newest_stamp()
    {
        var member = StartWithSmallPartition(out var texts);
        Persist(
            member,
            1,
            new OutboxAction
            {
                Persist = PersistKind.Stamp,
                First = 1,
                Last = 2,
                Term = 9,
            }
        );
        for (int i = 27; i <= 60; i++)
        {
            member.Append(i, 5, new string('v', 3_000));
            member.Advance(1_000);
        }
        member.Settle();
        var moved = Scan(member)
            .Found.Values.SelectMany(b => b.Header.Ops)
            .Where(o => o.Partition == 1 && o.Kind == OpKind.Moved)
            .ToArray();
        Assert.Equal([(1L, 2L, 9ul), (3L, 3L, 1ul)], moved.Select(o => (o.First, o.Last, o.Term)));
        member.KillAndOpen();
        var log = member.Store.Journal.Partition(1);
        Assert.True(log.Map.Matches(1, 9) && log.Map.Matches(2, 9) && log.Map.Matches(3, 1), "the move restored an older term");
        Assert.Equal(texts, Enumerable.Range(1, 3).Select(i => member.Read(i, 1)));
    }

    [Fact]
    public void A_torn_opening_loses_no_promise()
    {
        // 1. The second segment's opening carries a vote of partition 1. Only the entries after that opening are needed.
        var member = FillOneAndAHalfSegments(static member => member.Vote(7, 2, partition: 1));
        // 2. The third segment's opening is the last batch. It is torn, but its header is intact.
        var opening = FillUntil(member, static b => b.Header.Is(BatchFlags.Opening));
        member.Kill();
        var run = opening.Header.Ops.First(o => o.HasBytes);
        member.Sim!.FlipBit(opening.Segment.Path, opening.Header.Offset + opening.Header.RegionOffset + run.Offset + 20);
        // 3. Recovery discards that batch, whose header still names the previous opening as needed.
        member.Open();
        Assert.Contains(member.EventLog.Lines, l => l.Contains("torn and is discarded", StringComparison.Ordinal));
        Assert.Equal(new Promise(7, 2, 14), member.Store.Journal.Partition(1).Promise);
    }

    /// <summary>Fills one and a half segments. After the next header, partition 0 needs nothing in the first segment.</summary>
    private static TestMember FillOneAndAHalfSegments(Action<TestMember> first)
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        first(member);
        for (int i = 1; i <= 26; i++)
        {
            member.Append(i, 5, new string('v', 3_000));
            member.Advance(1_000);
        }
        member.Settle();
        member.LogBegin(24, 5, member.Snapshot(25, 5, "s").Identity);
        member.Settle();
        return member;
    }

    /// <summary>Partition 1 holds three small entries in the first segment.</summary>
    private static TestMember StartWithSmallPartition(out string[] texts)
    {
        string[] small = texts = ["small one", "small two", "small three"];
        return FillOneAndAHalfSegments(member =>
            member.AppendTo(
                1,
                1,
                1,
                [.. small.Select(t => new Entry(EntryKind.Command, Payload.Of(System.Text.Encoding.UTF8.GetBytes(t))))]
            )
        );
    }

    /// <summary>Appends until the newest batch matches the predicate. No later batch has been submitted then.</summary>
    private static FoundBatch FillUntil(TestMember member, Func<FoundBatch, bool> wanted)
    {
        ulong before = Scan(member).Found.Keys.Last();
        for (int i = 27; i <= 80; i++)
        {
            member.Append(i, 5, new string('v', 3_000));
            member.Store.Poll(new Instant(member.Now, 0));
            member.Sim!.RunDue(member.Now += 1_000);
            if (Scan(member).Found.Values.Last() is var top && top.Header.Number > before && wanted(top))
                return top;
        }
        throw new InvalidOperationException("No batch matched the predicate.");
    }

    [Fact]
    public void One_empty_batch_follows_the_last_real_one_after_100_ms()
    {
        var member = StartWithEntries(entries: 3);
        member.Append(4, 3, "last");
        member.Settle();
        Assert.False(Scan(member).Found.Values.Last().Header.Is(BatchFlags.Empty));
        member.Advance(100_000);
        member.Settle();
        Assert.True(Scan(member).Found.Values.Last().Header.Is(BatchFlags.Empty));
        long batches = member.Store.Journal.BatchesWritten;
        member.Advance(10_000_000);
        member.Settle();
        Assert.Equal(batches, member.Store.Journal.BatchesWritten); // only one empty batch is written
    }
}
