using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Tests that every request number becomes one effective entry, despite failures of leaders, links and queues (sessions.md §4).
/// </summary>
public class RequestStreamTests
{
    [Fact]
    public void A_client_of_a_follower_keeps_its_connection_across_leader_changes_and_each_write_is_applied_once()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[3]);
        for (int i = 0; i < 50; i++)
        {
            client.Write($"w{i}");
            cluster.Network.Run(i % 3);
            if (i is 10 or 25 or 40)
                cluster.Lead(cluster[i % 2 + 1]);
        }
        cluster.Network.Until(() => cluster[3].Machine.Written.Count >= 50);
        cluster.Network.Run(200);
        Assert.Equal(Enumerable.Range(0, 50).Select(i => $"w{i}"), cluster[1].Machine.Written);
        Assert.Null(client.DisconnectReason);
        Assert.Equal(0, client.Unapplied);
    }

    [Fact]
    public void Lost_requests_are_resent_without_a_leader_change_and_once_per_echo()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        int lost = 0;
        cluster[1].Drops = f => f == SessionFrame.Stream && ++lost > 0;
        for (int i = 0; i < 20; i++)
        {
            client.Write($"w{i}");
            cluster.Network.Run(1);
        }
        cluster.Network.Run(300);
        Assert.True(lost < 20 + 15, $"{lost} frames: more than one resend per echo");
        cluster[1].Drops = null;
        cluster.Network.Until(() => cluster[1].Machine.Written.Count == 20);
        cluster.AllApplied();
        Assert.Equal(cluster[1].Machine.Digest, cluster[2].Machine.Digest);
    }

    [Fact]
    public void A_window_that_another_partition_has_closed_awaits_its_reopening()
    {
        var cluster = new SessionCluster();
        var share = cluster[2].Sessions.Share = new WindowShare();
        cluster.Lead(cluster[1]);
        cluster.OpenSession(cluster[2]).Write("small");
        share.Used += Limits.StreamWindowBytes;
        Assert.False(cluster[2].Sessions.WindowOpen);
        Assert.Equal(0, cluster[2].Sessions.ServesUntil); // until the frontend is notified
        cluster.Network.Until(() => cluster[2].Sessions.ServesUntil > 0);
    }

    [Fact]
    public void Requests_that_a_full_queue_drops_are_resent()
    {
        var cluster = new SessionCluster(3, id => new SessionOptions { StreamWindowBytes = id == 1 ? 2_000 : 1_000_000 });
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        cluster.MayPropose = 0;
        for (int i = 0; i < 200; i++)
            client.Write($"w{i}");
        cluster.Network.Run(300);
        Assert.Empty(cluster[1].Machine.Written);
        cluster.MayPropose = 64 * 1024 * 1024;
        cluster.Network.Until(() => cluster[2].Machine.Written.Count >= 200);
        Assert.Equal(Enumerable.Range(0, 200).Select(i => $"w{i}"), cluster[2].Machine.Written);
        Assert.Equal(0, cluster[2].Sessions.WindowBytes);
    }

    [Fact]
    public void A_link_that_keeps_breaking_loses_and_duplicates_nothing()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        for (int i = 0; i < 100; i++)
        {
            client.Write($"w{i}");
            cluster.Network.Run(2);
            if (i % 9 == 0)
                cluster.Network.Cut(cluster[1].Endpoint, cluster[2].Endpoint);
        }
        cluster.Network.Until(() => cluster[2].Machine.Written.Count >= 100);
        cluster.Network.Run(200);
        Assert.Equal(Enumerable.Range(0, 100).Select(i => $"w{i}"), cluster[2].Machine.Written);
        Assert.Null(client.DisconnectReason);
    }

    /// <summary>
    /// 1. B numbers an Attach, and is partitioned.
    /// 2. B disconnects the client, which attaches at C.
    /// 3. The partition heals. B's old Attach must not disconnect the client at C.
    /// </summary>
    [Fact]
    public void An_old_attach_of_a_reconnected_member_is_emptied_and_disconnects_no_client()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var first = cluster.OpenSession(cluster[2]);
        cluster.Network.Hold(cluster[1].Endpoint, cluster[2].Endpoint);
        var lost = first.MoveTo(cluster[2].Sessions);
        cluster[2].MayServeUntil = -10_000_000;
        cluster.Network.Run(50);
        Assert.NotNull(first.DisconnectReason);
        Assert.NotNull(lost.DisconnectReason);
        var moved = first.MoveTo(cluster[3].Sessions);
        cluster.Network.Until(() => moved.IsAttached);
        cluster[2].MayServeUntil = null;
        cluster.Network.Release(cluster[1].Endpoint, cluster[2].Endpoint);
        cluster.Network.Cut(cluster[1].Endpoint, cluster[2].Endpoint);
        cluster.Network.Until(() => cluster[2].Sessions.WindowBytes == 0);
        cluster.Network.Run(100);
        Assert.Null(moved.DisconnectReason);
        Assert.Equal(1, cluster.Count(CommandKind.Empty));
        Assert.Equal(1, cluster.Count(CommandKind.Attach));
    }

    /// <summary>
    /// 1. B's partition has no leader, and its window is full of writes.
    /// 2. B disconnects its clients.
    /// 3. Only the numbers remain, so other partitions can continue. Under the next leader, the numbers have no effect.
    /// </summary>
    [Fact]
    public void Writes_of_disconnected_clients_release_their_window_to_other_partitions()
    {
        var cluster = new SessionCluster();
        cluster[2].Sessions.Share = new WindowShare();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        cluster.Network.Hold(cluster[1].Endpoint, cluster[2].Endpoint);
        for (int i = 0; i < 20; i++)
            client.Write(new string('x', 1_000));
        Assert.InRange(cluster[2].Sessions.WindowBytes, 20_000, 21_000);
        cluster[2].MayServeUntil = -10_000_000;
        cluster.Network.Run(50);
        Assert.NotNull(client.DisconnectReason);
        Assert.Equal(20 * StreamRequest.HeaderBytes, cluster[2].Sessions.WindowBytes);
        cluster[2].MayServeUntil = null;
        cluster.Network.Release(cluster[1].Endpoint, cluster[2].Endpoint);
        cluster.Network.Cut(cluster[1].Endpoint, cluster[2].Endpoint);
        cluster.Network.Until(() => cluster[2].Sessions.WindowBytes == 0);
        var next = client.MoveTo(cluster[2].Sessions);
        cluster.Network.Until(() => next.IsAttached);
        next.Write("next");
        cluster.Network.Until(() => cluster[2].Machine.Written.Count > 0);
        Assert.Equal(["next"], cluster[2].Machine.Written);
    }

    /// <summary>
    /// 1. B's request waits in A's queue.
    /// 2. B is removed, and the queue is dropped.
    /// 3. B is added again with the same directory. A must report the last accepted number, or B would never resend.
    /// </summary>
    [Fact]
    public void A_member_that_was_removed_with_queued_requests_continues_when_it_is_added_again()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        var all = cluster.Configuration;
        cluster.MayPropose = 0;
        client.Write("late");
        cluster.Network.Run(100);
        cluster.Change(all.Without(cluster[2].Id));
        cluster.Network.Run(50);
        Assert.NotNull(client.DisconnectReason);
        Assert.False(cluster[2].Sessions.Serving);
        cluster.MayPropose = 64 * 1024 * 1024;
        cluster.Network.Run(50);
        Assert.Empty(cluster[1].Machine.Written);
        cluster.Change(all);
        cluster.Network.Until(() => cluster[1].Machine.Written.Count == 1);
        Assert.Equal(0, cluster[2].Sessions.WindowBytes);
        cluster.OpenSession(cluster[2]).Write("next");
        cluster.Network.Until(() => cluster[2].Machine.Written.SequenceEqual(["late", "next"]));
    }

    [Fact]
    public void The_stream_continues_from_the_last_number_of_an_installed_snapshot()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        cluster[2].HeldAt = cluster.Last;
        client.Write("a");
        client.Write("b");
        cluster.Network.Until(() => cluster[1].Machine.Written.Count == 2);
        client.Write("c");
        cluster[2].InstallFrom(cluster[1]);
        Assert.NotNull(client.DisconnectReason);
        cluster[2].HeldAt = long.MaxValue;
        cluster.Network.Until(() => cluster[2].Machine.Written.Count == 3);
        Assert.Equal(["a", "b", "c"], cluster[2].Machine.Written);
        Assert.Equal(0, cluster[2].Sessions.WindowBytes);
        cluster.OpenSession(cluster[2]).Write("d");
        cluster.Network.Until(() => cluster[2].Machine.Written.Count == 4);
    }

    [Fact]
    public void Heartbeats_report_a_full_disk_and_numbered_requests_still_complete()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        Assert.True(cluster[2].Sessions.HasDiskSpace);
        cluster[1].Sessions.LowSpace = true;
        cluster.Network.Until(() => !cluster[2].Sessions.HasDiskSpace);
        client.Write("numbered before it knew");
        var moved = client.MoveTo(cluster[3].Sessions);
        cluster.Network.Until(() => moved.IsAttached && cluster[1].Machine.Written.Count == 1);
        cluster[1].Sessions.LowSpace = false;
        cluster.Network.Until(() => cluster[2].Sessions.HasDiskSpace);
    }

    /// <summary>
    /// 1. B's Attach of session S waits in A's queue, and A may not propose.
    /// 2. The client leaves. C leads a term in which S attaches at C, and B cannot reach C.
    /// 3. A leads again. If it had kept its queue, the old Attach would disconnect the client at C. Instead, B resends the number as an
    ///    empty request (sessions.md §4.3).
    /// </summary>
    [Fact]
    public void The_queue_of_a_leader_belongs_to_one_term()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var first = cluster.OpenSession(cluster[2]);
        cluster.MayPropose = 0;
        var left = first.MoveTo(cluster[2].Sessions);
        cluster.Network.Run(50);
        left.Leave();
        first.Leave();
        cluster.Network.Hold(cluster[2].Endpoint, cluster[3].Endpoint);
        cluster.MayPropose = 64 * 1024 * 1024;
        cluster.Lead(cluster[3]);
        var moved = first.MoveTo(cluster[3].Sessions);
        cluster.Network.Until(() => moved.IsAttached);
        cluster.Lead(cluster[1]);
        cluster.Network.Until(() => cluster[2].Sessions.WindowBytes == 0);
        cluster.Network.Run(100);
        Assert.Null(moved.DisconnectReason);
        Assert.Equal(1, cluster.Count(CommandKind.Empty));
    }

    /// <summary>
    /// 1. A prepares a transaction in term 1.
    /// 2. B opens term 2.
    /// 3. The transaction is decided after that, as Multi-Paxos allows. It was computed on an outdated state, so every member skips it
    ///    (sessions.md §3.2).
    /// </summary>
    [Fact]
    public void A_transaction_of_an_earlier_term_after_a_later_one_is_skipped_by_all_members()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        client.Write("once");
        cluster.Network.Until(() => client.Unapplied == 0);
        byte[] late = cluster.Entry(cluster.Last).Payload.ToArray();
        cluster.Lead(cluster[3]);
        cluster.Append(EntryKind.Command, late);
        client.Write("next");
        cluster.Network.Until(() => client.Unapplied == 0);
        cluster.AllApplied();
        Assert.All(cluster.Nodes, n => Assert.Equal(["once", "next"], n.Machine.Written));
        Assert.All(cluster.Nodes, n => Assert.Equal(1u, n.Sessions.Table.Counter)); // epoch 2 has one transaction
    }

    /// <summary>
    /// The configuration that removes B is in A's log but not applied. B's requests are validated against the applied configuration, so
    /// none may be prepared meanwhile (sessions.md §2.4).
    /// </summary>
    [Fact]
    public void Nothing_is_prepared_while_a_configuration_in_the_log_is_not_applied()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        cluster[1].HeldAt = cluster.Last;
        cluster.Change(cluster.Configuration.Without(cluster[2].Id));
        cluster[2].HeldAt = cluster.Last - 1;
        client.Write("of a member that goes");
        cluster.Network.Run(100);
        Assert.Equal(0, cluster.Count(CommandKind.Write));
        cluster[1].HeldAt = cluster[2].HeldAt = long.MaxValue;
        cluster.Network.Until(() => client.DisconnectReason is not null);
        cluster.Network.Run(100);
        Assert.Equal(0, cluster.Count(CommandKind.Write));
    }

    /// <summary>
    /// B is removed after ten requests, and added again with the same directory. It continues at number eleven (sessions.md §4.2).
    /// </summary>
    [Fact]
    public void A_stream_position_outlives_the_removal_of_its_member()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        for (int i = 0; i < 9; i++)
            client.Write($"w{i}");
        cluster.Network.Until(() => client.Unapplied == 0);
        var all = cluster.Configuration;
        cluster.Change(all.Without(cluster[2].Id));
        cluster.AllApplied();
        Assert.Equal(10, cluster[1].Sessions.Table.PositionOf(2).Number);
        cluster.Change(all);
        cluster.Network.Until(() => cluster[2].Sessions.Serving);
        cluster.OpenSession(cluster[2]).Write("eleven and twelve");
        cluster.Network.Until(() => cluster[2].Machine.Written.Count == 10);
        Assert.Equal(12, cluster[3].Sessions.Table.PositionOf(2).Number);
    }

    /// <summary>
    /// 1. C formed later, from a list with one voter, although the log once had three.
    /// 2. When it replays the opening of a term, it must reach the same epoch as the others. The epoch comes from the entry, not from a
    ///    configuration (sessions.md §3.3).
    /// </summary>
    [Fact]
    public void A_member_that_replays_the_log_under_a_later_configuration_reaches_the_same_epochs()
    {
        var cluster = new SessionCluster();
        cluster[3].Sessions.Begin(new ClusterConfiguration([cluster.Configuration.Find(cluster[3].Id)!]));
        cluster.Lead(cluster[1]);
        cluster.OpenSession(cluster[1]);
        cluster.Lead(cluster[2]);
        cluster.AllApplied();
        Assert.Equal(2u, cluster[1].Sessions.Table.Epoch);
        Assert.Equal(cluster[1].Sessions.Table.Digest, cluster[3].Sessions.Table.Digest);
    }

    [Fact]
    public void A_new_epoch_begins_when_the_counter_reaches_its_limit_and_zxids_keep_rising()
    {
        var cluster = new SessionCluster(3, _ => new SessionOptions { EpochCounterLimit = 20 });
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        long last = 0;
        for (int i = 0; i < 60; i++)
        {
            client.Write($"w{i}");
            cluster.Network.Until(() => client.Unapplied == 0);
            Assert.True(cluster[2].Sessions.Table.Zxid > last);
            last = cluster[2].Sessions.Table.Zxid;
        }
        Assert.True(cluster.Count(CommandKind.Epoch) is 2 or 3);
        cluster.AllApplied();
        Assert.Equal((uint)(1 + cluster.Count(CommandKind.Epoch)), cluster[3].Sessions.Table.Epoch);
        Assert.Equal(cluster[1].Sessions.Table.Digest, cluster[3].Sessions.Table.Digest);
    }

    /// <summary>
    /// 1. B sends a request, and its link breaks after A has received it.
    /// 2. An older heartbeat names a lower number, so B resends the request over the new link.
    /// 3. A accepts it only once (sessions.md §4.1).
    /// </summary>
    [Fact]
    public void A_request_number_that_arrives_twice_takes_effect_once()
    {
        var cluster = new SessionCluster();
        cluster.Lead(cluster[1]);
        var client = cluster.OpenSession(cluster[2]);
        client.Write("once");
        cluster.Network.Until(() => client.Unapplied == 0);
        var request = new byte[StreamRequest.HeaderBytes];
        StreamRequest.WriteHeader(request, CommandKind.Write, client.Session, client.Number);
        var w = cluster[2].Mesh.Begin(cluster[1].Id, Transport.FrameKind.Session)!;
        w.Byte((byte)SessionFrame.Stream);
        w.Int64(1_000);
        w.UInt64(cluster.Term);
        w.UInt64(cluster[2].Run);
        w.Int64(cluster[1].Sessions.Table.PositionOf(2).Number);
        w.Int32(1);
        w.Sized([.. request, .. "once"u8]);
        cluster[2].Mesh.End(cluster[1].Id);
        cluster.Network.Run(100);
        Assert.Equal(1, cluster.Count(CommandKind.Write));
        client.Write("next");
        cluster.Network.Until(() => client.Unapplied == 0);
        cluster.AllApplied();
        Assert.Equal(["once", "next"], cluster[3].Machine.Written);
    }
}
