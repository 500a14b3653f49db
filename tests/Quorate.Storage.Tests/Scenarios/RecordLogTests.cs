using System.Text;
using static Quorate.Storage.Tests.JournalSetup;

namespace Quorate.Storage.Tests;

/// <summary>
/// Local records share the batches and tickets of their log, but no peer can repair them (docs/internals/decisions/0051).
/// </summary>
public class RecordLogTests
{
    [Fact]
    public void Records_are_recovered_in_order_from_the_first_that_was_not_released()
    {
        var member = StartWithEntries(entries: 3);
        for (int i = 1; i <= 5; i++)
            Write(member, i, $"record {i}");
        member.Settle();
        member.OutboxOf().PersistRecordsFrom(3);
        member.Gather();
        member.Settle();
        for (int i = 0; i < 2; i++)
        {
            member.KillAndOpen();
            var r = member.Log.Recover(new ReplicaId(1), 1);
            Assert.Equal((3L, false), (r.FirstRecord, r.RecordsLost));
            Assert.Equal(["record 3", "record 4", "record 5"], r.Records.Select(p => Encoding.UTF8.GetString(p.Span)));
            Assert.Equal((3L, 3ul), (r.Log.Last, r.Promise.Term));
            Assert.Equal([0], member.Store.Journal.PartitionNumbers);
        }
        Write(member, 6, "record 6");
        member.Settle();
        member.KillAndOpen();
        Assert.Equal(4, member.Log.Recover(new ReplicaId(1), 1).Records.Count);
    }

    [Fact]
    public void A_ticket_is_durable_only_when_its_record_is()
    {
        var member = StartWithEntries(entries: 3);
        var ticket = Write(member, 1, "a promise");
        Assert.True(member.Log.Durable < ticket);
        member.Sim!.Crash();
        member.Open();
        Assert.Empty(member.Log.Recover(new ReplicaId(1), 1).Records);
        ticket = Write(member, 1, "a promise");
        while (member.Log.Durable < ticket)
            member.Advance(500);
        member.Sim.Crash();
        member.Open();
        Assert.Equal("a promise"u8, Assert.Single(member.Log.Recover(new ReplicaId(1), 1).Records).Span);
    }

    [Fact]
    public void A_damaged_record_stays_lost()
    {
        var member = StartWithEntries(entries: 3);
        for (int i = 1; i <= 5; i++)
        {
            Write(member, i, $"record {i}");
            member.Settle();
        }
        member.Kill();
        var bad = Scan(member).Found.Values.First(b => b.Header.Ops.Any(o => o.HasBytes && o.Partition != 0 && o.First == 3));
        member.Sim!.FlipBit(bad.Segment.Path, bad.Header.Offset + bad.Header.RegionOffset + 20);
        member.Open();
        Assert.Contains("partition 0's records", Assert.Single(member.Store.Damage).Description, StringComparison.Ordinal);
        for (int i = 4; i <= 60; i++)
        {
            // The loss must still be reported after the segments have been reused.
            Assert.True(member.Log.Recover(new ReplicaId(1), 1).RecordsLost);
            Assert.Empty(member.Log.Mark);
            member.Append(i, 3, new string('x', 3_000));
            member.Settle();
            if (i % 10 == 0)
                member.LogBegin(i - 1, 3, member.Snapshot(i - 1, 3, "s").Identity);
            member.Settle();
            if (i % 7 == 0)
                member.KillAndOpen();
        }
        Assert.True(member.Store.Journal.Segments.Ring <= 4, $"{member.Store.Journal.Segments.Ring} segments");
    }

    [Fact]
    public void Records_are_moved_and_pin_no_segment()
    {
        var member = StartWithEntries(entries: 3);
        for (int i = 1; i <= 8; i++)
            Write(member, i, $"record {i} " + new string('r', 2_000));
        for (int i = 4; i <= 120; i++)
        {
            member.Append(i, 3, new string('x', 3_000));
            member.Settle();
            if (i % 10 == 0)
                member.LogBegin(i - 1, 3, member.Snapshot(i - 1, 3, "s").Identity);
            member.Settle();
        }
        Assert.True(member.Store.Journal.Segments.Ring <= 4, $"{member.Store.Journal.Segments.Ring} segments");
        member.Sim!.Crash();
        member.Open();
        var r = member.Log.Recover(new ReplicaId(1), 1);
        Assert.False(r.RecordsLost);
        Assert.Equal(Enumerable.Range(1, 8).Select(i => $"record {i} "), r.Records.Select(p => Encoding.UTF8.GetString(p.Span[..9])));
    }

    private static Ticket Write(TestMember member, long number, string text)
    {
        var ticket = member.OutboxOf().PersistRecord(number, Payload.Of(Encoding.UTF8.GetBytes(text)));
        member.Gather();
        return ticket;
    }
}
