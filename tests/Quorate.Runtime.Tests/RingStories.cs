using System.Text;
using Quorate.Protocols.Totem;
using Quorate.Runtime.Rings;
using Quorate.Runtime.Tests.Harness;

namespace Quorate.Runtime.Tests;

/// <summary>Rings alone, whole members on the in-memory network (totem.md §17 H8): what is heard in every component of a partition. The promises themselves are judged in seeded worlds: Quorate.Protocols.Tests/Totem/RingWorld.cs.</summary>
public class RingStories
{
    private sealed class Listener
    {
        private readonly RingMember _ring = new();

        public Listener(InMemoryNetwork network, byte id, int members, bool safe)
        {
            var listed = Enumerable.Range(1, members).Select(static i => (byte)i);
            Resident = new PlainResident(network, id, listed, GroupProtocol.Ring(new TotemOptions { Safe = safe }), _ring);
            Deliveries.Listen(d => Heard.Add(Told(d)));
        }

        public PlainResident Resident { get; }
        public NetworkEndpoint Endpoint => Resident.Endpoint;
        public RingDeliveries Deliveries => _ring.Deliveries;
        public List<string> Heard { get; } = [];
        public string Ring => string.Join(' ', Deliveries.Ring?.Members ?? []);

        public static string Told(RingDelivery d) =>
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
            one.Heard.Clear();
        return all;
    }

    private void UntilRing(params Listener[] members)
    {
        string wanted = string.Join(' ', members.Select(m => m.Resident.Id));
        _network.Until(() => members.All(m => m.Resident.Member.Serving && m.Ring == wanted));
    }

    private void Send(Listener from, string message)
    {
        bool? delivered = null;
        from.Deliveries.Send(Encoding.UTF8.GetBytes(message), d => delivered = d);
        _network.Until(() => delivered is not null);
        Assert.True(delivered);
        Assert.Contains($"{from.Resident.Id.Value}: {message}", from.Heard);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Messages_of_all_come_to_all_in_one_order(bool safe)
    {
        var all = RingOf(3, safe);
        int answers = 0;
        for (int i = 0; i < 50; i++)
            foreach (var one in all)
                one.Deliveries.Send(Encoding.UTF8.GetBytes($"{i}"), d => answers += d ? 1 : 0);
        _network.Until(() => answers == 150 && all.All(o => o.Heard.Count == 150));
        Assert.Equal(all[0].Heard, all[1].Heard);
        Assert.Equal(all[0].Heard, all[2].Heard);
    }

    /// <summary>1 Two members of five are cut off. 2 Both sides hear who goes on together and go on, the smaller one too. 3 The links are mended: one ring, and each side keeps its own past.</summary>
    [Fact]
    public void Each_side_of_a_partition_has_a_ring_and_they_become_one_again()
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
        _network.Until(() => few[0].Heard.Contains("2: few") && many[2].Heard.Contains("3: many"));
        Assert.Equal(["together 1 2", "ring 1 2", "2: few"], few[0].Heard.TakeLast(3));
        Assert.Equal(["together 3 4 5", "ring 3 4 5", "3: many"], many[2].Heard.TakeLast(3));

        foreach (var (a, b) in few.SelectMany(a => many.Select(b => (a, b))))
            _network.Release(a.Endpoint, b.Endpoint);
        UntilRing(all);
        Send(all[4], "all");
        _network.Until(() => all.All(o => o.Heard.Contains("5: all")));
        Assert.All(few, o => Assert.DoesNotContain("3: many", o.Heard));
        Assert.All(many, o => Assert.DoesNotContain("2: few", o.Heard));
        Assert.Equal(few[0].Heard, few[1].Heard);
        Assert.Equal(many[0].Heard, many[1].Heard);
    }

    [Fact]
    public void Who_listens_late_hears_first_which_ring_turns()
    {
        var all = RingOf(2);
        Send(all[0], "early");
        _network.Until(() => all[1].Heard.Count == 1);
        var heard = new List<string>();
        void Hear(RingDelivery d) => heard.Add(Listener.Told(d));
        all[1].Deliveries.Listen(Hear);
        Send(all[1], "late");
        Assert.Equal(["ring 1 2", "2: late"], heard);
        all[1].Deliveries.Leave(Hear);
        Send(all[1], "unheard");
        Assert.Equal(2, heard.Count);
    }

    /// <summary>What cannot be ordered now waits up to a bound; then the sender is told that nothing happened.</summary>
    [Fact]
    public void Too_much_at_once_is_refused_and_the_rest_is_delivered()
    {
        var all = RingOf(2);
        int delivered = 0,
            refused = 0;
        for (int i = 0; i < 200; i++)
            all[0].Deliveries.Send(new byte[1_000_000], d => _ = d ? delivered++ : refused++);
        _network.Until(() => delivered + refused == 200);
        Assert.True(delivered > 0 && refused > 0, $"{delivered} delivered, {refused} refused");
        _network.Until(() => all[1].Heard.Count == delivered);
        Send(all[0], "after");
    }

    /// <summary>A member that was started to keep a tree waits for others to form a cluster with: somebody says why none comes.</summary>
    [Fact]
    public void A_member_with_a_log_is_named()
    {
        var stage = new MemberStage(2);
        var alone = new Listener(stage.Network, 1, 2, false);
        stage.Start(2);
        stage.Network.Until(() => alone.Resident.Notes.Exists(n => n.Contains("started without --totem", StringComparison.Ordinal)));
    }
}
