using Quorate.Primitives.Tree;
using Quorate.Runtime.Frontends;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>Runs these tests alone, because retained memory is measured for the whole process.</summary>
[CollectionDefinition("costs", DisableParallelization = true)]
public sealed class CostsGroup;

/// <summary>Tests that requests allocate nothing in the steady state, and that an idle connection uses little memory.</summary>
[Collection("costs")]
public sealed class CostTests
{
    private const int Many = 100_000;

    /// <summary>
    /// Returns the lowest of several measurements. A garbage collection ends this thread's allocation buffer, and the counter then includes
    /// its unused rest of up to 8 KiB.
    /// </summary>
    private static long Least(Func<long> allocated)
    {
        long least = long.MaxValue;
        for (int i = 0; i < 6 && least > 0; i++)
            least = Math.Min(least, allocated());
        return least;
    }

    /// <summary>
    /// Passes the same bytes to a connection repeatedly, as a transport that reuses its buffers does, and returns the allocated bytes.
    /// </summary>
    private static long AllocatedBy(TestServer server, RawClient client, byte[] bytes, int times, Action? between = null)
    {
        var connection = client.Connection;
        long before = 0;
        for (int i = -1000; i < times; i++)
        {
            if (i == 0)
                before = GC.GetAllocatedBytesForCurrentThread();
            Assert.True(connection.Owner!.OnBytes(connection, bytes) == bytes.Length);
            between?.Invoke();
            connection.Output.Clear();
            server.Frontend.Poll(server.Sessions.Now);
        }
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private static byte[] Request(int op, Action<ByteWriter> body) => RawClient.RequestFrame(1, op, RawClient.Body(body));

    [Fact]
    public void A_warm_read_allocates_nothing()
    {
        var server = new TestServer();
        var client = server.Connect();
        client.Create("/k", new string('x', 100));
        client.Create("/k/child");
        server.Sessions.IgnoresKeepAlives = true;
        foreach (
            byte[] request in new[]
            {
                Request(OpCode.GetData, RawClient.PathFlag("/k")),
                Request(OpCode.Exists, RawClient.PathFlag("/k")),
                Request(OpCode.GetChildren2, RawClient.PathFlag("/k")),
                Request(OpCode.GetAcl, RawClient.Path("/k")),
                Request(OpCode.Exists, RawClient.PathFlag("/none")),
                Request(OpCode.GetData, RawClient.PathFlag("/k", watch: true)),
                Request(OpCode.Ping, _ => { }),
            }
        )
            Assert.Equal(0, Least(() => AllocatedBy(server, client, request, Many)));
    }

    [Fact]
    public void Parked_reads_and_forwarded_writes_allocate_nothing_in_the_frontend()
    {
        var sessions = new SilentSessions();
        var frontend = new ZooKeeperFrontend(new DataTree(new TreeOptions()), sessions, new FrontendOptions(), new TestServer());
        var connection = new FakeConnection(1, "127.0.0.1:1");
        var owner = (ZooKeeperConnection)frontend.Accept(connection)!;
        owner.OnBytes(connection, RawClient.ConnectFrame());
        owner.OnHandshake(
            new AttachResult
            {
                Status = AttachStatus.Attached,
                Session = 5,
                Password = new byte[16],
                TimeoutMillis = 10_000,
            }
        );
        byte[] set = Request(OpCode.SetData, RawClient.Set("/k", new string('x', 100)));
        byte[] requests =
        [
            .. set,
            .. Request(OpCode.GetData, RawClient.PathFlag("/")),
            .. set,
            .. Request(OpCode.Sync, RawClient.Path("/")),
        ];
        byte[] result = SetResult();
        Assert.Equal(0, Least(() => Rounds()));

        long Rounds()
        {
            long before = 0;
            for (int i = -1000; i < Many; i++)
            {
                if (i == 0)
                    before = GC.GetAllocatedBytesForCurrentThread();
                owner.OnBytes(connection, requests);
                for (int n = 0; n < 2; n++)
                {
                    owner.BeforeApply();
                    owner.OnApplied(9, result);
                }
                owner.OnSynced(sessions.Tokens);
                Assert.True(connection.Output.Length > 0);
                connection.Output.Clear();
                frontend.Poll(default);
            }
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static byte[] SetResult()
    {
        var tree = new DataTree(new TreeOptions());
        var request = new ByteWriter();
        TreeRequests.Begin(request, Identities.OfAddress("127.0.0.1"));
        TreeRequests.SetData(request, "/zookeeper"u8, default, false, -1);
        var transaction = new ByteWriter();
        tree.Prepare(new PrepareContext(1, 5, 0, 10_000), request.Written, transaction);
        var result = new ByteWriter();
        tree.Apply(new ApplyContext(1, 1, 0, 5, true), transaction.Written, new NoSink(), result);
        return result.Written.ToArray();
    }

    [Fact]
    public void An_idle_connection_uses_less_than_a_kibibyte_in_the_frontend()
    {
        var sessions = new SilentSessions();
        var frontend = new ZooKeeperFrontend(new DataTree(new TreeOptions()), sessions, new FrontendOptions(), new TestServer());
        var connections = Enumerable.Range(0, 10_000).Select(i => new FakeConnection(i, "127.0.0.1:" + i)).ToArray();
        byte[] connect = RawClient.ConnectFrame();
        long before = GC.GetTotalMemory(true);
        var owners = new ZooKeeperConnection[connections.Length];
        for (int i = 0; i < connections.Length; i++)
        {
            owners[i] = (ZooKeeperConnection)frontend.Accept(connections[i])!;
            owners[i].OnBytes(connections[i], connect);
            owners[i]
                .OnHandshake(
                    new AttachResult
                    {
                        Status = AttachStatus.Attached,
                        Session = i + 1,
                        Password = new byte[16],
                        TimeoutMillis = 10_000,
                    }
                );
            connections[i].Output.Release();
        }
        sessions.NowIs = new Instant(60_000_000, 0);
        frontend.Poll(sessions.Now);
        long each = (GC.GetTotalMemory(true) - before) / connections.Length;
        Assert.InRange(each, 1, 1024);
        GC.KeepAlive(frontend);
        GC.KeepAlive(owners);
    }

    private sealed class NoSink : IApplySink
    {
        public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access) { }
    }

    /// <summary>A session layer that accepts every call, never answers, and allocates nothing.</summary>
    private sealed class SilentSessions : ISessions
    {
        public long Tokens { get; private set; }
        public Instant NowIs { get; set; }
        public ReplicaId Self => new(1);
        public TurnMeter Meter { get; } = new();
        public bool Serving => true;
        public bool Leading => true;
        public bool Alone => true;
        public bool HasDiskSpace => true;
        public bool WindowOpen => true;
        public long LastZxid => 9;
        public int SessionCount => 1;
        public int MaxRequestBytes => 4_000_000;
        public Instant Now => NowIs;

        public void Open(SessionConnection connection, int timeoutMillis) { }

        public void Attach(SessionConnection connection, long session, ReadOnlySpan<byte> password, int timeoutMillis) { }

        public void Write(SessionConnection connection, ReadOnlySpan<byte> request) { }

        public void CloseSession(SessionConnection connection) { }

        public long Sync(SessionConnection connection) => ++Tokens;

        public void Touch(SessionConnection connection) { }

        public long Ping(SessionConnection connection) => 0;

        public void Gone(SessionConnection connection) { }
    }
}
