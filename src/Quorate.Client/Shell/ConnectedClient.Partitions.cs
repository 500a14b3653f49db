using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Quorate.Client.Core;
using Quorate.Kernel.Typed;

namespace Quorate.Client.Shell;

/// <summary>
/// A connection and a session for each partition that is used, made by the first call and closed with the client. No partition needs
/// another one to serve (partitions.md §3).
/// </summary>
internal sealed partial class ConnectedClient
{
    /// <summary>Group names are case-insensitive, and transactions and grants identify a group by this object.</summary>
    private readonly ConcurrentDictionary<string, ConnectedGroup> _groups = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>To groups of protocol `gossip`.</summary>
    private readonly ConcurrentDictionary<string, GossipLine> _lines = [];

    /// <summary>By their numbers. Guarded by itself.</summary>
    private readonly Dictionary<int, ClientThread> _partitions = [];

    private volatile bool _isClosed;

    /// <summary>It was disposed, or stopped by a fault.</summary>
    public bool IsOver => _isClosed || Thread.IsOver;

    /// <summary>The session's time-out in seconds, as texts have it.</summary>
    public string Timeout => _options.SessionTimeout.TotalSeconds.ToString("0.###", CultureInfo.InvariantCulture);

    public long TimeoutMicros => (long)_options.SessionTimeout.TotalMicroseconds;

    [Experimental("QUORATE001")]
    public override QuorateGroups Groups => new ConnectedGroups(this);

    [Experimental("QUORATE001")]
    public override QuorateMembers Members => new ConnectedMembers(this);

    [Experimental("QUORATE001")]
    public override QuorateMessages Messages => new ConnectedMessages(this);

    public Messaging Messaging { get; } = new();

    public override QuorateGroup GetGroup(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        name = name.Trim(); // no group has blanks in its name, and people paste them
        if (name.Equals(Name, StringComparison.OrdinalIgnoreCase)) return this;
        int bytes = Encoding.UTF8.GetByteCount(name);
        if (bytes > GroupRow.MostNameBytes)
            throw new ArgumentException($"a group's name has at most {GroupRow.MostNameBytes} bytes as UTF-8, and not {bytes}",
                nameof(name));
        return _groups.GetOrAdd(name, static (said, client) => new ConnectedGroup(client, said), this);
    }

    [Experimental("QUORATE001")]
    public override QuorateGossip GetGossip(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        name = name.Trim();
        var line = _lines.GetOrAdd(name, static (said, client) => new(client._options, client.Thread.Core.Servers, said), this);
        return new ConnectedGossip(this, name, line);
    }

    /// <summary>Null: it was never used.</summary>
    public ClientThread? Find(int partition)
    {
        lock (_partitions) return _partitions.GetValueOrDefault(partition);
    }

    /// <summary>For the root's thread only, which knows the members. Null: the client is closed.</summary>
    public ClientThread? Open(int partition)
    {
        lock (_partitions)
        {
            if (_isClosed) return null;
            if (_partitions.TryGetValue(partition, out var known)) return known;
            int[] over = [.. _partitions.Where(static p => p.Value.IsOver).Select(static p => p.Key)]; // of deleted groups
            foreach (int number in over) _partitions.Remove(number);
            return _partitions[partition] = Begin(Thread.Core.Servers.All, partition);
        }
    }

    private async Task ClosePartitionsAsync()
    {
        foreach (var line in _lines.Values) await line.DisposeAsync().ConfigureAwait(false);
        ClientThread[] open;
        lock (_partitions) open = [.. _partitions.Values];
        foreach (var one in open) one.TryPost(static at => at.Core.Close());
        foreach (var one in open) await one.Ended.ConfigureAwait(false);
    }

    private ClientThread Begin(IReadOnlyList<string> servers, int partition)
    {
        Span<byte> seed = stackalloc byte[8];
        RandomNumberGenerator.Fill(seed);
        return new ClientThread(new ClientSettings
        {
            Servers = servers,
            WatchesAddresses = partition == 0,
            Root = partition == 0 ? null : Thread.Core.Servers,
            Partition = partition,
            Name = _options.ClientName,
            User = _options.User,
            Password = _options.Password,
            SessionTimeoutMillis = (int)_options.SessionTimeout.TotalMilliseconds,
            Seed = BitConverter.ToUInt64(seed),
            Presence = partition == 0 && !_options.IsHidden ? NewPresence() : null,
        }, _log, _options.Tls, _options.Through);
    }
}
