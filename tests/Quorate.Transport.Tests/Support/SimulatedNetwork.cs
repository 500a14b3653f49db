namespace Quorate.Transport.Tests.Support;

/// <summary>
/// A simulated network with seeded delays and chunk sizes. Streams stay in order. Tests can cut connections, partition members, and kill or
/// pause them.
/// </summary>
internal sealed class SimulatedNetwork(ulong seed)
{
    private readonly PriorityQueue<Action, (long At, long Order)> _events = new();
    private readonly HashSet<(int, int)> _partitioned = [];
    private long _order;

    public Prng Prng = new(seed);
    public long Now { get; private set; } = 1_000_000;
    public List<SimulatedMember> Members { get; } = [];
    public List<SimulatedConnection> Connections { get; } = [];

    /// <summary>Gets or sets the bandwidth of one direction of a connection, or 0 for no limit.</summary>
    public int BytesPerMillisecond { get; set; }

    public long LongestDelay { get; set; } = 500;

    /// <summary>Gets the longest duration of a TLS handshake, or 0 without TLS. Each takes at least half of that.</summary>
    public long TlsMicros { get; init; }

    /// <summary>Gets the time by which a dialer learns of its connection later than the listener.</summary>
    public long DialerLagMicros { get; init; }

    /// <summary>Creates three members that list each other as peers.</summary>
    public static (SimulatedNetwork Network, SimulatedMember[] Members) CreateWithThreeMembers(ulong seed, bool withKeys = false)
    {
        var network = new SimulatedNetwork(seed);
        var keys = withKeys ? network.NewGroup() : null;
        var members = Enumerable.Range(1, 3).Select(id => network.Add((byte)id, (ulong)(100 + id), keys: keys)).ToArray();
        foreach (var member in members)
            member.SetPeers(members);
        return (network, members);
    }

    /// <summary>Adds a running member.</summary>
    /// <param name="cluster">The cluster id, or 0 before bootstrap.</param>
    /// <param name="format">The newest format that it supports.</param>
    /// <param name="keys">Creates its keys at each start, or is null for a member without keys.</param>
    public SimulatedMember Add(
        byte id,
        ulong directory,
        ulong run = 1,
        ulong cluster = 7,
        ushort format = 1,
        string? address = null,
        Func<SimulatedMember, MeshIdentity, SimulatedKeys>? keys = null
    )
    {
        var member = new SimulatedMember(
            this,
            new MeshIdentity(new ReplicaId(id), directory, run, cluster, format, address ?? $"m{id}:1"),
            keys
        );
        Members.Add(member);
        return member;
    }

    /// <summary>Creates a group with keys, and returns the factory of its members' keys.</summary>
    public Func<SimulatedMember, MeshIdentity, SimulatedKeys> NewGroup()
    {
        var registry = new CardRegistry();
        return (member, identity) => new SimulatedKeys(this, registry, identity, member.Wake);
    }

    public void At(long delay, Action action) => _events.Enqueue(action, (Now + delay, _order++));

    public void AtTime(long at, Action action) => _events.Enqueue(action, (Math.Max(at, Now), _order++));

    public long Delay() => Prng.Between(10, LongestDelay);

    public void SetPartitioned(SimulatedMember a, SimulatedMember b, bool isPartitioned)
    {
        foreach (var pair in new[] { (a.Index, b.Index), (b.Index, a.Index) })
        {
            if (isPartitioned)
                _partitioned.Add(pair);
            else
                _partitioned.Remove(pair);
        }
        if (isPartitioned)
            return;
        foreach (var connection in Connections)
            connection.DeliverDue();
    }

    public bool IsPartitioned(SimulatedMember a, SimulatedMember b) => _partitioned.Contains((a.Index, b.Index));

    public SimulatedMember? Listening(string address) => Members.Find(member => member.Alive && member.Address == address);

    /// <summary>Runs the simulation for the specified number of microseconds.</summary>
    public void Run(long micros)
    {
        long until = Now + micros;
        while (true)
        {
            long next = _events.TryPeek(out _, out var key) ? key.At : long.MaxValue;
            foreach (var member in Members)
                if (member is { Alive: true, Paused: false })
                    next = Math.Min(next, Math.Max(member.Due, Now));
            if (next > until)
                break;
            if (next > Now)
                Now = next;
            while (_events.TryPeek(out _, out key) && key.At <= Now)
                _events.Dequeue()();
            bool turned = false;
            foreach (var member in Members)
                turned |= member.Turn();
            // Every turn takes time, so that a mesh that keeps requesting an immediate poll does not loop forever.
            if (turned)
                Now++;
        }
        Now = Math.Max(Now, until);
    }
}
