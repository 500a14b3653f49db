using Quorate.Simulation;
using static Quorate.Storage.Tests.JournalSetup;

namespace Quorate.Storage.Tests;

/// <summary>Checks when a snapshot counts as stored, and what an interrupted install may leave (storage.md §4.3, §4.4).</summary>
public class SnapshotPublishingTests
{
    [Fact]
    public void A_snapshot_corrupted_between_its_sync_and_its_verification_is_not_stored()
    {
        var member = StartWithEntries();
        Assert.Equal(SnapshotEventKind.Stored, member.Snapshot(10, 3, "good").Kind);
        bool isCorrupted = false;
        member.Sim!.Trace = op =>
        {
            if (isCorrupted || !op.StartsWith("Name", StringComparison.Ordinal) || !op.EndsWith(".snapshot.part", StringComparison.Ordinal))
                return;
            string path = op[5..];
            if (!member.Sim.Exists(path) || member.Sim.Peek(path).AsSpan(0, 8).IndexOfAnyExcept((byte)0) < 0)
                return; // wait for the rename, which follows the sync
            isCorrupted = true;
            member.Sim.FlipBit(path, 100);
        };
        Assert.Equal(SnapshotEventKind.Failed, member.Snapshot(30, 3, "broken").Kind);
        member.Sim.Trace = null;
        Assert.True(isCorrupted);
        Assert.Equal(10, member.Store.Snapshots.Newest(0).Snapshot.Index);
        member.KillAndOpen();
        Assert.Equal(10, member.Log.Recover(new ReplicaId(1), 1).Snapshot.Index);
        Assert.Equal(40, member.Log.Map.Last);
    }

    [Fact]
    public void A_snapshot_whose_file_cannot_be_opened_fails_and_the_member_continues()
    {
        var member = StartWithEntries();
        member.Sim!.FailOnce(SimDiskOp.Name, 0, DiskFailure.Broken, ".snapshot.part");
        var e = member.Snapshot(30, 3, new string('s', 3_000_000)); // several writes are queued after the open
        Assert.Equal(SnapshotEventKind.Failed, e.Kind);
        member.Append(41, 3, "on");
        member.Settle();
        Assert.Null(member.Store.Failed);
        Assert.Equal(SnapshotEventKind.Stored, member.Snapshot(30, 3, "again").Kind);
        member.KillAndOpen();
        Assert.Equal("on", member.Read(41));
    }

    /// <summary>An old and a new leader send the same snapshot. The slower copy is damaged, and ends after the other has been stored.</summary>
    [Fact]
    public void A_second_transfer_of_a_snapshot_does_not_change_the_stored_copy()
    {
        var from = StartWithEntries(seed: 2);
        from.Snapshot(30, 3, "theirs");
        var body = from.Store.Snapshots.Newest(0);
        byte[] raw = from.ReadSnapshot(body),
            damaged = [.. raw];
        damaged[100] ^= 1;
        var member = StartWithEntries(entries: 5);
        var slow = member.Store.Snapshots.BeginReceive(0, body.Snapshot, raw.Length);
        var fast = member.Store.Snapshots.BeginReceive(0, body.Snapshot, raw.Length);
        fast.Append(raw);
        fast.Finish();
        var stored = member.NextEvent();
        member.OutboxOf().PersistSwitch(stored.Body, keepTail: false);
        member.Gather();

        slow.Append(damaged);
        slow.Finish();

        Assert.Equal(stored, member.NextEvent());
        member.Settle();
        Assert.DoesNotContain(member.Sim!.Paths, static path => path.EndsWith(".snapshot.part", StringComparison.Ordinal));
        member.KillAndOpen();
        Assert.Empty(member.Store.Damage);
        Assert.Equal(raw, member.ReadSnapshot(member.Store.Snapshots.Newest(0)));
    }

    [Fact]
    public void An_interrupted_install_leaves_the_old_state_or_the_new_one()
    {
        var from = StartWithEntries(seed: 2, entries: 60);
        from.Snapshot(55, 3, "theirs");
        var body = from.Store.Snapshots.Newest(0);
        var raw = from.ReadSnapshot(body);
        int old = 0,
            installed = 0;
        for (int after = 0; after < 40; after++)
        {
            var member = StartWithEntries(seed: (ulong)after + 10);
            member.LogBegin(20, 3, member.Snapshot(20, 3, "mine").Identity);
            member.Settle();
            member.Sim!.CrashAfter(after);
            var switchTicket = Ticket.None;
            try
            {
                var receiver = member.Store.Snapshots.BeginReceive(0, body.Snapshot, raw.Length);
                receiver.Append(raw);
                receiver.Finish();
                var got = member.NextEvent();
                switchTicket = member.OutboxOf().PersistSwitch(got.Body, keepTail: false);
                member.Gather();
                member.Settle();
            }
            catch (SimCrash)
            {
                Assert.True(after < 39, "the install needs more operations than the test covers");
            }
            bool durable = switchTicket > Ticket.None && member.Log.Durable >= switchTicket;
            if (after % 2 == 0)
                member.Sim.Crash();
            else
                member.Sim.Kill();
            member.Open();
            var r = member.Log.Recover(new ReplicaId(1), 1);
            Assert.Empty(r.Mark);
            if (r.Log.BeginIndex == 55)
            {
                installed++;
                Assert.Equal((55L, 55L), (r.Log.Last, r.Snapshot.Index));
                continue;
            }
            old++;
            Assert.False(durable, "a durable switch was lost");
            Assert.Equal((20L, 40L, 20L), (r.Log.BeginIndex, r.Log.Last, r.Snapshot.Index));
            Assert.DoesNotContain(member.Sim.Paths, p => p.Contains(".installed", StringComparison.Ordinal));
        }
        Assert.True(old > 3 && installed > 3, $"{old} old, {installed} installed");
    }
}
