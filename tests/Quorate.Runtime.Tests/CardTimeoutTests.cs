using Quorate.Runtime.Joining;

namespace Quorate.Runtime.Tests;

/// <summary>Checks how long an exchange of cards may take, and what its timeout proves (joining.md §2).</summary>
public class CardTimeoutTests
{
    [Theory]
    [InlineData(true, false, nameof(ContactState.Unusable), new[] { 6, 12, 24, 32 })]
    [InlineData(false, true, nameof(ContactState.Unusable), new[] { 6, 12, 24, 32 })]
    [InlineData(false, false, nameof(ContactState.Silent), new[] { 6, 6, 6, 6 })]
    public void The_limit_grows_only_if_the_dial_has_reached_a_process(bool withTls, bool connects, string state, int[] seconds)
    {
        var peer = new SilentPeer(withTls);
        var port = new CardPort(peer, peer);
        var contact = new Contact("a:1");
        long now = 0;
        foreach (int expected in seconds)
        {
            port.Ask(contact.Address, contact.Timeout);
            if (connects)
                peer.Owner!.OnConnected(peer);
            int waited = 0;
            for (; port.Dialed > 0; waited++)
                port.Poll(new Instant(now += 1_000_000, 0));
            Assert.Equal((expected, state), (waited, Contact.StateAfter(peer.Failure.Kind, contact.Address).ToString()));
        }
    }

    private sealed class SilentPeer(bool withTls) : Connection, INetwork, ICardHandler
    {
        public CloseReason Failure { get; private set; }

        public bool DialsWithTls => withTls;

        public override bool Reading { get; set; }

        public Connection Connect(string address, IConnectionOwner owner)
        {
            Owner = owner;
            return this;
        }

        public string Listen(string address, Func<Connection, IConnectionOwner?> accept) => address;

        public InstanceCard CreateCard(string receiver) => new("shop", 1, "b:1");

        public void OnCard(string address, InstanceCard card) { }

        public InstanceCard OnCall(InstanceCard card) => CreateCard(card.Address);

        public void OnFailure(string address, CloseReason reason) => Failure = reason;

        public override void Flush() { }

        public override void Again() { }

        public override void Close() { }

        public override void Abort() { }
    }
}
