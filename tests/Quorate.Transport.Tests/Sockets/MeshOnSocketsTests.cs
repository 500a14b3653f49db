using Quorate.Transport.Sockets;

namespace Quorate.Transport.Tests.Sockets;

/// <summary>Runs the mesh on real sockets, with both network implementations in one cluster.</summary>
[Collection(nameof(RealSockets))]
public sealed class MeshOnSocketsTests
{
    private sealed class Member : IMeshHandler, IPollable, IBulkSource
    {
        public Member(byte id, string kind)
        {
            Network = kind == "epoll" ? new EpollNetwork(EventLog) : new ManagedNetwork(EventLog);
            Mesh = new Mesh(Network, EventLog, new MeshIdentity(new ReplicaId(id), 100UL + id, 1, 5), this);
            Address = Mesh.Listen("127.0.0.1:0");
            Loop = new EventLoop(Network, this, EventLog);
        }

        public RecordingEventLog EventLog { get; } = new();
        public SocketNetwork Network { get; }
        public Mesh Mesh { get; }
        public EventLoop Loop { get; }
        public string Address { get; }
        public long FramesReceived;
        public long BodyBytes;
        public bool? IsBodyComplete,
            Delivered;

        public void BeginTurn(Instant now) { }

        public long Poll(Instant now)
        {
            for (byte to = 1; to <= 3; to++)
            {
                var body = Mesh.Begin(new ReplicaId(to), FrameKind.Protocol);
                if (body == null)
                    continue;
                body.Int64(now.Micros);
                Mesh.End(new ReplicaId(to));
            }
            Network.FlushPeers();
            Mesh.Poll(now);
            return Math.Min(Mesh.NextWake, now.Micros + 5_000);
        }

        public void OnLinkUp(ReplicaId peer, ulong directory, ulong run, long link) { }

        public void OnLinkDown(ReplicaId peer) { }

        public bool OnFrame(Sender from, FrameKind kind, ReadOnlySpan<byte> body) => Interlocked.Increment(ref FramesReceived) > 0;

        public void OnBulkBegin(Sender from, ReadOnlySpan<byte> header, long length) { }

        public void OnBulkBytes(Sender from, ReadOnlySpan<byte> bytes) => BodyBytes += bytes.Length;

        public void OnBulkEnd(Sender from, bool whole) => IsBodyComplete = whole;

        public ReadOnlySpan<byte> Header => "body"u8;
        public long Length => 100_000_000;

        public int Read(long offset, Span<byte> into) => into.Length;

        public void Done(bool delivered) => Delivered = delivered;
    }

    [Fact]
    public void Three_members_exchange_frames_and_stream_bodies()
    {
        string fast = TestHost.DefaultKind;
        var members = new[] { new Member(1, fast), new Member(2, fast), new Member(3, "managed") };
        foreach (var member in members)
            member.Mesh.SetPeers([.. members.Select(other => (other.Mesh.Identity.Self, other.Address))]);
        foreach (var member in members)
            member.Loop.Start();
        Wait.Until(() => members.All(member => Interlocked.Read(ref member.FramesReceived) > 100), "every member has received 100 frames");
        var clock = System.Diagnostics.Stopwatch.StartNew();
        members[0].Loop.Post(() => members[0].Mesh.QueueBulk(new ReplicaId(2), members[0]));
        members[1].Loop.Post(() => members[1].Mesh.QueueBulk(new ReplicaId(3), members[1]));
        Wait.Until(() => members[0].Delivered == true && members[1].Delivered == true, "both bodies are delivered");
        Assert.Equal(100_000_000, members[1].BodyBytes);
        Assert.True(members[2].IsBodyComplete);
        foreach (var member in members)
            member.Loop.Dispose();
        foreach (var member in members)
        {
            Assert.Null(member.Loop.Failure);
            Assert.Empty(member.EventLog.LinesExceptStalls);
        }
        Console.WriteLine($"2 bodies of 100 MB in {clock.ElapsedMilliseconds} ms");
    }
}
