using System.Text;
using Quorate.Protocols.Totem;
using Quorate.Runtime.Rings;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Tests what the members of a standalone ring deliver in each component of a partition (totem.md §17 H8). The simulations of Totem check
/// the protocol's guarantees.
/// </summary>
public class RingMemberTests
{
    private sealed class Listener
    {
        private readonly RingMember _ring = new();

        public Listener(InMemoryNetwork network, byte id, int members, bool safe)
        {
            var listed = Enumerable.Range(1, members).Select(static i => (byte)i);
            Node = new PlainNode(network, id, listed, GroupProtocol.Ring(new TotemOptions { Safe = safe }), _ring);
            Deliveries.Listen(d => Received.Add(Describe(d)));
        }

        public PlainNode Node { get; }
        public NetworkEndpoint Endpoint => Node.Endpoint;
        public RingDeliveries Deliveries => _ring.Deliveries;
        public List<string> Received { get; } = [];
        public string Ring => string.Join(' ', Deliveries.Ring?.Members ?? []);

        public static string Describe(RingDelivery d) =>
            d.Kind switch
            {
                DeliveryKind.Message => $"{d.From.Value}: {Encoding.UTF8.GetString(d.Message.Span)}",
                DeliveryKind.Transitional => $"together {string.Join(' ', d.Members.Select(m => m.Value))}",
                _ => $"ring {string.Join(' ', d.Members.Select(m => m.Value))}",
            };
    }

    private readonly InMemoryNetwork _network = new();

    private Listener[] RingOf(int members, bool safe = false)
    {
        Listener[] all = [.. Enumerable.Range(1, members).Select(i => new Listener(_network, (byte)i, members, safe))];
        UntilRing(all);
        foreach (var one in all)
            one.Received.Clear();
        return all;
    }

    private void UntilRing(params Listener[] members)
    {
        string wanted = string.Join(' ', members.Select(m => m.Node.Id));
        _network.Until(() => members.All(m => m.Node.Member.Serving && m.Ring == wanted));
    }

    private void Send(Listener from, string message)
    {
        bool? delivered = null;
        from.Deliveries.Send(Encoding.UTF8.GetBytes(message), d => delivered = d);
        _network.Until(() => delivered is not null);
        Assert.True(delivered);
        Assert.Contains($"{from.Node.Id.Value}: {message}", from.Received);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void All_members_deliver_all_messages_in_the_same_order(bool safe)
    {
        var all = RingOf(3, safe);
        int answers = 0;
        for (int i = 0; i < 50; i++)
            foreach (var one in all)
                one.Deliveries.Send(Encoding.UTF8.GetBytes($"{i}"), d => answers += d ? 1 : 0);
        _network.Until(() => answers == 150 && all.All(o => o.Received.Count == 150));
        Assert.Equal(all[0].Received, all[1].Received);
        Assert.Equal(all[0].Received, all[2].Received);
    }

    /// <summary>
    /// 1. Two of five members are partitioned from the others.
    /// 2. Both sides deliver a transitional configuration and continue, even the smaller one.
    /// 3. The partition heals. The members form one ring, and each side keeps its own history.
    /// </summary>
    [Fact]
    public void Each_side_of_a_partition_forms_a_ring_and_the_rings_merge_again()
    {
        var all = RingOf(5);
        Listener[] few = all[..2],
            many = all[2..];
        foreach (var (a, b) in few.SelectMany(a => many.Select(b => (a, b))))
            _network.Hold(a.Endpoint, b.Endpoint);
        UntilRing(few);
        UntilRing(many);
        Send(few[1], "few");
        Send(many[0], "many");
        _network.Until(() => few[0].Received.Contains("2: few") && many[2].Received.Contains("3: many"));
        Assert.Equal(["together 1 2", "ring 1 2", "2: few"], few[0].Received.TakeLast(3));
        Assert.Equal(["together 3 4 5", "ring 3 4 5", "3: many"], many[2].Received.TakeLast(3));

        foreach (var (a, b) in few.SelectMany(a => many.Select(b => (a, b))))
            _network.Release(a.Endpoint, b.Endpoint);
        UntilRing(all);
        Send(all[4], "all");
        _network.Until(() => all.All(o => o.Received.Contains("5: all")));
        Assert.All(few, o => Assert.DoesNotContain("3: many", o.Received));
        Assert.All(many, o => Assert.DoesNotContain("2: few", o.Received));
        Assert.Equal(few[0].Received, few[1].Received);
        Assert.Equal(many[0].Received, many[1].Received);
    }

    [Fact]
    public void A_late_listener_first_receives_the_current_ring()
    {
        var all = RingOf(2);
        Send(all[0], "early");
        _network.Until(() => all[1].Received.Count == 1);
        var received = new List<string>();
        void Record(RingDelivery d) => received.Add(Listener.Describe(d));
        all[1].Deliveries.Listen(Record);
        Send(all[1], "late");
        Assert.Equal(["ring 1 2", "2: late"], received);
        all[1].Deliveries.Leave(Record);
        Send(all[1], "unheard");
        Assert.Equal(2, received.Count);
    }

    /// <summary>
    /// Messages that cannot be ordered yet wait up to a limit. Beyond it, the sender is told that the message had no effect.
    /// </summary>
    [Fact]
    [Trait("Tier", "Slow")]
    public void Messages_beyond_the_limit_are_refused_and_the_rest_are_delivered()
    {
        var all = RingOf(2);
        int delivered = 0,
            refused = 0;
        for (int i = 0; i < 200; i++)
            all[0].Deliveries.Send(new byte[1_000_000], d => _ = d ? delivered++ : refused++);
        _network.Until(() => delivered + refused == 200);
        Assert.True(delivered > 0 && refused > 0, $"{delivered} delivered, {refused} refused");
        _network.Until(() => all[1].Received.Count == delivered);
        Send(all[0], "after");
    }

    /// <summary>
    /// A member that was started with a tree waits for others to form a cluster. A member of the ring logs why none forms.
    /// </summary>
    [Fact]
    public void A_ring_logs_a_peer_that_was_started_without_totem()
    {
        var cluster = new MemberCluster(2);
        var alone = new Listener(cluster.Network, 1, 2, false);
        cluster.Start(2);
        cluster.Network.Until(() => alone.Node.LogLines.Exists(n => n.Contains("started without --totem", StringComparison.Ordinal)));
    }
}
