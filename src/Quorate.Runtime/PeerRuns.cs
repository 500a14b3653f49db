using Quorate.Runtime.Replica;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime;

/// <summary>With which directory and run of each peer this member is linked.</summary>
internal sealed class PeerRuns
{
    private readonly Mesh _mesh;
    private readonly (ulong Directory, ulong Run)[] _runs;
    private readonly StorageLevel _level;

    /// <summary>For each peer that took this partition back: the id of its store, and the highest incarnation seen there.</summary>
    private (ulong Store, uint Incarnation)[]? _incarnations;

    public PeerRuns(Mesh mesh)
    {
        (_mesh, _runs, _level) = (mesh, new (ulong, ulong)[256], StorageLevel.Disk);
        (Mapped, InMemory) = (new PeerRuns(this, StorageLevel.Mapped), new PeerRuns(this, StorageLevel.Memory));
    }

    private PeerRuns(PeerRuns own, StorageLevel level) => (_mesh, _runs, _level) = (own._mesh, own._runs, level);

    /// <summary>The same links, with the directories that the members have at level mapped; null: these are not the members' own.</summary>
    public PeerRuns? Mapped { get; }

    /// <summary>The same, with those that they have in memory.</summary>
    public PeerRuns? InMemory { get; }

    public void Set(ReplicaId peer, ulong directory, ulong run) => _runs[peer.Value] = (directory, run);

    /// <summary>Of the last link; 0: there was none.</summary>
    public ulong DirectoryOf(ReplicaId peer) => StoreOf(peer) + IncarnationOf(peer);

    /// <summary>Creates a view of the same links that tracks the incarnations of one partition's replicas (partitions.md §4.3).</summary>
    public PeerRuns ForPartition() => new(this, _level);

    /// <summary>Gets the highest incarnation that is known of a peer's replica in its present store.</summary>
    public uint IncarnationOf(ReplicaId peer) =>
        _incarnations?[peer.Value] is { Incarnation: > 0 } known && known.Store == StoreOf(peer) ? known.Incarnation : 0;

    /// <summary>Gets the incarnation that a configuration names for a peer, or 0 if it names another store.</summary>
    public uint IncarnationIn(ConfiguredMember peer) =>
        StoreOf(peer.Id) is not 0 and var store && Seat.IncarnationOf(peer.Directory, store) is { } named ? named : 0;

    public void SetIncarnation(ReplicaId peer, uint incarnation) =>
        (_incarnations ??= new (ulong, uint)[256])[peer.Value] = (StoreOf(peer), incarnation);

    /// <summary>Gets the run of a peer, or <see langword="null"/> if its link is down.</summary>
    public ulong? RunOf(ReplicaId peer) => _mesh.IsUp(peer) ? _runs[peer.Value].Run : null;

    private ulong StoreOf(ReplicaId peer) =>
        _runs[peer.Value] is { Directory: not 0 } known ? NameOf(known.Directory, known.Run) : 0;

    /// <summary>The id of what a member keeps at this level, while its own directory is in this run.</summary>
    public ulong NameOf(ulong directory, ulong run) => _level switch
    {
        StorageLevel.Memory => DirectoryIds.InMemory(directory, run),
        StorageLevel.Mapped => DirectoryIds.Mapped(directory, run),
        _ => directory,
    };

    public Sender Named(in Sender peer) => _level == StorageLevel.Disk && _incarnations is null ? peer
        : peer with { Directory = NameOf(peer.Directory, _runs[peer.Id.Value].Run) + IncarnationOf(peer.Id) };

    public IEnumerable<(ReplicaId Peer, ulong Directory, ulong Run)> Standing
    {
        get
        {
            for (byte id = 1; id < 255; id++)
                if (_mesh.IsUp(new ReplicaId(id)))
                    yield return (new ReplicaId(id), DirectoryOf(new ReplicaId(id)), _runs[id].Run);
        }
    }

    /// <summary>Tells a core of the links that came up before it was there. False: it is not there yet.</summary>
    public bool TellWhenBegun(Instant now, ReplicaHost host)
    {
        if (!host.Begun) return false;
        foreach (var (peer, directory, run) in Standing) host.Tell(now, new LinkUp(peer, directory, run));
        return true;
    }
}
