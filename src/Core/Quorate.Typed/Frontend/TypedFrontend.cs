using Quorate.Primitives;
using Quorate.Runtime.Frontends;

namespace Quorate.Typed;

/// <summary>
/// The frontend for the typed clients of one partition. It creates a <see cref="TypedConnection"/> for each client, and passes changed rows
/// to their watches and follows.
/// </summary>
internal sealed class TypedFrontend : IFrontend, IRowWatcher
{
    private readonly ISessions _sessions;
    private readonly List<TypedConnection> _clients = [];

    /// <summary>Each function removes the next watch or follow of a closed connection, and returns false if none was left.</summary>
    private readonly Queue<Func<bool>> _removals = new();
    private long _addressesVersion;

    /// <param name="shares">The budgets that are shared with the ZooKeeper frontend, which polls them.</param>
    public TypedFrontend(RowStore space, ISessions sessions, ClientResources shares, ICluster cluster)
    {
        Store = space;
        _sessions = sessions;
        Shares = shares;
        Watches = new RowWatches(shares.Meter);
        Cluster = cluster;
        Feed = new(space.History, shares.Meter);
        HistoryKeeper = new(space, sessions, shares.Memory, cluster, shares.Meter);
        HistoryKeeper.ShareBudgets();
        PeerWatchers = new(cluster);
        FirstWrites = cluster.Keys.IsByKey ? new(space, sessions, cluster) : null;
        space.Watcher = this;
        space.Upkeep.Host = sessions is Runtime.Sessions.SessionHost host ? new UpkeepHost(host, shares.Memory, cluster) : null;
        space.History.Lineage.OnBranch = HistoryKeeper.AnnounceBranch;
        space.Fences.IsLocal = cluster.HasLock;
        space.Fences.StartsMarksAtFloor = cluster.Keys.IsByKey;
        space.Fences.BareNames.OwnGroup = () => cluster.Fences?.GroupOf(sessions);
        space.Fences.AnnouncedLevel = () => cluster.Rules.Level;
        space.GroupChecks.Validate = cluster.ValidateGroupCommand;
        space.GroupChecks.ReplicasOf = cluster.ReplicasOf;
        space.GroupChecks.IsDeclared = cluster.IsDeclared;
        space.GroupChecks.WithHealth = cluster.ListWithHealth;
        space.MemoryRefusal = () => sessions.RefuseForMemory(Wire.CapacityNeed.Data);
        space.DiskCheck.Refusal = (in Wire.PrimitiveRequest command) => CapacityRules.CheckNumbered(command, sessions);
        space.LargeAnswers.BytesElsewhere = () => sessions.ExpandedBytesElsewhere;
    }

    public int ConnectionCount => _clients.Count;
    public int WatchCount => Watches.Count + Feed.Count;

    /// <summary>
    /// Gets how long a new client should pause if it is idle when it loses this member (primitives.md §5). It grows by a millisecond for
    /// every two clients after the first hundred, and stays below the second that a client has to reconnect before it counts as silent.
    /// </summary>
    public int IdlePauseMillis => Math.Clamp((ConnectionCount - 100) / 2, 0, 750);

    /// <summary>Gets the counters, which all typed frontends of a member share.</summary>
    public TypedMetrics Metrics { get; init; } = new();

    internal RowStore Store { get; }
    internal ClientResources Shares { get; }
    internal ICluster Cluster { get; }

    /// <summary>Gets the gate that all frontends of a member share. The default has no users and no audit log.</summary>
    internal AccessGate Gate { get; init; } = new();

    /// <summary>Gets the connections that have requests waiting for rows which transactions have locked.</summary>
    internal List<LockWaits> LockWaits { get; } = [];
    internal FollowFeed Feed { get; }
    internal HistoryKeeper HistoryKeeper { get; }
    internal PeerWatchers PeerWatchers { get; }
    internal RowWatches Watches { get; }

    /// <summary>Gets the check of key families across partitions, or null unless the group is partitioned by key.</summary>
    internal FirstWrites? FirstWrites { get; }

    /// <summary>Gets the buffer in which a connection assembles a command.</summary>
    internal ByteWriter Request { get; } = new(4096);

    public IConnectionOwner? Accept(Connection connection)
    {
        var client = new TypedConnection(this, connection, _sessions) { ListIndex = _clients.Count };
        if (!client.TryAdmit())
            return null;
        _clients.Add(client);
        if (!client.IsChannel)
            Metrics.Connections++;
        return client;
    }

    public void Changed(in RowChange change)
    {
        Watches.Notify(change);
        if (!Feed.TryPass(change))
            HistoryKeeper.OnIndexStopped();
    }

    public bool IsCongested => Shares.Turns.IsCongested;

    /// <summary>Does nothing, because typed clients do not receive events of the ZooKeeper tree.</summary>
    public void Event(int type, ReadOnlySpan<byte> path, long zxid, int access) { }

    public void DisconnectAll(string reason)
    {
        while (_clients.Count > 0)
            _clients[^1].Disconnect(reason);
        HistoryKeeper.LeaveBudgets();
        Shares.Disconnects.Poll(_sessions.Now); // a member that stops does not poll its frontends again
    }

    public void Poll(Instant now)
    {
        if (!_sessions.IsApplying)
        {
            Feed.CompleteVersion();
            HistoryKeeper.Poll(now);
        }
        Watches.CatchUp();
        while (_removals.Count > 0 && Shares.Meter.TrySpend(TurnActivity.Upkeep, Work.Change))
            if (!_removals.Peek()())
                _removals.Dequeue();
        if (LockWaits.Count > 0 && _sessions.Serving && !_sessions.IsApplying)
            foreach (var waits in LockWaits.ToArray())
                waits.Resume(now.Micros);
        if (Store.WasUsed)
            Cluster.LogOutdatedMembers(now);
        if (Store.WasUsed && Cluster.Rules.InUse < RulesLevel.Latest)
            Cluster.Rules.OnApplied(Store.Level);
        if (_addressesVersion != Cluster.AddressesVersion)
        {
            _addressesVersion = Cluster.AddressesVersion;
            foreach (var client in _clients.ToArray())
                client.OnAddressesChanged();
        }
        PeerWatchers.Notify(now);
    }

    public long NextWake =>
        _removals.Count > 0 || Watches.IsBehind
            ? 0
            : Math.Min(
                Math.Min(PeerWatchers.NextWake, HistoryKeeper.NextWake),
                LockWaits.Count > 0 ? LockWaits.Min(static waits => waits.Deadline) : Instant.Never
            );

    public void WindowOpened()
    {
        Shares.WindowOpened(); // needed in a group's partition; at the root the ZooKeeper frontend has already called it
    }

    internal void Remove(TypedConnection client)
    {
        var last = _clients[^1];
        _clients[client.ListIndex] = last;
        last.ListIndex = client.ListIndex;
        _clients.RemoveAt(_clients.Count - 1);
        if (!client.IsChannel)
            Metrics.Connections--;
    }

    /// <summary>Queues the watches or follows of a closed connection for removal, which is spread over several turns.</summary>
    internal void RemoveLater<T>(IEnumerable<T> items, Action<T> remove)
    {
        var remaining = items.GetEnumerator();
        _removals.Enqueue(() =>
        {
            bool hasNext = remaining.MoveNext();
            if (hasNext)
                remove(remaining.Current);
            return hasNext;
        });
        _sessions.OnFrontendWork();
    }
}
