using static Quorate.Storage.Tests.JournalSetup;

namespace Quorate.Storage.Tests;

/// <summary>Checks staged entries, switches and stamps across restarts (storage.md §1.4).</summary>
public class StagedEntryTests
{
    private static Entry Of(string text) => new(EntryKind.Command, Payload.Of(System.Text.Encoding.UTF8.GetBytes(text)));

    [Fact]
    public void A_staged_entry_is_read_from_disk_with_its_own_length()
    {
        var member = StartWithEntries(entries: 3);
        string big = new('b', 6_000);
        Persist(
            member,
            0,
            new OutboxAction
            {
                Persist = PersistKind.Stage,
                First = 3,
                Term = 4,
            },
            Of("x"),
            Of(big),
            Of("y")
        );
        member.Settle();
        member.KillAndOpen();
        Assert.True(member.Log.TryReadNow(4, out var e, staged: true));
        Assert.Equal(big.Length, e.Payload.Length);
        Assert.True(member.Log.TryReadNow(5, out e, staged: true));
        Assert.Equal("y"u8, e.Payload);
    }

    [Fact]
    public void A_staged_configuration_takes_effect_on_adoption_and_replaces_the_truncated_one()
    {
        foreach (bool killed in new[] { false, true })
        {
            var member = StartWithEntries(entries: 3);
            var old = new ClusterConfiguration([new(new ReplicaId(1), 5, true, "h:1")]);
            var next = new ClusterConfiguration([new(new ReplicaId(1), 5, true, "h:1"), new(new ReplicaId(2), 6, true, "h:2")]);
            member.AppendTo(0, 4, 3, new Entry(EntryKind.Configuration, Payload.Of(old.Encode())));
            Persist(
                member,
                0,
                new OutboxAction
                {
                    Persist = PersistKind.Stage,
                    First = 4,
                    Term = 4,
                },
                Of("four"),
                new Entry(EntryKind.Configuration, Payload.Of(next.Encode()))
            );
            member.Settle();
            Assert.Equal(4, Assert.Single(member.Log.Configurations).Index);
            if (killed)
                member.KillAndOpen();
            Persist(member, 0, new OutboxAction { Persist = PersistKind.Switch });
            member.Settle();
            for (int i = 0; i < 2; i++)
            {
                var ruling = Assert.Single(member.Log.Configurations);
                Assert.Equal((5L, 2), (ruling.Index, ruling.Configuration.VoterCount));
                member.KillAndOpen();
            }
        }
    }

    [Fact]
    public void An_adoption_and_its_promise_are_atomic()
    {
        int adopted = 0;
        for (ulong seed = 1; seed <= 60; seed++)
        {
            var member = StartWithEntries(entries: 3, seed: seed);
            member.OutboxOf().PersistStage(3, 4, [Of("s3"), Of("s4")]);
            member.Gather();
            member.Settle();
            member.OutboxOf().PersistAdopt(new Promise(4, 0, 0));
            member.Gather();
            member.Advance();
            member.Sim!.Crash(); // the write is in progress, so any part of it may survive
            member.Open();
            bool there = member.Log.Promise.Term == 4;
            Assert.Equal(there, member.Log.Map.Matches(4, 4));
            Assert.StartsWith(there ? "s3" : "entry 3", member.Read(3), StringComparison.Ordinal);
            if (there)
                adopted++;
        }
        Assert.InRange(adopted, 1, 59);
    }

    [Fact]
    public void Staging_an_empty_run_discards_the_entries_staged_before_a_restart()
    {
        var member = StartWithEntries(entries: 3);
        Persist(
            member,
            0,
            new OutboxAction
            {
                Persist = PersistKind.Stage,
                First = 2,
                Term = 4,
            },
            Of("s2"),
            Of("s3")
        );
        member.Settle();
        member.KillAndOpen();
        Assert.True(member.Log.TryReadNow(2, out _, staged: true));
        Persist(member, 0, new OutboxAction { Persist = PersistKind.Stage, First = 1 });
        Persist(
            member,
            0,
            new OutboxAction
            {
                Persist = PersistKind.Stage,
                First = 4,
                Term = 5,
            },
            Of("new 4")
        ); // this index would not continue the earlier staged entries
        member.Settle();
        member.KillAndOpen();
        Assert.False(member.Log.TryReadNow(2, out _, staged: true));
        Persist(member, 0, new OutboxAction { Persist = PersistKind.Switch });
        member.Settle();
        member.KillAndOpen();
        Assert.StartsWith("entry 2", member.Read(2), StringComparison.Ordinal);
        Assert.Equal("new 4", member.Read(4));
    }

    [Fact]
    public void A_damaged_staged_run_is_reported_and_not_continued_by_later_staged_entries()
    {
        var member = StartWithEntries(entries: 3);
        Persist(
            member,
            0,
            new OutboxAction
            {
                Persist = PersistKind.Stage,
                First = 3,
                Term = 4,
            },
            Of("s3"),
            Of("s4")
        );
        member.Settle();
        member.Advance(200_000);
        member.Settle();
        member.Kill();
        var bad = Scan(member).Found.Values.Last(b => b.Header.Ops.Any(o => o.Kind == OpKind.Stage));
        member.Sim!.FlipBit(bad.Segment.Path, bad.Header.Offset + bad.Header.RegionOffset + 20);
        member.Open();
        Assert.Equal(
            (bad.Segment.Path, 3L, 4L),
            (Assert.Single(member.Store.Damage).File, member.Store.Damage[0].First, member.Store.Damage[0].Last)
        );
        Assert.False(member.Log.TryReadNow(3, out _, staged: true));
        Persist(
            member,
            0,
            new OutboxAction
            {
                Persist = PersistKind.Stage,
                First = 4,
                Term = 6,
            },
            Of("new 4")
        );
        member.Settle();
        member.KillAndOpen();
        Assert.False(member.Log.TryReadNow(3, out _, staged: true));
        Assert.True(member.Log.TryReadNow(4, out var e, staged: true));
        Assert.Equal("new 4"u8, e.Payload);
        Persist(member, 0, new OutboxAction { Persist = PersistKind.Switch });
        member.Settle();
        member.KillAndOpen();
        Assert.Equal("new 4", member.Read(4));
        Assert.StartsWith("entry 3", member.Read(3), StringComparison.Ordinal);
        Assert.Empty(member.Log.Mark);
    }

    [Fact]
    public void A_stamp_on_a_lost_entry_survives_the_next_opening()
    {
        var member = StartWithEntries();
        member.Kill();
        var bad = BatchOf(member, 38);
        member.Sim!.FlipBit(bad.Segment.Path, bad.Header.Offset + bad.Header.RegionOffset + 40);
        member.Open();
        Persist(
            member,
            0,
            new OutboxAction
            {
                Persist = PersistKind.Stamp,
                First = 37,
                Last = 40,
                Term = 9,
            }
        );
        member.Settle();
        for (int i = 0; i < 3; i++)
        {
            Assert.Equal(new DamagedEntry(9, 38), Assert.Single(member.Log.Mark));
            Assert.True(member.Log.Map.Matches(37, 9) && member.Log.Map.Matches(38, 9) && member.Log.Map.Matches(40, 9));
            member.KillAndOpen();
        }
    }

    [Fact]
    public void A_tail_that_did_not_match_the_snapshot_stays_discarded_after_a_restart()
    {
        var from = StartWithEntries(seed: 2);
        from.Append(41, 8, "theirs");
        from.Settle();
        from.Snapshot(41, 8, "state");
        var body = from.Store.Snapshots.Newest(0);
        var raw = from.ReadSnapshot(body);
        var member = StartWithEntries();
        member.Append(41, 4, "mine", "and more");
        var receiver = member.Store.Snapshots.BeginReceive(0, body.Snapshot, raw.Length);
        receiver.Append(raw);
        receiver.Finish();
        var got = member.NextEvent();
        member.OutboxOf().PersistSwitch(got.Body, keepTail: true); // requested, but this log has no entry 41 of term 8
        member.Gather();
        Assert.Equal(41, member.Log.Map.Last);
        member.Settle();
        member.KillAndOpen();
        Assert.Equal((41L, 8ul, 41L), (member.Log.Map.BeginIndex, member.Log.Map.BeginTerm, member.Log.Map.Last));
    }
}
