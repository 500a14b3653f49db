namespace Quorate.Interop.Tests.Typed;

/// <summary>Groups of protocol gossip, through the command.</summary>
public sealed class GossipTests
{
    [Fact]
    public void Whoever_watches_goes_on_at_a_member_that_was_killed_and_started_again()
    {
        using var members = ProcessCluster.Start(3);
        string watched = members[0].Address,
            other = members[1].Address;
        Say("groups", "create", "presence", "--protocol", "gossip", "--servers", other);
        using var watch = ChildProcess.Start([TestedCommand.Path, "gossip", "watch", "rooms", "--group", "presence", "--servers", watched]);
        Say("gossip", "put", "rooms", "kitchen", "Ada", "--group", "presence", "--servers", other);
        Wait.Until(() => watch.Output.EndsWith("kitchen\tAda\n", StringComparison.Ordinal), "it hears of the first:\n" + watch.Error);
        members[0].Kill();
        members[0].Start();
        Say("gossip", "put", "rooms", "kitchen", "Eve", "--group", "presence", "--servers", other);
        Wait.Until(() => watch.Output.EndsWith("kitchen\tEve\n", StringComparison.Ordinal), "it hears of the next:\n" + watch.Error);

        void Say(params string[] words)
        {
            var (code, output, error) = TestedCommand.Run(words);
            Assert.True(code == 0, output + error + members.Output());
        }
    }
}
