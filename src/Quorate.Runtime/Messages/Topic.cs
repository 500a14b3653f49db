using Quorate.Wire;

namespace Quorate.Runtime.Messages;

/// <summary>Identifies a topic by its name and the role of its listeners.</summary>
internal readonly record struct TopicKey(TopicRole Role, string Name);

/// <summary>The listeners of one topic, at this member and at its peers.</summary>
internal sealed class Topic(TopicKey key)
{
    private readonly List<(ReplicaId Member, int Count)> _others = []; // by their ids
    private readonly List<(ReplicaId Source, ulong Life, long Last)> _lastReceived = [];
    private uint _turn;

    public TopicKey Key => key;
    public TopicListeners LocalListeners { get; } = new();

    public int TableIndex { get; set; }

    /// <summary>Gets or sets the number of local listeners that was announced to peers.</summary>
    public int AnnouncedCount { get; set; }

    /// <summary>Gets or sets a value indicating whether a change has yet to be announced.</summary>
    public bool IsChanged { get; set; }

    public bool IsEmpty => LocalListeners.Count == 0 && _others.Count == 0 && AnnouncedCount == 0 && !IsChanged;

    /// <summary>Gets whether another member has a listener.</summary>
    public bool HasOthers => _others.Count > 0;

    public long BroadcastCount { get; set; }

    /// <summary>Gets or sets the message that this member last sent to all members, and when it did so.</summary>
    public (MessageId Id, long Micros)? LastBroadcast { get; set; }

    /// <summary>Records a message from a member, and returns how many of its earlier messages were lost.</summary>
    public long MissedBefore(ReplicaId source, ulong life, long number)
    {
        for (int i = 0; i < _lastReceived.Count; i++)
        {
            var (known, its, last) = _lastReceived[i];
            if (known != source)
                continue;
            _lastReceived[i] = (source, life, number);
            return its == life && number > last ? number - last - 1 : 0;
        }
        _lastReceived.Add((source, life, number));
        return 0;
    }

    public void Set(ReplicaId member, int count)
    {
        int at = _others.FindIndex(o => o.Member >= member);
        if (at < 0)
            at = _others.Count;
        bool isKnown = at < _others.Count && _others[at].Member == member;
        if (isKnown)
            _others.RemoveAt(at);
        if (count > 0)
            _others.Insert(at, (member, count));
    }

    /// <summary>Chooses the member of the next listener in round-robin order, or returns <see langword="null"/> if there is none.</summary>
    public ReplicaId? Next(ReplicaId self)
    {
        long all = LocalListeners.Count;
        foreach (var (_, count) in _others)
            all += count;
        if (all == 0)
            return null;
        long turn = _turn++ % all - LocalListeners.Count;
        if (turn < 0)
            return self;
        foreach (var (member, count) in _others)
        {
            turn -= count;
            if (turn < 0)
                return member;
        }
        return null;
    }
}

/// <summary>All topics that have listeners. Iteration uses a list, because the order of a hash table is not deterministic.</summary>
internal sealed class TopicTable
{
    private readonly Dictionary<TopicKey, Topic> _byKey = [];
    private readonly List<Topic> _all = [];

    public IReadOnlyList<Topic> All => _all;

    public Topic? Find(in TopicKey key) => _byKey.GetValueOrDefault(key);

    public Topic Get(in TopicKey key)
    {
        if (_byKey.TryGetValue(key, out var known))
            return known;
        var topic = new Topic(key) { TableIndex = _all.Count };
        _all.Add(topic);
        _byKey.Add(key, topic);
        return topic;
    }

    public void RemoveIfEmpty(Topic topic)
    {
        if (!topic.IsEmpty)
            return;
        _byKey.Remove(topic.Key);
        var last = _all[^1];
        _all[topic.TableIndex] = last;
        last.TableIndex = topic.TableIndex;
        _all.RemoveAt(_all.Count - 1);
    }

    /// <summary>Removes all listeners of a peer.</summary>
    public void Forget(ReplicaId member)
    {
        for (int i = _all.Count - 1; i >= 0; i--)
        {
            _all[i].Set(member, 0);
            RemoveIfEmpty(_all[i]);
        }
    }
}
