using System.Collections.Concurrent;
using ConnectionSet = System.Collections.Concurrent.ConcurrentDictionary<string, Quorate.SignalR.LocalConnection>;

namespace Quorate.SignalR;

/// <summary>Indexes this server's connections by id, group and user. Changes take a lock, and deliveries do not.</summary>
internal sealed class LocalConnections
{
    private readonly Lock _gate = new();
    private readonly ConnectionSet _all = new();
    private readonly ConcurrentDictionary<string, ConnectionSet> _groups = new();
    private readonly ConcurrentDictionary<string, ConnectionSet> _users = new();

    public LocalConnection? Find(string id) => _all.GetValueOrDefault(id);

    public void Add(LocalConnection connection)
    {
        lock (_gate)
        {
            _all[connection.Context.ConnectionId] = connection;
            if (!string.IsNullOrEmpty(connection.User))
                Add(_users, connection.User, connection);
        }
    }

    public LocalConnection? Remove(string id)
    {
        lock (_gate)
        {
            if (!_all.TryRemove(id, out var connection))
                return null;
            Remove(_users, connection.User ?? "", id);
            foreach (string group in connection.Groups)
                Remove(_groups, group, id);
            return connection;
        }
    }

    /// <summary>Adds a connection to a group, or removes it. Returns false if this server does not have the connection.</summary>
    public bool TrySetGroup(string id, string group, bool isMember)
    {
        lock (_gate)
        {
            if (Find(id) is not { } connection)
                return false;
            if (isMember && connection.Groups.Add(group))
                Add(_groups, group, connection);
            else if (!isMember && connection.Groups.Remove(group))
                Remove(_groups, group, id);
            return true;
        }
    }

    /// <summary>Sends an invocation to those of its recipients that this server has.</summary>
    public void Deliver(Envelope envelope)
    {
        var message = new OutgoingMessage(envelope.Payloads);
        var excluded = envelope.Excluded.Count == 0 ? null : envelope.Excluded.ToHashSet();
        if (envelope.Kind == EnvelopeKind.All)
            Deliver(_all, message, excluded);
        foreach (string target in envelope.Targets)
        {
            if (envelope.Kind == EnvelopeKind.Connections)
                Find(target)?.Send(message);
            else if ((envelope.Kind == EnvelopeKind.Groups ? _groups : _users).TryGetValue(target, out var recipients))
                Deliver(recipients, message, excluded);
        }
    }

    private static void Deliver(ConnectionSet recipients, OutgoingMessage message, HashSet<string>? excluded)
    {
        foreach (var (id, connection) in recipients)
            if (excluded?.Contains(id) != true)
                connection.Send(message);
    }

    private static void Add(ConcurrentDictionary<string, ConnectionSet> index, string name, LocalConnection connection) =>
        index.GetOrAdd(name, static _ => new(concurrencyLevel: 1, capacity: 1))[connection.Context.ConnectionId] = connection;

    private static void Remove(ConcurrentDictionary<string, ConnectionSet> index, string name, string id)
    {
        if (index.TryGetValue(name, out var set) && set.TryRemove(id, out _) && set.IsEmpty)
            index.TryRemove(name, out _);
    }
}
