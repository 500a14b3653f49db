namespace Quorate.Runtime.Messages;

/// <summary>Holds the listeners of one topic at this member. Adding, removing and choosing one take constant time.</summary>
internal sealed class TopicListeners
{
    /// <summary>The number of listeners that are tried in round-robin order, before any idle one is taken.</summary>
    private const int MaxTried = 16;

    private readonly List<Listener> _all = [];
    private readonly LinkedList<Listener> _idle = []; // some may be busy again
    private readonly Dictionary<ulong, List<Listener>> _byPeer = [];
    private int _next;

    public int Count => _all.Count;

    public List<Listener>.Enumerator GetEnumerator() => _all.GetEnumerator();

    public void Add(Listener listener)
    {
        listener.TopicIndex = _all.Count;
        _all.Add(listener);
        IndexByPeer(listener);
    }

    /// <summary>Makes a listener available to messages for its client, once the client has a peer id.</summary>
    public void IndexByPeer(Listener listener)
    {
        if (listener.Peer != 0 || listener.Client.Connection.Peer == 0)
            return;
        listener.Peer = listener.Client.Connection.Peer;
        if (!_byPeer.TryGetValue(listener.Peer, out var own))
            _byPeer.Add(listener.Peer, own = []);
        own.Add(listener);
    }

    public void Remove(Listener listener)
    {
        var last = _all[^1];
        _all[last.TopicIndex = listener.TopicIndex] = last;
        _all.RemoveAt(_all.Count - 1);
        RemoveIdle(listener);
        if (_byPeer.TryGetValue(listener.Peer, out var own) && own.Remove(listener) && own.Count == 0)
            _byPeer.Remove(listener.Peer);
    }

    public void OnIdle(Listener listener) => listener.IdlePlace ??= _idle.AddLast(listener);

    public bool HasPeer(ulong peer) => _byPeer.ContainsKey(peer);

    /// <summary>Chooses the next listener, preferring an idle one. Returns <see langword="null"/> if the requested client has none.</summary>
    public Listener? Next(ulong client, TurnMeter meter)
    {
        if (client > byte.MaxValue)
            return _byPeer.TryGetValue(client, out var own) ? Rotate(own, meter) : null;
        if (_all.Count == 0)
            return null;
        var next = FindIdle(meter) ?? _all[_next % _all.Count];
        _next = next.TopicIndex + 1;
        return next;
    }

    private Listener? FindIdle(TurnMeter meter)
    {
        for (int i = 0; i < Math.Min(_all.Count, MaxTried); i++, meter.Spend(Work.Visit))
            if (_all[(_next + i) % _all.Count] is { IsIdle: true } near)
                return near;
        for (; _idle.First?.Value is { IsIdle: false } busy; meter.Spend(Work.Visit))
            RemoveIdle(busy);
        return _idle.First?.Value;
    }

    /// <summary>Chooses among the listeners of one client, and moves the chosen one to the end.</summary>
    private static Listener Rotate(List<Listener> own, TurnMeter meter)
    {
        meter.Spend((long)Work.Visit * own.Count);
        int at = Math.Max(own.FindIndex(static listener => listener.IsIdle), 0);
        var chosen = own[at];
        own.RemoveAt(at);
        own.Add(chosen);
        return chosen;
    }

    private void RemoveIdle(Listener listener)
    {
        if (listener.IdlePlace is { } place)
            _idle.Remove(place);
        listener.IdlePlace = null;
    }
}
