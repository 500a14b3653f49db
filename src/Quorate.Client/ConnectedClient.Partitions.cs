using System.Security.Cryptography;
using System.Text;
using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>
/// Keeps a session for each partition in use. The first call opens it, and it closes with the client. The sessions share one connection
/// per member, but no partition depends on another one being available (partitions.md §3).
/// </summary>
internal sealed partial class ConnectedClient
{
    /// <summary>Group names are case-insensitive, and transactions and grants identify a group by this object.</summary>
    private readonly NamedObjects<ConnectedGroup> _groups;

    /// <summary>The number by which listings recognize the sessions of this client.</summary>
    private readonly ulong _number = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    /// <summary>The connections to gossip groups, by their names. Guarded by itself.</summary>
    private readonly Dictionary<string, GossipClientConnection> _gossipConnections = [];

    /// <summary>The sessions by partition number. Guarded by itself.</summary>
    private readonly Dictionary<int, PartitionSession> _partitions = [];

    private volatile bool _isClosed;

    /// <summary>Gets whether the client was disposed.</summary>
    public bool HasEnded => _isClosed || Root.HasEnded;

    /// <summary>Gets the address and the reason of the last failed connection, or an empty string while the client is connected.</summary>
    public string ConnectionError => Root.Core.LastError;

    /// <summary>Gets whether a request may have left this client. A gossip group has its own connection.</summary>
    public bool MayHaveSent
    {
        get
        {
            lock (_gossipConnections)
                return Root.Core.Connections > 0 || _gossipConnections.Count > 0;
        }
    }

    public long TimeoutMicros => (long)_options.SessionTimeout.TotalMicroseconds;

    public override QuorateGroups Groups => new ConnectedGroups(this);

    public override QuorateMembers Members => new ConnectedMembers(this);

    public override QuorateSessions Sessions => new ConnectedSessions(this);

    public override QuorateMessages Messages => new ConnectedMessages(this);

    public Messaging Messaging { get; } = new();

    public override QuorateGroup GetGroup(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        name = name.Trim(); // group names contain no spaces, but pasted names often do
        if (name.Equals(Name, StringComparison.OrdinalIgnoreCase))
            return this;
        int bytes = Encoding.UTF8.GetByteCount(name);
        if (bytes > GroupRow.MaxNameBytes)
            throw new ArgumentException($"The group name has {bytes} bytes in UTF-8. The limit is {GroupRow.MaxNameBytes}.", nameof(name));
        return _groups.Get(name);
    }

    public override QuorateGossip GetGossip(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        return new ConnectedGossip(this, name.Trim());
    }

    /// <summary>Gets the connection to a gossip group for one call. It is created when it is needed.</summary>
    public GossipClientConnection GetGossipConnection(string group)
    {
        lock (_gossipConnections)
        {
            if (_isClosed)
                throw Closed();
            if (_gossipConnections.TryGetValue(group, out var known) && known.TryUse())
                return known;
            foreach (var (name, connection) in _gossipConnections)
                if (connection.HasEnded)
                    _gossipConnections.Remove(name);
            var settings = SettingsOf(_options.ConnectionString.Split(','), partition: 0, root: Root.Core.Servers);
            return _gossipConnections[group] = new GossipClientConnection(this, _options, settings, group);
        }
    }

    /// <summary>Gives up all sessions of this client as if they had timed out, and completes when the members have ended them.</summary>
    public async Task ExpireSessionsAsync(CancellationToken cancellationToken)
    {
        PartitionSession[] all;
        lock (_partitions)
            all = [Root, .. _partitions.Values];
        await Task.WhenAll(all.Select(session => SessionExpiry.RunAsync(session, cancellationToken))).ConfigureAwait(false);
    }

    /// <summary>Gets a partition's session, or null if the partition was never used.</summary>
    public PartitionSession? Find(int partition)
    {
        lock (_partitions)
            return _partitions.GetValueOrDefault(partition);
    }

    /// <summary>Gets or opens a partition's session. Returns null if the client is closed. Called only on the root's thread.</summary>
    public PartitionSession? Open(int partition)
    {
        lock (_partitions)
        {
            if (_isClosed)
                return null;
            if (_partitions.TryGetValue(partition, out var known))
                return known;
            int[] over = [.. _partitions.Where(static p => p.Value.HasEnded).Select(static p => p.Key)]; // deleted groups
            foreach (int number in over)
                _partitions.Remove(number);
            _partitions.EnsureCapacity(_partitions.Count + 1); // a session that has begun must be listed
            return _partitions[partition] = Begin(Root.Core.Servers.All, partition);
        }
    }

    private async Task ClosePartitionsAsync()
    {
        Task[] closing;
        lock (_gossipConnections)
            closing = [.. _gossipConnections.Values.Select(static gossip => gossip.CloseAsync())];
        await Task.WhenAll(closing).ConfigureAwait(false);
        PartitionSession[] open;
        lock (_partitions)
            open = [.. _partitions.Values];
        foreach (var one in open)
            one.TryPost(static at => at.Core.Close());
        foreach (var one in open)
            await one.Ended.ConfigureAwait(false);
    }

    /// <summary>Forgets where groups are, and wakes the cores of their partitions, which end. Called on the root's thread.</summary>
    private void OnReplaced()
    {
        foreach (var group in _groups.All)
            group.Route!.Group = null;
        lock (_partitions)
        {
            foreach (var partition in _partitions.Values)
                partition.TryPost(static _ => { });
            _partitions.Clear();
        }
    }

    private PartitionSession Begin(IReadOnlyList<string> servers, int partition) =>
        new(SettingsOf(servers, partition, partition == 0 ? null : Root.Core.Servers), Log, _driver);

    /// <summary>Creates the settings of a core. <paramref name="root"/> is null for the root's own core.</summary>
    private ClientSettings SettingsOf(IReadOnlyList<string> servers, int partition, ServerList? root) =>
        new()
        {
            Servers = servers,
            FindServers = _options.FindServers,
            Own = _options.OwnClusterServing is { } serving ? new(servers[0], serving, Messaging.FindSubscribedTopic) : null,
            WatchesAddresses = root is null,
            Root = root,
            Partition = partition,
            Identity = Identity,
            OnReplaced = OnReplaced,
            Name = _options.ClientName,
            Process = new ClientProcess(_options.Application, Environment.ProcessId, _number),
            User = _options.User,
            Password = _options.Password,
            SessionTimeoutMillis = (int)_options.SessionTimeout.TotalMilliseconds,
            Seed = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))),
            Presence = root is null && !_options.IsHidden ? NewPresence() : null,
        };
}
