using Quorate.Transport.Tests.Support;

namespace Quorate.Transport.Tests;

public sealed class MeshAllocationTests
{
    /// <summary>Covers receiving the frames of one peer, and beginning and ending frames to it.</summary>
    [Fact]
    public void Frames_allocate_nothing_after_warmup()
    {
        var eventLog = new SimulatedNetwork(1).Add(1, 101);
        var handler = new StubEndpoint();
        var stubNetwork = new StubEndpoint();
        var mesh = new Mesh(stubNetwork, eventLog, new MeshIdentity(new ReplicaId(3), 103, 1, 7, 1, "m3:1"), handler);
        mesh.Listen("m3:1");
        mesh.SetPeers([(new ReplicaId(1), "m1:1")]);
        mesh.Poll(new Instant(1000, 1));

        // Play the peer: send a Welcome on the outgoing connection, and a Hello and frames on the incoming one.
        var bytes = new ByteWriter();
        new HandshakeMessage(1, 7, new ReplicaId(1), new ReplicaId(3), 101, 1, 0, "", "").Write(bytes, FrameKind.Welcome);
        stubNetwork.Dialed!.Owner!.OnConnected(stubNetwork.Dialed);
        stubNetwork.Dialed.Owner.OnBytes(stubNetwork.Dialed, bytes.Written);
        bytes.Clear();
        new HandshakeMessage(1, 7, new ReplicaId(1), new ReplicaId(3), 101, 1, 1, "", "").Write(bytes, FrameKind.Hello);
        var incoming = new StubConnection();
        incoming.Owner = stubNetwork.Accept!(incoming);
        incoming.Owner!.OnBytes(incoming, bytes.Written);
        bytes.Clear();
        for (int i = 0; i < 100; i++)
        {
            int start = Frame.Begin(bytes, FrameKind.Protocol);
            bytes.Int64(i);
            Frame.End(bytes, start);
        }

        long allocated = 0,
            consumed = 0;
        for (int round = 0; round < 200; round++)
        {
            if (round == 100)
                allocated = GC.GetAllocatedBytesForCurrentThread();
            consumed += incoming.Owner.OnBytes(incoming, bytes.Written);
            for (int i = 0; i < 100; i++)
            {
                mesh.Begin(new ReplicaId(1), FrameKind.Session)!.Int64(i);
                mesh.End(new ReplicaId(1));
            }
            mesh.Poll(new Instant(2000 + round, 2));
            stubNetwork.Dialed.Output.Clear();
        }
        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - allocated);
        Assert.Equal(200L * bytes.Length, consumed);
        Assert.Equal(20_000, handler.Frames);
    }

    private sealed class StubEndpoint : IMeshHandler, INetwork
    {
        public int Frames { get; private set; }
        public StubConnection? Dialed { get; private set; }
        public Func<Connection, IConnectionOwner?>? Accept { get; private set; }

        public void OnLinkUp(ReplicaId peer, ulong directory, ulong run, long link) { }

        public void OnLinkDown(ReplicaId peer) { }

        public bool OnFrame(Sender from, FrameKind kind, ReadOnlySpan<byte> body) => ++Frames > 0;

        public void OnBulkBegin(Sender from, ReadOnlySpan<byte> header, long length) { }

        public void OnBulkBytes(Sender from, ReadOnlySpan<byte> bytes) { }

        public void OnBulkEnd(Sender from, bool whole) { }

        public Connection Connect(string address, IConnectionOwner owner) => Dialed = new StubConnection { Owner = owner };

        public string Listen(string address, Func<Connection, IConnectionOwner?> accept)
        {
            Accept = accept;
            return address;
        }
    }

    private sealed class StubConnection : Connection
    {
        public override bool Reading { get; set; } = true;

        public override void Flush() { }

        public override void Again() { }

        public override void Close() { }

        public override void Abort() { }
    }
}
