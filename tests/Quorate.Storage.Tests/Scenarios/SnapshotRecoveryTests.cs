using Quorate.Simulation;
using static Quorate.Storage.Tests.JournalSetup;

namespace Quorate.Storage.Tests;

/// <summary>Checks which snapshot recovery uses, and how it handles damaged ones (storage.md §4).</summary>
public class SnapshotRecoveryTests
{
    [Theory]
    [InlineData(0)] // the magic
    [InlineData(9)] // the format number, which must not be mistaken for that of a newer release
    [InlineData(10)]
    [InlineData(14)] // the checksum
    [InlineData(23)] // the length
    [InlineData(40)] // the digest
    [InlineData(80)]
    public void A_damaged_snapshot_marks_the_start_of_the_log_until_a_leaders_snapshot_is_installed(int at)
    {
        var member = StartWithEntries();
        var e = member.Snapshot(30, 3, "the state");
        member.LogBegin(25, 3, e.Identity);
        member.Settle();
        member.Advance(200_000);
        member.Settle();
        var body = member.Store.Snapshots.Newest(0);
        var raw = member.ReadSnapshot(body);
        member.Kill();
        string path = member.Sim!.Paths.Single(p => p.EndsWith(".snapshot", StringComparison.Ordinal));
        member.Sim.FlipBit(path, at);
        member.Open();
        var r = member.Log.Recover(new ReplicaId(1), 1);
        Assert.Equal(new DamagedEntry(3, 25), r.Mark[0]);
        Assert.True(r.Snapshot.IsNone);
        Assert.Equal(path, member.Store.Damage[0].File);
        Assert.Contains(path, member.Store.SoleVoterRefusal(0)!.Message, StringComparison.Ordinal);
        var receiver = member.Store.Snapshots.BeginReceive(0, body.Snapshot, raw.Length);
        receiver.Append(raw);
        receiver.Finish();
        var got = member.NextEvent();
        Assert.Equal(SnapshotEventKind.Received, got.Kind);
        member.OutboxOf().PersistSwitch(got.Body, keepTail: true);
        member.Gather();
        Assert.Empty(member.Log.Mark);
        member.Settle();
        member.KillAndOpen();
        Assert.Empty(member.Log.Mark);
        Assert.Equal(30, member.Log.Recover(new ReplicaId(1), 1).Snapshot.Index);
        Assert.Equal(40, member.Log.Map.Last);
    }

    /// <summary>
    /// The format number of a damaged block cannot be trusted. Otherwise the member would refuse to start (storage.md §7).
    /// </summary>
    [Fact]
    public void A_flipped_bit_in_the_format_number_is_damage_and_not_a_newer_format()
    {
        for (int bit = 0; bit < 16; bit++)
        {
            var member = StartWithEntries();
            var e = member.Snapshot(30, 3, "the state");
            member.LogBegin(25, 3, e.Identity);
            member.Settle();
            member.Kill();
            string path = member.Sim!.Paths.Single(p => p.EndsWith(".snapshot", StringComparison.Ordinal));
            member.Sim.FlipBit(path, 8 + bit / 8, bit % 8);
            member.Open();
            Assert.True(member.Log.Recover(new ReplicaId(1), 1).Snapshot.IsNone);
            Assert.Contains(member.Store.Damage, d => d.File == path);
        }
    }

    [Fact]
    public void An_installed_snapshot_without_a_durable_switch_is_removed()
    {
        var from = StartWithEntries(seed: 2);
        from.Snapshot(30, 3, "theirs");
        var body = from.Store.Snapshots.Newest(0);
        var raw = from.ReadSnapshot(body);
        var member = StartWithEntries(entries: 5);
        var receiver = member.Store.Snapshots.BeginReceive(0, body.Snapshot, raw.Length);
        receiver.Append(raw);
        receiver.Finish();
        Assert.Equal(SnapshotEventKind.Received, member.NextEvent().Kind);
        member.KillAndOpen();
        Assert.Equal(5, member.Log.Map.Last);
        Assert.True(member.Log.Recover(new ReplicaId(1), 1).Snapshot.IsNone);
        Assert.DoesNotContain(member.Sim!.Paths, p => p.EndsWith(".snapshot", StringComparison.Ordinal));
    }

    /// <summary>
    /// A leader's snapshot arrives completely, and after a reconnect arrives again under the same name. The log switches to one copy, and
    /// the other is deleted.
    /// </summary>
    [Fact]
    public void A_snapshot_that_was_received_twice_survives_a_restart()
    {
        var from = StartWithEntries(seed: 2);
        from.Snapshot(30, 3, "theirs");
        var body = from.Store.Snapshots.Newest(0);
        var raw = from.ReadSnapshot(body);
        var member = StartWithEntries(entries: 5);
        var receivers = new[]
        {
            member.Store.Snapshots.BeginReceive(0, body.Snapshot, raw.Length),
            member.Store.Snapshots.BeginReceive(0, body.Snapshot, raw.Length),
        };
        foreach (var receiver in receivers)
        {
            receiver.Append(raw);
            receiver.Finish();
        }
        var got = member.NextEvent();
        Assert.Equal(SnapshotEventKind.Received, got.Kind);
        member.Settle();
        member.OutboxOf().PersistSwitch(got.Body, keepTail: false);
        member.Gather();
        member.Settle();
        member.KillAndOpen();
        Assert.Empty(member.Store.Damage);
        Assert.Equal(30, member.Log.Recover(new ReplicaId(1), 1).Snapshot.Index);
    }

    [Fact]
    public void A_snapshot_whose_sync_fails_is_not_stored()
    {
        var member = StartWithEntries();
        member.Snapshot(10, 3, "good");
        var writer = member.Store.Snapshots.BeginWrite(0, new SnapshotIdentity(30, 3, 0));
        writer.Append(new byte[10_000]);
        writer.Finish(1);
        member.Sim!.FailOnce(SimDiskOp.Sync, 0, DiskFailure.Broken, ".part");
        var e = member.NextEvent();
        Assert.Equal(SnapshotEventKind.Failed, e.Kind);
        Assert.Equal(10, member.Store.Snapshots.Newest(0).Snapshot.Index);
        Assert.Null(member.Store.Failed);
        member.KillAndOpen();
        Assert.Equal(10, member.Log.Recover(new ReplicaId(1), 1).Snapshot.Index);
    }

    [Fact]
    public void An_invalid_or_incomplete_received_snapshot_fails()
    {
        var member = StartWithEntries();
        var receiver = member.Store.Snapshots.BeginReceive(0, new SnapshotIdentity(99, 3, 1), 20_000);
        receiver.Append(new byte[20_000]);
        receiver.Finish();
        Assert.Equal(SnapshotEventKind.ReceiveFailed, member.NextEvent().Kind);
        receiver = member.Store.Snapshots.BeginReceive(0, new SnapshotIdentity(99, 3, 1), 20_000);
        receiver.Append(new byte[10_000]);
        receiver.Finish();
        Assert.Equal(SnapshotEventKind.ReceiveFailed, member.NextEvent().Kind);
    }

    [Fact]
    public void A_snapshot_ahead_of_the_log_replaces_it()
    {
        var member = StartWithEntries(entries: 10);
        var writer = member.Store.Snapshots.BeginWrite(0, new SnapshotIdentity(25, 3, 5)); // it covers entries that the local log lacks
        writer.Append("ahead"u8);
        writer.Finish(1);
        Assert.Equal(SnapshotEventKind.Stored, member.NextEvent().Kind);
        member.KillAndOpen();
        Assert.Equal((25L, 3ul, 25L), (member.Log.Map.BeginIndex, member.Log.Map.BeginTerm, member.Log.Map.Last));
        member.Append(26, 4, "on");
        member.Settle();
        member.KillAndOpen();
        Assert.Equal("on", member.Read(26));
    }
}
