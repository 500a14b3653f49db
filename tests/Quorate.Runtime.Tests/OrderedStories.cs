using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Harness;

namespace Quorate.Runtime.Tests;

/// <summary>sessions.md §8: nobody leads, or the leader may lie. Requests are ordered and judged at apply; the log is the test's.</summary>
public class OrderedStories
{
    private static SessionStage Begin(int members = 3, Func<byte, SessionOptions>? options = null)
    {
        var stage = new SessionStage(members, options);
        stage.Order();
        stage.Network.Until(() => stage.Nodes.TrueForAll(n => n.Sessions.Serving));
        return stage;
    }

    [Fact]
    public void Everybody_proposes_and_everybody_comes_to_the_same()
    {
        var stage = Begin();
        var clients = stage.Nodes.ConvertAll(n => stage.Welcome(n));
        for (int i = 0; i < 20; i++)
        {
            foreach (var client in clients)
                client.Write($"{client.Session >> 56}:{i} ");
            if (i % 3 == 0)
                stage.Network.Run(2);
        }
        stage.Network.Until(() => clients.TrueForAll(c => c.Heard.Count(h => h.StartsWith("applied", StringComparison.Ordinal)) == 20));
        stage.AllApplied();
        foreach (var node in stage.Nodes)
        {
            Assert.Equal(stage[1].Machine.Written, node.Machine.Written);
            Assert.Equal(stage[1].Sessions.Table.Digest, node.Sessions.Table.Digest);
        }
        for (int m = 1; m <= 3; m++)
            Assert.Equal(Enumerable.Range(0, 20).Select(i => $"{m}:{i} "), stage[1].Machine.Written.Where(w => w[0] == '0' + m));
    }

    [Fact]
    public void What_is_lost_or_doubled_on_its_way_takes_effect_once_and_in_order()
    {
        for (ulong seed = 1; seed <= 30; seed++)
        {
            var chance = new Prng(seed);
            var stage = Begin();
            var clients = stage.Nodes.ConvertAll(n => stage.Welcome(n, 30_000));
            stage.Arrives = () =>
                chance.Chance(0.2) ? 0
                : chance.Chance(0.2) ? 2
                : 1;
            for (int i = 0; i < 40; i++)
            {
                foreach (var client in clients)
                    client.Write($"{client.Session >> 56}:{i} ");
                stage.Network.Run(chance.Below(4));
            }
            stage.Network.Until(() => clients.TrueForAll(c => c.Heard.Count(h => h.StartsWith("applied", StringComparison.Ordinal)) == 40));
            stage.AllApplied();
            for (int m = 1; m <= 3; m++)
                Assert.Equal(Enumerable.Range(0, 40).Select(i => $"{m}:{i} "), stage[1].Machine.Written.Where(w => w[0] == '0' + m));
        }
    }

    [Fact]
    public void A_session_moves_to_another_member_and_its_old_connection_is_hung_up()
    {
        var stage = Begin();
        var old = stage.Welcome(stage[1]);
        var moved = old.MoveTo(stage[2].Sessions);
        stage.Network.Until(() => moved.Welcomed && old.HungUp is not null);
        moved.Write("there");
        stage.Network.Until(() => moved.Heard.Contains("applied there"));
        Assert.Equal(old.Session, moved.Session);
    }

    [Fact]
    public void The_sessions_own_member_calls_it_silent_alone()
    {
        var stage = Begin();
        var client = stage.Welcome(stage[2], 1000);
        for (int i = 0; i < 30; i++)
        {
            client.Touch();
            stage.Network.Run(100);
        }
        Assert.Null(client.HungUp);
        stage.Network.Until(() => client.HungUp is not null, 3_000);
        stage.AllApplied();
        Assert.Equal(0, stage[1].Sessions.SessionCount);
    }

    [Fact]
    public void When_its_member_is_gone_a_quorum_must_call_it_silent()
    {
        var stage = Begin(5);
        var client = stage.Welcome(stage[5], 1000);
        stage[5].Endpoint.Kill();
        stage[3].Follows = stage[4].Follows = false; // two that cannot propose
        stage.Network.Run(4_000);
        Assert.Equal(1, stage[1].Sessions.SessionCount);
        Assert.Equal(2, stage[1].Sessions.Table.VotesOn(client.Session).Count);
        stage[3].Follows = true;
        stage.Network.Until(() => stage[1].Sessions.SessionCount == 0, 3_000);
    }

    /// <summary>pbft.md §17 H3: (1) A calls a session silent, hears it again and takes that back; (2) the primary keeps that back and orders the rest; (3) B, which hears nothing by then, calls it silent, too.</summary>
    [Fact]
    public void Where_words_may_be_kept_back_the_others_wait_for_so_much_longer()
    {
        var stage = Begin();
        stage.MayBeHeldBack = 5_000_000;
        var client = stage.Welcome(stage[3], 1000);
        stage[3].Endpoint.Kill();
        stage.Network.Run(5_000);
        Assert.Empty(stage[1].Sessions.Table.VotesOn(client.Session));
        Assert.Equal(1, stage[1].Sessions.SessionCount);
        stage.Network.Until(() => stage[1].Sessions.SessionCount == 0, 5_000);
    }

    [Fact]
    public void A_word_of_silence_is_taken_back_when_something_is_heard()
    {
        var stage = Begin();
        var client = stage.Welcome(stage[3], 2000);
        stage.Network.Hold(stage[1].Endpoint, stage[3].Endpoint); // only member 1 does not hear it
        for (int i = 0; i < 40 && stage[2].Sessions.Table.VotesOn(client.Session).Count == 0; i++)
        {
            client.Touch();
            stage.Network.Run(200);
        }
        Assert.Equal(1, Assert.Single(stage[2].Sessions.Table.VotesOn(client.Session)).Member);
        stage.Network.Release(stage[1].Endpoint, stage[3].Endpoint);
        for (int i = 0; i < 30; i++)
        {
            client.Touch();
            stage.Network.Run(100);
        }
        Assert.Empty(stage[2].Sessions.Table.VotesOn(client.Session));
        Assert.Null(client.HungUp);
    }

    /// <summary>1 A member lags and takes another one's snapshot, for which it hangs up its clients. 2 One comes back at once. 3 No session in the snapshot was ever heard of here: the member, which may end its own alone, would end this one.</summary>
    [Fact]
    public void Nobody_was_silent_for_a_member_that_has_just_installed_a_snapshot()
    {
        var stage = Begin();
        stage.Network.Run(10_000);
        var client = stage.Welcome(stage[3], 2000);
        stage.AllApplied();
        stage[3].InstallFrom(stage[1]);
        stage.Network.Run(500);
        var back = client.MoveTo(stage[3].Sessions, 2000);
        stage.Network.Until(() => back.Verdict is not null);
        Assert.True(back.Welcomed);
    }

    /// <summary>1 Member 1 calls a session silent and restarts. 2 It hears of the session. 3 Its word of before stands in everybody's table until it takes it back, if log time stands still: for ever.</summary>
    [Fact]
    public void A_word_of_silence_from_before_a_restart_is_taken_back_too()
    {
        var stage = Begin();
        var client = stage.Welcome(stage[3], 2000);
        stage.AllApplied();
        var session = stage[1].Sessions.Table.Find(client.Session)!;
        var vote = new ByteWriter();
        new Command
        {
            Kind = CommandKind.Vote,
            Member = 1,
            Session = session.Id,
            Connection = session.Attached.Connection,
            Position = new StreamPosition(stage[1].Directory, session.Attached.Run, 1),
        }.WriteHeader(vote);
        vote.Byte(session.Attached.Member);
        vote.Byte(1);
        vote.UInt64(0); // the run before this one
        stage.Append(EntryKind.Command, vote.Written.ToArray());
        stage.AllApplied();
        Assert.Single(stage[2].Sessions.Table.VotesOn(client.Session));
        stage.Network.Run(500);
        Assert.Empty(stage[2].Sessions.Table.VotesOn(client.Session));
    }

    [Fact]
    public void Whoever_no_quorum_hears_hangs_up_before_the_others_may_let_its_sessions_go()
    {
        var stage = Begin();
        var client = stage.Welcome(stage[3], 1000);
        stage.AllApplied();
        stage.Network.Hold(stage[1].Endpoint, stage[3].Endpoint);
        stage.Network.Hold(stage[2].Endpoint, stage[3].Endpoint);
        stage[3].HeldAt = stage.Last;
        stage[3].Follows = false;
        stage.Network.Until(
            () =>
            {
                client.Touch();
                Assert.Equal(1, stage[1].Sessions.SessionCount);
                return client.HungUp is not null;
            },
            2_000
        );
        stage.Network.Until(() => stage[1].Sessions.SessionCount == 0, 3_000);
    }

    [Fact]
    public void Numbers_that_a_term_lost_are_proposed_again_at_once()
    {
        var stage = Begin();
        var client = stage.Welcome(stage[2], 30_000);
        stage.Arrives = () => 0;
        client.Write("lost at first");
        stage.Network.Run(20);
        stage.Arrives = null;
        stage.Order();
        stage.Network.Until(() => client.Heard.Contains("applied lost at first"), 100);
    }

    [Fact]
    public void The_group_judges_by_one_set_of_settings_until_everybody_was_started_with_another()
    {
        var stage = Begin(3, id => new SessionOptions { MaxEntryBytes = id == 2 ? 1024 * 1024 : 2 * 1024 * 1024 });
        stage.Network.Run(1_000);
        Assert.Equal(stage[1].Sessions.Table.Settings, stage[2].Sessions.Table.Settings);
        // one member's, or the two others'
        Assert.Equal(1, stage.Nodes.Sum(n => n.Notes.Count(t => t.Contains("ZooKeeper tree differ", StringComparison.Ordinal))) % 2);
        Assert.Single(stage[3].Notes, t => t.Contains("now uses the ZooKeeper settings", StringComparison.Ordinal));
    }

    [Fact]
    public void A_snapshot_brings_positions_settings_and_votes_along()
    {
        var stage = Begin();
        var client = stage.Welcome(stage[1]);
        stage[3].HeldAt = stage.Last;
        for (int i = 0; i < 5; i++)
            client.Write($"w{i}");
        stage.Network.Until(() => stage[1].Machine.Written.Count == 5);
        stage[3].InstallFrom(stage[1]);
        stage[3].HeldAt = long.MaxValue;
        client.Write("behind it");
        stage.Network.Until(() => client.Heard.Contains("applied behind it"));
        stage.AllApplied();
        Assert.Equal("behind it", stage[3].Machine.Written[^1]);
        Assert.Equal(stage[1].Sessions.Table.Digest, stage[3].Sessions.Table.Digest);
    }

    [Fact]
    public void A_sync_is_answered_at_a_position()
    {
        var stage = Begin();
        var writer = stage.Welcome(stage[1]);
        var reader = stage.Welcome(stage[2]);
        writer.Write("x");
        stage.Network.Until(() => writer.Heard.Contains("applied x"));
        stage[2].Sessions.Sync(reader);
        stage.Network.Until(() => reader.Heard.Contains("synced"));
        Assert.Contains("x", stage[2].Machine.Written);
    }

    [Fact]
    public void A_Byzantine_leader_cannot_disconnect_clients_with_a_session_heartbeat()
    {
        var stage = Begin();
        var client = stage.Welcome(stage[2]);
        var forged = new ByteWriter();
        new SessionHeartbeat { Term = stage.Term }.Write(forged);
        forged.Int32(1);
        forged.Int64(client.Session);
        forged.UInt64(stage[2].Run);
        forged.Int64(client.Number);

        stage[2].Sessions.OnFrame(new Sender(stage[1].Id, stage[1].Directory), forged.Written);

        Assert.Null(client.HungUp);
    }
}
