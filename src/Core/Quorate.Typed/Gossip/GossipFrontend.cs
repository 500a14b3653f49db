using Quorate.Runtime;
using Quorate.Runtime.Frontends;

namespace Quorate.Typed.Gossip;

/// <summary>The frontend for clients of gossip groups. It also serves them while the member has no quorum.</summary>
internal sealed class GossipFrontend(Member member, AccessGate gate, ClientResources shares) : IFrontend
{
    private readonly List<GossipWatches> _watched = [];
    private readonly List<GossipConnection> _metered = [];
    private readonly LinkedList<GossipConnection> _served = [];
    private long _groupChanges;

    public IConnectionOwner? Accept(Connection connection)
    {
        var client = new GossipConnection(member, shares, this, connection);
        return client.TryAdmit(gate) ? client : null;
    }

    public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access)
    {
        // Gossip clients do not receive events of the ZooKeeper tree.
    }

    public void DisconnectAll(string reason)
    {
        // Gossip clients need neither a leader nor a session, so they stay connected.
    }

    public void Begin(GossipWatch watch)
    {
        if (watch.TryAnswer(Groups!, Groups!.Now))
            return;
        var core = watch.Client.Core!;
        if (_watched.Find(group => group.Core == core) is not { } watches)
            _watched.Add(watches = new(watch.Client.Group, core, shares.Meter));
        watches.Add(watch);
    }

    /// <summary>Keeps a connection until it closes or its group is deleted.</summary>
    public void Serve(GossipConnection client) => client.Place = _served.AddLast(client);

    public void Forget(GossipConnection client)
    {
        if (client.Place is { } place)
            _served.Remove(place);
        while (client.Watches.First?.Value is { } watch)
            watch.Registration.Group.Remove(watch);
    }

    /// <summary>Updates the memory charge of a connection in each turn, until its buffers are empty.</summary>
    public void Meter(GossipConnection client) => _metered.Add(client);

    public void Poll(Instant now)
    {
        _metered.RemoveAll(static client => !client.Recharge());
        if (Groups is not { } groups)
            return;
        foreach (var watches in _watched)
            watches.Poll(groups, now);
        if (groups.GroupChanges != _groupChanges)
            CloseClientsWithoutGroup();
        _groupChanges = groups.GroupChanges;
        _watched.RemoveAll(static watches => watches.IsEmpty);
    }

    private void CloseClientsWithoutGroup()
    {
        shares.Meter.Spend((long)Work.Lookup * _served.Count);
        foreach (var client in _served.Where(static client => client.Core is null).ToArray())
        {
            while (client.Watches.First?.Value is { } watch)
            {
                watch.Registration.Group.Remove(watch);
                watch.TryAnswer(Groups!, Groups!.Now);
            }
            client.CloseWithoutGroup();
        }
    }

    private GossipGroups? Groups => member.Groups?.Gossip as GossipGroups;

    /// <summary>Gets the earliest time at which a watch must be checked again.</summary>
    public long NextWake
    {
        get
        {
            long wake = Instant.Never;
            foreach (var watches in _watched)
                wake = Math.Min(wake, watches.NextWake);
            return wake;
        }
    }

    public void WindowOpened()
    {
        // Gossip writes do not enter the log.
    }
}
