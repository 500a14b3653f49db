using Quorate.Interop.Tests.Ground;
using static Quorate.Interop.Tests.Typed.Workers;

namespace Quorate.Interop.Tests.Typed;

/// <summary>Groups of protocol gossip, through the command.</summary>
public sealed class GossipTests
{
    [Fact]
    public void Whoever_watches_goes_on_at_a_member_that_was_killed_and_started_again()
    {
        using var members = Ensemble.Start(zookeeper: false, 3);
        string scratch = Path.Combine(Mode.Scratch, "gossip"),
            watched = members[0].Address,
            other = members[1].Address;
        Say("groups", "create", "presence", "--protocol", "gossip", "--servers", other);
        using var watch = new Child(
            Path.Combine(scratch, "watch"),
            [Mode.Quorate, "gossip", "watch", "rooms", "--group", "presence", "--servers", watched]
        );
        Say("gossip", "put", "rooms", "kitchen", "Ada", "--group", "presence", "--servers", other);
        WaitFor(() => watch.OutText.EndsWith("kitchen\tAda\n", StringComparison.Ordinal), "it hears of the first:\n" + watch.ErrText);
        members[0].Kill();
        members[0].Start();
        Say("gossip", "put", "rooms", "kitchen", "Eve", "--group", "presence", "--servers", other);
        WaitFor(() => watch.OutText.EndsWith("kitchen\tEve\n", StringComparison.Ordinal), "it hears of the next:\n" + watch.ErrText);

        void Say(params string[] words)
        {
            var (code, output, error) = Child.Run(Path.Combine(scratch, "said"), [Mode.Quorate, .. words], 60);
            Assert.True(code == 0, output + error + members.Words());
        }
    }
}
