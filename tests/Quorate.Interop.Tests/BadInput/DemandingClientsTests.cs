using System.Diagnostics;
using Quorate.TestKit.Jute;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>
/// Sends valid but very expensive requests to the leader. It must remain the leader, idle clients must keep their connections, and the
/// requesting client must receive complete responses, even over a slow link.
/// </summary>
/// <remarks>The members use the product's default election timeout, because a longer one would hide a blocked event loop.</remarks>
[Collection(Exclusive.Name), Trait("Category", "Exclusive")]
public sealed class DemandingClientsTests(ITestOutputHelper output)
{
    private const int LargeNodes = 60;
    private const int Children = 100_000;
    private const int CreatesPerMulti = 2_000;
    private const int SlowReplies = 1_000;
    private const int SessionTimeoutMs = 30_000;

    [Fact]
    public void Expensive_requests_neither_change_the_leader_nor_disconnect_other_clients()
    {
        var options = new ClusterOptions
        {
            ElectionTimeoutMs = null,
            Settings = ["snapshotDueBytes=1GiB"], // Otherwise, all members write a snapshot of the new nodes during the requests.
            Log = output.WriteLine,
        };
        using var cluster = ProcessCluster.Start(3, options);
        Fill(cluster);

        // A cold start or the load of filling may cause an election. The leader is therefore determined afterwards.
        var leader = cluster.Leader();
        string term = TermOf(leader);
        var idle = cluster.Members.Select(static member => new RawSession(member.Port, SessionTimeoutMs)).ToList();
        using (var client = new RawSession(leader.Port, SessionTimeoutMs))
        {
            Step("multi-reads of 60 MB", () => ReadLargeNodes(client));
            Step("100,000 children", () => ListChildren(client));
            Step("100,000 watches", () => WatchChildren(client));
            Step("wchc", () => Assert.Equal(Children, leader.FourLetterWord("wchc", 60).Split("\n\t").Length - 1));
            Step("getAllChildrenNumber", () => CountChildren(client));
            Step("1,000 replies of 100 KB over a slow link", () => ReadSlowly(leader));
        }
        Step("closing a connection with 100,000 watches", () => SendHttpRequest(leader));

        idle.ForEach(static session => session.Dispose());
        Assert.DoesNotContain("it is not reading", leader.Process.Output + leader.Process.Error);

        void Step(string name, Action requests)
        {
            var watch = Stopwatch.StartNew();
            requests();
            output.WriteLine($"{name}: {watch.ElapsedMilliseconds} ms");
            Assert.Equal((name, term, "leader"), (name, TermOf(leader), leader.Role()));

            // This also keeps the idle sessions alive, however long all steps take together.
            idle.ForEach(static session => session.CallOrThrow(Op.Ping, []));
        }
    }

    /// <summary>Creates the nodes, and waits until all members have applied them.</summary>
    private static void Fill(ProcessCluster cluster)
    {
        using var session = new RawSession(cluster.Leader().Port, SessionTimeoutMs);
        for (int i = 0; i < LargeNodes; i++)
            session.CallOrThrow(Op.Create, Op.CreateBody($"/big{i}", new byte[1_000_000], Acl.Open, 0));
        session.CallOrThrow(Op.Create, Op.CreateBody("/hundred", new byte[100_000], Acl.Open, 0));
        session.CallOrThrow(Op.Create, Op.CreateBody("/many", [], Acl.Open, 0));
        foreach (int[] batch in Enumerable.Range(0, Children).Chunk(CreatesPerMulti))
            session.CallOrThrow(
                Op.Multi,
                Op.MultiBody([.. batch.Select(i => (Op.Create, Op.CreateBody(ChildPath(i), [], Acl.Open, 0)))]),
                30
            );
        session.Close();
        foreach (var member in cluster.Members)
            member.WaitUntilApplied(session.LastZxid);
    }

    private static void ReadLargeNodes(RawSession client)
    {
        byte[] request = Op.MultiBody([.. Enumerable.Range(0, LargeNodes).Select(i => (Op.GetData, Op.PathWatch($"/big{i}", false)))]);
        for (int i = 0; i < (Amounts.Full ? 4 : 2); i++)
            Assert.Equal(LargeNodes, client.CallOrThrow(Op.MultiRead, request, 60).Body.Length / 1_000_000);
    }

    private static void ListChildren(RawSession client)
    {
        var names = new JuteReader(client.CallOrThrow(Op.GetChildren, Op.PathWatch("/many", false), 60).Body).Strings();
        Assert.Equal((Children, names.Min(StringComparer.Ordinal)), (names.Length, names[0]));
    }

    private static void WatchChildren(RawSession client)
    {
        foreach (string[] paths in Enumerable.Range(0, Children).Select(ChildPath).Chunk(10_000))
            client.CallOrThrow(Op.SetWatches, new JuteWriter().Long(long.MaxValue).Strings(paths).Strings([]).Strings([]).ToArray(), 60);
    }

    private static void CountChildren(RawSession client) =>
        Assert.Equal(Children, new JuteReader(client.CallOrThrow(Op.AllChildren, Op.JustPath("/many"), 60).Body).Int());

    /// <summary>Requests more data at once than a member buffers for one client, and reads it at about 40 MB per second.</summary>
    private static void ReadSlowly(ClusterMember leader)
    {
        using var session = new RawSession(leader.Port, SessionTimeoutMs);
        session.Connection.Socket.ReceiveBufferSize = 64 * 1024;
        byte[] request = Op.PathWatch("/hundred", false);
        for (int i = 0; i < SlowReplies; i++)
            session.Connection.Send(RawConnection.Request(1000 + i, Op.GetData, request));
        for (int i = 0; i < SlowReplies; i++)
        {
            Assert.Equal(0, session.Read(1000 + i, 30).Err);
            if (i % 5 == 0)
                Thread.Sleep(10); // simulates the slow link
        }
        session.Close();
    }

    /// <summary>Causes a logged disconnect. The log is written in order, so it then also contains any earlier disconnect.</summary>
    private static void SendHttpRequest(ClusterMember leader)
    {
        using var connection = new RawConnection(leader.Port);
        connection.Send("GET / HTTP/1.1\r\n\r\n"u8);
        Assert.Empty(connection.ReadToEnd());
        leader.Process.WaitForOutput("was disconnected: it does not speak ZooKeeper's protocol: it sent 'GET / HTTP/1.1'");
    }

    /// <summary>Returns the path of a child. The children are created out of order, so that the member has to sort them.</summary>
    private static string ChildPath(int number) => $"/many/child-with-a-name-of-some-length-{number * 7919L % Children:000000}";

    private static string TermOf(ClusterMember member) =>
        member.FourLetterWord("mntr").Split('\n').Single(static line => line.StartsWith("zk_term\t"));
}
