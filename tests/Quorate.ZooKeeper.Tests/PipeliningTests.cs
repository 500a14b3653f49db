using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>Tests that a client and the member never wait for each other (sessions.md §7.2).</summary>
public sealed class PipeliningTests
{
    /// <summary>The number of writes that fit into three eighths of the smallest input budget.</summary>
    private const int WritesAtLimit = 63;

    private static readonly string s_data = new('x', 100_000);
    private readonly TestServer _server = new(new FrontendOptions { Memory = new(MemoryLimits.Max, 64 * MemoryLimits.Mebibyte) });

    [Theory]
    [InlineData(60_000)]
    [InlineData(500_000)] // written in slices
    public void A_client_that_sends_up_to_the_limit_before_it_reads_gets_all_replies_in_order(int nodeBytes)
    {
        _server.AddNode("/n", new byte[nodeBytes]);
        var client = Stall();
        Assert.Equal(WritesAtLimit, Send(client, WritesAtLimit));
        var replies = ReadAll(client);
        Assert.Equal(Enumerable.Range(1, 40 + WritesAtLimit), replies.Select(static r => r.Xid));
        Assert.All(replies.Take(40), static r => Assert.Equal(0, r.Stat.Version));
        Assert.Equal(WritesAtLimit, replies[^1].Stat.Version);
        Assert.Equal(0, _server.Frontend.Shares.Memory.Input);
    }

    [Fact]
    public void A_client_past_the_limit_is_disconnected_with_the_cause_and_others_still_pipeline()
    {
        _server.AddNode("/n", new byte[100_000]);
        var greedy = Stall();
        Assert.Equal(WritesAtLimit, Send(greedy, 200));
        var other = Stall();
        Assert.Equal(10, Send(other, 10));
        Assert.Equal(50, ReadAll(other).Count);
        Assert.False(greedy.IsClosed);
        _server.Advance(greedy.Timeout / 2);
        _server.Turn();
        Assert.True(greedy.IsClosed);
        Assert.Contains(ClosingReasons.PipelineFull, Assert.Single(_server.DisconnectLines), StringComparison.Ordinal);
        Assert.Equal(0, _server.Frontend.Shares.Memory.Input);
    }

    [Fact]
    public void Reads_that_fill_the_queue_behind_a_write_continue_when_the_client_reads()
    {
        _server.AddNode("/n", new byte[60_000]);
        var client = _server.Connect();
        _server.Sessions.AppliesImmediately = false;
        client.PostCreate("/other");
        for (int i = 0; i < 100; i++)
            client.Post(OpCode.GetData, RawClient.PathFlag("/n"));
        Run(5);
        _server.Sessions.ApplyAll();
        Run(10);
        Assert.Equal(101, ReadAll(client).Count);
    }

    [Theory]
    [InlineData(1_000)] // the pings are answered
    [InlineData(60_000)]
    [InlineData(500_000)]
    public void Pings_keep_a_client_alive_while_its_replies_are_pending(int nodeBytes)
    {
        _server.AddNode("/n", new byte[nodeBytes]);
        var client = Stall();
        for (int i = 0; i < 9; i++)
        {
            _server.Sessions.Touched.Clear();
            _server.Advance(client.Timeout / 3);
            client.Post(OpCode.Ping, static _ => { });
            Run(2);
            Assert.False(client.IsClosed);
            Assert.NotEmpty(_server.Sessions.Touched);
        }
        _server.Advance(client.Timeout);
        Run(2);
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void A_slow_reader_stays_connected_while_the_writes_of_others_wait_for_the_window()
    {
        _server.AddNode("/n", new byte[60_000]);
        var reader = Stall();
        var writers = Enumerable.Range(0, 100).Select(i => _server.Connect($"127.0.1.{i}:40000")).ToList();
        _server.Sessions.WindowSize = 0;
        foreach (var writer in writers)
            Assert.Equal(1, Send(writer, 1));
        for (int i = 0; i < 6; i++)
        {
            _server.Advance(reader.Timeout / 3);
            reader.Post(OpCode.Ping, static _ => { });
            Run(2);
        }
        Assert.False(reader.IsClosed);
        Assert.Equal(46, ReadAll(reader).Count);
    }

    [Theory]
    [InlineData(100, 50)]
    [InlineData(500_000, 1)]
    public void With_little_output_capacity_the_member_continues_at_once_unless_the_client_stalls(int nodeBytes, int reads)
    {
        var server = new TestServer(new FrontendOptions { MaxAheadBytes = 1024 });
        server.AddNode("/n", new byte[nodeBytes]);
        var client = server.Connect();
        server.Frontend.Poll(server.Sessions.Now);
        for (int i = 0; i < reads; i++)
            client.Post(OpCode.GetData, RawClient.PathFlag("/n"));
        client.Connection.Turn();
        server.Frontend.Poll(server.Sessions.Now);
        Assert.True(server.Frontend.Shares.NextWake <= server.Sessions.Now.Micros);
        server.Turn();
        Assert.True(server.Frontend.Shares.NextWake > server.Sessions.Now.Micros);
    }

    [Fact]
    public void Busy_writers_take_turns_at_a_full_write_window()
    {
        const int writes = 20;
        var server = new TestServer(appliesImmediately: false);
        RawClient[] clients = [server.Connect(), server.Connect(), server.Connect()];
        server.Sessions.WindowSize = 2;
        foreach (var client in clients)
            for (int i = 0; i < writes; i++)
                client.Post(OpCode.Delete, DeleteMissingNode);
        int requestBytes = clients[0].Connection.Unconsumed / writes;

        for (int opening = 0; opening < 2 * clients.Length; opening++)
        {
            server.Frontend.Poll(server.Sessions.Now);
            foreach (var client in clients.OrderBy(static client => client.Connection.AgainOrder))
                client.Connection.Turn();
            server.Sessions.Touched.Clear();
            server.Sessions.ApplyAll();
            Assert.Equal(clients.Length, server.Sessions.Touched.Count);
            Assert.DoesNotContain(clients, static client => client.Connection.Reading); // a readable socket would overtake the others
        }

        Assert.Equal([4, 4, 4], clients.Select(client => writes - client.Connection.Unconsumed / requestBytes));
    }

    [Fact]
    public void A_new_write_does_not_overtake_one_that_waited_for_the_window()
    {
        var server = new TestServer(appliesImmediately: false);
        var (waiting, late) = (server.Connect(), server.Connect());
        server.Sessions.WindowSize = 2;
        for (int i = 0; i < 3; i++)
            waiting.Post(OpCode.Delete, DeleteMissingNode);
        waiting.Connection.Turn();
        server.Sessions.ApplyAll();

        late.Post(OpCode.Delete, DeleteMissingNode);
        late.Connection.Turn();
        waiting.Connection.Turn();
        Assert.NotEqual(0, late.Connection.Unconsumed);
        Assert.Equal(0, waiting.Connection.Unconsumed);

        server.Frontend.Poll(server.Sessions.Now);
        late.Connection.Turn();
        Assert.Equal(0, late.Connection.Unconsumed);
    }

    private static void DeleteMissingNode(ByteWriter w)
    {
        w.JuteString("/missing");
        w.JuteInt(-1);
    }

    private RawClient Stall()
    {
        var client = _server.Connect();
        for (int i = 0; i < 40; i++)
            client.Post(OpCode.GetData, RawClient.PathFlag("/n"));
        Run(50);
        return client;
    }

    /// <summary>Sends writes for as long as the member receives them, and returns their number.</summary>
    private int Send(RawClient client, int writes)
    {
        int sent = 0;
        for (; sent < writes && client.Connection.Reading; sent++)
        {
            client.Post(OpCode.SetData, RawClient.Set("/n", s_data));
            Run(1);
        }
        return sent;
    }

    private List<Frame> ReadAll(RawClient client)
    {
        var received = new ByteWriter();
        for (int turn = 0; turn < 500; turn++)
        {
            received.Bytes(client.Connection.Read(int.MaxValue));
            Run(1);
        }
        client.Connection.Output.Bytes(received.Written);
        return client.TakeFrames();
    }

    private void Run(int turns)
    {
        for (int i = 0; i < turns; i++)
        {
            _server.Advance(1);
            _server.Turn();
        }
    }
}
