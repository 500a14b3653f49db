using System.Diagnostics;

namespace Quorate.Release.Tests.Wire;

/// <summary>Breaks the lock of a client that does not watch its entry, such as that of 0.1.1 (sessions.md §9).</summary>
[Trait("Tier", "Slow")]
public class OlderHolderTests
{
    // These frames are those of Released/0.1.1/wire/typed.wire, with a session timeout of eight seconds and the command number 1.
    private const string Hello =
        "71756f72 2d000000 01 0100 0000000000000000 00000000000000000000000000000000 401f0000 0000000000000000 02000000766d";
    private const string Welcome = "010000000000 ?24 401f0000 ...";
    private const string Acquire =
        "31000000 02 0100000000000000 0000000000000000 01 0a0000006e696768743a6c6f636b 010100000001000000000102000000766d";
    private const string Granted = "02 0100000000000000 $token 00 $token ...";
    private const string Ping = "09000000 06 0100000000000000";
    private const string Pong = "05 0100000000000000";

    private static readonly TimeSpan s_sessionTimeout = TimeSpan.FromSeconds(8);

    [Fact]
    public async Task A_broken_lock_is_granted_again_only_after_its_holder_has_stopped_trusting_it()
    {
        await using var cluster = await EmbeddedCluster.StartAsync();
        await using var admin = cluster.Connect();
        var night = admin.GetLock("night:lock");
        Assert.Null(await night.GetHolderAsync());
        using var holder = new ReplayedConnection(cluster.ConnectionString, "typed");
        Exchange(holder, Hello, Welcome);
        Exchange(holder, Acquire, Granted);
        long token = (await night.GetHolderAsync())!.Token;
        var sinceAnsweredPing = Stopwatch.StartNew();
        Exchange(holder, Ping, Pong);

        Assert.NotNull(await admin.Sessions.BreakAsync(QuoratePrimitiveKind.Lock, "night:lock", token));

        Assert.ThrowsAny<IOException>(() => Exchange(holder, Ping, Pong));
        await using var next = await night.AcquireAsync().WaitAsync(Wait.Timeout);
        Assert.InRange(sinceAnsweredPing.Elapsed, s_sessionTimeout, TimeSpan.MaxValue);
    }

    private static void Exchange(ReplayedConnection connection, string request, string response)
    {
        connection.Send(new Template(request.Split(' '), []).Render());
        connection.Expect(0, new Template(response.Split(' '), []));
    }
}
