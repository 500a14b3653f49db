using Quorate.Protocols.Gossip;

namespace Quorate.Scripting;

/// <summary>Drives one SWIM peer. The caller plays the other peers.</summary>
internal sealed class SwimDriver
{
    public static readonly PeerId Me = new(1),
        A = new(2),
        B = new(3),
        C = new(4);

    private readonly SwimOutbox _out = new();
    private long _now = 1_000_000;

    public SwimDriver(uint start = 5, SwimOptions? options = null, params PeerId[] others)
    {
        Core = new SwimCore(options ?? new SwimOptions());
        Core.Start(Now, new SwimStartOptions(Me, start, Properties(Me), [A], 7), _out);
        Collect();
        if (others.Length > 0)
            Receive(new GossipMessage(others[0], Me) { Rumors = [.. others.Select(o => Alive(o, 1, 0))] });
    }

    public SwimCore Core { get; }
    public List<SwimMessage> Sent { get; } = [];
    public List<PeerEvent> Events { get; } = [];
    private Instant Now => new(_now, 0);

    public static PeerProperties Properties(PeerId id) => new(PeerKind.Member, "host-" + id.Value);

    public static Rumor Alive(PeerId id, uint start, uint counter) =>
        new(id, PeerState.Alive, new Incarnation(start, counter), id, Properties(id));

    public static Rumor Report(PeerId by, PeerState state, PeerId about, uint start, uint counter) =>
        new(about, state, new Incarnation(start, counter), by);

    public PeerState? StateOf(PeerId id) => Core.State.Find(id)?.State;

    /// <summary>Delivers a message as one step.</summary>
    public SwimDriver Receive(SwimMessage message)
    {
        Sent.Clear();
        Events.Clear();
        Core.Receive(Now, message, _out);
        Collect();
        return this;
    }

    public SwimDriver Step(Action<SwimCore, Instant, SwimOutbox> what)
    {
        Sent.Clear();
        Events.Clear();
        what(Core, Now, _out);
        Collect();
        return this;
    }

    /// <summary>Advances the time. <paramref name="answers"/> supplies the responses of the other peers.</summary>
    public SwimDriver Advance(long micros, Func<SwimMessage, SwimMessage?>? answers = null)
    {
        Sent.Clear();
        Events.Clear();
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

    /// <summary>Advances the time while the process is paused.</summary>
    public SwimDriver Pause(long micros)
    {
        _now += micros;
        return this;
    }

    /// <summary>Acknowledges every ping.</summary>
    public static SwimMessage? AckPings(SwimMessage message) =>
        message is Ping ping ? new Ack(ping.To, ping.From, ping.Number, true) : null;

    private void Collect()
    {
        Core.CheckInvariants();
        Sent.AddRange(_out.Messages);
        Events.AddRange(_out.Events);
        _out.Clear();
    }
}
