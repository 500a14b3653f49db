using Quorate.Runtime.Certified;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;

namespace Quorate.Runtime;

/// <summary>What a member has whose root keeps sessions: all but those of register groups and of rings.</summary>
internal sealed partial class Member
{
    private RulesWatch? _rules;
    private Health.HealthMonitor? _health;

    private SessionMember Root => (SessionMember)_kind;

    public SessionHost Sessions => Root.Partition.Sessions;
    public IFace Face => Root.Partition.Face;
    public Membership.Membership Membership => Root.Partition.Membership;

    /// <summary>The partitions of groups that this member holds; null where groups cannot be.</summary>
    public Groups.GroupHost? Groups => Root.Groups;

    /// <summary>Gets the lookups of locks in other partitions, or <see langword="null"/> where groups cannot exist.</summary>
    public Fencing.FenceLookups? Fences => Root.Fences;

    /// <summary>How much the other members have to do, and their room on disk.</summary>
    public PeerLoads Loads => Root.Loads;

    /// <summary>Gets the level of replicated rules that this member may use.</summary>
    public RulesWatch Rules => _rules ??= new RulesWatch(this);

    /// <summary>Gets the readiness of this member and its view of the cluster's redundancy.</summary>
    public Health.HealthMonitor Health => _health ??= new Health.HealthMonitor(this);

    /// <summary>Whose disk is full.</summary>
    public RoomWatch Room => Root.Room;

    /// <summary>What the others are told of this member's work, about once a second.</summary>
    public void Measured(in MeasuredLoad load)
    {
        Loads.Tell(load);
        Peers?.Carry(load.BusyPercent);
    }

    /// <summary>Who is there, as far as this member knows: a hint. Null: it does not watch.</summary>
    public PeerWatch? Peers => Root.Peers;

    /// <summary>Messages between clients. Null: it passes none on.</summary>
    public Messages.Messenger? Messages => Root.Messages;

    /// <summary>
    /// This member was removed from the cluster, and its log has no later configuration that could have brought it back.
    /// </summary>
    public bool Removed => Root.Farewell.GoneAt is > 0 and var at && at >= Standing.ConfigurationIndex;

    /// <summary>Where clients connect, with the port that was bound.</summary>
    public string ClientAddress => Root.ClientAddress;

    /// <summary>The same of the port that encrypts.</summary>
    public string SecureClientAddress => Root.SecureClientAddress;

    /// <summary>
    /// An operator's word. Who holds replicas of groups is drained before it is removed, and the answer says how far that is.
    /// </summary>
    public void Change(MembershipChange change, ReplicaId id, string address, Action<string?> answer)
    {
        if (change == MembershipChange.Remove && Groups?.Drains.WhyNotEmpty(id) is { } moving) answer(moving);
        else if (change == MembershipChange.Keep && Groups is { } groups) groups.Drains.Keep(id, answer);
        else Membership.Change(change, id, address, answer);
    }

    /// <summary>
    /// This member's approval of a change of the voters, in a group with keys (pbft.md §17 H7): <paramref name="with"/> in the place of
    /// whoever has its id, or the group without one. The answer: whether it counts, and what came of it.
    /// </summary>
    public void Approve(ConfiguredMember? with, ReplicaId without, Action<bool, string> answer)
    {
        if (Host is CertifiedHost host) host.Approve(with, without, answer);
        else answer(false, "the members of this group believe each other: add, promote and remove change it at once");
    }

    /// <summary>
    /// The group and whoever has voted in it since, for one that joins: what its keys file has to say. Null in groups without keys.
    /// </summary>
    public Signatures.KeyedGroup? DescribeGroup() => (Host as CertifiedHost)?.Describe();
}
