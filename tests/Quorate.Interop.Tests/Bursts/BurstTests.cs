using System.Diagnostics;
using Quorate.TestKit.Jute;
using Xunit.Abstractions;

namespace Quorate.Interop.Tests.Bursts;

/// <summary>
/// The first large burst after a start: members whose code is cold and whose buffers are small, and thirty writes of 900 KB in flight.
/// Heartbeats and acknowledgements once stood behind that on the members' links, and every client was cut off. A leader that waits for a
/// processor may be replaced meanwhile, and no client notices.
/// </summary>
public sealed class BurstTests(ITestOutputHelper output)
{
    private const int Writes = 30,
        Bytes = 900_000;

    [Theory]
    [InlineData("raft")]
    [InlineData("multi-paxos")]
    [InlineData("zab")]
    [InlineData("totem")]
    [InlineData("pbft")]
    public void A_burst_at_fresh_members_cuts_nobody_off(string protocol)
    {
        using var members = ProcessCluster.Start(protocol == "pbft" ? 4 : 3, new ClusterOptions { Protocol = protocol });
        var writers = members.Members.Select(m => new RawSession(m.Port)).ToArray();
        var idle = members.Members.Select(m => new RawSession(m.Port)).ToArray();
        foreach (var w in writers)
            _ = w.Must(Op.Create, Op.CreateBody(PathOf(w), [], Acl.Open, 0));

        var clock = Stopwatch.StartNew();
        var writing = writers
            .Select((w, i) => Task.Factory.StartNew(() => Write(w, (Writes + i) / writers.Length), TaskCreationOptions.LongRunning))
            .ToArray();
        try
        {
            while (!Task.WhenAll(writing).Wait(100))
                foreach (var i in idle)
                    _ = i.Must(Op.Ping, [], 20);
        }
        catch (Exception cut)
        {
            throw new InvalidOperationException($"{cut.Message}\n{members.Output()}", cut);
        }
        output.WriteLine($"{protocol}: {Writes} writes of {Bytes / 1000} KB in {clock.ElapsedMilliseconds} ms");

        // Whoever was cut off would hear of it here at the latest.
        foreach (var client in writers.Concat(idle))
        {
            _ = client.Must(Op.Ping, []);
            client.Dispose();
        }
        Assert.DoesNotContain("not serving", members.Output(), StringComparison.Ordinal);
    }

    /// <summary>All of them at once, and then the answers.</summary>
    private static void Write(RawSession session, int writes)
    {
        const int first = 1000;
        var data = new byte[Bytes];
        Random.Shared.NextBytes(data);
        byte[] body = Op.SetDataBody(PathOf(session), data, -1);
        var sending = Task.Factory.StartNew(
            () =>
            {
                for (int i = 0; i < writes; i++)
                    session.Connection.Send(RawConnection.Request(first + i, Op.SetData, body));
            },
            TaskCreationOptions.LongRunning
        );
        for (int i = 0; i < writes; i++)
            Assert.Equal(0, session.Read(first + i, 30).Err);
        sending.Wait();
    }

    private static string PathOf(RawSession session) => $"/burst-{session.Welcome.SessionId:x}";
}
