using Quorate.Typed.Tests.Ground;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>A cluster of two releases (primitives.md §1): the older one stops at the first typed primitive in its log.</summary>
public class UpgradeTests
{
    [Fact]
    public void Typed_primitives_wait_until_every_member_knows_them()
    {
        var stage = new TypedStage(3, old: 2);
        var client = stage.Dial(stage[1]);
        client.Hello();
        Assert.Equal(HandshakeResult.NotYet, client.AwaitWelcome());
        Assert.Contains("member 2 runs a release without typed primitives: upgrade it", client.Reason, StringComparison.Ordinal);
        stage.Network.Until(() => stage[1].Closings.Any());
        Assert.Contains(client.Reason, Assert.Single(stage[1].Closings), StringComparison.Ordinal);
    }

    /// <summary>1 The primitives are in use. 2 A member comes back as a release that announces nothing.</summary>
    [Fact]
    public void Once_they_are_used_the_log_says_what_an_older_member_needs()
    {
        var stage = new TypedStage(3);
        var client = stage.Connect();
        client.Join(1);
        client.AwaitJoined(1);
        client.Leave(2, 1, confirmed: 1);
        client.AwaitAnswer(2);
        client.Bye();
        stage.Network.Run(5_000);
        Assert.DoesNotContain(stage[1].Lines, l => l.Contains("older release", StringComparison.Ordinal));
        stage[1].Member.Facts.OnLinkUp(new ReplicaId(2), 0, 0);
        stage.Network.Run(5_000);
        string line = Assert.Single(stage[1].Lines, l => l.Contains("older release", StringComparison.Ordinal));
        Assert.Contains("Upgrade member 2", line, StringComparison.Ordinal);
        stage.Connect(); // and everybody else goes on
    }
}
