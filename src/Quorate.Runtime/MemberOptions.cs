using Quorate.Protocols.Raft;
using Quorate.Runtime.Sessions;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime;

/// <summary>Everything that a member is told at its start.</summary>
internal sealed class MemberOptions
{
    public required ReplicaId Self { get; init; }

    /// <summary>Every member with its mesh address, this one too. After formation it only says where to dial.</summary>
    public required IReadOnlyList<(ReplicaId Id, string Address)> Members { get; init; }

    /// <summary>Where the mesh listens; null when this member is alone.</summary>
    public string? PeerAddress { get; init; }

    /// <summary>Where clients connect; null for none.</summary>
    public string? ClientAddress { get; init; }

    /// <summary>A second client port behind doors of its own, which encrypt; null for none.</summary>
    public (string Address, INetwork Doors)? SecureClients { get; init; }

    /// <summary>The doors of the members' links where those are encrypted; null: the network's own.</summary>
    public INetwork? Peers { get; init; }

    /// <summary>Where operators ask this member, told to the others; empty: nowhere.</summary>
    public string HttpAddress { get; init; } = "";

    public string ClusterName { get; init; } = "quorate";

    /// <summary>
    /// Form when a majority of the listed members is there. It risks a second cluster of the rest, should they ever form without this one.
    /// </summary>
    public bool FormWithQuorum { get; init; }

    public required StorageOptions Storage { get; init; }

    /// <summary>How a group that is formed now counts its votes; afterwards the recorded configuration says it.</summary>
    public Bootstrap.QuorumChoice Quorums { get; init; } = Bootstrap.QuorumChoice.Majority;

    /// <summary>
    /// The group as its keys file says it; null for one whose members believe their links. It is formed by that alone.
    /// </summary>
    public Signatures.KeyedGroup? Group { get; init; }

    /// <summary>The door of signatures, for a group with keys.</summary>
    public Signatures.ISignatures? Signatures { get; init; }

    /// <summary>
    /// The door of its link keys; null: links are believed, as in groups without keys and in worlds that have no strangers.
    /// </summary>
    public ILinkKeys? Links { get; init; }

    public GroupProtocol Protocol { get; init; } = GroupProtocol.Raft(new RaftOptions());

    /// <summary>What the protocols of groups are told.</summary>
    public AgreementOptions Agreement { get; init; } = new();

    public SessionOptions Sessions { get; init; } = new();

    public Memory.MemoryLimits Memory { get; init; } = Runtime.Memory.MemoryLimits.Unlimited;

    /// <summary>The hash of the password with which its HTTP side logs in at other members; empty without users (access.md §4).</summary>
    public string HttpLogin { get; init; } = "";

    /// <summary>What its operator says of it: its zone, its rack, and whatever groups may ask for.</summary>
    public IReadOnlyList<Wire.Label> Labels { get; init; } = [];

    /// <summary>
    /// The version of its software, told to everybody who wants to know who is there; empty: it neither watches nor tells.
    /// </summary>
    public string Release { get; init; } = "";

    /// <summary>Groups that are to exist.</summary>
    public IReadOnlyList<Groups.WantedGroup> Groups { get; init; } = [];

    /// <summary>Check every local promise after every step (simulation and debug builds).</summary>
    public bool CheckInvariants { get; init; }

    /// <summary>Where the list of this member's settings has it; empty when it was started without one.</summary>
    public string ListedAddress => Members.FirstOrDefault(m => m.Id == Self).Address ?? "";
}
