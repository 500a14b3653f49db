using Quorate.Wire;

namespace Quorate.Runtime.Messages;

/// <summary>Identifies a topic by its name and the role of its listeners.</summary>
internal readonly record struct TopicKey(TopicRole Role, string Name);

/// <summary>Stands for what a peer has announced since its link came up, so that all of it is forgotten in one step.</summary>
internal sealed class TopicSource(ReplicaId member)
{
    public ReplicaId Member => member;

    public bool IsForgotten { get; set; }
}

/// <summary>The listeners of one topic, at this member and at its peers.</summary>
internal sealed class Topic(TopicKey key)
{
    private readonly List<(TopicSource Source, int Count)> _others = []; // by their ids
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
    public bool HasOthers => _others.Exists(static o => !o.Source.IsForgotten);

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

    public void RemoveForgotten() => _others.RemoveAll(static o => o.Source.IsForgotten);

    public void Set(TopicSource source, int count)
    {
        RemoveForgotten();
        int at = _others.FindIndex(o => o.Source.Member >= source.Member);
        if (at < 0)
            at = _others.Count;
        bool isKnown = at < _others.Count && _others[at].Source == source;
        if (isKnown)
            _others.RemoveAt(at);
        if (count > 0)
            _others.Insert(at, (source, count));
    }

    /// <summary>Chooses the member of the next listener in round-robin order, or returns <see langword="null"/> if there is none.</summary>
    public ReplicaId? Next(ReplicaId self)
    {
        RemoveForgotten();
        long all = LocalListeners.Count;
        foreach (var (_, count) in _others)
            all += count;
        if (all == 0)
            return null;
        long turn = _turn++ % all - LocalListeners.Count;
        if (turn < 0)
            return self;
        foreach (var (source, count) in _others)
        {
            turn -= count;
            if (turn < 0)
                return source.Member;
        }
        return null;
    }
}

/// <summary>All topics that have listeners. Iteration uses a list, because the order of a hash table is not deterministic.</summary>
internal sealed class TopicTable
{
    private readonly Dictionary<TopicKey, Topic> _byKey = [];
    private readonly List<Topic> _all = [];
    private readonly TopicSource?[] _sources = new TopicSource?[256];

    /// <summary>The number of topics, from the start of the list, that may still have forgotten listeners.</summary>
    private int _unswept;

    public bool HasForgotten => _unswept > 0;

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
        _unswept = Math.Min(_unswept, _all.Count);
    }

    public void Set(in TopicKey key, ReplicaId member, int count)
    {
        var topic = Get(key);
        topic.Set(_sources[member.Value] ??= new(member), count);
        RemoveIfEmpty(topic);
    }

    /// <summary>Hides all listeners of a peer. <see cref="SweepOne"/> frees their memory.</summary>
    public void Forget(ReplicaId member)
    {
        if (_sources[member.Value] is not { } source)
            return;
        source.IsForgotten = true;
        _sources[member.Value] = null;
        _unswept = _all.Count;
    }

    public void SweepOne()
    {
        var topic = _all[--_unswept];
        topic.RemoveForgotten();
        RemoveIfEmpty(topic);
    }
}
