using Quorate.Protocols.Raft;
using Quorate.Runtime.Sessions;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime;

/// <summary>The settings that a member starts with.</summary>
internal sealed class MemberOptions
{
    public required ReplicaId Self { get; init; }

    /// <summary>Gets the peer address of every member, including this one. After bootstrap, the list is used only for dialing.</summary>
    public required IReadOnlyList<(ReplicaId Id, string Address)> Members { get; init; }

    /// <summary>Gets the ZooKeeper server line of each of <see cref="Members"/>, sorted by member id, or an empty list.</summary>
    public IReadOnlyList<ServerLine> Servers { get; init; } = [];

    /// <summary>Gets the version that ZooKeeper gave to <see cref="Servers"/>, or 0.</summary>
    public long ServersVersion { get; init; }

    /// <summary>Determines whether a member is listed as an observer, which takes no part in bootstrap.</summary>
    public bool IsObserver(ReplicaId id) => Servers.Any(s => s.MemberId == id && s.IsObserver);

    /// <summary>Gets the listen address for peers, or null if this member is alone.</summary>
    public string? PeerAddress { get; init; }

    /// <summary>Gets the listen address for clients, or null if there is none.</summary>
    public string? ClientAddress { get; init; }

    /// <summary>Gets the address and network of the TLS client port, or <see langword="null"/> if there is none.</summary>
    public (string Address, INetwork Doors)? SecureClients { get; init; }

    /// <summary>Gets the network that adds TLS to the port at <see cref="ClientAddress"/>, or <see langword="null"/> for none.</summary>
    public INetwork? ClientPortTls { get; init; }

    /// <summary>Gets the network that admits clients with a key at <see cref="ClientAddress"/>, or null (secret.md §4).</summary>
    public INetwork? ClientPortKeys { get; init; }

    /// <summary>Gets what this member states about its cluster to clients, or <see langword="null"/> for nothing.</summary>
    public Wire.ClusterLabel? Label { get; init; }

    /// <summary>Gets the network for encrypted peer links, or <see langword="null"/> to use the default network.</summary>
    public INetwork? Peers { get; init; }

    /// <summary>Gets the HTTP address that is announced to peers, or an empty string.</summary>
    public string HttpAddress { get; init; } = "";

    /// <summary>Gets the source of what the member's application waits for before it opens its HTTP port. Usually, that is nothing.</summary>
    public Func<string> HostWait { get; init; } = static () => "";

    /// <summary>Gets the instance that has found this member's cluster, or <see langword="null"/> if the members are listed.</summary>
    public Joining.Instance? Instance { get; init; }

    public string ClusterName { get; init; } = "quorate";

    /// <summary>
    /// Gets a value indicating whether a majority of the listed members is enough to bootstrap. This risks a second cluster if the
    /// remaining members ever bootstrap without this one.
    /// </summary>
    public bool FormWithQuorum { get; init; }

    /// <summary>Gets the time without a quorum after which read-only mode begins, or <see langword="null"/> if it is disabled.</summary>
    public long? ReadOnlyAfterMicros { get; init; }

    /// <summary>Gets the rollback window, or <see langword="null"/> for a member that is never upgraded, such as a simulated one.</summary>
    public Membership.RollbackOptions? Rollback { get; init; }

    public required StorageOptions Storage { get; init; }

    /// <summary>Gets the quorum rule for bootstrap. Afterwards, the recorded configuration determines it.</summary>
    public Bootstrap.QuorumChoice Quorums { get; init; } = Bootstrap.QuorumChoice.Majority;

    /// <summary>
    /// Gets the group that the keys file describes, or <see langword="null"/> if members trust their links. The file alone determines the
    /// bootstrap.
    /// </summary>
    public Signatures.KeyedGroup? Group { get; init; }

    /// <summary>Gets the signature service of a keyed group.</summary>
    public Signatures.ISignatures? Signatures { get; init; }

    /// <summary>Gets the keys that authenticate links, or <see langword="null"/> if links are trusted.</summary>
    public ILinkKeys? Links { get; init; }

    public GroupProtocol Protocol { get; init; } = GroupProtocol.Raft(new RaftOptions());

    /// <summary>Gets the consensus settings for the partitions of groups.</summary>
    public AgreementOptions Agreement { get; init; } = new();

    public SessionOptions Sessions { get; init; } = new();

    public Memory.MemoryLimits Memory { get; init; } = Runtime.Memory.MemoryLimits.Unlimited;

    /// <summary>
    /// Gets the password hash with which its HTTP API logs in at other members. It is empty without users (access.md §4).
    /// </summary>
    public string HttpLogin { get; init; } = "";

    /// <summary>Gets the files of <see cref="Bootstrap.MemorySeeds"/>. There are none except at the first start after a restore.</summary>
    public string[] MemorySeeds { get; init; } = [];

    /// <summary>Gets the ZooKeeper data that this unformed member has converted, or null if it does not import.</summary>
    public Bootstrap.ImportedState? Import { get; init; }

    /// <summary>Gets the member's labels, such as its zone and rack, which groups use for placement.</summary>
    public IReadOnlyList<Wire.Label> Labels { get; init; } = [];

    /// <summary>Gets whether the member runs the failure detector, and forwards messages between clients.</summary>
    public bool WatchesPeers { get; init; }

    /// <summary>Gets the software version that the failure detector announces.</summary>
    public string Release { get; init; } = "";

    /// <summary>Gets the groups to create if they are missing.</summary>
    public IReadOnlyList<Groups.ConfiguredGroup> Groups { get; init; } = [];

    /// <summary>Gets the budget of the <see cref="TurnMeter"/>.</summary>
    public long TurnWork { get; init; } = Limits.TurnWork;

    /// <summary>Gets a value indicating whether invariants are checked after every step, as in simulation and debug builds.</summary>
    public bool CheckInvariants { get; init; }

    /// <summary>Gets this member's address in <see cref="Members"/>, or an empty string if peers cannot dial it there.</summary>
    public string ListedAddress =>
        Servers.Any(s => s.MemberId == Self && s.IsWildcard) ? "" : Members.FirstOrDefault(m => m.Id == Self).Address ?? "";

    /// <summary>Gets a value indicating whether the member uses large log entries (<see cref="Bootstrap.RequestLimit"/>).</summary>
    public bool LargeRequests => Sessions.MaxEntryBytes > Limits.MaxEntryBytes;

    /// <summary>Gets the rule that fits the members' write windows into the journal.</summary>
    public Membership.WindowCapacity Windows =>
        new(Sessions.StreamWindowBytes, Sessions.MaxEntryBytes, Storage.SegmentBytes, Membership.WindowCapacity.ShrinksWith(Protocol.Name));
}
