using System.Text;
using Quorate.Storage;
using static Quorate.Storage.Tests.Story;

namespace Quorate.Storage.Tests;

/// <summary>Records beside a log (docs/decisions/0051): same batches, same tickets, and nobody puts one back.</summary>
public class Section1Records
{
    [Fact]
    public void They_come_back_by_number_from_the_first_that_was_not_let_go()
    {
        var g = Filled(entries: 3);
        for (int i = 1; i <= 5; i++)
            Write(g, i, $"record {i}");
        g.Settle();
        g.Box().PersistRecordsFrom(3);
        g.Hand();
        g.Settle();
        for (int i = 0; i < 2; i++)
        {
            g.KillAndOpen();
            var r = g.Log.Recover(new ReplicaId(1), 1);
            Assert.Equal((3L, false), (r.FirstRecord, r.RecordsLost));
            Assert.Equal(["record 3", "record 4", "record 5"], r.Records.Select(p => Encoding.UTF8.GetString(p.Span)));
            Assert.Equal((3L, 3ul), (r.Log.Last, r.Promise.Term));
            Assert.Equal([0], g.Store.Journal.PartitionNumbers);
        }
        Write(g, 6, "record 6");
        g.Settle();
        g.KillAndOpen();
        Assert.Equal(4, g.Log.Recover(new ReplicaId(1), 1).Records.Count);
    }

    [Fact]
    public void A_ticket_is_durable_only_when_its_record_is()
    {
        var g = Filled(entries: 3);
        var ticket = Write(g, 1, "a promise");
        Assert.True(g.Log.Durable < ticket);
        g.Sim!.Crash();
        g.Open();
        Assert.Empty(g.Log.Recover(new ReplicaId(1), 1).Records);
        ticket = Write(g, 1, "a promise");
        while (g.Log.Durable < ticket)
            g.Pump(500);
        g.Sim.Crash();
        g.Open();
        Assert.Equal("a promise"u8, Assert.Single(g.Log.Recover(new ReplicaId(1), 1).Records).Span);
    }

    [Fact]
    public void One_that_rots_is_lost_for_good()
    {
        var g = Filled(entries: 3);
        for (int i = 1; i <= 5; i++)
        {
            Write(g, i, $"record {i}");
            g.Settle();
        }
        g.Kill();
        var bad = Scan(g).Found.Values.First(b => b.Header.Ops.Any(o => o.HasBytes && o.Partition != 0 && o.First == 3));
        g.Sim!.FlipBit(bad.Segment.Path, bad.Header.Offset + bad.Header.RegionOffset + 20);
        g.Open();
        Assert.Contains("partition 0's records", Assert.Single(g.Store.Damage).Description, StringComparison.Ordinal);
        for (int i = 4; i <= 60; i++)
        {
            // The log goes on and its segments go round; what was lost stays lost.
            Assert.True(g.Log.Recover(new ReplicaId(1), 1).RecordsLost);
            Assert.Empty(g.Log.Mark);
            g.Append(i, 3, new string('x', 3_000));
            g.Settle();
            if (i % 10 == 0)
                g.LogBegin(i - 1, 3, g.Snapshot(i - 1, 3, "s").Identity);
            g.Settle();
            if (i % 7 == 0)
                g.KillAndOpen();
        }
        Assert.True(g.Store.Journal.Segments.Ring <= 4, $"{g.Store.Journal.Segments.Ring} segments");
    }

    [Fact]
    public void They_move_with_the_ring_and_keep_no_segment()
    {
        var g = Filled(entries: 3);
        for (int i = 1; i <= 8; i++)
            Write(g, i, $"record {i} " + new string('r', 2_000));
        for (int i = 4; i <= 120; i++)
        {
            g.Append(i, 3, new string('x', 3_000));
            g.Settle();
            if (i % 10 == 0)
                g.LogBegin(i - 1, 3, g.Snapshot(i - 1, 3, "s").Identity);
            g.Settle();
        }
        Assert.True(g.Store.Journal.Segments.Ring <= 4, $"{g.Store.Journal.Segments.Ring} segments");
        g.Sim!.Crash();
        g.Open();
        var r = g.Log.Recover(new ReplicaId(1), 1);
        Assert.False(r.RecordsLost);
        Assert.Equal(Enumerable.Range(1, 8).Select(i => $"record {i} "), r.Records.Select(p => Encoding.UTF8.GetString(p.Span[..9])));
    }

    private static Ticket Write(Ground g, long number, string text)
    {
        var ticket = g.Box().PersistRecord(number, Payload.Of(Encoding.UTF8.GetBytes(text)));
        g.Hand();
        return ticket;
    }
}
