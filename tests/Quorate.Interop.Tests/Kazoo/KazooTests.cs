namespace Quorate.Interop.Tests.Kazoo;

/// <summary>Runs Debian's unmodified python3-kazoo against three members, with one script for each recipe.</summary>
[Collection(ForeignClients.Name)]
public sealed class KazooTests(ThreeMembers three)
{
    [NeedsTheory(Needs.Kazoo)]
    [InlineData("basics")]
    [InlineData("locks")]
    [InlineData("election")]
    [InlineData("queues")]
    [InlineData("counters")]
    [InlineData("barriers")]
    [InlineData("watchers")]
    [InlineData("transactions")]
    [InlineData("acl")]
    [InlineData("expiry")]
    [InlineData("reconnect")]
    [InlineData("handlers")]
    [InlineData("partition")]
    [InlineData("pipelining")]
    public void Script_ends_with_OK(string name) => KazooScript.Run(name, three.Ensemble);
}
