using Quorate.Runtime.Frontends;
using Quorate.Typed.Tests.Ground;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>One port for all clients: the first bytes say who comes.</summary>
public class PortTests
{
    [Fact]
    public void ZooKeepers_clients_and_typed_ones_share_a_port()
    {
        var stage = new TypedStage();
        var typed = stage.Connect();
        var word = stage.Dial(stage[1]);
        word.Send("ruok"u8);
        stage.Network.Until(() => word.Text == "imok");
        var client = stage.Dial(stage[1]);
        client.Send(ConnectFrame());
        stage.Network.Until(() => client.Text.Length > 0);
        Assert.Equal(1, stage[1].ZooKeeper.ConnectionCount);
        Assert.Equal(1, stage[1].Face.ConnectionCount);
        typed.Ping(1);
        typed.Await(MemberFrame.Pong, 1);
    }

    [Fact]
    public void The_first_bytes_may_come_one_by_one()
    {
        var stage = new TypedStage();
        var typed = stage.Dial(stage[1]);
        foreach (byte b in TypedFrames.Magic[..3])
        {
            typed.Send([b]);
            stage.Network.Run(5);
            Assert.Equal(0, stage[1].Face.ConnectionCount);
        }
        typed.Send(TypedFrames.Magic[3..]);
        stage.Network.Until(() => stage[1].Face.ConnectionCount == 1);

        var other = stage.Dial(stage[1]);
        other.Send("qu"u8);
        stage.Network.Run(5);
        other.Send("it"u8); // no word of anybody's, and for ZooKeeper a length that no request has
        stage.Network.Until(() => other.Ended is not null);
        string closing = Assert.Single(stage[1].Closings);
        Assert.Contains("it does not speak ZooKeeper's protocol: it sent 'quit'", closing, StringComparison.Ordinal);
    }

    [Fact]
    public void Who_says_nothing_is_disconnected_in_the_time_that_ZooKeeper_gives()
    {
        var stage = new TypedStage();
        var silent = stage.Dial(stage[1]);
        var half = stage.Dial(stage[1]);
        half.Send("quo"u8);
        var nameless = stage.Dial(stage[1]);
        nameless.Send(TypedFrames.Magic);
        var nowhere = stage.Dial(stage[1]);
        nowhere.Send([.. TypedFrames.PartitionMagic, 7, 0, 0]); // a part of the partition's number
        stage.Network.Run(11_000);
        Assert.Null(silent.Ended);
        stage.Network.Run(1_500);
        Assert.NotNull(silent.Ended);
        Assert.NotNull(half.Ended);
        Assert.NotNull(nameless.Ended);
        Assert.NotNull(nowhere.Ended);
        Assert.All(stage[1].Closings, l => Assert.Contains("it did not open a session in time", l, StringComparison.Ordinal));
    }

    [Fact]
    public void An_address_has_as_many_connections_as_it_may_whoever_they_are_for()
    {
        var stage = new TypedStage(limits: new ServingLimits { MaxClientCnxns = 2 });
        // Every endpoint of this network is an address of its own, so one endpoint dials three times.
        var first = stage.Connect();
        var second = new RawClient(stage.Network, first.Endpoint, stage[1]);
        second.Send(ConnectFrame());
        stage.Network.Until(() => second.Text.Length > 0);
        var third = new RawClient(stage.Network, first.Endpoint, stage[1]);
        stage.Network.Until(() => third.Ended is not null);
        Assert.Contains(stage[1].Lines, l => l.Contains("the limit is 2 (maxClientCnxns)", StringComparison.Ordinal));
        second.Break();
        stage.Network.Run(5);
        var fourth = new RawClient(stage.Network, first.Endpoint, stage[1]);
        fourth.Hello();
        Assert.Equal(HandshakeResult.Welcome, fourth.AwaitWelcome());
    }

    private static byte[] ConnectFrame()
    {
        var w = new ByteWriter();
        w.Int32Big(44);
        w.Int32Big(0);
        w.Int64Big(0);
        w.Int32Big(10_000);
        w.Int64Big(0);
        w.Int32Big(16);
        w.Take(16).Clear();
        return w.Written.ToArray();
    }
}
