using System.Text;
using Quorate.Client.Core;
using Quorate.Primitives;
using Quorate.Runtime.Certified;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Checks the rules of watches.md for interests, the history and cursors.</summary>
public class WatchHistoryTests
{
    private long _number;

    [Fact]
    public void A_follow_is_confirmed_only_when_other_replicas_keep_its_changes()
    {
        var cluster = new TypedCluster(3);
        long confirmed = FollowAndLeave(cluster, cluster.Follower);
        long changed = Write(cluster.Connect(cluster.Leader), "a", "1");

        var resumed = cluster.Connect(cluster.Leader);
        resumed.Follow(1, version: confirmed);
        Assert.Equal((confirmed, true), resumed.AwaitFollowing(1));
        Assert.Equal($"{changed} a=1.", resumed.AwaitEvent(1));
    }

    [Fact]
    public void Only_watched_data_is_recorded_and_a_busy_map_does_not_end_the_history_of_a_quiet_one()
    {
        var cluster = new TypedCluster();
        var writer = cluster.Connect();
        long quiet = FollowAndLeave(cluster, cluster[1]);
        long busy = FollowAndLeave(cluster, cluster[1], "busy");
        writer.Changed(++_number, "unwatched", ("a", "1"));
        Assert.Equal(0, cluster[1].History.Recent.Bytes);

        for (int i = 0; i < 50; i++)
            writer.Changed(++_number, "busy", ("a", new string('x', 2_000)));
        Assert.True(Resumes(cluster, cluster[1], quiet));
        Assert.False(Resumes(cluster, cluster[1], busy, "busy"));
    }

    /// <summary>One sweep takes ten seconds instead of a minute.</summary>
    [Fact, Trait("Tier", "Slow")]
    public void An_interest_lasts_as_long_as_its_follow_and_for_sixty_sweeps_after_it()
    {
        const long SweepMillis = 10_000;
        var cluster = new TypedCluster(interestMillis: 70 * SweepMillis);
        var client = new CuttingClient(cluster, 1);
        var watch = Begin(cluster, client);
        var writer = cluster.Connect();
        long changed = Write(writer, "a", "1");
        for (int sweep = 0; sweep < 150; sweep++)
        {
            Pass(cluster, SweepMillis);
            Assert.Equal(1, cluster[1].History.Interests);
        }
        Assert.True(Resumes(cluster, cluster[1], changed - 1));
        client.Core.Follows.Pause(watch);

        Pass(cluster, 60 * SweepMillis);
        Assert.Equal(1, cluster[1].History.Interests);
        Pass(cluster, 11 * SweepMillis);
        Assert.True(cluster[1].History.IsEmpty);
        Assert.Equal(0, cluster[1].History.Recent.Bytes);
        Assert.Equal(0, cluster[1].ZooKeeper.Shares.Memory.WatchInterests);
    }

    [Fact]
    public void Interests_are_limited_by_the_budget_and_a_follow_works_without_one()
    {
        const int Limit = 256;
        var cluster = new TypedCluster(limits: new ServingLimits { Memory = new MemoryLimits(Limit * 16 * 256, MemoryLimits.Max) });
        var client = cluster.Connect();
        for (int id = 1; id <= Limit + 1; id++)
            client.Follow(id, name: $"M{id}");
        for (int id = 1; id <= Limit + 1; id++)
            client.AwaitFollowing(id);
        Assert.Equal(Limit, cluster[1].History.Interests);

        long changed = cluster.Connect().Changed(1, $"M{Limit + 1}", ("a", "1"));
        Assert.Equal($"{changed} a=1.", client.AwaitEvent(Limit + 1));
    }

    [Fact, Trait("Tier", "Slow")]
    public void Open_follows_displace_finished_ones_but_not_those_at_other_members()
    {
        const int Limit = 128;
        var cluster = new TypedCluster(3, new ServingLimits { Memory = new MemoryLimits(Limit * 32 * 256, MemoryLimits.Max) });
        var (open, brief) = (cluster.Connect(cluster.Follower, 40_000), cluster.Connect(cluster.Leader));
        open.Follow(1, name: "oldest");
        open.AwaitFollowing(1);
        for (int id = 1; id <= Limit + 30; id++)
            brief.Follow(id, name: $"M{id}");
        brief.AwaitFollowing(Limit + 30);
        brief.Bye();
        open.Follow(2, name: "newest");
        open.AwaitFollowing(2);
        Assert.Contains(cluster.Leader.Member.Memory.Warnings(), static text => text.Contains("were watched", StringComparison.Ordinal));
        Assert.Single(cluster.Leader.Lines, static line => line.Contains("were watched", StringComparison.Ordinal));

        cluster.Network.Run(17_000);
        var history = cluster.Leader.History;
        Assert.InRange(history.Interests, Limit / 2, Limit);
        Assert.NotNull(history.Find(PrimitiveHistory.IdOf(PrimitiveKind.Map, "oldest"u8)));
        Assert.NotNull(history.Find(PrimitiveHistory.IdOf(PrimitiveKind.Map, "newest"u8)));
        Assert.Empty(cluster.Leader.Member.Memory.Warnings());
    }

    [Fact]
    public void A_purge_ends_the_kept_changes_at_every_member_and_in_snapshots()
    {
        var cluster = new TypedCluster(3, gate: new AccessGate());
        var writer = cluster.Connect(cluster.Leader);
        long before = FollowAndLeave(cluster, cluster.Leader);
        Run((byte)DataOperation.Change, static w => new DataChange
            {
                Action = DataAction.Set,
                Key = "a"u8,
                Value = "secret"u8,
            }.WriteAsList(w));
        long removed = Run((byte)DataOperation.Change, static w =>
            new DataChange { Action = DataAction.Remove, Key = "a"u8 }.WriteAsList(w)
        );
        Run((byte)HistoryOperation.PurgeHistory, static w =>
        {
            w.Byte((byte)PurgeScope.Key);
            w.Sized("a"u8);
            w.Sized([]);
        });
        foreach (var member in cluster.Members)
        {
            var reader = cluster.Connect(member);
            reader.Follow(1, version: before);
            Assert.False(reader.AwaitFollowing(1).Resumes);
            reader.Follow(2, version: removed);
            Assert.True(reader.AwaitFollowing(2).Resumes);
            Assert.Equal(0, CopyOf(member.Machine).Store.History.Recent.UsedBytes);
        }

        long Run(byte operation, Action<ByteWriter> arguments)
        {
            writer.Command(++_number, 0, PrimitiveKind.Map, "M", operation, w =>
            {
                default(FenceMark).Write(w);
                arguments(w);
            });
            Assert.Equal(AnswerCode.Done, writer.AwaitAnswer(_number));
            return cluster.Leader.Member.Sessions.LastZxid;
        }
    }

    [Fact]
    public void Histories_without_an_interest_are_limited()
    {
        var history = new ChangeHistory(RowStoreLimits.Default);
        for (ulong id = 0; id <= ChangeHistory.MaxWithoutInterest; id++)
            history.RemoveFollow(history.AddFollow(id, 1));
        Assert.Equal(ChangeHistory.MaxWithoutInterest, history.Primitives.Count);
        for (int sweep = 0; sweep < ChangeHistory.MaxIdleSweeps; sweep++)
            history.Sweep();
        Assert.False(history.IsEmpty);
        history.Sweep();
        Assert.True(history.IsEmpty);
    }

    [Fact]
    public void A_follow_works_while_memory_is_full()
    {
        var cluster = new TypedCluster(limits: new ServingLimits { Memory = new MemoryLimits(MemoryLimits.MinData, MemoryLimits.Max) });
        var (writer, follower) = (cluster.Connect(), cluster.Connect());
        while (cluster[1].Member.Sessions.HasMemory)
        {
            Write(writer, $"k{_number}", new string('x', 50_000));
            cluster.Network.Run(5);
        }
        follower.Follow(1);
        follower.AwaitFollowing(1);
        Assert.Equal(0, cluster[1].History.Interests);
        Assert.Equal($"{Write(writer, "k0", null)} k0.", follower.AwaitEvent(1));
    }

    [Fact, Trait("Tier", "Slow")]
    public void The_history_survives_an_installed_snapshot()
    {
        var cluster = new TypedCluster(3);
        var (away, writer) = (cluster.Follower, cluster.Connect(cluster.Leader));
        long confirmed = FollowAndLeave(cluster, cluster.Leader);
        long first = Write(writer, "a", "1");
        long second = Write(writer, "a", null);
        MakeInstallSnapshot(cluster, away, writer, savesDiskSpace: false);

        var resumed = cluster.Connect(away);
        resumed.Follow(1, version: confirmed);
        Assert.True(resumed.AwaitFollowing(1).Resumes);
        Assert.Equal([$"{first} a=1.", $"{second} a."], [resumed.AwaitEvent(1), resumed.AwaitEvent(1)]);
    }

    [Fact, Trait("Tier", "Slow")]
    public void A_client_finds_the_member_that_has_the_changes()
    {
        var cluster = new TypedCluster(3);
        var (away, writer) = (cluster.Follower, cluster.Connect(cluster.Leader));
        long confirmed = FollowAndLeave(cluster, cluster.Leader);
        long changed = Write(writer, "a", "1");
        MakeInstallSnapshot(cluster, away, writer, savesDiskSpace: true);
        Assert.False(Resumes(cluster, away, confirmed));
        Assert.True(Resumes(cluster, away, changed));

        var client = new CuttingClient(cluster, 1);
        client.Core.Servers.ContinueAt(away.Address);
        cluster.Network.Until(() => client.Core.IsServed);
        Assert.Equal(away.Address, client.Core.Server);
        var watch = Begin(cluster, client, new FollowCursor(confirmed, 0, 0, confirmed));
        cluster.Network.Until(() => watch.Events.Count > 0);
        Assert.Equal(["a=1"], watch.Events);
    }

    [Fact]
    public void A_cursor_inside_a_version_resumes_with_the_next_change()
    {
        var cluster = new TypedCluster();
        var client = new CuttingClient(cluster, 1);
        var first = Begin(cluster, client);
        cluster.Connect().Changed(1, "M", ("a", "1"), ("b", "2"), ("c", "3"));
        cluster.Network.Until(() => first.Events.Count == 3);

        var second = Begin(cluster, client, first.Cursors[0]);
        cluster.Network.Run(20);
        Assert.Equal(["b=2", "c=3"], second.Events);
    }

    [Fact]
    public void A_cursor_whose_last_change_was_never_applied_here_has_a_gap()
    {
        var cluster = new TypedCluster();
        var client = new CuttingClient(cluster, 1);
        var first = Begin(cluster, client);
        Write(cluster.Connect(), "a", "1");
        cluster.Network.Until(() => first.Events.Count == 1);

        var second = Begin(cluster, client, first.Cursor with { Checksum = FollowOrigin.ChecksumOf("a"u8, "lost"u8) });
        cluster.Network.Run(20);
        Assert.Equal(["gap"], second.Events);
    }

    [Fact]
    public void The_cursor_of_a_listing_is_checked_by_its_newest_row()
    {
        var cluster = new TypedCluster();
        var (client, writer) = (new CuttingClient(cluster, 1), cluster.Connect());
        FollowAndLeave(cluster, cluster[1]);
        long newest = Write(writer, "a", "1");
        Write(writer, "b", "2");
        Write(writer, "b", null);
        var listed = Begin(cluster, client).Cursor;
        Assert.Equal((newest, FollowOrigin.ChecksumOf("a"u8, "1"u8)), (listed.Version, listed.Checksum));
        Write(writer, "c", "3");

        var same = Begin(cluster, client, listed);
        var other = Begin(cluster, client, listed with { Checksum = FollowOrigin.ChecksumOf("a"u8, "lost"u8) });
        cluster.Network.Run(20);
        Assert.Equal(["c=3", "gap"], [.. same.Events, .. other.Events]);
    }

    /// <summary>An asynchronous primary shows versions to its clients that its successor never receives.</summary>
    [Fact]
    public void A_version_that_only_the_previous_leader_issued_has_a_gap()
    {
        var cluster = new TypedCluster(3);
        long last = FollowAndLeave(cluster, cluster.Leader);
        cluster.Leader.Kill();
        var survivor = cluster.Follower;
        cluster.Network.Until(() => survivor.Member.Sessions is { Serving: true } sessions && sessions.LastZxid >> 32 > last >> 32);

        Assert.True(Resumes(cluster, survivor, last));
        Assert.False(Resumes(cluster, survivor, last + 100));
    }

    [Fact]
    public void Skipped_versions_are_limited_and_survive_a_snapshot()
    {
        var (history, restored) = (new ChangeHistory(RowStoreLimits.Default), new ChangeHistory(RowStoreLimits.Default));
        for (long range = 0; range < SkippedVersions.MaxRanges; range++)
            history.Skipped.Add(10 * range + 5, 10 * range + 10);
        Assert.False(history.Skipped.Contains(12));
        history.Skipped.Add(20_000, 20_010);

        var slice = new ByteWriter();
        Assert.True(new HistorySnapshot(history).WriteSlice(int.MaxValue, slice));
        Assert.True(HistorySnapshot.Restore(slice.Written[(2 * sizeof(int))..], restored));
        Assert.Equal(SkippedVersions.MaxRanges, restored.Skipped.Ranges.Count);
        long[] versions = [5, 6, 12, 19, 20, 25, 26, 20_009, 20_010];
        Assert.Equal([6, 12, 19, 26, 20_009], versions.Where(restored.Skipped.Contains));
    }

    [Fact]
    public void A_snapshot_on_a_full_disk_omits_the_changes_but_not_the_skipped_versions()
    {
        var cluster = new TypedCluster();
        FollowAndLeave(cluster, cluster[1]);
        long changed = Write(cluster.Connect(), "a", "1");
        cluster[1].History.Skipped.Add(changed, changed + 10);
        cluster[1].History.SavesDiskSpace = true;

        var restored = CopyOf(cluster[1].Machine).Store.History;
        Assert.Equal([(changed, changed + 10)], restored.Skipped.Ranges);
        Assert.Equal((0, changed), (restored.Recent.Bytes, restored.Primitives.Single().Since));
        Assert.Equal(cluster[1].History.Lineage.Current, restored.Lineage.Current);
    }

    /// <summary>Both clusters run the same steps, and differ only in the time of the first write after a restart.</summary>
    [Fact]
    public void A_cursor_from_another_copy_of_the_log_has_a_gap()
    {
        var (lost, copy) = (new TypedCluster(), new TypedCluster());
        var cursors = new List<FollowCursor>();
        CuttingClient client = null!;
        foreach (var cluster in new[] { lost, copy })
        {
            client = new CuttingClient(cluster, 1);
            var writer = cluster.Connect();
            cursors.Add(Begin(cluster, client).Cursor);
            cluster[1].Machine.OnPossibleFork(cluster[1].Member.Sessions.LastZxid);
            cluster.Network.Run(cluster == lost ? 10 : 20);
            writer.Changed(1, "other", ("a", "1"));
            cursors.Add(Begin(cluster, client).Cursor);
        }
        Assert.Equal(cursors[0], cursors[2]);
        Assert.Equal(cursors[1].Through, cursors[3].Through);

        var pastItsBranch = cursors[0] with { Through = cursors[1].Through };
        var watches = cursors.Append(pastItsBranch).Select(cursor => Begin(copy, client, cursor)).ToList();
        copy.Network.Run(20);
        Assert.Equal(["", "gap", "", "", "gap"], watches.Select(watch => string.Concat(watch.Events)));
    }

    [Fact]
    public void A_running_follow_resumes_after_an_election()
    {
        var cluster = new TypedCluster();
        var (client, writer) = (new CuttingClient(cluster, 1), cluster.Connect());
        var watch = Begin(cluster, client);
        cluster[1].Machine.OnPossibleFork(cluster[1].Member.Sessions.LastZxid); // the connection survives it
        Write(writer, "a", "1");
        cluster.Network.Until(() => watch.Events.Count == 1);
        client.Core.Follows.Pause(watch);
        Write(writer, "a", "2");

        var stored = Begin(cluster, client, watch.Cursor);
        client.Core.Follows.Resume(watch);
        cluster.Network.Run(20);
        Assert.Equal(["a=1", "a=2", "a=2"], [.. watch.Events, .. stored.Events]);
    }

    [Fact]
    public void A_lineage_forgets_its_oldest_branch_above_the_limit()
    {
        var lineage = new Lineage();
        lineage.Load(lineage.With(0, 1));
        uint oldest = lineage.Current;
        for (int after = 1; after < Lineage.MaxBranches; after++)
            lineage.Load(lineage.With(after, 1));
        Assert.True(lineage.Contains(oldest, 1));
        lineage.Load(lineage.With(Lineage.MaxBranches, 1));
        Assert.False(lineage.Contains(oldest, 1));
    }

    [Fact]
    public void A_quiet_range_of_a_busy_map_resumes_without_a_gap()
    {
        var cluster = new TypedCluster();
        var (client, writer) = (new CuttingClient(cluster, 1), cluster.Connect());
        var watch = Begin(cluster, client, to: "b");
        for (int i = 0; i < 100; i++)
            Write(writer, "z", new string('x', 2_000));
        client.Core.Follows.Pause(watch);
        Write(writer, "a", "1");

        var stored = Begin(cluster, client, watch.Cursor, to: "b");
        client.Core.Follows.Resume(watch);
        cluster.Network.Run(20);
        Assert.Equal(["a=1", "a=1"], [.. watch.Events, .. stored.Events]);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_quiet_range_keeps_up_while_snapshots_omit_the_history(bool areCertified)
    {
        var cluster = new TypedCluster();
        var watch = Begin(cluster, new CuttingClient(cluster, 1), to: "b");
        long changed = Write(cluster.Connect(), "z", "1");
        cluster.Network.Run(600);
        Assert.True(watch.Cursor.Through < changed);

        if (areCertified)
            _ = new StateTree(cluster[1].Machine, new TurnMeter()); // as the host of PBFT does
        else
            cluster[1].History.SavesDiskSpace = true;
        cluster.Network.Run(600);
        Assert.True(watch.Cursor.Through >= changed);
    }

    [Fact]
    public void A_stored_cursor_of_a_quiet_range_resumes_twice()
    {
        var cluster = new TypedCluster();
        var (client, writer) = (new CuttingClient(cluster, 1), cluster.Connect());
        var watch = Begin(cluster, client, to: "b");
        for (int i = 0; i < 100; i++)
            Write(writer, "z", new string('x', 2_000));
        var stored = Begin(cluster, client, watch.Cursor, to: "b");
        cluster.Network.Until(() => stored.IsConfirmed);
        client.Core.Follows.Pause(stored);
        for (int i = 0; i < 4; i++) // enough to drop the oldest changes
            Write(writer, "z", new string('x', 2_000));
        Write(writer, "a", "1");

        client.Core.Follows.Resume(stored);
        cluster.Network.Run(20);
        Assert.Equal(["a=1"], stored.Events);
    }

    /// <summary>A client that resumed from the version of such a reply would skip the changes behind it.</summary>
    [Fact]
    public void A_read_that_waited_for_a_lock_does_not_overtake_changes()
    {
        var cluster = new TypedCluster(limits: new ServingLimits { MaxAheadBytes = 2_000 }, gate: new AccessGate());
        var (reader, writer) = (cluster.Connect(), cluster.Connect());
        reader.Follow(1);
        reader.AwaitFollowing(1);
        var transaction = new TransactionId(writer.Session, 1);
        Prepare(writer, transaction);
        reader.Send(ClientFrame.Ask, w =>
        {
            w.Int64(2);
            w.Int64(0);
            w.Bool(false);
            w.Byte((byte)PrimitiveKind.Map);
            w.Text("M");
            w.Byte((byte)DataOperation.Get);
            default(FenceMark).Write(w);
            w.Text("locked");
        });
        cluster.Network.Run(5);
        cluster.Network.Hold(reader.Endpoint, cluster[1].Clients);
        for (int i = 0; i < 60; i++)
            Write(writer, "a", new string('x', 500));
        cluster.Network.Release(reader.Endpoint, cluster[1].Clients);
        writer.Command(++_number, 0, PrimitiveKind.Transaction, TransactionLog.Name, (byte)TransactionOperation.Finish, w =>
        {
            transaction.Write(w);
            w.Bool(false);
        });
        cluster.Network.Until(() => reader.Received.Count == 61);
        Assert.DoesNotContain(reader.Received[..^1], frame => frame.Kind == MemberFrame.Reply);
    }

    /// <summary>Lets time pass with a turn every 100 ms.</summary>
    private static void Pass(TypedCluster cluster, long millis)
    {
        for (; millis > 0; millis -= 100)
        {
            cluster.Network.Sleep(99);
            cluster.Network.Run(1);
        }
    }

    private static PartitionStateMachine CopyOf(PartitionStateMachine machine)
    {
        var (copy, slice) = (new PartitionStateMachine(), new ByteWriter());
        copy.BeginRestore();
        machine.BeginSnapshot(slice);
        Assert.True(copy.RestoreSlice(slice.Written));
        for (bool isLast = false; !isLast; )
        {
            slice.Clear();
            isLast = machine.WriteSnapshotSlice(4_096, slice);
            Assert.True(slice.Length == 0 || copy.RestoreSlice(slice.Written));
        }
        Assert.True(copy.EndRestore());
        return copy;
    }

    private void Prepare(RawClient client, TransactionId id)
    {
        var change = new ByteWriter();
        default(FenceMark).Write(change);
        new DataChange { Action = DataAction.Set, Key = "locked"u8 }.WriteAsList(change);
        client.Command(++_number, 0, PrimitiveKind.Transaction, TransactionLog.Name, (byte)TransactionOperation.Prepare, w =>
        {
            id.Write(w);
            w.Bool(false);
            w.Int32(1);
            new TransactionPart
            {
                Kind = PrimitiveKind.Map,
                Name = "M"u8,
                Operation = (byte)DataOperation.Change,
                Arguments = change.Written,
            }.Write(w);
        });
        Assert.Equal(AnswerCode.Done, client.AwaitAnswer(_number));
    }

    private long Write(RawClient writer, string key, string? value) => writer.Changed(++_number, "M", (key, value));

    private static long FollowAndLeave(TypedCluster cluster, TypedMember at, string name = "M")
    {
        var client = cluster.Connect(at);
        client.Follow(1, name: name);
        long version = client.AwaitFollowing(1).Version;
        client.Break();
        return version;
    }

    private static bool Resumes(TypedCluster cluster, TypedMember at, long version, string name = "M")
    {
        var client = cluster.Connect(at);
        client.Follow(1, version: version, name: name);
        bool resumes = client.AwaitFollowing(1).Resumes;
        client.Break();
        return resumes;
    }

    private void MakeInstallSnapshot(TypedCluster cluster, TypedMember away, RawClient writer, bool savesDiskSpace)
    {
        var others = cluster.Members.FindAll(member => member != away);
        foreach (var other in others)
        {
            other.History.SavesDiskSpace = savesDiskSpace;
            cluster.Network.Hold(away.Peers, other.Peers);
            cluster.Network.Cut(away.Peers, other.Peers);
        }
        cluster.Network.Until(() => !away.Member.Sessions.Serving);
        for (int i = 0; i < 200; i++)
            writer.Changed(++_number, "unwatched", ("b", new string('x', 200_000)));
        foreach (var other in others)
            cluster.Network.Release(away.Peers, other.Peers);
        cluster.Network.Until(() => away.Member.Sessions.Serving);
        Assert.Contains(away.Lines, line => line.Contains("installing a snapshot", StringComparison.Ordinal));
    }

    private static RecordingWatch Begin(TypedCluster cluster, CuttingClient client, FollowCursor? after = null, string to = "")
    {
        var watch = new RecordingWatch(to) { EndsAtGap = true, WaitsIndefinitely = true };
        if (after is { } cursor)
            watch.ResumeAfter(cursor);
        client.Core.Follows.Begin(watch);
        cluster.Network.Until(() => watch.HasBegun);
        return watch;
    }

    /// <summary>Records the changes and gaps of a follow that ends at a gap.</summary>
    private sealed class RecordingWatch(string to) : Follow(PrimitiveKind.Map, "M"u8.ToArray(), [], Encoding.UTF8.GetBytes(to))
    {
        public List<string> Events { get; } = [];
        public List<FollowCursor> Cursors { get; } = [];

        protected internal override void OnChange(ReadOnlySpan<byte> key, long version, bool exists, ReadOnlySpan<byte> value)
        {
            Events.Add($"{Encoding.UTF8.GetString(key)}={Encoding.UTF8.GetString(value)}");
            Cursors.Add(Cursor);
        }

        protected internal override void OnConsistent(long version)
        {
            // The cursors show where a version ends.
        }

        protected internal override void OnMissed(long version) => Events.Add("gap");

        protected internal override void OnRefused(string reason) => Events.Add("refused: " + reason);

        protected internal override void OnUnavailable(string reason) => Events.Add("unavailable: " + reason);
    }
}
