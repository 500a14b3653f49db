using Quorate.Runtime.Frontends;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Tests reads and watches, and clients that read slowly.</summary>
public class WatchTests
{
    [Fact]
    public void A_watch_reports_the_current_row_and_each_later_state()
    {
        var cluster = new TypedCluster();
        var (holder, next) = (cluster.Connect(), cluster.Connect());
        holder.Join(1);
        var (token, key) = holder.AwaitJoined(1);
        next.Watch(3, key);
        Assert.Equal(token, next.AwaitToken(3));
        next.Watch(4, key);
        Assert.Equal(token, next.AwaitToken(4));
        next.Send(ClientFrame.Unwatch, w => w.Int64(3));
        holder.Leave(2, 1);
        Assert.Equal(-1, next.AwaitToken(4));
        cluster.Network.Run(20);
        Assert.Empty(next.Received);
        Assert.Equal(1, cluster[1].Frontend.WatchCount);
        next.Break();
        cluster.Network.Until(() => cluster[1].Frontend.WatchCount == 0);
    }

    [Fact]
    public void A_read_with_a_minimum_version_waits_until_its_member_has_applied_it()
    {
        var cluster = new TypedCluster(3);
        var (writer, reader) = (cluster.Connect(cluster.Leader), cluster.Connect(cluster.Follower));
        for (int n = 1; n <= 20; n++)
        {
            cluster.Network.Hold(cluster.Leader.Peers, cluster.Follower.Peers);
            writer.Join(n, "L" + n);
            var (token, key) = writer.AwaitJoined(n);
            reader.Watch(n, key, "L" + n, zxid: writer.Zxid);
            cluster.Network.Run(5);
            cluster.Network.Release(cluster.Leader.Peers, cluster.Follower.Peers);
            Assert.Equal(token, reader.AwaitToken(n));
        }
    }

    [Fact]
    public void A_client_that_has_seen_another_history_is_disconnected()
    {
        var cluster = new TypedCluster();
        var client = cluster.Connect();
        client.Ask(1, zxid: long.MaxValue / 2);
        string reason = client.Await(MemberFrame.Closing).Read().Text();
        Assert.Contains("it has seen changes that this cluster does not have", reason, StringComparison.Ordinal);
        cluster.Network.Until(() => client.Ended is not null);
    }

    /// <summary>
    /// 1. A client stops reading. 2. A row that it watches changes hundreds of times. 3. Its queued output stays small, and when it reads
    /// again it receives the last state.
    /// </summary>
    [Fact]
    public void A_slow_client_misses_intermediate_states_but_never_the_last()
    {
        var cluster = new TypedCluster(limits: new ServingLimits { MaxAheadBytes = 2_000 });
        var (slow, busy) = (cluster.Connect(timeoutMillis: 40_000), cluster.Connect());
        slow.Watch(1, default); // the queue's head row, which counts holders and waiters
        Assert.Equal(-1, slow.AwaitToken(1));
        cluster.Network.Hold(slow.Endpoint, cluster[1].Clients);
        for (int n = 1; n < 400; n += 2)
        {
            busy.Join(n, confirmed: n - 1);
            busy.AwaitJoined(n);
            busy.Leave(n + 1, n, confirmed: n - 1);
            busy.AwaitAnswer(n + 1);
        }
        busy.Join(401, confirmed: 400);
        busy.AwaitJoined(401);
        Assert.Empty(slow.Received);
        cluster.Network.Release(slow.Endpoint, cluster[1].Clients);
        cluster.Network.Until(() => slow.Received.Count > 0);
        cluster.Network.Run(50);
        Assert.InRange(slow.Received.Count, 2, 60);
        var last = slow.Received[^1].Read();
        last.Int64();
        last.Int64();
        Assert.True(last.Bool());
        Assert.Equal(busy.Zxid, last.Int64());
        Assert.Null(slow.Ended);
    }

    [Fact]
    public void A_client_that_never_reads_is_throttled_and_finally_disconnected()
    {
        var cluster = new TypedCluster(limits: new ServingLimits { MaxAheadBytes = 2_000 });
        var (slow, other) = (cluster.Connect(timeoutMillis: 4_000), cluster.Connect());
        cluster.Network.Run(10);
        cluster.Network.Hold(cluster[1].Clients, slow.Endpoint);
        // The client's requests still arrive, as if it wrote without reading.
        var wire = cluster[1].Clients.Connections.Find(w => w.Other!.Endpoint == slow.Endpoint)!;
        var ask = new ByteWriter();
        for (int id = 1; id <= 2_000; id++)
        {
            int start = TypedFrames.Begin(ask, (byte)ClientFrame.Ask);
            ask.Int64(id);
            ask.Int64(0);
            ask.Bool(false);
            ask.Byte((byte)PrimitiveKind.Lock);
            ask.Text("L");
            ask.Byte((byte)WaitQueueOperation.Holders);
            TypedFrames.End(ask, start);
        }
        cluster[1].Clients.Arrive(() => wire.Receive(ask.Written.ToArray()));
        for (int i = 0; i < 300 && !cluster[1].DisconnectLines.Any(); i++)
        {
            cluster.Network.Run(20);
            Assert.InRange(wire.Unsent, 0, 4_000);
        }
        string line = Assert.Single(cluster[1].DisconnectLines);
        Assert.Contains("it is not reading its responses: nothing was read for 4 s", line, StringComparison.Ordinal);
        other.Join(1);
        Assert.True(other.AwaitJoined(1).Token > 0);
    }
}
