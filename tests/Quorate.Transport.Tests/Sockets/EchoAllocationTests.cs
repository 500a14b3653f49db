namespace Quorate.Transport.Tests.Sockets;

/// <summary>
/// Measures the allocations of the event loop itself, with a trivial owner and small frames. The client is a second event loop.
/// </summary>
[Collection(nameof(RealSockets))]
[Trait("Tier", "Slow")]
[Trait("Category", "Exclusive")]
public sealed class EchoAllocationTests
{
    private const int Frame = 100;

    /// <summary>Answers each frame of 100 bytes with one.</summary>
    private sealed class Server : IConnectionOwner
    {
        private static readonly byte[] s_answer = new byte[Frame];
        public long Frames;

        public void OnConnected(Connection connection) { }

        public void OnClosed(Connection connection, CloseReason reason) { }

        public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
        {
            int consumed = 0;
            for (; bytes.Length - consumed >= Frame; consumed += Frame)
            {
                connection.Output.Bytes(s_answer);
                Frames++;
            }
            if (consumed > 0)
                connection.Flush();
            return consumed;
        }
    }

    private sealed class Load(int inFlight) : IConnectionOwner
    {
        private static readonly byte[] s_request = new byte[Frame];

        public void OnClosed(Connection connection, CloseReason reason) { }

        public void OnConnected(Connection connection)
        {
            for (int i = 0; i < inFlight; i++)
                connection.Output.Bytes(s_request);
            connection.Flush();
        }

        public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
        {
            int consumed = 0;
            for (; bytes.Length - consumed >= Frame; consumed += Frame)
                connection.Output.Bytes(s_request);
            if (consumed > 0)
                connection.Flush();
            return consumed;
        }
    }

    [LinuxFact]
    [Trait("Platform", "Linux")]
    public void Epoll_echoes_on_many_connections_without_allocating() => Echo("epoll", 30, 16);

    [LinuxFact]
    [Trait("Platform", "Linux")]
    public void Epoll_echoes_one_request_at_a_time_without_allocating() => Echo("epoll", 1, 1);

    [Fact]
    public void Managed_sockets_echo_on_many_connections() => Echo("managed", 30, 16);

    private void Echo(string kind, int connections, int inFlight)
    {
        using var server = new TestHost(kind);
        using var client = new TestHost(kind);
        var owner = new Server();
        long bytes = -1;
        server.Pollable.OnPoll = _ =>
        {
            bytes = GC.GetAllocatedBytesForCurrentThread();
            return Instant.Never;
        };
        server.Loop.Start();
        client.Loop.Start();
        string address = server.Listen(_ => owner);
        for (int i = 0; i < connections; i++)
            client.Invoke(() => client.Network.Connect(address, new Load(inFlight)));
        long frames = (long)Amounts.Of(1, 20) * (5_000 + 100 * connections * inFlight);
        EchoFrames(); // the buffers reach their final size
        long before = Volatile.Read(ref bytes);
        EchoFrames();
        long allocated = Volatile.Read(ref bytes) - before;
        // The portable network calls Select, which allocates arrays in every turn.
        if (kind == "epoll")
            Assert.InRange(allocated, 0, 4096);

        void EchoFrames()
        {
            long end = Volatile.Read(ref owner.Frames) + frames;
            Wait.Until(() => Volatile.Read(ref owner.Frames) >= end, $"{frames} frames are echoed");
        }
    }
}
