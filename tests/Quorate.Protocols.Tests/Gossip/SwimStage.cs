using Quorate.Protocols.Gossip;

namespace Quorate.Protocols.Tests.Gossip;

/// <summary>One peer, whose others are played by the test.</summary>
internal sealed class SwimStage
{
    public static readonly PeerId Me = new(1),
        A = new(2),
        B = new(3),
        C = new(4);

    private readonly SwimOutbox _out = new();
    private long _now = 1_000_000;

    public SwimStage(uint start = 5, SwimOptions? options = null, params PeerId[] others)
    {
        Core = new SwimCore(options ?? new SwimOptions());
        Core.Start(Now, new SwimStartOptions(Me, start, Properties(Me), [A], 7), _out);
        Collect();
        if (others.Length > 0)
            Hears(new GossipMessage(others[0], Me) { Rumors = [.. others.Select(o => Alive(o, 1, 0))] });
    }

    public SwimCore Core { get; }
    public List<SwimMessage> Sent { get; } = [];
    public List<PeerEvent> Told { get; } = [];
    private Instant Now => new(_now, 0);

    public static PeerProperties Properties(PeerId id) => new(PeerKind.Member, "host-" + id.Value);

    public static Rumor Alive(PeerId id, uint start, uint word) =>
        new(id, PeerState.Alive, new Incarnation(start, word), id, Properties(id));

    public static Rumor Says(PeerId by, PeerState state, PeerId about, uint start, uint word) =>
        new(about, state, new Incarnation(start, word), by);

    public PeerState? StateOf(PeerId id) => Core.State.Find(id)?.State;

    /// <summary>What it sent and told because of this message alone.</summary>
    public SwimStage Hears(SwimMessage message)
    {
        Sent.Clear();
        Told.Clear();
        Core.Receive(Now, message, _out);
        Collect();
        return this;
    }

    public SwimStage Does(Action<SwimCore, Instant, SwimOutbox> what)
    {
        Sent.Clear();
        Told.Clear();
        what(Core, Now, _out);
        Collect();
        return this;
    }

    /// <summary>Lets time go by; <paramref name="answers"/> are the others'.</summary>
    public SwimStage Waits(long micros, Func<SwimMessage, SwimMessage?>? answers = null)
    {
        Sent.Clear();
        Told.Clear();
        long until = _now + micros;
        int answered = 0;
        while (Core.NextWake <= until)
        {
            _now = Math.Max(_now, Core.NextWake);
            Core.Wake(Now, _out);
            Collect();
            for (; answers is not null && answered < Sent.Count; answered++)
            {
                if (answers(Sent[answered]) is not { } answer)
                    continue;
                Core.Receive(Now, answer, _out);
                Collect();
            }
        }
        _now = until;
        return this;
    }

    /// <summary>The process does not run for a while.</summary>
    public SwimStage Sleeps(long micros)
    {
        _now += micros;
        return this;
    }

    /// <summary>Everybody that is asked is there.</summary>
    public static SwimMessage? Well(SwimMessage message) => message is Ping ping ? new Ack(ping.To, ping.From, ping.Number, true) : null;

    private void Collect()
    {
        Core.CheckInvariants();
        Sent.AddRange(_out.Messages);
        Told.AddRange(_out.Events);
        _out.Clear();
    }
}
