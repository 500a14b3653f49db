using Quorate.Runtime.Frontends;
using Quorate.Typed.Tests.Ground;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Reads and watches, and clients that read slowly.</summary>
public class WatchTests
{
    [Fact]
    public void A_watch_tells_the_row_as_it_is_and_each_later_state()
    {
        var stage = new TypedStage();
        var (holder, next) = (stage.Connect(), stage.Connect());
        holder.Join(1);
        var (token, key) = holder.AwaitJoined(1);
        next.Watch(3, key);
        Assert.Equal(token, next.AwaitToken(3));
        next.Watch(4, key);
        Assert.Equal(token, next.AwaitToken(4));
        next.Send(ClientFrame.Unwatch, w => w.Int64(3));
        holder.Leave(2, 1);
        Assert.Equal(-1, next.AwaitToken(4));
        stage.Network.Run(20);
        Assert.Empty(next.Heard);
        Assert.Equal(1, stage[1].Face.WatchCount);
        next.Break();
        stage.Network.Until(() => stage[1].Face.WatchCount == 0);
    }

    [Fact]
    public void A_read_that_must_be_newer_waits_until_its_member_has_applied_that()
    {
        var stage = new TypedStage(3);
        var (writer, reader) = (stage.Connect(stage.Leader), stage.Connect(stage.Follower));
        for (int n = 1; n <= 20; n++)
        {
            stage.Network.Hold(stage.Leader.Peers, stage.Follower.Peers);
            writer.Join(n, "L" + n);
            var (token, key) = writer.AwaitJoined(n);
            reader.Watch(n, key, "L" + n, zxid: writer.Zxid);
            stage.Network.Run(5);
            stage.Network.Release(stage.Leader.Peers, stage.Follower.Peers);
            Assert.Equal(token, reader.AwaitToken(n));
        }
    }

    [Fact]
    public void A_client_that_has_seen_another_history_is_sent_away()
    {
        var stage = new TypedStage();
        var client = stage.Connect();
        client.Ask(1, zxid: long.MaxValue / 2);
        string reason = client.Await(MemberFrame.Closing).Read().Text();
        Assert.Contains("it has seen changes that this cluster does not have", reason, StringComparison.Ordinal);
        stage.Network.Until(() => client.Ended is not null);
    }

    /// <summary>
    /// 1 A client stops reading. 2 A row that it watches changes hundreds of times. 3 What waits for it stays small, and when it reads
    /// again it learns the last state.
    /// </summary>
    [Fact]
    public void A_slow_client_misses_states_in_between_and_never_the_last()
    {
        var stage = new TypedStage(limits: new ServingLimits { MaxAheadBytes = 2_000 });
        var (slow, busy) = (stage.Connect(timeoutMillis: 40_000), stage.Connect());
        slow.Watch(1, default); // the line's own row: how many hold it, and wait
        Assert.Equal(-1, slow.AwaitToken(1));
        stage.Network.Hold(slow.Endpoint, stage[1].Clients);
        for (int n = 1; n < 400; n += 2)
        {
            busy.Join(n, confirmed: n - 1);
            busy.AwaitJoined(n);
            busy.Leave(n + 1, n, confirmed: n - 1);
            busy.AwaitAnswer(n + 1);
        }
        busy.Join(401, confirmed: 400);
        busy.AwaitJoined(401);
        Assert.Empty(slow.Heard);
        stage.Network.Release(slow.Endpoint, stage[1].Clients);
        stage.Network.Until(() => slow.Heard.Count > 0);
        stage.Network.Run(50);
        Assert.InRange(slow.Heard.Count, 2, 60);
        var last = slow.Heard[^1].Read();
        last.Int64();
        last.Int64();
        Assert.True(last.Bool());
        Assert.Equal(busy.Zxid, last.Int64());
        Assert.Null(slow.Ended);
    }

    [Fact]
    public void A_client_that_never_reads_is_held_back_and_disconnected_at_last()
    {
        var stage = new TypedStage(limits: new ServingLimits { MaxAheadBytes = 2_000 });
        var (slow, other) = (stage.Connect(timeoutMillis: 4_000), stage.Connect());
        stage.Network.Run(10);
        stage.Network.Hold(stage[1].Clients, slow.Endpoint);
        // What it asks still arrives, as from a client that writes and does not read.
        var wire = stage[1].Clients.Connections.Find(w => w.Other!.Endpoint == slow.Endpoint)!;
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
        stage[1].Clients.Arrive(() => wire.Receive(ask.Written.ToArray()));
        for (int i = 0; i < 300 && !stage[1].Closings.Any(); i++)
        {
            stage.Network.Run(20);
            Assert.InRange(wire.Unsent, 0, 4_000);
        }
        string line = Assert.Single(stage[1].Closings);
        Assert.Contains("it is not reading its responses: nothing was read for 4 s", line, StringComparison.Ordinal);
        other.Join(1);
        Assert.True(other.AwaitJoined(1).Token > 0);
    }
}
