using Quorate.Runtime.Replica;
using Quorate.Storage;
using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Runtime;

/// <summary>Tracks the directory id and run number of each linked peer, and derives its directory ids at each storage level.</summary>
internal sealed class PeerRuns
{
    private readonly Mesh _mesh;
    private readonly (ulong Directory, ulong Run)[] _runs;
    private readonly StorageLevel _level;

    /// <summary>For each peer that took this partition back: the id of its store, and the highest incarnation seen there.</summary>
    private (ulong Store, uint Incarnation)[]? _incarnations;

    public PeerRuns(Mesh mesh)
    {
        _mesh = mesh;
        _runs = new (ulong, ulong)[256];
        _level = StorageLevel.Disk;
        (Mapped, InMemory) = (new PeerRuns(this, StorageLevel.Mapped), new PeerRuns(this, StorageLevel.Memory));
    }

    private PeerRuns(PeerRuns own, StorageLevel level)
    {
        _mesh = own._mesh;
        _runs = own._runs;
        _level = level;
    }

    /// <summary>Gets the view for storage level mapped. It is <see langword="null"/> in a derived view.</summary>
    public PeerRuns? Mapped { get; }

    /// <summary>Gets the view for storage level memory. It is <see langword="null"/> in a derived view.</summary>
    public PeerRuns? InMemory { get; }

    public PeerRuns AtLevelOf(GroupRow group) =>
        group.Storage switch
        {
            GroupRow.Memory => InMemory!,
            GroupRow.Mapped => Mapped!,
            _ => this,
        };

    public void Set(ReplicaId peer, ulong directory, ulong run) => _runs[peer.Value] = (directory, run);

    /// <summary>Gets a peer's directory id from its latest link, or 0 if it was never linked.</summary>
    public ulong DirectoryOf(ReplicaId peer) => StoreOf(peer) + IncarnationOf(peer);

    /// <summary>Creates a view of the same links that tracks the incarnations of one partition's replicas (partitions.md §4.3).</summary>
    public PeerRuns ForPartition() => new(this, _level);

    /// <summary>Gets the highest incarnation that is known of a peer's replica in its present store.</summary>
    public uint IncarnationOf(ReplicaId peer) =>
        _incarnations?[peer.Value] is { Incarnation: > 0 } known && known.Store == StoreOf(peer) ? known.Incarnation : 0;

    /// <summary>Gets the incarnation that a configuration names for a peer, or 0 if it names another store.</summary>
    public uint IncarnationIn(ConfiguredMember peer) =>
        StoreOf(peer.Id) is not 0 and var store && ReplicaAssignment.IncarnationOf(peer.Directory, store) is { } named ? named : 0;

    public void SetIncarnation(ReplicaId peer, uint incarnation) =>
        (_incarnations ??= new (ulong, uint)[256])[peer.Value] = (StoreOf(peer), incarnation);

    /// <summary>Gets the run of a peer, or <see langword="null"/> if its link is down.</summary>
    public ulong? RunOf(ReplicaId peer) => _mesh.IsUp(peer) ? _runs[peer.Value].Run : null;

    private ulong StoreOf(ReplicaId peer) => _runs[peer.Value] is { Directory: not 0 } known ? NameOf(known.Directory, known.Run) : 0;

    /// <summary>Derives the directory id at this storage level from a member's own directory id and run.</summary>
    public ulong NameOf(ulong directory, ulong run) =>
        _level switch
        {
            StorageLevel.Memory => DirectoryIds.InMemory(directory, run),
            StorageLevel.Mapped => DirectoryIds.Mapped(directory, run),
            _ => directory,
        };

    public Sender Named(in Sender peer) =>
        _level == StorageLevel.Disk && _incarnations is null
            ? peer
            : peer with
            {
                Directory = NameOf(peer.Directory, _runs[peer.Id.Value].Run) + IncarnationOf(peer.Id),
            };

    public IEnumerable<(ReplicaId Peer, ulong Directory, ulong Run)> ActiveLinks
    {
        get
        {
            for (byte id = 1; id < 255; id++)
                if (_mesh.IsUp(new ReplicaId(id)))
                    yield return (new ReplicaId(id), DirectoryOf(new ReplicaId(id)), _runs[id].Run);
        }
    }

    /// <summary>Notifies a core of the links that came up before it started. Returns false if it has not started yet.</summary>
    public bool TryNotifyLinks(Instant now, ReplicaHost host)
    {
        if (!host.Begun)
            return false;
        foreach (var (peer, directory, run) in ActiveLinks)
            host.Notify(now, new LinkUp(peer, directory, run));
        return true;
    }
}
