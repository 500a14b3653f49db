using System.Buffers.Binary;
using System.Globalization;
using System.Net.Sockets;
using Quorate.TestKit.Jute;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.BadInput;

public sealed class SingleServer : IDisposable
{
    private readonly Lazy<Ensemble> _ensemble = new(() =>
        ServerUnderTest.Start(
            1,
            new ClusterOptions
            {
                ElectionTimeoutMs = null,
                // Recompiling hot methods adds about 5 MB of resident memory at an arbitrary time, which would count as the clients' memory.
                Environment = [("DOTNET_TieredCompilation", "0")],
            }
        )
    );

    internal ServerProcess Member => _ensemble.Value[0];

    public void Dispose()
    {
        if (_ensemble.IsValueCreated)
            _ensemble.Value.Dispose();
    }
}

/// <summary>
/// Sends malformed input to the client port. The server must keep running, limit its memory use, and serve other clients.
/// </summary>
public sealed class FramesTests(SingleServer server, ITestOutputHelper output) : IClassFixture<SingleServer>
{
    private static readonly int[] Lengths = [-1, int.MinValue, int.MaxValue, 1048576, 0, 1, 7];

    private static long Resident(int pid) =>
        long.Parse(
            File.ReadLines($"/proc/{pid}/status")
                .First(l => l.StartsWith("VmRSS:", StringComparison.Ordinal))
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)[1],
            CultureInfo.InvariantCulture
        ) * 1024;

    private void AssertStillServes()
    {
        using var s = new RawSession(server.Member.Port);
        _ = s.CallOrThrow(Op.Exists, Op.PathWatch("/", false));
        var c = s.CallOrThrow(Op.Create, Op.CreateBody("/ok-", [], Acl.Open, 3));
        _ = s.CallOrThrow(Op.Delete, Op.PathVersion(new JuteReader(c.Body).String(), -1));
        s.Close();
    }

    [Fact]
    public void Random_bytes_neither_stop_the_server_nor_make_it_grow()
    {
        var random = new Random(4);
        AssertStillServes();
        var pid = server.Member.Process.Pid;
        var before = Resident(pid);
        for (var i = 0; i < 300; i++)
        {
            using var c = new RawConnection(server.Member.Port);
            try
            {
                if (i % 2 == 0)
                {
                    c.Send(new HandshakeRequest { TimeOut = 4000 }.ToFrame());
                    _ = c.ReadFrame();
                }
                var junk = new byte[random.Next(1, 5000)];
                random.NextBytes(junk);
                // A third of the inputs have a valid length, so that they are parsed as requests.
                if (i % 3 == 0 && junk.Length > 4)
                    BinaryPrimitives.WriteInt32BigEndian(junk, junk.Length - 4);
                // A quarter of the inputs are valid frames with a random opcode and a random body.
                if (i % 4 == 0)
                    c.Send(RawConnection.Request(random.Next(), random.Next(-12, 110), junk));
                else
                    c.Send(junk);
                if (i % 5 == 0)
                    _ = c.ReadToEnd(0.05);
            }
            catch (Exception e) when (e is SocketException or TimeoutException or InvalidDataException)
            {
                // A disconnect or an unreadable response is acceptable. The test only requires that the server survives.
            }
        }
        AssertStillServes();
        Assert.Equal(pid, server.Member.Process.Pid);
        Assert.True(Resident(pid) - before < 100 << 20, $"grew from {before} to {Resident(pid)} bytes");
    }

    [Fact]
    public void An_invalid_frame_length_closes_the_connection()
    {
        foreach (var inside in new[] { false, true })
        foreach (var n in Lengths)
        {
            using var c = new RawConnection(server.Member.Port);
            if (inside)
            {
                c.Send(new HandshakeRequest { TimeOut = 4000 }.ToFrame());
                _ = c.ReadFrame();
            }
            var bytes = new byte[4 + Math.Clamp(n, 0, 100)];
            BinaryPrimitives.WriteInt32BigEndian(bytes, n);
            c.Send(bytes);
            Assert.Empty(c.ReadToEnd(30));
        }
        AssertStillServes();
    }

    [Fact]
    public void Truncated_requests_of_every_kind_are_answered_and_change_nothing()
    {
        using var s = new RawSession(server.Member.Port);
        _ = s.CallOrThrow(Op.Create, Op.CreateBody("/cut", "x"u8.ToArray(), Acl.Open, 0));
        (int, byte[])[] requests =
        [
            (Op.Create, Op.CreateBody("/cut/a", "x"u8.ToArray(), Acl.Open, 0)),
            (Op.Create2, Op.CreateBody("/cut/a", "x"u8.ToArray(), Acl.Open, 0)),
            (Op.SetData, Op.SetDataBody("/cut", "y"u8.ToArray(), -1)),
            (Op.Delete, Op.PathVersion("/cut", -1)),
            (Op.SetAcl, Op.SetAclBody("/cut", Acl.Open, -1)),
            (Op.Exists, Op.PathWatch("/cut", false)),
            (Op.GetData, Op.PathWatch("/cut", false)),
            (Op.GetChildren2, Op.PathWatch("/cut", false)),
            (Op.Multi, Op.MultiBody((Op.SetData, Op.SetDataBody("/cut", [], -1)))),
            (Op.AddWatch, Op.PathVersion("/cut", 0)),
            (Op.CreateTtl, Op.CreateTtlBody("/cut/t", [], Acl.Open, 5, 1000)),
            (Op.SetWatches, new JuteWriter().Long(0).Strings(["/cut"]).Strings([]).Strings([]).ToArray()),
        ];
        foreach (var (op, body) in requests)
            for (var n = 0; n < body.Length; n++)
                Assert.True(s.Call(op, body[..n]).Err == -5, $"{Op.Name(op)} cut to {n} of {body.Length} bytes was not answered -5");
        var r = new JuteReader(s.CallOrThrow(Op.GetData, Op.PathWatch("/cut", false)).Body);
        Assert.Equal("x"u8.ToArray(), r.Buffer());
        var stat = r.Stat();
        Assert.Equal((0, 0), (stat.Version, stat.NumChildren));
        _ = s.CallOrThrow(Op.Delete, Op.PathVersion("/cut", -1));
        s.Close();
    }

    [Fact]
    public void A_client_that_never_reads_is_disconnected_after_its_timeout_and_memory_stays_bounded()
    {
        using var s = new RawSession(server.Member.Port);
        _ = s.CallOrThrow(Op.Create, Op.CreateBody("/fat", new byte[1_000_000], Acl.Open, 0));
        var pid = server.Member.Process.Pid;
        var before = Resident(pid);
        using var stalled = new RawConnection(server.Member.Port, 2);
        stalled.Socket.ReceiveBufferSize = 8192;
        stalled.Send(new HandshakeRequest { TimeOut = 4000 }.ToFrame());
        var request = RawConnection.Request(1, Op.GetData, Op.PathWatch("/fat", false));
        for (var i = 0; i < 5000; i++)
            stalled.Send(request); // further requests would keep the client alive
        _ = s.CallOrThrow(Op.Ping, []);
        server.Member.Process.WaitForOutput("was disconnected: it is not reading its responses: nothing was read for ");
        long growth = Resident(pid) - before;
        Wait.Until(() => Record.Exception(() => stalled.Send(request)) is SocketException, "the connection is closed");
        output.WriteLine($"resident grew by {growth >> 20} MiB");
        Assert.True(growth < 50L << 20, $"resident grew by {growth >> 20} MiB");
        _ = s.CallOrThrow(Op.Delete, Op.PathVersion("/fat", -1));
        s.Close();
    }
}
