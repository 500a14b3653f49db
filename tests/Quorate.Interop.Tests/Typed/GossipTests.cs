namespace Quorate.Interop.Tests.Typed;

/// <summary>Checks gossip groups through the command.</summary>
public sealed class GossipTests
{
    [Fact]
    public void A_watch_continues_after_its_member_is_killed_and_restarted()
    {
        using var members = ProcessCluster.Start(3);
        string watched = members[0].Address,
            other = members[1].Address;
        Run("groups", "create", "presence", "--protocol", "gossip", "--servers", other);
        using var watch = ChildProcess.Start([TestedCommand.Path, "gossip", "watch", "rooms", "--group", "presence", "--servers", watched]);
        Run("gossip", "put", "rooms", "kitchen", "Ada", "--group", "presence", "--servers", other);
        Wait.Until(() => watch.Output.EndsWith("kitchen\tAda\n", StringComparison.Ordinal), details: watch.Tail);
        members[0].Kill();
        members[0].Start();
        Run("gossip", "put", "rooms", "kitchen", "Eve", "--group", "presence", "--servers", other);
        Wait.Until(() => watch.Output.EndsWith("kitchen\tEve\n", StringComparison.Ordinal), details: watch.Tail);

        void Run(params string[] words)
        {
            var (code, output, error) = TestedCommand.Run(words);
            Assert.True(code == 0, output + error + members.Output());
        }
    }
}
