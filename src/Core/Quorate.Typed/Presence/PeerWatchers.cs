namespace Quorate.Typed;

/// <summary>Notifies the connections that wait for changes to the table of peers, in rounds that may take several turns.</summary>
internal sealed class PeerWatchers(ICluster cluster)
{
    /// <summary>The minimum interval between rounds, so that a hundred new clients do not cause a hundred replies.</summary>
    private const long PauseMicros = 100_000;

    private readonly LinkedList<ConnectionPresence> _waiting = [];
    private readonly ByteWriter _answer = new();
    private (ulong Table, long From, long To)? _answered;
    private TurnMeter.Claim _claim;
    private long _sentVersion;
    private long _notifyAt;
    private int _leftInRound;
    private bool _hasFullClient; // it must be tried again even if the table does not change

    public long NextWake =>
        _leftInRound > 0 ? 0
        : HasChanges ? _notifyAt
        : Instant.Never;

    private bool HasChanges => _waiting.Count > 0 && cluster.Peers is { } peers && (_hasFullClient || peers.Version != _sentVersion);

    public void Add(ConnectionPresence client)
    {
        client.Place ??= _waiting.AddLast(client);
        _hasFullClient |= client.IsFull;
    }

    public void Remove(ConnectionPresence client)
    {
        if (client.Place is { } place)
            _waiting.Remove(place);
        client.Place = null;
        _leftInRound = Math.Min(_leftInRound, _waiting.Count);
    }

    /// <summary>
    /// Gets the encoded changes since a version, or nothing if there are none. Finding them passes over all peers, and most clients have
    /// the same version, so the last answer is kept.
    /// </summary>
    public ReadOnlySpan<byte> ChangesSince(ulong table, long version)
    {
        var peers = cluster.Peers!;
        if (table == peers.Table && version >= peers.Version)
            return [];
        var wanted = (table, version, peers.Version);
        if (_answered != wanted)
        {
            _answered = wanted;
            _answer.Clear();
            _answer.Trim(64 * 1024);
            peers.TryWrite(table, version, _answer);
        }
        return _answer.Written;
    }

    public void Notify(Instant now)
    {
        if (_leftInRound == 0 && HasChanges && now.Micros >= _notifyAt)
            (_notifyAt, _sentVersion, _leftInRound, _hasFullClient) = (
                now.Micros + PauseMicros,
                cluster.Peers!.Version,
                _waiting.Count,
                false
            );
        while (_leftInRound > 0 && _waiting.First!.Value is var client && client.Meter.MayStep(TurnActivity.CatchingUp, ref _claim))
        {
            _leftInRound--;
            Remove(client);
            if (!client.SendPeers())
                Add(client);
            client.Meter.EndStep();
        }
    }
}
