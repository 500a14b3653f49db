using Quorate.Runtime;
using Quorate.Runtime.Frontends;

namespace Quorate.Typed.Gossip;

/// <summary>The frontend for clients of gossip groups. It also serves them while the member has no quorum.</summary>
internal sealed class GossipFrontend(Member member, AccessGate gate, ClientResources shares) : IFrontend
{
    private readonly List<GossipWatch> _watches = [];
    private readonly List<GossipConnection> _metered = [];
    private readonly List<GossipConnection> _served = [];
    private long _changes;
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
        _watches.Add(watch);
        NextWake = Math.Min(NextWake, watch.Deadline);
    }

    /// <summary>Keeps a connection until it closes or its group is deleted.</summary>
    public void Serve(GossipConnection client) => _served.Add(client);

    public void Forget(GossipConnection client)
    {
        _served.Remove(client);
        _watches.RemoveAll(w => w.Client == client);
    }

    /// <summary>Updates the memory charge of a connection in each turn, until its buffers are empty.</summary>
    public void Meter(GossipConnection client) => _metered.Add(client);

    public void Poll(Instant now)
    {
        _metered.RemoveAll(static client => !client.Recharge());
        AnswerWatches(now);
        if (Groups is not { } groups || groups.GroupChanges == _groupChanges)
            return;
        _groupChanges = groups.GroupChanges;
        foreach (var client in _served.FindAll(static client => client.Core is null))
            client.CloseWithoutGroup();
    }

    /// <summary>Answers the watches that have changes or have timed out. All other requests are answered when they are read.</summary>
    private void AnswerWatches(Instant now)
    {
        if (_watches.Count == 0)
            NextWake = Instant.Never; // the last watch has left with its connection
        if (_watches.Count == 0 || Groups is not { } groups || (groups.Changes == _changes && now.Micros < NextWake))
            return;
        _changes = groups.Changes;
        long next = Instant.Never;
        int waiting = 0;
        for (int i = 0; i < _watches.Count; i++)
        {
            var watch = _watches[i];
            if (watch.TryAnswer(groups, now))
                continue;
            _watches[waiting++] = watch;
            next = Math.Min(next, watch.Deadline);
        }
        _watches.RemoveRange(waiting, _watches.Count - waiting);
        NextWake = next;
    }

    private GossipGroups? Groups => member.Groups?.Gossip as GossipGroups;

    /// <summary>Gets the earliest time at which a watch must be checked again.</summary>
    public long NextWake { get; private set; } = Instant.Never;

    public void WindowOpened()
    {
        // Gossip writes do not enter the log.
    }
}
