using Quorate.Runtime.Sessions;

namespace Quorate.Typed.Tests.Channels;

/// <summary>Checks that sessions expire at the same time when the leader has so many that it checks them less often.</summary>
[Trait("Tier", "Slow")]
public sealed class ManySessionsTests
{
    [Theory, FullData(0), InlineData(400), FullData(800)]
    public void A_session_among_many_expires_when_it_would_expire_alone(int startMillis)
    {
        int alone = MillisUntilExpiry(0, startMillis);
        Assert.InRange(MillisUntilExpiry(LeaderExpiry.ManySessions, startMillis), alone - 250, alone + 250);
    }

    private static int MillisUntilExpiry(int others, int startMillis)
    {
        var cluster = SharingClient.Start(3, new());
        for (int i = 0; i < others; i++)
            _ = new SharingClient(cluster, (ulong)i + 2);
        cluster.Network.Run(startMillis);
        var client = new SharingClient(cluster);
        foreach (var member in cluster.Members)
            cluster.Network.Hold(client.Endpoint, member.Clients);
        var sessions = cluster.Members[0].Member.Sessions;
        long session = client.Cores[0].SessionId;
        int millis = 0;
        for (; millis == 0 || (sessions.Knows(session) && millis < 20_000); millis += 50)
            cluster.Network.Run(50);
        Assert.Equal(others, sessions.SessionCount);
        return millis;
    }
}
