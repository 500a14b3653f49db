using System.Diagnostics;
using System.Globalization;
using Quorate.TestKit.Jute;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>
/// What a client may ask in one request though it is very much: three real members go on with their leader, idle clients keep their
/// connections, and who asked gets all of it, also over a slow link.
/// </summary>
public sealed class DemandingClientsTests(ITestOutputHelper output)
{
    private const int Nodes = 60,
        Children = 100_000,
        EachMulti = 2_000,
        SlowAnswers = 1_000;

    private static string Term(ClusterMember member) =>
        member.FourLetterWord("mntr", 30).Split('\n').Single(l => l.StartsWith("zk_term\t", StringComparison.Ordinal));

    private static string Big(int n) => "/big" + n.ToString(CultureInfo.InvariantCulture);

    private static void Plant(RawSession s)
    {
        for (var i = 0; i < Nodes; i++)
            _ = s.Must(Op.Create, Op.CreateBody(Big(i), new byte[1_000_000], Acl.Open, 0));
        _ = s.Must(Op.Create, Op.CreateBody("/many", [], Acl.Open, 0));
        for (var i = 0; i < Children; i += EachMulti)
        {
            var creates = Enumerable.Range(i, EachMulti).Select(n => (Op.Create, Op.CreateBody(Child(n), [], Acl.Open, 0)));
            _ = s.Must(Op.Multi, Op.MultiBody([.. creates]), 30);
        }
    }

    /// <summary>Not in the order of their names, so that they must be sorted.</summary>
    private static string Child(int n) =>
        "/many/child-with-a-name-of-some-length-" + (n * 7919L % Children).ToString("000000", CultureInfo.InvariantCulture);

    private static byte[] ReadAll()
    {
        var w = new JuteWriter();
        for (var i = 0; i < Nodes; i++)
            w.Int(Op.GetData).Bool(false).Int(-1).Raw(Op.PathWatch(Big(i), false));
        return w.Int(-1).Bool(true).Int(-1).ToArray();
    }

    private static byte[] WatchAll(int from, int count)
    {
        var w = new JuteWriter().Long(long.MaxValue);
        return w.Strings([.. Enumerable.Range(from, count).Select(Child)]).Strings([]).Strings([]).ToArray();
    }

    [Fact]
    public void One_expensive_request_neither_moves_the_leader_nor_cuts_anybody_off()
    {
        using var ensemble = ProcessCluster.Start(3);
        var leader = ensemble.Leader();
        using var writer = new RawSession(leader.Port, 30000);
        Plant(writer);
        var idle = ensemble.Members.Select(m => new RawSession(m.Port, 30000)).ToList();
        var before = Term(leader);
        using var client = new RawSession(leader.Port, 30000);
        void Tell(string what, Stopwatch watch) => output.WriteLine($"{what}: {watch.Elapsed.TotalMilliseconds:0} ms");

        var clock = Stopwatch.StartNew();
        for (var i = 0; i < 4; i++)
            Assert.Equal(Nodes, client.Must(Op.MultiRead, ReadAll(), 60).Body.Length / 1_000_000);
        Tell("4 multi-reads of 60 MB", clock);

        clock.Restart();
        var names = new JuteReader(client.Must(Op.GetChildren, Op.PathWatch("/many", false), 60).Body).Strings()!;
        Assert.Equal((Children, names.Order(StringComparer.Ordinal).First()), (names.Length, names[0]));
        Tell("100,000 children", clock);

        clock.Restart();
        for (var i = 0; i < Children; i += 10_000)
            _ = client.Must(Op.SetWatches, WatchAll(i, 10_000), 60);
        Tell("100,000 watches set again", clock);

        clock.Restart();
        Assert.Equal(Children, leader.FourLetterWord("wchc", 60).Split("\n\t").Length - 1);
        Tell("wchc", clock);

        clock.Restart();
        Assert.Equal(Children, new JuteReader(client.Must(Op.AllChildren, Op.JustPath("/many"), 60).Body).Int());
        Tell("getAllChildrenNumber", clock);

        ReadSlowly(leader, clock);
        Tell("1,000 answers of 100 KB over a slow link", clock);

        client.Dispose(); // with all its watches
        Assert.Equal(before, Term(leader));
        Assert.Equal("leader", leader.Role());
        foreach (var s in idle)
        {
            _ = s.Must(Op.Ping, []);
            s.Dispose();
        }

        using (var stranger = new RawConnection(leader.Port))
        {
            stranger.Send("GET / HTTP/1.1\r\n\r\n"u8);
            Assert.Empty(stranger.ReadToEnd());
        }
        for (var end = DateTime.UtcNow.AddSeconds(20); DateTime.UtcNow < end && !Said(leader, "GET / HTTP/1.1"); )
            Thread.Sleep(20);
        Assert.True(Said(leader, "was disconnected: it does not speak ZooKeeper's protocol: it sent 'GET / HTTP/1.1'"), leader.Output());
        Assert.False(Said(leader, "it is not reading"), leader.Output());
    }

    private static bool Said(ClusterMember member, string what) =>
        (member.Process.Output + member.Process.Error).Contains(what, StringComparison.Ordinal);

    /// <summary>More than a member ever keeps for one client is asked for at once, and read at some 40 MB/s.</summary>
    private static void ReadSlowly(ClusterMember leader, Stopwatch clock)
    {
        using var s = new RawSession(leader.Port, 30000);
        _ = s.Must(Op.Create, Op.CreateBody("/hundred", new byte[100_000], Acl.Open, 0));
        clock.Restart();
        s.Connection.Socket.ReceiveBufferSize = 64 * 1024;
        var question = Op.PathWatch("/hundred", false);
        for (var i = 0; i < SlowAnswers; i++)
            s.Connection.Send(RawConnection.Request(1000 + i, Op.GetData, question));
        for (var i = 0; i < SlowAnswers; i++)
        {
            Assert.Equal(0, s.Read(1000 + i, 30).Err);
            if (i % 5 == 0)
                Thread.Sleep(10); // the link, not a wait for the server
        }
        s.Close();
    }
}
