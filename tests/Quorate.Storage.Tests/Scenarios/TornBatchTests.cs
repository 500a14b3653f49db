using Quorate.Simulation;
using static Quorate.Storage.Tests.JournalSetup;

namespace Quorate.Storage.Tests;

/// <summary>Checks which batches recovery discards as torn, and which it reports as damaged (storage.md §2.1 to §2.4).</summary>
public class TornBatchTests
{
    /// <summary>Writes 41 intact entries, and entry 42 in a torn last batch.</summary>
    private static TestMember StartWithTornBatch(out FoundBatch top, out FoundBatch below)
    {
        var member = StartWithEntries();
        member.Append(41, 3, "forty-one " + new string('w', 2_000));
        member.Settle();
        member.Append(42, 3, "forty-two " + new string('w', 2_000));
        member.Settle();
        member.Kill();
        var scan = Scan(member);
        top = scan.Found.Values.Last();
        below = scan.Found[top.Header.Number - 1];
        member.Sim!.FlipBit(top.Segment.Path, top.Header.Offset + top.Header.RegionOffset + 900);
        return member;
    }

    private static void LoseHeaders(TestMember member, FoundBatch b)
    {
        member.Sim!.FlipBit(b.Segment.Path, b.Header.Offset + 60);
        member.Sim.FlipBit(b.Segment.Path, b.Header.Offset + b.Header.BackOffset + 60);
    }

    [Fact]
    public void A_torn_batch_does_not_hide_damage_in_the_batch_before_it()
    {
        var member = StartWithTornBatch(out _, out var below);
        LoseHeaders(member, below);
        Assert.Contains(
            $"batch {below.Header.Number} ",
            Assert.Throws<StorageRefusal>(() => member.Open()).Message,
            StringComparison.Ordinal
        );

        member = StartWithTornBatch(out var top, out below);
        member.KillAndOpen(); // the opening skips the torn batch, and names the one before it
        Assert.Equal(41, member.Log.Map.Last);
        var opening = Scan(member).Found.Values.Last().Header;
        Assert.Equal(
            (top.Header.Number + 1, below.Header.Number, below.Header.Checksum),
            (opening.Number, opening.Previous, opening.PreviousChecksum)
        );
        member.Kill();
        LoseHeaders(member, below);
        Assert.Contains(
            $"batch {below.Header.Number} ",
            Assert.Throws<StorageRefusal>(() => member.Open()).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_discarded_batch_is_kept_as_evidence_and_ignored_even_if_it_becomes_readable()
    {
        var member = StartWithTornBatch(out var top, out _);
        member.KillAndOpen();
        member.Append(42, 4, "another");
        member.Settle();
        member.Kill();
        member.Sim!.FlipBit(top.Segment.Path, top.Header.Offset + top.Header.RegionOffset + 900); // restores the torn batch
        Assert.True(Scan(member).Found.ContainsKey(top.Header.Number), "the discarded batch was overwritten");
        member.Open();
        Assert.Equal("another", member.Read(42));
        Assert.Empty(member.Log.Mark);
    }

    [Fact]
    public void A_header_is_invalid_unless_its_successor_records_its_checksum()
    {
        var member = StartWithTornBatch(out _, out var below);
        // The disk returns a valid header with the number of the batch before the torn one, but with other content.
        var bytes = member.Sim!.Peek(below.Segment.Path).AsSpan((int)below.Header.Offset, below.Header.HeaderLength).ToArray();
        var w = new ByteWriter(512);
        var other = new BatchHeader
        {
            Number = below.Header.Number,
            Segment = below.Segment.Number,
            Offset = below.Header.Offset,
            Length = below.Header.Length,
            RegionOffset = below.Header.RegionOffset,
            Previous = below.Header.Previous,
            PreviousChecksum = below.Header.PreviousChecksum,
            Needed = below.Header.Needed,
        };
        other.WriteFixed(w, bytes.AsSpan(0, BatchHeader.KeyBytes));
        other.Seal(w, 0);
        using (var file = member.Sim.Open(below.Segment.Path, create: false))
        {
            file.Write(below.Header.Offset, w.Written);
            file.Write(below.Header.Offset + below.Header.BackOffset, w.Written);
            file.Sync();
        }
        var refusal = Assert.Throws<StorageRefusal>(() => member.Open());
        Assert.Contains($"batch {below.Header.Number} ", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Crashes_during_writes_do_not_use_up_the_spare_segments_of_a_full_disk()
    {
        var member = StartWithEntries(entries: 3);
        member.Sim!.Capacity = member.Sim.UsedBytes;
        for (int k = 0; k < 8; k++)
        {
            long next = member.Log.Map.Last + 1;
            member.Append(next, 3, new string((char)('a' + k), 2_000));
            member.Store.Poll(new Instant(member.Now += 10, 0)); // submitted, but not yet written
            member.Sim.Crash();
            member.Open();
            Assert.Empty(member.Log.Mark);
            Assert.InRange(member.Log.Map.Last, next - 1, next);
        }
        Assert.True(member.Store.Journal.Segments.Ring + member.Store.Journal.Segments.Spare <= 3);
        member.Vote(9, 2);
        member.Settle();
        member.KillAndOpen();
        Assert.Equal(9ul, member.Log.Promise.Term);
    }

    [Fact]
    public void A_corrupted_last_batch_counts_as_damage_only_if_the_empty_batch_follows_it()
    {
        var member = StartWithEntries();
        member.Kill();
        var last = BatchOf(member, 40);
        member.Sim!.FlipBit(last.Segment.Path, last.Header.Offset + last.Header.RegionOffset + 40);
        member.Open();
        Assert.Equal(40, member.Log.Map.Last);
        Assert.Equal(new DamagedEntry(3, 40), Assert.Single(member.Log.Mark));

        member = StartWithEntries();
        member.Append(41, 3, "within the tenth of a second");
        member.Settle();
        member.Kill();
        last = BatchOf(member, 41);
        member.Sim!.FlipBit(last.Segment.Path, last.Header.Offset + last.Header.RegionOffset + 20);
        member.Open();
        Assert.Equal(40, member.Log.Map.Last); // the damage looks like a torn write (docs/reference/faults.md)
        Assert.Empty(member.Log.Mark);
        Assert.Contains(member.EventLog.Lines, l => l.Contains("torn and is discarded", StringComparison.Ordinal));
    }

    [Fact]
    public void An_unreadable_block_does_not_affect_earlier_runs_of_its_batch()
    {
        var member = StartWithEntries(entries: 3);
        member.Append(4, 3, [.. Enumerable.Range(0, 12).Select(i => $"part {i} " + new string('p', 1_500))]);
        member.Append(16, 4, [.. Enumerable.Range(0, 4).Select(i => $"more {i} " + new string('m', 1_500))]);
        member.Settle();
        member.Advance(200_000);
        member.Settle();
        member.Kill();
        var batch = BatchOf(member, 4);
        Assert.Equal(batch.Header.Number, BatchOf(member, 19).Header.Number);
        member.Sim!.MakeUnreadable(batch.Segment.Path, batch.Header.Offset + batch.Header.RegionOffset + batch.Header.RegionLength - 3_000);
        member.Open();
        Assert.All(member.Log.Mark, m => Assert.InRange(m.Index, 16, 19));
        for (int i = 4; i < 16; i++)
            Assert.StartsWith($"part {i - 4} ", member.Read(i), StringComparison.Ordinal);
    }

    [Fact]
    public void A_failed_sync_stops_the_member_and_acknowledges_nothing()
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            var member = StartWithEntries(seed, entries: 3);
            var durable = member.Log.Durable;
            member.Sim!.FailOnce(SimDiskOp.Sync, 0, DiskFailure.Broken, ".segment");
            member.Append(4, 3, new string('q', 3_000));
            for (int i = 0; i < 10; i++)
                member.Advance(1_000);
            Assert.NotNull(member.Store.Failed);
            Assert.Equal(durable, member.Log.Durable);
            member.Sim.Crash();
            member.Open();
            Assert.InRange(member.Log.Map.Last, 3, 4);
            Assert.Empty(member.Log.Mark);
        }
    }
}
