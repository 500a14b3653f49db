using System.Net;
using System.Net.Sockets;

namespace Quorate.Interop.Tests.Memory;

/// <summary>
/// Checks that probes and metrics are answered while other clients exhaust the HTTP port (docs/reference/http.md, Limits).
/// </summary>
public sealed class HttpLimitTests
{
    private const string Warning = "the HTTP port has reached its limit";

    private static void AssertProbesAnswer(LimitedMember member)
    {
        foreach (string path in (string[])["/health", "/health/live", "/health/ready", "/metrics"])
            Assert.Equal(HttpStatusCode.OK, member.Ask(HttpMethod.Get, path).Code);
    }

    [Fact]
    public void At_the_limit_the_longest_idle_connection_is_closed()
    {
        using var member = new LimitedMember(256);
        var idle = new List<Socket>();
        for (int i = 0; i < 512; i++)
        {
            idle.Add(member.Send("GET /health"));
            Assert.Equal(200, LimitedMember.StatusOf(idle[^1]));
        }
        Assert.DoesNotContain(Warning, member.Log, StringComparison.Ordinal);
        AssertProbesAnswer(member);
        Wait.Until(() => member.Log.Contains(Warning, StringComparison.Ordinal), "the limit is logged");
        Assert.Throws<IOException>(() => ReadMuch(idle[0]));
        idle[^1].Send("GET /health HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n"u8);
        Assert.Throws<EndOfStreamException>(() => ReadMuch(idle[^1])); // answered, and closed in order

        static void ReadMuch(Socket socket)
        {
            using var stream = new NetworkStream(socket, ownsSocket: false);
            stream.ReadExactly(new byte[10_000]);
        }
    }

    [Fact]
    public void Probes_and_reads_are_answered_while_watches_lock_waits_and_stalled_uploads_are_at_their_limits()
    {
        using var member = new LimitedMember(256, "clientMemoryBudget=1073741824");
        Assert.Equal(HttpStatusCode.OK, member.Ask(HttpMethod.Post, "/api/locks/night?lease=300s").Code);
        Assert.Equal(HttpStatusCode.OK, member.Ask(HttpMethod.Put, "/api/maps/m/k", "1").Code);
        for (int i = 0; i < 128; i++)
            Assert.True(member.TryWatch("m"));
        Assert.False(member.TryWatch("m"));
        var waits = Enumerable.Range(0, 129).Select(_ => member.Send("POST /api/locks/night?wait=60s", "Content-Length: 0\r\n")).ToList();
        Wait.Until(() => waits.Exists(static wait => wait.Available > 0), "one lock wait is refused");
        Assert.Equal(503, LimitedMember.StatusOf(waits.Single(static wait => wait.Available > 0)));

        // Enough of each body arrives that the server's minimum data rate never ends the upload.
        var uploads = Enumerable
            .Range(0, 129)
            .Select(i => member.Send($"PUT /api/maps/m/{i}", "Content-Length: 100000\r\n", new string('1', 50_000)))
            .ToList();
        Wait.Until(() => uploads.Exists(static upload => upload.Available > 0), "one upload is refused");
        var stalled = uploads.First(static upload => upload.Available == 0);
        for (int i = 0; i < 200; i++)
            Assert.Equal(200, LimitedMember.StatusOf(member.Send("GET /health")));
        AssertProbesAnswer(member);
        Assert.Equal((HttpStatusCode.OK, "1"), member.Ask(HttpMethod.Get, "/api/maps/m/k"));
        Wait.Until(() => member.Log.Contains(Warning, StringComparison.Ordinal), "the limit is logged");
        Assert.Equal(408, LimitedMember.StatusOf(stalled));
    }
}
