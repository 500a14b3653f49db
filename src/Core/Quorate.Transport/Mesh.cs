using System.Buffers.Binary;

namespace Quorate.Transport;

/// <summary>
/// Maintains the links between members, without performing I/O or reading a clock itself. Each member dials every peer and sends all its
/// frames on that connection, so each direction is one ordered channel with a number that its sender assigns. README.md describes the
/// protocol.
/// </summary>
internal sealed partial class Mesh
{
    private readonly INetwork _network;
    private readonly bool _dialsWithTls;
    private readonly GrowingTimeout _acceptTimeout = new(LinkLimits.HandshakeTimeoutMicros);
    private readonly IMeshHandler _handler;
    private readonly DeduplicatingLog _eventLog;
    private readonly OutageLog _outages;
    private readonly ILinkKeys? _keys;
    private readonly Peer?[] _byId = new Peer?[256];
    private readonly List<Peer> _peers = []; // sorted by id
    private readonly List<IncomingLink> _pendingHandshakes = [];
    private MeshIdentity _identity;
    private Prng _jitter;
    private long _links;
    private long _now;
    private long _turn;
    private long _nextWake;

    /// <summary>Creates a mesh without peers. Without keys, links are not encrypted and all peers are trusted.</summary>
    public Mesh(INetwork network, IEventLog eventLog, MeshIdentity identity, IMeshHandler handler, ILinkKeys? keys = null)
    {
        Invariant.That(identity.Self.Value is > 0 and < 255, "MeshIdentity", "the member id must be 1 to 254");
        _network = network;
        _dialsWithTls = network.DialsWithTls;
        _eventLog = new DeduplicatingLog(eventLog);
        _outages = new OutageLog(_eventLog, handler);
        _identity = identity;
        _handler = handler;
        _keys = keys;
        _jitter = new Prng(identity.Directory ^ ((uint)identity.Run * 0x9E3779B97F4A7C15) ^ identity.Self.Value);
    }

    public MeshIdentity Identity
    {
        get => _identity;
        set => _identity = value;
    }

    /// <summary>Gets the latest time for the next <see cref="Poll"/>. Read it after all other calls of the turn.</summary>
    public long NextWake => _nextWake;

    /// <summary>Gets the number of valid frames received since startup.</summary>
    public long FramesReceived { get; private set; }

    public long FramesSent { get; private set; }

    /// <summary>Gets the number of refused handshakes, and of links closed because of invalid data.</summary>
    public long Refusals { get; private set; }

    /// <summary>Listens for the other members; returns the bound address. Throws <see cref="NetworkException"/>.</summary>
    public string Listen(string address) => _network.Listen(address, Accept);

    /// <summary>
    /// Sets the peers and their addresses. A peer may be listed with several addresses, the most likely first. Links to removed peers are
    /// closed, and peers that moved or were replaced (<see cref="IMeshHandler.Admits"/>) are redialed.
    /// </summary>
    public void SetPeers(IReadOnlyList<(ReplicaId Id, string Address)> peers)
    {
        for (int i = _peers.Count - 1; i >= 0; i--)
        {
            var peer = _peers[i];
            if (peer.In is { } link && !_handler.Admits(peer.Id, link.Sender.Directory))
                BreakOffIncoming(link);
            bool replaced = peer.Out is { Stage: LinkStage.Established } to && !_handler.Admits(peer.Id, to.Directory);
            string[] listed = AddressesOf(peer.Id, peers);
            if (listed.AsSpan().SequenceEqual(peer.Listed) && !replaced)
                continue;
            peer.Listed = listed;
            string? address = listed.Length == 0 ? null : listed[0];
            if (address == peer.Address && !replaced)
                continue;
            peer.Address = address;
            if (peer.Out != null)
                DropOutgoing(peer);
            if (address == null && peer.In != null)
                BreakOffIncoming(peer.In);
            peer.RedialAt = address == null ? Instant.Never : Peer.Soon;
        }
        foreach (var (id, address) in peers)
        {
            if (id == _identity.Self)
                continue;
            Invariant.That(id.Value is > 0 and < 255, "PeerId", "member ids must be 1 to 254");
            if (_byId[id.Value] != null)
                continue;
            var peer = GetOrAddPeer(id);
            peer.Listed = AddressesOf(id, peers);
            peer.Address = address;
            peer.RedialAt = Peer.Soon;
        }
        _nextWake = Peer.Soon;
    }

    /// <inheritdoc cref="Peer.StartAt"/>
    public void DialFirst(ReplicaId id, string address) => _byId[id.Value]?.StartAt(address);

    private string[] AddressesOf(ReplicaId id, IReadOnlyList<(ReplicaId Id, string Address)> peers) =>
        id == _identity.Self ? [] : [.. peers.Where(p => p.Id == id).Select(p => p.Address)];

    /// <summary>Gets a counter that grows whenever one direction of a link is established or breaks.</summary>
    public long LinkChanges { get; private set; }

    /// <summary>
    /// Sets the cluster id after bootstrap, and closes the links to other clusters. A peer without an address can learn the id only from a
    /// handshake, so its link is closed too.
    /// </summary>
    public void Formed(ulong clusterId)
    {
        _identity = _identity with { ClusterId = clusterId };
        foreach (var peer in _peers)
            if (HandshakeRules.IsOfOtherCluster(_identity, peer) || peer is { Address: null, In.RemoteHandshake.Cluster: 0 })
                Disconnect(peer);
    }

    /// <summary>Records the cluster that a peer has joined since its handshake, and closes its links if that is another cluster.</summary>
    public void OnJoined(ReplicaId id, ulong clusterId)
    {
        if (_byId[id.Value] is not { In: { } link } peer)
            return;
        link.RemoteHandshake = link.RemoteHandshake with { Cluster = clusterId };
        if (HandshakeRules.IsOfOtherCluster(_identity, peer))
            Disconnect(peer);
    }

    /// <summary>Gets the cluster of a connected peer, or 0 if it has none or is not connected.</summary>
    public ulong ClusterOf(ReplicaId peer) => _byId[peer.Value]?.Cluster ?? 0;

    /// <summary>Gets the address that a peer advertises on its incoming link, or <see langword="null"/> if it has no such link.</summary>
    public string? AdvertisedBy(ReplicaId peer) => _byId[peer.Value]?.In?.RemoteHandshake.Address;

    /// <summary>Determines whether both directions of the link to a peer are established.</summary>
    public bool IsUpBothWays(ReplicaId peer) => _byId[peer.Value] is { IsUp: true, In: not null };

    /// <summary>Determines whether the outgoing link to a peer is established.</summary>
    public bool IsUp(ReplicaId peer) => _byId[peer.Value] is { IsUp: true };

    /// <summary>
    /// Treats the link to a peer's present process as down: only facts are exchanged with it. The connections stay open,
    /// so that the process knows of this cluster and forms no other. Returns false if it is excluded already or not connected.
    /// </summary>
    public bool Exclude(ReplicaId id, string reason)
    {
        LinkChanges++;
        return _byId[id.Value]?.TryExclude(reason, _handler) == true;
    }

    /// <summary>Ends an exclusion, and starts the link again. A copy of a directory repeats its run, so its handshake has not ended it.</summary>
    public void Readmit(ReplicaId id)
    {
        if (_byId[id.Value] is not { Exclusion: not null } peer)
            return;
        Disconnect(peer);
        peer.Exclusion = null;
    }

    /// <summary>Gets why a connected peer is excluded, or <see langword="null"/>.</summary>
    public string? ExclusionOf(ReplicaId peer) => _byId[peer.Value]?.ExclusionReason;

    public IEnumerable<ReplicaId> Excluded => _peers.Where(static peer => peer.ExclusionReason is not null).Select(static peer => peer.Id);

    /// <summary>Gets a peer's HTTP address, or an empty string if it has none or has never connected.</summary>
    public string HttpOf(ReplicaId peer) => _byId[peer.Value]?.Http ?? "";

    /// <summary>Gets the number of bytes queued for a peer.</summary>
    public int Unsent(ReplicaId peer) =>
        _byId[peer.Value]?.Out is { Connection: { } connection } link ? connection.Unsent + link.Held.Bytes : 0;

    /// <summary>Determines whether a peer has so much unread data that large messages would delay heartbeats and votes.</summary>
    public bool IsBusy(ReplicaId peer) => _byId[peer.Value]?.Out is { Stage: LinkStage.Established, IsBusy: true };

    /// <summary>Determines whether a message of <see cref="LinkLimits.SmallBytes"/> may be sent, which a busy link allows, too.</summary>
    public bool AcceptsSmall(ReplicaId peer) => _byId[peer.Value]?.Out is not { } link || link.Pace.Unread < 2 * link.Pace.Share;

    /// <summary>Determines whether the frame for which <see cref="EndPaced"/> returned a position can still be overtaken.</summary>
    public bool IsHolding(ReplicaId peer, long position) =>
        _byId[peer.Value]?.Out?.Held is { } held && position > held.Taken && position <= held.Taken + held.Bytes;

    /// <summary>Records the start time of a turn, from which round trips are measured.</summary>
    public void BeginTurn(Instant now) => _turn = now.Micros;

    /// <summary>
    /// Starts a frame. Append the body to the result, and call <see cref="End"/> or <see cref="Cancel"/> before any other method of the
    /// mesh. Returns null if the link is down or more than <see cref="Limits.MaxPeerQueueBytes"/> are queued; the caller then reports
    /// <see cref="Undelivered"/> to its core.
    /// </summary>
    public ByteWriter? Begin(ReplicaId to, FrameKind kind)
    {
        var link = _byId[to.Value]?.Out;
        if (link is not { Stage: LinkStage.Established } || link.Connection!.Unsent + link.Held.Bytes > Limits.MaxPeerQueueBytes)
            return null;
        if (link.Peer.Exclusion is not null && kind != FrameKind.Facts)
            return null;
        Invariant.That(link.FrameStart < 0, "OneFrameAtATime", "the previous frame was not ended");
        Invariant.That(kind is < FrameKind.Ping or > FrameKind.SealedWelcome, "FrameKindOfOthers", "the kind is reserved for the mesh");
        link.FrameStart = Frame.Begin(link.Connection.Output, kind);
        return link.Connection.Output;
    }

    /// <summary>Completes the frame. It is sent at the next FlushPeers, or at the end of the turn.</summary>
    public void End(ReplicaId to)
    {
        var link = _byId[to.Value]!.Out!;
        link.EndOpenFrame();
        FramesSent++;
        if (link.Pace.WantsProbe)
            Ping(link.Peer);
    }

    /// <summary>
    /// Completes a frame that later frames may overtake (links.md §3). If it does not fit into the link's window, it is sent in pieces.
    /// </summary>
    /// <param name="to">The peer.</param>
    /// <param name="keepsOrder">Whether even a small frame must follow the earlier ones that are still held.</param>
    /// <returns>A position for <see cref="IsHolding"/>.</returns>
    public long EndPaced(ReplicaId to, bool keepsOrder = false)
    {
        var link = _byId[to.Value]!.Out!;
        int bytes = link.Connection!.Output.Length - link.FrameStart;
        bool passes = (bytes <= 2 * LinkLimits.SmallBytes && !keepsOrder) || (link.Held.Bytes == 0 && link.Pace.Fits(bytes));
        Mutants.Swap(Mutant.MeshFramesWhole, ref passes, true);
        if (passes || (link.Held.Bytes == 0 && !_handler.AcceptsPieces(to)))
        {
            End(to);
            return 0;
        }
        link.HoldOpenFrame();
        FramesSent++;
        long position = link.Held.Taken + link.Held.Bytes;
        link.Peer.SendPieces(_now, _turn);
        return position;
    }

    /// <summary>Discards the unfinished frame.</summary>
    public void Cancel(ReplicaId to)
    {
        var link = _byId[to.Value]!.Out!;
        link.Connection!.Output.Length = link.FrameStart;
        link.FrameStart = -1;
    }

    /// <summary>Discards every unfinished frame, after its writer has failed.</summary>
    public void CancelUnended()
    {
        foreach (var peer in _peers)
            if (peer.Out is { FrameStart: >= 0 })
                Cancel(peer.Id);
    }

    /// <summary>
    /// Queues a low-priority bulk transfer. Transfers to one peer run in sequence. If the link is or goes down, a later poll calls
    /// Done(false).
    /// </summary>
    public void QueueBulk(ReplicaId to, IBulkSource source)
    {
        GetOrAddPeer(to).Sending.Add(source);
        _nextWake = Peer.Soon;
    }

    /// <summary>
    /// Handles a local pause longer than <see cref="Limits.MaxCountedGapMicros"/>. Frames that arrive before a new ping is answered may
    /// predate the pause, and are marked as old. Call it before the turn reads its sockets.
    /// </summary>
    public void AfterGap()
    {
        foreach (var peer in _peers)
            peer.AfterGap(_now, _turn);
    }

    /// <summary>Dials, pings, checks timeouts and sends bulk chunks. Call it last in the turn, so that urgent frames go first.</summary>
    public void Poll(Instant now)
    {
        // At most 200 ms of a local pause counts toward the peers' deadlines (DESIGN §3, Time). A pause is the time beyond the requested
        // wake.
        long late =
            _now == 0 ? 0 : now.Micros - Math.Max(_now + Limits.MaxCountedGapMicros, _nextWake == Instant.Never ? now.Micros : _nextWake);
        _now = now.Micros;
        _nextWake = Instant.Never;
        if (_keys is not null)
            TakeCards(_keys);
        PollPendingHandshakes(Math.Max(0, late));
        for (int i = 0; i < _peers.Count; i++)
        {
            var peer = _peers[i];
            PollIncoming(peer, Math.Max(0, late));
            PollOutgoing(peer, Math.Max(0, late));
            PollBodies(peer);
        }
    }

    private void WakeAt(long micros) => _nextWake = Math.Min(_nextWake, micros);

    private Peer GetOrAddPeer(ReplicaId id)
    {
        var peer = _byId[id.Value];
        if (peer != null)
            return peer;
        _byId[id.Value] = peer = new Peer(id);
        int at = 0;
        while (at < _peers.Count && _peers[at].Id < id)
            at++;
        _peers.Insert(at, peer);
        return peer;
    }

    private void Ping(Peer peer) => peer.Ping(_now, _turn);

    private static bool TryReadNumber(ReadOnlySpan<byte> body, out ulong number) =>
        BinaryPrimitives.TryReadUInt64LittleEndian(body, out number) && body.Length == 8;
}
