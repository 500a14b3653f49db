using Quorate.Runtime.Frontends;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Tests the shared client port, on which the first bytes select the protocol.</summary>
public class PortTests
{
    [Fact]
    public void ZooKeeper_clients_and_typed_clients_share_a_port()
    {
        var cluster = new TypedCluster();
        var typed = cluster.Connect();
        var word = cluster.Dial(cluster[1]);
        word.Send("ruok"u8);
        cluster.Network.Until(() => word.Text == "imok");
        var client = cluster.Dial(cluster[1]);
        client.Send(ConnectFrame());
        cluster.Network.Until(() => client.Text.Length > 0);
        Assert.Equal(1, cluster[1].ZooKeeper.ConnectionCount);
        Assert.Equal(1, cluster[1].Frontend.ConnectionCount);
        typed.Ping(1);
        typed.Await(MemberFrame.Pong, 1);
    }

    [Fact]
    public void The_first_bytes_may_arrive_one_by_one()
    {
        var cluster = new TypedCluster();
        var typed = cluster.Dial(cluster[1]);
        foreach (byte b in TypedFrames.Magic[..3])
        {
            typed.Send([b]);
            cluster.Network.Run(5);
            Assert.Equal(0, cluster[1].Frontend.ConnectionCount);
        }
        typed.Send(TypedFrames.Magic[3..]);
        cluster.Network.Until(() => cluster[1].Frontend.ConnectionCount == 1);

        var other = cluster.Dial(cluster[1]);
        other.Send("qu"u8);
        cluster.Network.Run(5);
        other.Send("it"u8); // not a known prefix, and an impossible length for a ZooKeeper request
        cluster.Network.Until(() => other.Ended is not null);
        string closing = Assert.Single(cluster[1].DisconnectLines);
        Assert.Contains("it does not speak ZooKeeper's protocol: it sent 'quit'", closing, StringComparison.Ordinal);
    }

    [Fact]
    public void A_silent_client_is_disconnected_at_the_ZooKeeper_handshake_deadline()
    {
        var cluster = new TypedCluster();
        var silent = cluster.Dial(cluster[1]);
        var half = cluster.Dial(cluster[1]);
        half.Send("quo"u8);
        var nameless = cluster.Dial(cluster[1]);
        nameless.Send(TypedFrames.Magic);
        var nowhere = cluster.Dial(cluster[1]);
        nowhere.Send([.. TypedFrames.PartitionMagic, 7, 0, 0]); // a part of the partition's number
        cluster.Network.Run(11_000);
        Assert.Null(silent.Ended);
        cluster.Network.Run(1_500);
        Assert.NotNull(silent.Ended);
        Assert.NotNull(half.Ended);
        Assert.NotNull(nameless.Ended);
        Assert.NotNull(nowhere.Ended);
        Assert.All(cluster[1].DisconnectLines, l => Assert.Contains("it did not open a session in time", l, StringComparison.Ordinal));
    }

    [Fact]
    public void The_connection_limit_of_an_address_covers_all_protocols()
    {
        var cluster = new TypedCluster(limits: new ServingLimits { MaxClientCnxns = 2 });
        // Each endpoint has its own address, so all connections use the same endpoint.
        var first = cluster.Connect();
        var second = new RawClient(cluster.Network, first.Endpoint, cluster[1]);
        second.Send(ConnectFrame());
        cluster.Network.Until(() => second.Text.Length > 0);
        var third = new RawClient(cluster.Network, first.Endpoint, cluster[1]);
        cluster.Network.Until(() => third.Ended is not null);
        Assert.Contains(cluster[1].Lines, l => l.Contains("the limit is 2 (maxClientCnxns)", StringComparison.Ordinal));
        second.Break();
        cluster.Network.Run(5);
        var fourth = new RawClient(cluster.Network, first.Endpoint, cluster[1]);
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
