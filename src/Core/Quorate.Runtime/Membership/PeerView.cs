using Quorate.Storage;
using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Runtime.Membership;

/// <summary>
/// Answers what this member knows about the others, and changes nothing. This member itself counts as linked and announced.
/// </summary>
internal sealed class PeerView(Mesh mesh, PeerRuns runs, PeerFacts facts, IdentityFile own, Func<ClusterConfiguration> known)
{
    public ReplicaId Self => own.Self;

    /// <summary>Gets the newest configuration of the root that this member knows. It may not be applied yet.</summary>
    public ClusterConfiguration KnownConfiguration => known();

    /// <summary>Determines whether this member can send to another.</summary>
    public bool IsLinked(ReplicaId id) => id == Self || mesh.IsUp(id);

    /// <summary>Determines whether this member and another can send to each other.</summary>
    public bool IsLinkedBothWays(ReplicaId id) => id == Self || mesh.IsUpBothWays(id);

    /// <summary>Determines whether a member is linked, and has announced its facts since the link came up.</summary>
    public bool HasAnnounced(ReplicaId id) => id == Self || (mesh.IsUp(id) && facts.HasAnnounced(id));

    /// <summary>Determines whether a member is linked with the data directory that a configuration records for it.</summary>
    public bool IsLinkedAsRecorded(ConfiguredMember recorded) => IsLinked(recorded.Id) && DirectoryOf(recorded.Id) == recorded.Directory;

    /// <summary>Gets the directory id of a member, or 0 if it is not linked.</summary>
    public ulong DirectoryOf(ReplicaId id) =>
        id == Self ? own.Directory
        : mesh.IsUp(id) ? runs.DirectoryOf(id)
        : 0;

    /// <summary>Determines whether a linked member is known to run on an older copy of its directory.</summary>
    public bool RunsOnOlderCopy(ReplicaId id) =>
        facts.Directories is var (detector, others)
        && (id == Self ? detector.IsStale : mesh.IsUp(id) && (others.IsOlder(id) || FactOf(id) is { Directory.IsOlder: true }));

    /// <inheritdoc cref="PeerFacts.Of"/>
    public PeerFact? FactOf(ReplicaId peer) => facts.Of(peer);

    public IReadOnlyList<Label> LabelsOf(ReplicaId id) => (id == Self ? facts.Own : FactOf(id))?.Labels ?? [];
}
