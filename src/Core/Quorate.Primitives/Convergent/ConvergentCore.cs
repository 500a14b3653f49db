namespace Quorate.Primitives.Convergent;

/// <summary>
/// Keeps one replica of a group in step with the others (README.md). It sends each local change to all peers at once, and pulls from each
/// peer in rounds whatever was lost on the way. It is deterministic: its owner supplies the time, the messages and the peers.
/// </summary>
/// <param name="replica">This replica's name in dots.</param>
/// <param name="seed">A random number that no other replica has.</param>
internal sealed class ConvergentCore(long replica, ulong seed)
{
    /// <summary>The mean pause between two rounds with one peer, in a cluster of up to three members.</summary>
    public const long CompareMicros = 1_000_000;

    /// <summary>A stopping replica asks its peers to pull from it at this interval.</summary>
    private const long HandOverMicros = 250_000;

    // Estimates of heap bytes: the hash tree and buffers, an entry without its key and siblings, a range of dots.
    private const int FixedBytes = 256 * 1024;
    private const int BytesPerEntry = 128;
    private const int BytesPerRange = 64;

    private readonly ByteWriter _changes = new(1024);
    private readonly List<PeerState> _peers = [];
    private Prng _random = new(seed);
    private long _wake;
    private long _handOverVersion;
    private long _versionAtPeerLoss;
    private long _askToPullAt = Instant.Never;

    public GossipLimits Limits { get; init; } = GossipLimits.Default;

    public ConvergentState State { get; } = new(replica, (long)(seed >> 2) + 1);

    /// <summary>Gets the messages to send, each to one peer or to all (0). The owner empties it.</summary>
    public List<(byte To, byte[] Bytes)> Outbox { get; } = [];

    /// <summary>Gets the time of the last <see cref="Poll"/>.</summary>
    public long NowMicros { get; private set; }

    public long NextWake => _changes.Length > 0 || Outbox.Count > 0 ? 0 : _wake;

    public long MemoryBytes => FixedBytes + State.Bytes + (long)State.Count * BytesPerEntry + (long)State.Seen.RangeCount * BytesPerRange;

    /// <summary>Gets a value indicating whether a round has completed with every peer that answers (README.md, rule 13).</summary>
    public bool IsCaughtUp => _peers.TrueForAll(static p => p.Pull.HasCompleted || p.Legacy.HasCompleted || p.Sync.IsSilent);

    /// <summary>Gets a value indicating whether there are entries, and no peer has confirmed them or keeps up with the changes.</summary>
    public bool HoldsUnsharedData => State.Count > 0 && !_peers.Exists(p => !p.IsStopping && (p.Has(State.Version) || KeepsUp(p)));

    /// <summary>
    /// Gets a value indicating whether every peer that can do so has pulled what this replica had at <see cref="Retire"/> (README.md,
    /// rule 14). One peer is not enough: if the context is cut short, only a peer that holds a removed dot learns of its removal.
    /// </summary>
    public bool IsHandedOver => _handOverVersion == 0 || _peers.TrueForAll(p => p.Has(_handOverVersion) || p.IsAbsent || p.Sync.IsSilent);

    /// <summary>Gets a value indicating whether the hand-over is unfinished, and no peer that stays has this replica's data.</summary>
    public bool MayLoseData => !IsHandedOver && !_peers.Exists(p => p.Has(_handOverVersion) && !p.IsStopping);

    /// <summary>Larger clusters pause longer, so that a replica starts about two rounds per second.</summary>
    private long MeanPause => CompareMicros * Math.Max(2, _peers.Count) / 2;

    /// <summary>Queues a local change for all peers.</summary>
    public void Broadcast(ReadOnlySpan<byte> change)
    {
        _changes.Bytes(change);
        if (_changes.Length >= Limits.PageBytes)
            SendChanges();
    }

    /// <summary>Sets the peers whose links are up. A peer that is left out is forgotten, and starts anew when it returns.</summary>
    public void SetPeers(IReadOnlyList<GossipPeer> peers)
    {
        if (_peers.RemoveAll(known => !peers.Any(p => p.Id == known.Id)) > 0)
            OnPeerLost();
        foreach (var (id, isLegacy) in peers)
        {
            if (Find(id) is not { } peer)
            {
                peer = new PeerState(this, id, _random.Next());
                _peers.Add(peer);
            }
            peer.IsLegacy = isLegacy;
        }
        _wake = 0;
    }

    /// <summary>Begins to hand the data over. The owner makes no local change after this.</summary>
    public void Retire()
    {
        _handOverVersion = State.Version;
        _askToPullAt = 0;
        _wake = 0;
    }

    public void Poll(Instant now)
    {
        NowMicros = now.Micros;
        if (_changes.Length > 0)
            SendChanges();
        if (now.Micros < _wake)
            return;
        if (now.Micros >= _askToPullAt)
            RequestPull();
        _wake = _askToPullAt;
        foreach (var peer in _peers)
        {
            peer.Sync.Poll(now.Micros);
            _wake = Math.Min(_wake, peer.Sync.NextWake);
        }
    }

    /// <summary>Handles a peer's message. Returns false if it is malformed.</summary>
    public bool Receive(byte from, ReadOnlySpan<byte> message)
    {
        var r = new ByteReader(message);
        var kind = (GossipMessage)r.Byte();
        if (kind == GossipMessage.Changes)
            return MergeChanges(from, ref r);
        if (Find(from) is not { } peer)
            return true; // no answer could reach it, and it will ask again
        _wake = 0;
        switch (kind)
        {
            case >= GossipMessage.Sum and <= GossipMessage.Items:
                return peer.Legacy.Receive(kind, ref r);
            case GossipMessage.Summary or GossipMessage.LeafSums or GossipMessage.Page or GossipMessage.Absent:
                return peer.Pull.Receive(kind, ref r);
            case GossipMessage.Confirm:
                peer.Observe(r.Int64());
                long source = r.Int64();
                long version = r.Int64();
                if (r.Ok && source == State.Replica)
                    peer.Confirm(version);
                return r.Ok;
            case GossipMessage.Stopping:
                peer.Observe(r.Int64());
                peer.IsStopping = true;
                peer.Sync.Hurry();
                return r.Ok;
            case var _ when PullAnswers.IsRequest(kind):
                if (PullAnswers.Answer(this, peer, kind, ref r) is not { } answer)
                    return false;
                Send(from, answer);
                return true;
            default:
                return true; // a later release's
        }
    }

    internal void Send(byte to, ByteWriter message) => Outbox.Add((to, message.Written.ToArray()));

    internal long DrawPause() => MeanPause / 2 + _random.Below(MeanPause);

    /// <summary>Records that a peer's copy is gone or unreachable. This replica may now have the only copy of anything it holds.</summary>
    internal void OnPeerLost() => _versionAtPeerLoss = State.Version;

    /// <summary>Determines whether the peer lacks only recent changes whose writers still have them (README.md, rule 16).</summary>
    private bool KeepsUp(PeerState peer) => peer.Has(_versionAtPeerLoss) && peer.HasConfirmedSince(NowMicros - 5 * MeanPause);

    private bool MergeChanges(byte from, ref ByteReader r)
    {
        bool isValid = State.MergeSome(ref r, Limits.MessageWork);
        if (Find(from) is not { } peer)
            OnPeerLost();
        else if (!r.AtEnd)
        {
            peer.Sync.Hurry();
            _wake = 0;
        }
        return isValid;
    }

    private PeerState? Find(byte id)
    {
        foreach (var peer in _peers)
            if (peer.Id == id)
                return peer;
        return null;
    }

    private void RequestPull()
    {
        _askToPullAt = NowMicros + HandOverMicros;
        var w = GossipMessage.Stopping.Begin();
        w.Int64(State.Replica);
        Send(0, w);
        foreach (var peer in _peers)
            if (peer.IsLegacy)
                peer.Sync.Hurry(); // such a peer cannot be asked, but a comparison sends it what it lacks
    }

    private void SendChanges()
    {
        Outbox.Add((0, [(byte)GossipMessage.Changes, .. _changes.Written]));
        _changes.Clear();
    }
}
