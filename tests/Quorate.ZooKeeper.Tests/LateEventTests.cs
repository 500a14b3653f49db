using System.Text;
using Quorate.Primitives.Tree;
using Quorate.Runtime.Memory;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>Tests the events that the meter, or a client's pace, delays (turns.md §6).</summary>
public class LateEventTests
{
    private const int Clients = 6;
    private static readonly string[] s_paths = ["/", "/a", "/b", "/a/x", "/a/y", "/a/x/z"];

    /// <summary>Runs the same requests with an unlimited meter and with one that stops after a few watches.</summary>
    [Theory, InlineData(1), InlineData(2), InlineData(3), InlineData(4)]
    public void Late_events_and_replies_arrive_as_if_none_were_late(ulong seed)
    {
        var (expected, _) = Run(seed, long.MaxValue);
        var (actual, lateRequests) = Run(seed, 64L << (int)seed);

        Assert.Equal(expected, actual);
        Assert.InRange(lateRequests, 100, int.MaxValue);
    }

    [Fact]
    public void Watchers_that_keep_reading_survive_a_change_that_exceeds_the_memory_for_output()
    {
        const int Watchers = 300,
            Nodes = 1_000;
        var memory = MemoryLimits.Unlimited with { Clients = MemoryLimits.MinClients };
        var server = new TestServer(new FrontendOptions { Memory = memory }, turnWork: Limits.TurnWork);
        var watchers = Enumerable.Range(0, Watchers).Select(_ => Watching(server)).ToList();
        var received = watchers.ConvertAll(static _ => new List<byte>());

        for (int i = 0; i < Nodes; i++)
            server.AddNode("/" + Slices.NameOf(i));
        for (int turn = 0; turn < 500; turn++)
        {
            server.Advance(1);
            server.Turn();
            for (int i = 0; i < Watchers; i++)
                received[i].AddRange(watchers[i].Connection.Read(500));
        }

        Assert.Empty(server.DisconnectLines);
        Assert.True(received.Sum(static bytes => bytes.Count) > 4 * memory.Output);
        Assert.All(received, bytes => Assert.Equal(Nodes, Slices.SplitFrames([.. bytes]).Count));
        Assert.Equal(0, server.Frontend.Shares.Backlog.SharedBytes);
    }

    [Fact]
    public void A_ping_does_not_wait_for_late_events_and_claims_no_zxid()
    {
        var server = new TestServer(turnWork: 256);
        var watcher = Watching(server);
        for (int i = 0; i < 100; i++)
            server.AddNode("/" + Slices.NameOf(i));

        watcher.Post(OpCode.Ping, static _ => { });
        server.Turn();

        var frames = watcher.TakeFrames();
        Assert.Equal(-1, Assert.Single(frames, static frame => frame.Xid == ReservedXid.Ping).Zxid);
        Assert.True(server.Frontend.Events.IsBehind);
    }

    [Fact]
    public void Applying_pauses_for_the_meter_but_not_for_a_client_that_reads_nothing()
    {
        var server = new TestServer(new FrontendOptions { MaxAheadBytes = 1_000, MaxUnsentBytes = 40_000 }, turnWork: 16_000);
        var watcher = Watching(server);
        for (int i = 0; i < 400; i++)
            server.AddNode("/" + Slices.NameOf(i));
        Assert.True(server.Frontend.IsCongested);

        for (int turn = 0; turn < 100; turn++)
            server.Turn();

        Assert.False(server.Frontend.IsCongested);
        Assert.False(watcher.IsClosed);
        for (int i = 400; i < 1_000 && !watcher.IsClosed; i++)
        {
            server.AddNode("/" + Slices.NameOf(i));
            server.Turn();
            Assert.False(server.Frontend.IsCongested);
        }
        Assert.True(watcher.IsClosed);
    }

    private static RawClient Watching(TestServer server)
    {
        var client = server.Connect();
        client.Post(OpCode.AddWatch, RawClient.PathInt("/", 1));
        while (client.Connection.Output.Length == 0 || !client.Connection.Flushed)
            server.Turn();
        client.TakeBytes();
        return client;
    }

    /// <returns>All frames of each client, and the number of requests that were handled while events were pending.</returns>
    private static (string[] Frames, int LateRequests) Run(ulong seed, long turnWork)
    {
        var random = new Prng(seed);
        var server = new TestServer(turnWork: turnWork);
        var clients = Enumerable.Range(0, Clients).Select(_ => server.Connect()).ToList();
        int lateRequests = 0;
        for (int step = 0; step < 1_500; step++)
        {
            for (long left = random.Below(4); left > 0; left--)
                Change(server, ref random);
            var client = clients[(int)random.Below(Clients)];
            PostRequest(client, ref random);
            while (client.Connection.Unconsumed > 0)
                server.Turn();
            lateRequests += server.Frontend.Events.IsBehind ? 1 : 0;
        }
        while (server.Frontend.NextWake == 0)
            server.Turn();
        return ([.. clients.Select(static client => Convert.ToHexString(client.TakeBytes()))], lateRequests);
    }

    private static void Change(TestServer server, ref Prng random)
    {
        string path = s_paths[random.Below(s_paths.Length)];
        byte[] bytes = Encoding.UTF8.GetBytes(path);
        if (server.Tree.Find(bytes) == 0)
        {
            server.AddNode(path);
            return;
        }
        var request = new ByteWriter();
        TreeRequests.Begin(request, Identities.OfAddress("127.0.0.1"));
        if (random.Chance(0.5))
            TreeRequests.Delete(request, bytes, -1);
        else
            TreeRequests.SetData(request, bytes, "value"u8, false, -1);
        server.Sessions.Apply(request.Written, 0);
    }

    private static void PostRequest(RawClient client, ref Prng random)
    {
        string path = s_paths[random.Below(s_paths.Length)];
        var (op, body) = random.Below(12) switch
        {
            < 4 => (OpCode.Exists, RawClient.PathFlag(path, watch: true)),
            < 6 => (OpCode.GetChildren2, RawClient.PathFlag(path, watch: true)),
            6 => (OpCode.AddWatch, RawClient.PathInt(path, (int)random.Below(2))),
            7 or 8 => (OpCode.RemoveWatches, RawClient.PathInt(path, (int)random.Between(1, 6))),
            9 => (OpCode.CheckWatches, RawClient.PathInt(path, (int)random.Between(1, 6))),
            _ => (OpCode.SetData, RawClient.Set(path, "own")),
        };
        client.Post(op, body);
    }
}
