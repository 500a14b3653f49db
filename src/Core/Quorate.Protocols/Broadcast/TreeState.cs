namespace Quorate.Protocols.Broadcast;

/// <summary>A received message, which is forwarded as the same object, with its first supplier and its local delivery time.</summary>
internal readonly record struct TreePacket(TreeGossip Message, ReplicaId From, long At)
{
    public long Number => Message.Number;

    /// <summary>The approximate size in memory.</summary>
    public long Bytes => Message.Payload.Length + 200;
}

/// <summary>The delivered messages of one source that are still retained, in order.</summary>
internal sealed class TreeMessageBuffer
{
    private readonly List<TreePacket> _packets = [];
    private int _start;

    public int Count => _packets.Count - _start;

    public TreePacket this[int at] => _packets[_start + at];

    public void Add(in TreePacket packet) => _packets.Add(packet);

    public TreePacket TakeFirst()
    {
        var first = _packets[_start];
        _packets[_start++] = default;
        if (_start * 2 <= _packets.Count)
            return first;
        _packets.RemoveRange(0, _start);
        _start = 0;
        return first;
    }

    /// <summary>Returns the index of the first message with a higher number.</summary>
    public int IndexAfter(long number)
    {
        int low = 0;
        int high = Count;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (this[middle].Number <= number)
                low = middle + 1;
            else
                high = middle;
        }
        return low;
    }
}

/// <summary>The state for one source: its messages, the local edges of its tree, and any gaps.</summary>
internal sealed class TreeFlow(ReplicaId source, ulong incarnation)
{
    public ReplicaId Source { get; } = source;
    public ulong Incarnation { get; } = incarnation;

    /// <summary>The next number to deliver, or 0 if the start is unknown. All lower numbers were delivered or abandoned.</summary>
    public long Next { get; set; }

    /// <summary>The highest number that any peer has announced.</summary>
    public long Top { get; set; }

    /// <summary>Whether a message of this incarnation was delivered. Gaps are counted only after that.</summary>
    public bool HasDelivered { get; set; }

    /// <summary>The number of messages abandoned since the last delivery.</summary>
    public long Missed { get; set; }

    public TreeReach Reach { get; set; }
    public TreeMessageBuffer Kept { get; } = new();

    /// <summary>The messages received out of order, sorted by number.</summary>
    public List<TreePacket> Early { get; } = [];

    /// <summary>The eager peers, to which each new message is forwarded.</summary>
    public MemberSet Eager { get; set; }

    /// <summary>The peers that are due an announcement.</summary>
    public MemberSet ToAnnounce { get; set; }

    /// <summary>The peer that forwards this source's messages to this member.</summary>
    public ReplicaId Parent { get; set; }

    // ---- Gap repair

    /// <summary>The peers that announced the missing messages.</summary>
    public MemberSet Holders { get; set; }

    /// <summary>The peers asked since the last progress.</summary>
    public MemberSet Asked { get; set; }

    /// <summary>The peers that no longer have the missing message.</summary>
    public MemberSet Gone { get; set; }

    /// <summary>The lowest number that those peers still have.</summary>
    public long Floor { get; set; } = long.MaxValue;

    /// <summary>The peer to ask first.</summary>
    public ReplicaId Hint { get; set; }

    public int Grafts { get; set; }
    public long GraftAt { get; set; } = Instant.Never;

    public long Last => Next - 1;

    public bool HasGap => Early.Count > 0 || Top >= Math.Max(Next, 1);

    public void Forget(ReplicaId peer)
    {
        Eager -= peer;
        ToAnnounce -= peer;
        Holders -= peer;
        Asked -= peer;
        Gone -= peer;
        if (Parent == peer)
            Parent = ReplicaId.None;
        if (Hint == peer)
            Hint = ReplicaId.None;
    }
}

/// <summary>The complete state of a <see cref="TreeCore"/>.</summary>
internal sealed class TreeState
{
    public ReplicaId Self;
    public long Now;
    public long BeganAt;

    /// <summary>The members with a working outgoing link.</summary>
    public MemberSet Up;

    /// <summary>The flow of this member's own messages.</summary>
    public TreeFlow Own = null!; // set by Start

    /// <summary>One flow per source, including this member, in order of first contact.</summary>
    public List<TreeFlow> Flows = [];
    private readonly TreeFlow?[] _bySource = new TreeFlow?[256];

    /// <summary>The flows that have a gap.</summary>
    public List<TreeFlow> Lacking = [];

    /// <summary>The flow of each retained message, oldest first, which is the eviction order.</summary>
    public Queue<TreeFlow> Order = [];
    public long KeptBytes;
    public long EarlyBytes;

    /// <summary>The peers that are due an announcement by <see cref="AnnounceAt"/>.</summary>
    public MemberSet ToAnnounce;
    public long AnnounceAt = Instant.Never;

    public TreeFlow? Find(ReplicaId source) => _bySource[source.Value];

    /// <summary>Adds a flow, replacing that of the source's earlier incarnation.</summary>
    public void Put(TreeFlow flow)
    {
        int at = Find(flow.Source) is { } old ? Flows.IndexOf(old) : Flows.Count;
        if (at == Flows.Count)
            Flows.Add(flow);
        else
            Flows[at] = flow;
        _bySource[flow.Source.Value] = flow;
    }
}
