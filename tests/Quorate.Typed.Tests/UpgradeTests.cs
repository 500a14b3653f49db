using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>
/// Tests a cluster of two releases, of which the older would stop at the first typed primitive in its log (primitives.md §1).
/// </summary>
public class UpgradeTests
{
    [Fact]
    public void Typed_primitives_wait_until_every_member_knows_them()
    {
        var cluster = new TypedCluster(3, old: 2);
        var client = cluster.Dial(cluster[1]);
        client.Hello();
        Assert.Equal(HandshakeResult.NotYet, client.AwaitWelcome());
        Assert.Contains("member 2 runs a release without typed primitives: upgrade it", client.Reason, StringComparison.Ordinal);
        cluster.Network.Until(() => cluster[1].DisconnectLines.Any());
        Assert.Contains(client.Reason, Assert.Single(cluster[1].DisconnectLines), StringComparison.Ordinal);
    }

    /// <summary>1. The primitives are in use. 2. A member returns with a release that announces no features.</summary>
    [Fact]
    public void Once_typed_primitives_are_used_the_log_reports_a_member_that_needs_an_upgrade()
    {
        var cluster = new TypedCluster(3);
        var client = cluster.Connect();
        client.Join(1);
        client.AwaitJoined(1);
        client.Leave(2, 1, confirmed: 1);
        client.AwaitAnswer(2);
        client.Bye();
        cluster.Network.Run(5_000);
        Assert.DoesNotContain(cluster[1].Lines, l => l.Contains("older release", StringComparison.Ordinal));
        cluster[1].Member.Facts.OnLinkUp(new ReplicaId(2), 0, 0);
        cluster.Network.Run(5_000);
        string line = Assert.Single(cluster[1].Lines, l => l.Contains("older release", StringComparison.Ordinal));
        Assert.Contains("Upgrade member 2", line, StringComparison.Ordinal);
        cluster.Connect(); // the other members continue to serve
    }
}
