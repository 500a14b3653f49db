namespace Quorate.Typed;

/// <summary>Notifies the connections that wait for changes to the table of peers.</summary>
internal sealed class PeerWatchers(ICluster cluster)
{
    /// <summary>The minimum interval between notifications, so that a hundred new clients do not cause a hundred replies.</summary>
    private const long PauseMicros = 100_000;

    private readonly List<ConnectionPresence> _waiting = [];
    private long _sentVersion;
    private long _notifyAt;
    private bool _hasFullClient; // it must be tried again even if the table does not change

    public long NextWake => HasChanges ? _notifyAt : Instant.Never;

    private bool HasChanges => _waiting.Count > 0 && cluster.Peers is { } peers && (_hasFullClient || peers.Version != _sentVersion);

    public void Add(ConnectionPresence client)
    {
        if (!_waiting.Contains(client))
            _waiting.Add(client);
        _hasFullClient |= client.IsFull;
    }

    public void Remove(ConnectionPresence client) => _waiting.Remove(client);

    public void Notify(Instant now)
    {
        if (!HasChanges || now.Micros < _notifyAt)
            return;
        _notifyAt = now.Micros + PauseMicros;
        _sentVersion = cluster.Peers!.Version;
        _waiting.RemoveAll(static client => client.SendPeers());
        _hasFullClient = _waiting.Exists(static client => client.IsFull);
    }
}
