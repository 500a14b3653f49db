using Quorate.TestKit.Jute;
using Xunit.Abstractions;

namespace Quorate.Contract.Tests.Embedded;

/// <summary>
/// Measures a member's heap after a full collection. Resident memory cannot show what a session uses: it also contains garbage and the
/// collector's copies, which vary by 7 MB with the timing of the collections.
/// </summary>
[Trait("Platform", "Linux")]
public sealed class IdleSessionTests(ITestOutputHelper output)
{
    private const int Sessions = 10_000;
    private const int Batch = 500;

    [NeedsFact(Needs.ManyFiles)]
    public async Task Ten_thousand_idle_ZooKeeper_sessions_use_at_most_2_KiB_each()
    {
        using var directory = new TemporaryDirectory();
        int port = Ports.Free(1)[0];
        using var member = new TestApplication(
            new MisbehavingHost(),
            [("DOTNET_GCHeapHardLimit", "40000000")], // 1 GiB, because the default budget of a smaller heap admits too few connections
            $"Quorate:ZooKeeper=127.0.0.1:{port}",
            $"Quorate:Data={directory.PathOf("data")}",
            $"Quorate:{ClusterOptions.SmallSegments}",
            "Quorate:MaxClientCnxns=0",
            "Quorate:MaxSessionTimeout=10min"
        );
        await member.RunAsync("set a first");
        long before = (await member.MeasureAsync())["heap"];
        var idle = new List<RawConnection>();
        try
        {
            while (idle.Count < Sessions)
                OpenBatch(port, idle);

            long each = ((await member.MeasureAsync())["heap"] - before) / Sessions;

            output.WriteLine($"{each} bytes for each session");
            Assert.InRange(each, 1, 2048);
            idle.ForEach(static connection => connection.Send(RawConnection.Request(-2, Op.Ping, [])));
            Assert.All(idle, static connection => Assert.Equal(-2, Reply.Parse(connection.ReadFrame()!).Xid));
        }
        finally
        {
            idle.ForEach(static connection => connection.Dispose());
        }
        await member.RunAsync("set a last");
    }

    private static void OpenBatch(int port, List<RawConnection> idle)
    {
        byte[] handshake = new HandshakeRequest { TimeOut = 600_000 }.ToFrame();
        for (int i = 0; i < Batch; i++)
        {
            idle.Add(new RawConnection(port));
            idle[^1].Send(handshake);
        }
        Assert.All(idle[^Batch..], static connection => Assert.NotEqual(0, HandshakeResponse.Parse(connection.ReadFrame(30)!).SessionId));
    }
}
