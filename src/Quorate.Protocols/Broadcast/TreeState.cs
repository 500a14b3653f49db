namespace Quorate.Protocols.Broadcast;

/// <summary>A message held by this member.</summary>
/// <param name="Message">As it came: it goes on as the same object.</param>
/// <param name="From">Who brought it first.</param>
/// <param name="At">When it was delivered here.</param>
internal readonly record struct TreePacket(TreeGossip Message, ReplicaId From, long At)
{
    public long Number => Message.Number;

    /// <summary>What it takes in memory.</summary>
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
        if (_start * 2 <= _packets.Count) return first;
        _packets.RemoveRange(0, _start);
        _start = 0;
        return first;
    }

    /// <summary>Where the first one above that number stands.</summary>
    public int IndexAfter(long number)
    {
        int low = 0, high = Count;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (this[middle].Number <= number) low = middle + 1;
            else high = middle;
        }
        return low;
    }
}

/// <summary>The state for one source: its messages, the local edges of its tree, and any gaps.</summary>
internal sealed class TreeFlow(ReplicaId source, ulong life)
{
    public ReplicaId Source { get; } = source;
    public ulong Incarnation { get; } = life;

    /// <summary>The one whose turn it is; all below were delivered, or never will be. 0: it is not known where the flow begins.</summary>
    public long Next { get; set; }

    /// <summary>The last one that somebody said to have.</summary>
    public long Top { get; set; }

    /// <summary>Something of this life was delivered here: from then on what is missed is counted.</summary>
    public bool HasDelivered { get; set; }

    /// <summary>Given up since the last delivery.</summary>
    public long Missed { get; set; }

    public TreeReach Reach { get; set; }
    public TreeMessageBuffer Kept { get; } = new();

    /// <summary>Came before their turn, in their order.</summary>
    public List<TreePacket> Early { get; } = [];

    /// <summary>Eager: each new message goes there.</summary>
    public MemberSet Eager { get; set; }

    /// <summary>They have to be told what is here.</summary>
    public MemberSet ToAnnounce { get; set; }

    /// <summary>Who brings the messages.</summary>
    public ReplicaId Parent { get; set; }

    // ---- While something is missing

    /// <summary>They said that they have it.</summary>
    public MemberSet Holders { get; set; }

    /// <summary>Asked since the last progress.</summary>
    public MemberSet Asked { get; set; }

    /// <summary>They do not have it any more.</summary>
    public MemberSet Gone { get; set; }

    /// <summary>The first one that those still have.</summary>
    public long Floor { get; set; } = long.MaxValue;

    /// <summary>Whom to ask first.</summary>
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
        if (Parent == peer) Parent = ReplicaId.None;
        if (Hint == peer) Hint = ReplicaId.None;
    }
}

/// <summary>The complete state of a <see cref="TreeCore"/>.</summary>
internal sealed class TreeState
{
    public ReplicaId Self;
    public long Now;
    public long BeganAt;

    /// <summary>Something can be sent to them.</summary>
    public MemberSet Up;

    /// <summary>Its own messages.</summary>
    public TreeFlow Own = null!; // since Start

    /// <summary>One a source, in the order in which they were first heard of; the own one is among them.</summary>
    public List<TreeFlow> Flows = [];
    private readonly TreeFlow?[] _bySource = new TreeFlow?[256];

    /// <summary>Those that lack something.</summary>
    public List<TreeFlow> Lacking = [];

    /// <summary>Whose message was kept first, second and so on: the oldest goes first.</summary>
    public Queue<TreeFlow> Order = [];
    public long KeptBytes;
    public long EarlyBytes;

    /// <summary>Somebody has to tell them something, by <see cref="AnnounceAt"/>.</summary>
    public MemberSet ToAnnounce;
    public long AnnounceAt = Instant.Never;

    public TreeFlow? Find(ReplicaId source) => _bySource[source.Value];

    /// <summary>In the place of an earlier life.</summary>
    public void Put(TreeFlow flow)
    {
        int at = Find(flow.Source) is { } old ? Flows.IndexOf(old) : Flows.Count;
        if (at == Flows.Count) Flows.Add(flow);
        else Flows[at] = flow;
        _bySource[flow.Source.Value] = flow;
    }
}
