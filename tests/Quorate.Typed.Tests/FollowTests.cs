using Quorate.Runtime.Frontends;
using Quorate.Typed.Tests.Ground;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Every change in the order of the log, to those who follow it (primitives.md §6).</summary>
public class FollowTests
{
    [Fact]
    public void A_follower_is_told_every_change_of_its_range_and_which_one_ends_a_version()
    {
        var stage = new TypedStage();
        var (writer, follower) = (stage.Connect(), stage.Connect());
        follower.Follow(1, "b", "d");
        follower.Follow(2, "c", "c\0");
        Assert.False(follower.AwaitFollowing(1).GoesOn);
        Assert.False(follower.AwaitFollowing(2).GoesOn);
        long first = writer.Changed(1, "M", ("a", "1"), ("b", "2"), ("c", "3"), ("d", "4"));
        writer.Changed(2, "other", ("b", "5"));
        long second = writer.Changed(3, "M", ("b", null));
        Assert.Equal($"{first} b=2", follower.AwaitEvent(1));
        Assert.Equal($"{first} c=3.", follower.AwaitEvent(1));
        Assert.Equal($"{second} b.", follower.AwaitEvent(1));
        Assert.Equal($"{first} c=3.", follower.AwaitEvent(2));
        follower.Send(ClientFrame.Unwatch, w => w.Int64(1));
        writer.Changed(4, "M", ("b", "6"), ("c", "7"));
        follower.AwaitEvent(2);
        stage.Network.Run(20);
        Assert.Empty(follower.Heard);
        follower.Break();
        stage.Network.Until(() => stage[1].Face.WatchCount == 0);
    }

    [Fact]
    public void After_a_reconnect_it_goes_on_behind_the_version_that_it_names()
    {
        var stage = new TypedStage(3);
        var (writer, follower) = (stage.Connect(stage.Leader), stage.Connect(stage.Follower));
        stage.Connect(stage.Leader).Follow(1); // so that this member remembers, too
        follower.Follow(1);
        var (begin, _) = follower.AwaitFollowing(1);
        long first = writer.Changed(1, "M", ("a", "1"), ("b", "2"));
        Assert.Equal($"{first} a=1", follower.AwaitEvent(1));
        follower.Break();
        long second = writer.Changed(2, "M", ("b", null));

        var again = stage.Connect(stage.Leader);
        again.Follow(1, version: begin);
        Assert.Equal((begin, true), again.AwaitFollowing(1));
        Assert.Equal([$"{first} a=1", $"{first} b=2.", $"{second} b."], Enumerable.Range(0, 3).Select(_ => again.AwaitEvent(1)));
        again.Follow(2, "a", "a\0", first);
        Assert.Equal((first, true), again.AwaitFollowing(2));
        again.Follow(3, "b", "b\0", first);
        Assert.Equal($"{second} b.", again.AwaitEvent(3));
        stage.Network.Run(20);
        Assert.Single(again.Heard); // Following of 3
    }

    [Fact]
    public void Nothing_is_remembered_before_the_first_follow_and_older_versions_must_be_listed()
    {
        var stage = new TypedStage();
        var client = stage.Connect();
        long before = client.Changed(1, "M", ("a", "1"));
        client.Changed(2, "M", ("a", "2"));
        Assert.False(stage[1].Recent.IsEnabled);
        client.Follow(1, version: before);
        var (version, goesOn) = client.AwaitFollowing(1);
        Assert.False(goesOn);
        Assert.True(version > before);
        Assert.True(stage[1].Recent.IsEnabled);
    }

    /// <summary>S's end deletes more rows than one turn does: they are one version all the same, for whoever follows.</summary>
    [Fact]
    public void The_end_of_a_session_is_one_version_however_many_turns_it_takes()
    {
        const int Rows = 2_500;
        var stage = new TypedStage();
        var (owner, follower) = (stage.Connect(), stage.Connect());
        for (int i = 0; i < Rows / 100; i++)
            owner.Changed(i + 1, "M", [.. Enumerable.Range(0, 100).Select(n => ($"{i:D3}{n:D3}", (string?)"~"))]);
        follower.Follow(1);
        follower.AwaitFollowing(1);
        owner.Bye();
        var told = Enumerable.Range(0, Rows).Select(_ => follower.AwaitEvent(1)).ToList();
        Assert.Single(told.Select(t => t.Split(' ')[0]).Distinct());
        Assert.Equal(told.Order(StringComparer.Ordinal), told);
        Assert.EndsWith(".", told[^1], StringComparison.Ordinal);
        Assert.Single(told, t => t.EndsWith('.'));
    }

    /// <summary>
    /// 1 Two clients stop reading. 2 Many changes happen: less than the member remembers while the first is away, more while the second is.
    /// 3 The first is told all, the second is told to list, and both go on.
    /// </summary>
    [Fact]
    public void A_slow_follower_goes_on_where_it_was_or_lists_again_when_that_is_forgotten()
    {
        var stage = new TypedStage(limits: new ServingLimits { MaxAheadBytes = 2_000 });
        var (slow, slower, writer) = (stage.Connect(timeoutMillis: 40_000), stage.Connect(timeoutMillis: 40_000), stage.Connect());
        foreach (var client in new[] { slow, slower })
        {
            client.Follow(1);
            client.AwaitFollowing(1);
            stage.Network.Run(5);
            stage.Network.Hold(client.Endpoint, stage[1].Clients);
        }
        var versions = new List<string>();
        int number = 0;
        void Write(int count)
        {
            for (int i = 0; i < count; i++)
                versions.Add($"{writer.Changed(++number, "M", ($"k{number % 7}", $"{number}"))} k{number % 7}={number}.");
        }
        Write(300);
        stage.Network.Release(slow.Endpoint, stage[1].Clients);
        Assert.Equal(versions, versions.Select(_ => slow.AwaitEvent(1)));
        Write(2_000);
        Assert.Equal(versions[300..], versions[300..].Select(_ => slow.AwaitEvent(1)));
        Assert.DoesNotContain(slow.Heard, h => h.Kind == MemberFrame.Following);

        stage.Network.Release(slower.Endpoint, stage[1].Clients);
        var (version, goesOn) = slower.AwaitFollowing(1);
        Assert.False(goesOn);
        Assert.StartsWith($"{version} ", versions[^1], StringComparison.Ordinal);
        stage.Network.Run(50);
        Assert.InRange(slower.Heard.Count, 1, 100); // what was on its way when it stopped reading
        slower.Heard.Clear();
        Write(1);
        Assert.Equal(versions[^1], slower.AwaitEvent(1));
    }

    /// <summary>Or a client that goes on from what a reply has shown would miss a change that was still behind it.</summary>
    [Fact]
    public void A_reply_stands_behind_all_changes_that_it_shows()
    {
        const int Writes = 300;
        var stage = new TypedStage(3, new ServingLimits { MaxAheadBytes = 200 });
        foreach (var member in stage.Members)
        {
            string name = $"M{member.Id}";
            var (writer, reader) = (stage.Connect(stage.Leader), stage.Connect(member));
            reader.Follow(0, name: name);
            reader.AwaitFollowing(0);
            for (int n = 1; n <= Writes; n++)
            {
                writer.Change(n, name, ("a", new string('x', n % 50)));
                reader.Ask(n);
                stage.Network.Run(n % 3);
                stage.Network.Hold(stage.Leader.Peers, member.Peers); // then much comes to it in one turn
                stage.Network.Run(n % 7);
                stage.Network.Release(stage.Leader.Peers, member.Peers);
            }
            stage.Network.Until(() => reader.Heard.Count == 2 * Writes);
            long shown = 0;
            foreach (var came in reader.Heard)
            {
                var r = came.Read();
                r.Int64();
                long version = r.Int64();
                if (came.Kind == MemberFrame.Reply)
                    shown = version;
                else
                    Assert.True(version > shown, $"a change at {version} behind a reply at {shown}");
            }
        }
    }

    /// <summary>
    /// 1 A member that remembers changes hears nothing of the others, and hangs its clients up. 2 It comes back, and goes on where they
    /// were. 3 The same again, but so much happens meanwhile that it gets a snapshot: then they must list.
    /// </summary>
    [Fact]
    public void A_member_remembers_over_a_pause_and_forgets_when_a_snapshot_is_installed()
    {
        var stage = new TypedStage(3, recentBytes: 32 * 1024 * 1024);
        var away = stage.Follower;
        var writer = stage.Connect(stage.Leader);
        stage.Connect(away).Follow(1);
        long seen = writer.Changed(1, "M", ("a", "1"));
        long next = writer.Changed(2, "M", ("a", "2"));
        int number = 2;
        bool Pause(int writes)
        {
            foreach (var other in stage.Members)
            {
                if (other == away)
                    continue;
                stage.Network.Hold(away.Peers, other.Peers);
                stage.Network.Cut(away.Peers, other.Peers);
            }
            stage.Network.Until(() => !away.Member.Sessions.Serving);
            for (; writes > 0; writes--)
                writer.Changed(++number, "M", ("b", new string('x', 200_000)));
            foreach (var other in stage.Members)
                stage.Network.Release(away.Peers, other.Peers);
            stage.Network.Until(() => away.Member.Sessions.Serving);
            var client = stage.Connect(away);
            client.Follow(1, "a", "a\0", version: seen);
            bool goesOn = client.AwaitFollowing(1).GoesOn;
            if (goesOn)
                Assert.Equal($"{next} a=2.", client.AwaitEvent(1));
            return goesOn;
        }
        Assert.True(Pause(1));
        Assert.DoesNotContain(away.Lines, l => l.Contains("installing a snapshot", StringComparison.Ordinal));
        Assert.False(Pause(200));
        Assert.Contains(away.Lines, l => l.Contains("installing a snapshot", StringComparison.Ordinal));
    }

    [Fact]
    public void Ten_thousand_followers_of_one_row_are_told_within_a_few_turns()
    {
        const int Followers = 10_000;
        var stage = new TypedStage();
        var writer = stage.Connect();
        var followers = Enumerable.Range(0, Followers / 10).Select(_ => stage.Connect()).ToArray();
        foreach (var follower in followers)
            for (int id = 0; id < 10; id++)
                follower.Follow(id, "a", "a\0");
        stage.Network.Until(() => followers.All(f => f.Heard.Count == 10));
        foreach (var follower in followers)
            follower.Heard.Clear();
        long version = writer.Changed(1, "M", ("a", "1"), ("b", "2"));
        stage.Network.Run(5);
        Assert.All(followers, f => Assert.Equal(10, f.Heard.Count));
        Assert.Equal($"{version} a=1.", followers[^1].AwaitEvent(9));
    }

    [Fact]
    public void A_topic_resumes_at_a_member_that_had_no_follows()
    {
        var stage = new TypedStage(3);
        var writer = stage.Connect(stage.Leader);
        long subscribed = writer.Changed(1, "M", ("a", "1"));
        long before = writer.Changed(2, "M", ("a", "2"));
        writer.Command(3, 0, PrimitiveKind.Topic, "T", (byte)RecordOperation.Append, w =>
        {
            default(FenceMark).Write(w);
            w.Text("news");
        });
        stage.Network.Run(20);

        var subscriber = stage.Connect(stage.Follower);
        foreach (long version in new[] { subscribed, before })
        {
            subscriber.Send(ClientFrame.Follow, w =>
            {
                w.Int64(version); // also serves as the id
                w.Int64(0);
                w.Int64(version);
                w.Byte((byte)PrimitiveKind.Topic);
                w.Text("T");
                w.Sized([]);
                w.Sized([]);
            });
            Assert.Equal((before, version == before), subscriber.AwaitFollowing(version));
            Assert.EndsWith("news.", subscriber.AwaitEvent(version), StringComparison.Ordinal);
        }
    }
}
