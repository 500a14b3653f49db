namespace Quorate.Lessons.Runs;

/// <summary>A message in flight.</summary>
/// <param name="Deliver">Passes the message to its receiver. It can be called more than once.</param>
internal sealed record Packet(MessageView View, Participant From, Participant To, Action Deliver)
{
    public int Id => View.Id;
}

/// <summary>Holds the messages in flight and the broken links, and records what the current step has sent and lost.</summary>
internal sealed class Network(Cluster cluster)
{
    private readonly List<(Participant, Participant)> _cuts = [];
    private int _lastId;

    public List<Packet> InFlight { get; } = [];

    /// <summary>Gets the ids of the messages that only an explicit action delivers.</summary>
    public SortedSet<int> Delayed { get; } = [];

    public Participant[] SplitOff { get; private set; } = [];
    public List<MessageView> Sent { get; } = [];
    public List<int> Lost { get; } = [];

    /// <summary>Gets or sets whether time is passing, so that periodic messages are delivered at once.</summary>
    public bool IsWaiting { get; set; }

    /// <summary>Gets whether the current step has sent a message that the reader should see.</summary>
    public bool HasNews => Sent.Exists(m => m.Content.Traffic == Traffic.Notable || !Lost.Contains(m.Id));

    /// <summary>Gets or sets the callback for a change of the links.</summary>
    public Action? LinksChanged { get; set; }

    public bool IsLinked(Participant a, Participant b) =>
        SplitOff.Contains(a) == SplitOff.Contains(b) && !_cuts.Contains((a, b)) && !_cuts.Contains((b, a));

    public bool Reaches(Participant from, Participant to) => (to.IsUp || cluster.Starting.Contains(to)) && IsLinked(from, to);

    public void Send(Participant from, Participant to, MessageContent content, Action deliver)
    {
        if (content.Traffic == Traffic.Preliminary && !from.HoldsWrites)
            return;
        if (from == to || content.Traffic == Traffic.Hidden || (content.Traffic is Traffic.Periodic or Traffic.Preliminary && IsWaiting))
        {
            if (Reaches(from, to))
                cluster.Defer(to, deliver);
            return;
        }
        var view = new MessageView(++_lastId, from.Name, to.Name, content);
        Sent.Add(view);
        if (Reaches(from, to))
            InFlight.Add(new Packet(view, from, to, deliver));
        else
            Lost.Add(view.Id);
    }

    public Packet Find(string id) => InFlight.Find(p => $"{p.Id}" == id) ?? throw new ScriptException("message", id);

    public void Remove(Packet packet)
    {
        InFlight.Remove(packet);
        Delayed.Remove(packet.Id);
    }

    public void Lose(Packet packet)
    {
        Remove(packet);
        Lost.Add(packet.Id);
    }

    /// <summary>Loses the messages in flight whose link is broken or whose receiver is down, except delayed ones.</summary>
    public void LoseUndeliverable() => InFlight.FindAll(p => !Reaches(p.From, p.To) && !Delayed.Contains(p.Id)).ForEach(Lose);

    /// <summary>Separates these participants from all others, in place of any earlier partition.</summary>
    public void Split(Participant[] side)
    {
        SplitOff = side;
        OnLinksChanged();
    }

    public void Cut(Participant a, Participant b)
    {
        _cuts.Add((a, b));
        OnLinksChanged();
    }

    public void Heal()
    {
        _cuts.Clear();
        Split([]);
    }

    /// <summary>Forgets what the current step has sent and lost.</summary>
    public void ClearStep()
    {
        Sent.Clear();
        Lost.Clear();
    }

    private void OnLinksChanged()
    {
        LoseUndeliverable();
        LinksChanged?.Invoke();
    }
}
