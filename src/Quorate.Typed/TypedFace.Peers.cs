namespace Quorate.Typed;

/// <summary>Clients that wait to hear who comes and goes.</summary>
internal sealed partial class TypedFace
{
    /// <summary>Whoever watches hears of many changes at once: when a hundred clients come, nobody wants a hundred answers.</summary>
    private const long PeerPauseMicros = 100_000;

    private readonly List<TypedConnection> _awaitingPeers = [];
    private long _peersTold, _tellPeersAt, _addressesTold;
    private bool _isOwing; // to somebody who has enough to read

    internal void AwaitPeers(TypedConnection client)
    {
        if (!_awaitingPeers.Contains(client)) _awaitingPeers.Add(client);
        _isOwing |= client.IsFull;
    }

    internal void AwaitsNoPeers(TypedConnection client) => _awaitingPeers.Remove(client);

    private bool HasPeerNews =>
        _awaitingPeers.Count > 0 && Cluster.Peers is { } peers && (_isOwing || peers.Version != _peersTold);

    private void TellPeers(Instant now)
    {
        if (_addressesTold != Cluster.AddressesVersion)
        {
            _addressesTold = Cluster.AddressesVersion;
            foreach (var client in _clients.ToArray()) client.TellAddresses();
        }
        if (!HasPeerNews || now.Micros < _tellPeersAt) return;
        _tellPeersAt = now.Micros + PeerPauseMicros;
        _peersTold = Cluster.Peers!.Version;
        _awaitingPeers.RemoveAll(static client => client.TellPeers());
        _isOwing = _awaitingPeers.Exists(static client => client.IsFull);
    }
}
