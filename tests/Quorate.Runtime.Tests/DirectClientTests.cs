using Quorate.Protocols.Pbft;
using Quorate.Runtime.Certified;
using Quorate.Runtime.Signatures;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>Tests direct clients against complete members (pbft.md §7).</summary>
public class DirectClientTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_direct_client_reads_what_it_wrote(bool fastReads)
    {
        var cluster = new PbftCluster(new GroupRules { FastReads = fastReads });
        var client = cluster.OpenSession();
        client.Create("/a", "one"u8.ToArray());
        Assert.EndsWith("one", System.Text.Encoding.UTF8.GetString(client.Read("/a").Rest.Span), StringComparison.Ordinal);
        Assert.Equal(fastReads, client.WasFastRead);
    }

    /// <summary>
    /// 1. One member sends a long answer in full, and it is lost. The others send its digest.
    /// 2. The client retries.
    /// 3. An executed request is not ordered again before the next checkpoint, and an idle group has none.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lost_long_answer_is_resent_in_an_idle_group(bool fastReads)
    {
        var cluster = new PbftCluster(new GroupRules { FastReads = fastReads });
        var client = cluster.OpenSession();
        client.Create("/large", new byte[10_000]);
        client.Drops = (_, reply) => reply.Result is { Length: > 1000 } && client.LastRequest is { InFull: false };
        Assert.InRange(client.Read("/large", 5_000).Rest.Length, 10_000, 11_000);
    }

    /// <summary>
    /// Members keep nothing for a client without a session. If their first answers are lost, the client must still learn how to open one.
    /// </summary>
    [Fact]
    public void A_lost_answer_that_there_is_no_session_is_resent_in_an_idle_group()
    {
        var client = new PbftCluster().Connect();
        client.Drops = (_, _) => client.LastRequest is { InFull: false };
        Assert.False(client.Read("/zookeeper", 5_000).HasSession);
    }

    /// <summary>
    /// 1. A Byzantine member receives a client's request at the same time as the others.
    /// 2. It keeps replaying the request to them over its own connections.
    /// 3. If they answered there, the client would wait for its timeout on every operation.
    /// </summary>
    [Fact]
    public void Replaying_a_request_does_not_divert_its_answers()
    {
        var cluster = new PbftCluster();
        var client = cluster.OpenSession();
        cluster.Network.Open("replayer", new Replayer(cluster, client));
        long before = cluster.Network.Micros;
        for (int i = 0; i < 10; i++)
            client.Create("/mine" + i, []);
        Assert.InRange(cluster.Network.Micros - before, 1, 10 * Limits.PbftTimeoutMicros / 2);
    }

    private sealed class Replayer(PbftCluster cluster, DirectCaller victim) : ITurnHandler
    {
        private readonly DirectLink[] _links = [.. cluster.Members.Select(m => new DirectLink(m, cluster.KeyIssuer.New()))];

        public void BeginTurn(Instant now) { }

        public void Poll(Instant now)
        {
            foreach (var link in _links)
            {
                link.Replies();
                link.Post(victim.LastRequest!);
            }
        }
    }

    /// <summary>An unordered read is not signed, so a party in transit could otherwise obtain authentic replies for another path.</summary>
    [Fact]
    public void A_tagged_read_whose_query_was_replaced_is_not_answered()
    {
        var cluster = new PbftCluster(new GroupRules { FastReads = true });
        cluster.OpenSession().Create("/a", []);
        var link = new DirectLink(cluster[1], cluster.KeyIssuer.New());
        cluster.Network.Run(5);
        link.Replies();
        var intact = ClientRead.Tagged(1, DirectOperation.Of(DirectKind.Read, "/a"u8));
        link.Post(intact);
        link.Post(new ClientRead(intact.Client, intact.Number, DirectOperation.Of(DirectKind.Read, "/b"u8)));
        cluster.Network.Run(5);
        var reply = Assert.Single(link.Replies());
        Assert.Equal((intact.Client, intact.Number), (reply.Client, reply.Sequence));
    }

    /// <summary>
    /// An unordered read is anonymous, unsigned and only 40 bytes long. A member that answered a flood of them at once would send no
    /// heartbeat meanwhile.
    /// </summary>
    [Fact]
    public void A_flood_of_short_reads_with_long_answers_is_spread_over_several_turns()
    {
        var cluster = new PbftCluster(new GroupRules { FastReads = true });
        cluster.OpenSession().Create("/large", new byte[100_000]);
        var link = new DirectLink(cluster[1], cluster.KeyIssuer.New());
        cluster.Network.Run(5);
        link.Replies();
        for (int i = 1; i <= 100; i++)
            link.Post(new ClientRead(1, -i, DirectOperation.Of(DirectKind.Read, "/large"u8)), send: false);
        link.Send();
        cluster.Network.Run(1);
        int first = link.Replies().Count;
        Assert.InRange(first, 1, 10);
        cluster.Network.Run(50);
        Assert.Equal(100, first + link.Replies().Count);
    }
}
