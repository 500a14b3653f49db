using Quorate.Runtime.Membership;
using Quorate.Transport;

namespace Quorate.Runtime.Messages;

/// <summary>The links to other members, as the message router uses them.</summary>
internal interface IMessageRoutes
{
    /// <summary>Determines whether a peer is keeping up, so that more messages may be sent to it.</summary>
    bool HasCapacity(ReplicaId to);

    /// <summary>Begins a frame, or returns <see langword="null"/> if the peer is unreachable or far behind.</summary>
    ByteWriter? Begin(ReplicaId to);

    void End(ReplicaId to);

    /// <summary>Gets the member that a client is reported to be connected to, or none.</summary>
    ReplicaId MemberOf(ulong client);

    /// <summary>Gets a value indicating whether a live member has no link to this one, so that its listeners are unknown.</summary>
    bool HasUnlinkedMembers { get; }
}

/// <summary>Routes client messages over the mesh. They get only a share of each link, because the links also carry consensus.</summary>
internal sealed class MeshRoutes(Mesh mesh, FailureDetectorHost peers) : IMessageRoutes
{
    // The unsent bytes per peer at which publishers start to wait, and at which nothing more is written.
    private const int BackpressureBytes = 512 * 1024;
    private const int MaxBytes = 4 * 1024 * 1024;

    public bool HasCapacity(ReplicaId to) => !mesh.IsBusy(to) && mesh.Unsent(to) < BackpressureBytes;

    public ByteWriter? Begin(ReplicaId to) => mesh.Unsent(to) > MaxBytes ? null : mesh.Begin(to, FrameKind.Messages);

    public void End(ReplicaId to) => mesh.EndPaced(to, keepsOrder: true);

    public ReplicaId MemberOf(ulong client) => peers.MemberOf(client);

    public bool HasUnlinkedMembers => peers.HasUnlinkedMembers;
}
