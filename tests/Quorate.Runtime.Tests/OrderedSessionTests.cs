using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>Tests sessions without a trusted leader, whose requests are ordered first and validated at apply (sessions.md §8).</summary>
public class OrderedSessionTests
{
    private static SessionCluster Begin(int members = 3, Func<byte, SessionOptions>? options = null)
    {
        var cluster = new SessionCluster(members, options);
        cluster.BeginLeaderlessTerm();
        cluster.Network.Until(() => cluster.Nodes.TrueForAll(n => n.Sessions.Serving));
        return cluster;
    }

    [Fact]
    public void All_members_propose_and_reach_the_same_state()
    {
        var cluster = Begin();
        var clients = cluster.Nodes.ConvertAll(n => cluster.OpenSession(n));
        for (int i = 0; i < 20; i++)
        {
            foreach (var client in clients)
                client.Write($"{client.Session >> 56}:{i} ");
            if (i % 3 == 0)
                cluster.Network.Run(2);
        }
        cluster.Network.Until(() =>
            clients.TrueForAll(c => c.Received.Count(h => h.StartsWith("applied", StringComparison.Ordinal)) == 20)
        );
        cluster.AllApplied();
        foreach (var node in cluster.Nodes)
        {
            Assert.Equal(cluster[1].Machine.Written, node.Machine.Written);
            Assert.Equal(cluster[1].Sessions.Table.Digest, node.Sessions.Table.Digest);
        }
        for (int m = 1; m <= 3; m++)
            Assert.Equal(Enumerable.Range(0, 20).Select(i => $"{m}:{i} "), cluster[1].Machine.Written.Where(w => w[0] == '0' + m));
    }

    [Fact]
    public void Lost_or_duplicated_proposals_take_effect_once_and_in_order()
    {
        for (ulong seed = 1; seed <= Amounts.Of(10, 30); seed++)
        {
            var random = new Prng(seed);
            var cluster = Begin();
            var clients = cluster.Nodes.ConvertAll(n => cluster.OpenSession(n, 30_000));
            cluster.ProposalCopies = () =>
                random.Chance(0.2) ? 0
                : random.Chance(0.2) ? 2
                : 1;
            for (int i = 0; i < 40; i++)
            {
                foreach (var client in clients)
                    client.Write($"{client.Session >> 56}:{i} ");
                cluster.Network.Run(random.Below(4));
            }
            cluster.Network.Until(() =>
                clients.TrueForAll(c => c.Received.Count(h => h.StartsWith("applied", StringComparison.Ordinal)) == 40)
            );
            cluster.AllApplied();
            for (int m = 1; m <= 3; m++)
                Assert.Equal(Enumerable.Range(0, 40).Select(i => $"{m}:{i} "), cluster[1].Machine.Written.Where(w => w[0] == '0' + m));
        }
    }

    [Fact]
    public void A_session_moves_to_another_member_and_its_old_connection_is_closed()
    {
        var cluster = Begin();
        var old = cluster.OpenSession(cluster[1]);
        var moved = old.MoveTo(cluster[2].Sessions);
        cluster.Network.Until(() => moved.IsAttached && old.DisconnectReason is not null);
        moved.Write("there");
        cluster.Network.Until(() => moved.Received.Contains("applied there"));
        Assert.Equal(old.Session, moved.Session);
    }

    [Fact]
    public void The_member_of_a_session_can_expire_it_alone()
    {
        var cluster = Begin();
        var client = cluster.OpenSession(cluster[2], 1000);
        for (int i = 0; i < 30; i++)
        {
            client.Touch();
            cluster.Network.Run(100);
        }
        Assert.Null(client.DisconnectReason);
        cluster.Network.Until(() => client.DisconnectReason is not null, 3_000);
        cluster.AllApplied();
        Assert.Equal(0, cluster[1].Sessions.SessionCount);
    }

    [Fact]
    public void When_its_member_is_dead_a_session_expires_only_by_the_votes_of_a_quorum()
    {
        var cluster = Begin(5);
        var client = cluster.OpenSession(cluster[5], 1000);
        cluster[5].Endpoint.Kill();
        cluster[3].Follows = cluster[4].Follows = false; // these two cannot propose
        cluster.Network.Run(4_000);
        Assert.Equal(1, cluster[1].Sessions.SessionCount);
        Assert.Equal(2, cluster[1].Sessions.Table.Votes.On(client.Session).Count);
        cluster[3].Follows = true;
        cluster.Network.Until(() => cluster[1].Sessions.SessionCount == 0, 3_000);
    }

    /// <summary>
    /// 1. A votes that a session is silent, receives a keep-alive, and withdraws the vote.
    /// 2. The primary withholds the withdrawal and orders the rest.
    /// 3. By then B is cut off, and votes too (pbft.md §17 H3).
    /// </summary>
    [Fact]
    public void Members_delay_their_votes_by_the_time_for_which_requests_may_be_withheld()
    {
        var cluster = Begin();
        cluster.MayBeHeldBack = 5_000_000;
        var client = cluster.OpenSession(cluster[3], 1000);
        cluster[3].Endpoint.Kill();
        cluster.Network.Run(5_000);
        Assert.Empty(cluster[1].Sessions.Table.Votes.On(client.Session));
        Assert.Equal(1, cluster[1].Sessions.SessionCount);
        cluster.Network.Until(() => cluster[1].Sessions.SessionCount == 0, 5_000);
    }

    [Fact]
    public void A_silence_vote_is_withdrawn_when_a_keep_alive_arrives()
    {
        var cluster = Begin();
        var client = cluster.OpenSession(cluster[3], 2000);
        cluster.Network.Hold(cluster[1].Endpoint, cluster[3].Endpoint); // only member 1 misses the keep-alives
        for (int i = 0; i < 40 && cluster[2].Sessions.Table.Votes.On(client.Session).Count == 0; i++)
        {
            client.Touch();
            cluster.Network.Run(200);
        }
        Assert.Equal(1, Assert.Single(cluster[2].Sessions.Table.Votes.On(client.Session)).Member);
        cluster.Network.Release(cluster[1].Endpoint, cluster[3].Endpoint);
        for (int i = 0; i < 30; i++)
        {
            client.Touch();
            cluster.Network.Run(100);
        }
        Assert.Empty(cluster[2].Sessions.Table.Votes.On(client.Session));
        Assert.Null(client.DisconnectReason);
    }

    /// <summary>
    /// 1. A lagging member installs a snapshot, and disconnects its clients for that.
    /// 2. One client reconnects immediately.
    /// 3. The member has no keep-alive for any session in the snapshot, and may expire its own sessions alone.
    /// </summary>
    [Fact]
    public void A_member_that_has_just_installed_a_snapshot_considers_no_session_silent()
    {
        var cluster = Begin();
        cluster.Network.Run(10_000);
        var client = cluster.OpenSession(cluster[3], 2000);
        cluster.AllApplied();
        cluster[3].InstallFrom(cluster[1]);
        cluster.Network.Run(500);
        var back = client.MoveTo(cluster[3].Sessions, 2000);
        cluster.Network.Until(() => back.Verdict is not null);
        Assert.True(back.IsAttached);
    }

    /// <summary>
    /// 1. Member 1 votes that a session is silent, and restarts.
    /// 2. It receives a keep-alive of the session.
    /// 3. Its old vote stays in all tables until it is withdrawn, or forever if log time does not advance.
    /// </summary>
    [Fact]
    public void A_silence_vote_from_before_a_restart_is_withdrawn_too()
    {
        var cluster = Begin();
        var client = cluster.OpenSession(cluster[3], 2000);
        cluster.AllApplied();
        var session = cluster[1].Sessions.Table.Find(client.Session)!;
        var vote = new ByteWriter();
        new Command
        {
            Kind = CommandKind.Vote,
            Member = 1,
            Session = session.Id,
            Connection = session.Attached.Connection,
            Position = new StreamPosition(cluster[1].Directory, session.Attached.Run, 1),
        }.WriteHeader(vote);
        vote.Byte(session.Attached.Member);
        vote.Byte(1);
        vote.UInt64(0); // the previous run
        cluster.Append(EntryKind.Command, vote.Written.ToArray());
        cluster.AllApplied();
        Assert.Single(cluster[2].Sessions.Table.Votes.On(client.Session));
        cluster.Network.Run(500);
        Assert.Empty(cluster[2].Sessions.Table.Votes.On(client.Session));
    }

    [Fact]
    public void A_member_that_cannot_reach_a_quorum_disconnects_its_clients_before_their_sessions_can_expire()
    {
        var cluster = Begin();
        var client = cluster.OpenSession(cluster[3], 1000);
        cluster.AllApplied();
        cluster.Network.Hold(cluster[1].Endpoint, cluster[3].Endpoint);
        cluster.Network.Hold(cluster[2].Endpoint, cluster[3].Endpoint);
        cluster[3].HeldAt = cluster.Last;
        cluster[3].Follows = false;
        cluster.Network.Until(
            () =>
            {
                client.Touch();
                Assert.Equal(1, cluster[1].Sessions.SessionCount);
                return client.DisconnectReason is not null;
            },
            2_000
        );
        cluster.Network.Until(() => cluster[1].Sessions.SessionCount == 0, 3_000);
    }

    [Fact]
    public void Requests_that_a_term_lost_are_proposed_again_immediately()
    {
        var cluster = Begin();
        var client = cluster.OpenSession(cluster[2], 30_000);
        cluster.ProposalCopies = () => 0;
        client.Write("lost at first");
        cluster.Network.Run(20);
        cluster.ProposalCopies = null;
        cluster.BeginLeaderlessTerm();
        cluster.Network.Until(() => client.Received.Contains("applied lost at first"), 100);
    }

    [Fact]
    public void The_group_uses_one_set_of_settings_until_all_members_were_started_with_another()
    {
        var cluster = Begin(3, id => new SessionOptions { MaxEntryBytes = id == 2 ? 1024 * 1024 : 2 * 1024 * 1024 });
        cluster.Network.Run(1_000);
        Assert.Equal(cluster[1].Sessions.Table.Settings, cluster[2].Sessions.Table.Settings);
        // either those of member 2 or those of the other two
        Assert.Equal(1, cluster.Nodes.Sum(n => n.LogLines.Count(t => t.Contains("ZooKeeper tree differ", StringComparison.Ordinal))) % 2);
        Assert.Single(cluster[3].LogLines, t => t.Contains("now uses the ZooKeeper settings", StringComparison.Ordinal));
    }

    [Fact]
    public void A_snapshot_includes_positions_settings_and_votes()
    {
        var cluster = Begin();
        var client = cluster.OpenSession(cluster[1]);
        cluster[3].HeldAt = cluster.Last;
        for (int i = 0; i < 5; i++)
            client.Write($"w{i}");
        cluster.Network.Until(() => cluster[1].Machine.Written.Count == 5);
        cluster[3].InstallFrom(cluster[1]);
        cluster[3].HeldAt = long.MaxValue;
        client.Write("after it");
        cluster.Network.Until(() => client.Received.Contains("applied after it"));
        cluster.AllApplied();
        Assert.Equal("after it", cluster[3].Machine.Written[^1]);
        Assert.Equal(cluster[1].Sessions.Table.Digest, cluster[3].Sessions.Table.Digest);
    }

    [Fact]
    public void A_sync_is_answered_after_earlier_writes_are_applied()
    {
        var cluster = Begin();
        var writer = cluster.OpenSession(cluster[1]);
        var reader = cluster.OpenSession(cluster[2]);
        writer.Write("x");
        cluster.Network.Until(() => writer.Received.Contains("applied x"));
        cluster[2].Sessions.Sync(reader);
        cluster.Network.Until(() => reader.Received.Contains("synced"));
        Assert.Contains("x", cluster[2].Machine.Written);
    }

    [Fact]
    public void A_Byzantine_leader_cannot_disconnect_clients_with_a_session_heartbeat()
    {
        var cluster = Begin();
        var client = cluster.OpenSession(cluster[2]);
        var forged = new ByteWriter();
        new SessionHeartbeat { Term = cluster.Term }.Write(forged);
        forged.Int32(1);
        forged.Int64(client.Session);
        forged.UInt64(cluster[2].Run);
        forged.Int64(client.Number);

        cluster[2].Sessions.OnFrame(new Sender(cluster[1].Id, cluster[1].Directory), forged.Written);

        Assert.Null(client.DisconnectReason);
    }
}
