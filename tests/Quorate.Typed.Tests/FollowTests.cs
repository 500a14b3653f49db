using Quorate.Runtime.Frontends;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Checks that a follow receives every change in log order (primitives.md §6).</summary>
public class FollowTests
{
    [Fact]
    public void A_follow_receives_every_change_of_its_range_and_the_end_of_each_version()
    {
        var cluster = new TypedCluster();
        var (writer, follower) = (cluster.Connect(), cluster.Connect());
        follower.Follow(1, "b", "d");
        follower.Follow(2, "c", "c\0");
        Assert.False(follower.AwaitFollowing(1).Resumes);
        Assert.False(follower.AwaitFollowing(2).Resumes);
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
        cluster.Network.Run(20);
        Assert.Empty(follower.Received);
        follower.Break();
        cluster.Network.Until(() => cluster[1].Frontend.WatchCount == 0);
    }

    [Fact]
    public void After_a_reconnect_a_follow_resumes_after_the_version_that_it_names()
    {
        var cluster = new TypedCluster(3);
        var (writer, follower) = (cluster.Connect(cluster.Leader), cluster.Connect(cluster.Follower));
        follower.Follow(1);
        var (begin, _) = follower.AwaitFollowing(1);
        long first = writer.Changed(1, "M", ("a", "1"), ("b", "2"));
        Assert.Equal($"{first} a=1", follower.AwaitEvent(1));
        follower.Break();
        long second = writer.Changed(2, "M", ("b", null));

        var again = cluster.Connect(cluster.Leader);
        again.Follow(1, version: begin);
        Assert.Equal((begin, true), again.AwaitFollowing(1));
        Assert.Equal([$"{first} a=1", $"{first} b=2.", $"{second} b."], Enumerable.Range(0, 3).Select(_ => again.AwaitEvent(1)));
        again.Follow(2, "a", "a\0", first);
        Assert.Equal((first, true), again.AwaitFollowing(2));
        again.Follow(3, "b", "b\0", first);
        Assert.Equal($"{second} b.", again.AwaitEvent(3));
        cluster.Network.Run(20);
        Assert.Single(again.Received); // the Following frame of follow 3
    }

    [Fact]
    public void No_changes_are_kept_before_the_first_follow_and_older_versions_must_be_listed()
    {
        var cluster = new TypedCluster();
        var client = cluster.Connect();
        long before = client.Changed(1, "M", ("a", "1"));
        client.Changed(2, "M", ("a", "2"));
        Assert.True(cluster[1].History.IsEmpty);
        client.Follow(1, version: before);
        var (version, resumes) = client.AwaitFollowing(1);
        Assert.False(resumes);
        Assert.True(version > before);
        Assert.Equal(1, cluster[1].History.Interests);
    }

    /// <summary>The end of a session deletes more rows than one turn can, but a follow still sees them as one version.</summary>
    [Fact]
    public void The_end_of_a_session_is_one_version_however_many_turns_it_takes()
    {
        const int Rows = 2_500;
        var cluster = new TypedCluster();
        var (owner, follower) = (cluster.Connect(), cluster.Connect());
        for (int i = 0; i < Rows / 100; i++)
            owner.Changed(i + 1, "M", [.. Enumerable.Range(0, 100).Select(n => ($"{i:D3}{n:D3}", (string?)"~"))]);
        follower.Follow(1);
        follower.AwaitFollowing(1);
        owner.Bye();
        var events = Enumerable.Range(0, Rows).Select(_ => follower.AwaitEvent(1)).ToList();
        Assert.Single(events.Select(t => t.Split(' ')[0]).Distinct());
        Assert.Equal(events.Order(StringComparer.Ordinal), events);
        Assert.EndsWith(".", events[^1], StringComparison.Ordinal);
        Assert.Single(events, t => t.EndsWith('.'));
    }

    /// <summary>
    /// 1. Two clients stop reading. 2. The first misses fewer changes than the member keeps, and the second misses more. 3. The first
    /// receives all of them, the second is told to list the range again, and both continue.
    /// </summary>
    [Fact]
    public void A_slow_follow_resumes_or_lists_again_if_its_changes_were_dropped()
    {
        var cluster = new TypedCluster(limits: new ServingLimits { MaxAheadBytes = 2_000 });
        var (slow, slower, writer) = (cluster.Connect(timeoutMillis: 40_000), cluster.Connect(timeoutMillis: 40_000), cluster.Connect());
        foreach (var client in new[] { slow, slower })
        {
            client.Follow(1);
            client.AwaitFollowing(1);
            cluster.Network.Run(5);
            cluster.Network.Hold(client.Endpoint, cluster[1].Clients);
        }
        var versions = new List<string>();
        int number = 0;
        void Write(int count)
        {
            for (int i = 0; i < count; i++)
                versions.Add($"{writer.Changed(++number, "M", ($"k{number % 7}", $"{number}"))} k{number % 7}={number}.");
        }
        Write(300);
        cluster.Network.Release(slow.Endpoint, cluster[1].Clients);
        Assert.Equal(versions, versions.Select(_ => slow.AwaitEvent(1)));
        Write(2_000);
        Assert.Equal(versions[300..], versions[300..].Select(_ => slow.AwaitEvent(1)));
        Assert.DoesNotContain(slow.Received, h => h.Kind == MemberFrame.Following);

        cluster.Network.Release(slower.Endpoint, cluster[1].Clients);
        var (version, resumes) = slower.AwaitFollowing(1);
        Assert.False(resumes);
        Assert.StartsWith($"{version} ", versions[^1], StringComparison.Ordinal);
        cluster.Network.Run(50);
        Assert.InRange(slower.Received.Count, 1, 100); // the changes that were in flight when the client stopped reading
        slower.Received.Clear();
        Write(1);
        Assert.Equal(versions[^1], slower.AwaitEvent(1));
    }

    /// <summary>Otherwise, a client that resumed from the version of a reply would miss a change that was sent after the reply.</summary>
    [Fact]
    public void A_reply_is_sent_after_all_changes_that_it_shows()
    {
        const int Writes = 300;
        var cluster = new TypedCluster(3, new ServingLimits { MaxAheadBytes = 200 });
        foreach (var member in cluster.Members)
        {
            string name = $"M{member.Id}";
            var (writer, reader) = (cluster.Connect(cluster.Leader), cluster.Connect(member));
            reader.Follow(0, name: name);
            reader.AwaitFollowing(0);
            for (int n = 1; n <= Writes; n++)
            {
                writer.Change(n, name, ("a", new string('x', n % 50)));
                reader.Ask(n);
                cluster.Network.Run(n % 3);
                cluster.Network.Hold(cluster.Leader.Peers, member.Peers); // so that many entries arrive in one turn
                cluster.Network.Run(n % 7);
                cluster.Network.Release(cluster.Leader.Peers, member.Peers);
            }
            cluster.Network.Until(() => reader.Received.Count == 2 * Writes);
            long shown = 0;
            foreach (var frame in reader.Received)
            {
                var r = frame.Read();
                r.Int64();
                long version = r.Int64();
                if (frame.Kind == MemberFrame.Reply)
                    shown = version;
                else
                    Assert.True(version > shown, $"a change at {version} arrived after a reply at {shown}");
            }
        }
    }

    [Fact]
    public void Ten_thousand_follows_of_one_row_are_notified_within_a_few_turns()
    {
        const int Followers = 10_000;
        var cluster = new TypedCluster();
        var writer = cluster.Connect();
        var followers = Enumerable.Range(0, Followers / 10).Select(_ => cluster.Connect()).ToArray();
        foreach (var follower in followers)
            for (int id = 0; id < 10; id++)
                follower.Follow(id, "a", "a\0");
        cluster.Network.Until(() => followers.All(f => f.Received.Count == 10));
        foreach (var follower in followers)
            follower.Received.Clear();
        long version = writer.Changed(1, "M", ("a", "1"), ("b", "2"));
        cluster.Network.Run(5);
        Assert.All(followers, f => Assert.Equal(10, f.Received.Count));
        Assert.Equal($"{version} a=1.", followers[^1].AwaitEvent(9));
    }

    [Fact]
    public void A_topic_resumes_at_a_member_that_had_no_follows()
    {
        var cluster = new TypedCluster(3);
        var (writer, first) = (cluster.Connect(cluster.Leader), cluster.Connect(cluster.Leader));
        Subscribe(first, 0);
        long subscribed = first.AwaitFollowing(1).Version;
        writer.Command(1, 0, PrimitiveKind.Topic, "T", (byte)RecordOperation.Append, w =>
        {
            default(FenceMark).Write(w);
            w.Text("news");
        });
        cluster.Network.Run(20);

        var second = cluster.Connect(cluster.Follower);
        Subscribe(second, subscribed);
        Assert.Equal((subscribed, true), second.AwaitFollowing(1));
        Assert.EndsWith("news.", second.AwaitEvent(1), StringComparison.Ordinal);

        static void Subscribe(RawClient client, long version) => client.Send(ClientFrame.Follow, w =>
            {
                w.Int64(1);
                w.Int64(0);
                w.Int64(version);
                w.Byte((byte)PrimitiveKind.Topic);
                w.Text("T");
                w.Sized([]);
                w.Sized([]);
            });
    }
}
