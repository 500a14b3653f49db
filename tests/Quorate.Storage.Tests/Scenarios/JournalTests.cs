using Quorate.Simulation;
using static Quorate.Storage.Tests.JournalSetup;

namespace Quorate.Storage.Tests;

/// <summary>Checks the journal as a ring of segments that all partitions share (storage.md §1).</summary>
public class JournalTests
{
    [Fact]
    public void A_vote_survives_the_freeing_of_its_segment()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        var c = new ClusterConfiguration([new(new ReplicaId(1), 5, true, "h:1")]);
        member.AppendTo(0, 1, 1, new Entry(EntryKind.Configuration, Payload.Of(c.Encode())));
        member.Vote(5, 3);
        member.Settle();
        long stored = 0;
        for (int i = 2; i < 600; i++)
        {
            member.Append(i, 5, new string('v', 3000));
            member.Advance(1_000);
            if (i % 60 != 0)
                continue;
            member.Settle();
            var e = member.Snapshot(i - 5, i - 5 == 1 ? 1u : 5u, "s" + i);
            member.LogBegin(i - 10, 5, e.Identity);
            stored = e.Identity.Index;
            member.Settle();
            if (i % 180 == 0)
                member.KillAndOpen();
        }
        member.Settle();
        Assert.True(member.Store.Journal.Segments.Ring <= 7, $"{member.Store.Journal.Segments.Ring} segments");
        member.Sim!.Crash();
        member.Open();
        Assert.Equal(new Promise(5, 3, 21), member.Log.Promise);
        Assert.Equal(1, Assert.Single(member.Log.Configurations).Index);
        Assert.Equal(stored, member.Log.Recover(new ReplicaId(1), 1).Snapshot.Index);
    }

    [Fact]
    public void Small_partitions_move_to_the_head_and_do_not_pin_the_ring()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        for (int p = 1; p <= 3; p++)
            member.AppendTo(p, 1, 1, new Entry(EntryKind.Command, Payload.Of(System.Text.Encoding.UTF8.GetBytes("small " + p))));
        member.Settle();
        for (int i = 1; i < 500; i++)
        {
            member.Append(i, 5, new string('v', 3000));
            member.Advance(1_000);
            if (i % 40 != 0)
                continue;
            member.Settle();
            member.LogBegin(i - 5, 5, member.Snapshot(i - 5, 5, "s" + i).Identity);
        }
        member.Settle();
        Assert.True(member.Store.Journal.Segments.Ring <= 5, $"{member.Store.Journal.Segments.Ring} segments");
        member.Sim!.Crash();
        member.Open();
        for (int p = 1; p <= 3; p++)
            Assert.Equal("small " + p, member.Read(1, p));
    }

    [Fact]
    public void Staged_runs_are_adopted_by_one_switch_and_survive()
    {
        var member = StartWithEntries(entries: 5);
        var entries = new[]
        {
            new Entry(EntryKind.Command, Payload.Of("s4"u8.ToArray())),
            new Entry(EntryKind.Command, Payload.Of("s5"u8.ToArray())),
            new Entry(EntryKind.Command, Payload.Of("s6"u8.ToArray())),
        };
        member.Log.Gather(
            new OutboxAction
            {
                Kind = OutboxActionKind.Persist,
                Persist = PersistKind.Stage,
                First = 4,
                Term = 8,
                Ticket = new Ticket(20),
            },
            entries
        );
        member.Settle();
        member.KillAndOpen();
        Assert.Equal(5, member.Log.Map.Last);
        Assert.True(member.Log.TryReadNow(6, out _, staged: true));
        member.Log.Gather(
            new OutboxAction
            {
                Kind = OutboxActionKind.Persist,
                Persist = PersistKind.Switch,
                Ticket = new Ticket(1),
            },
            []
        );
        Assert.Equal("s6", member.Read(6));
        member.Settle();
        member.KillAndOpen();
        Assert.Equal(6, member.Log.Map.Last);
        Assert.Equal("s4", member.Read(4));
        Assert.StartsWith("entry 3", member.Read(3), StringComparison.Ordinal);
        Assert.True(member.Log.Map.Matches(4, 8));
        member.Log.Gather(
            new OutboxAction
            {
                Kind = OutboxActionKind.Persist,
                Persist = PersistKind.Stamp,
                First = 2,
                Last = 4,
                Term = 9,
                Ticket = new Ticket(1),
            },
            []
        );
        member.Settle();
        member.KillAndOpen();
        Assert.True(
            member.Log.Map.Matches(2, 9) && member.Log.Map.Matches(4, 9) && member.Log.Map.Matches(5, 8) && member.Log.Map.Matches(1, 3)
        );
        Assert.Equal("s4", member.Read(4));
    }

    [Fact]
    public void A_clean_stop_writes_an_empty_batch_after_the_last_real_one()
    {
        var member = StartWithEntries(entries: 3);
        member.Append(4, 3, "last");
        member.Store.BeginClose();
        for (int i = 0; i < 20 && !member.Store.IsClosed; i++)
            member.Advance(500);
        Assert.True(member.Store.IsClosed);
        member.Kill();
        Assert.True(Scan(member).Found.Values.Last().Header.Is(BatchFlags.Empty));
    }

    [Fact]
    public void Many_partitions_share_one_sync()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true, segmentBytes: 1024 * 1024);
        member.Open();
        member.Settle();
        long before = member.Store.Journal.BatchesWritten;
        for (int p = 0; p < 50; p++)
            member.AppendTo(p, 1, 1, new Entry(EntryKind.Command, Payload.Of(new byte[50])));
        member.Settle();
        Assert.Equal(before + 1, member.Store.Journal.BatchesWritten);
        member.KillAndOpen();
        for (int p = 0; p < 50; p++)
            Assert.Equal(1, member.Store.Journal.Partition(p).Map.Last);
    }
}
