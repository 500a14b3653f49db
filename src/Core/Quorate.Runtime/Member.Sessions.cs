using Quorate.Runtime.Certified;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Memory;
using Quorate.Runtime.Sessions;
using Quorate.Transport;

namespace Quorate.Runtime;

/// <summary>The services of a member whose root has sessions. Register groups and rings do not have them.</summary>
internal sealed partial class Member
{
    private Health.HealthMonitor? _health;
    private History.HistoryMonitor? _history;
    private Health.ClockMonitor? _clocks;
    private MemoryMonitor? _memory;
    private Groups.DecisionHold? _hold;
    private Reconfigurer? _reconfigurer;
    private ChangeForwarder? _changes;

    private SessionMember Root => (SessionMember)_kind;

    public Partition RootPartition => Root.Partition;
    public SessionHost Sessions => Root.Partition.Sessions;
    public Membership.Membership Membership => Root.Partition.Membership;
    public Reconfigurer Reconfigurer =>
        _reconfigurer ??= new(RootPartition, PeerView, Rules, Groups?.Drains, new(Mesh, FrameKind.Reconfig, Now));
    public ChangeForwarder Changes => _changes ??= new(RootPartition, Rules, Groups?.Drains, new(Mesh, FrameKind.Changes, Now));

    /// <summary>Gets the host of this member's group partitions, or <see langword="null"/> if groups are not supported.</summary>
    public Groups.GroupHost? Groups => Root.Groups;

    /// <summary>Gets the lookups of locks in other partitions, or <see langword="null"/> where groups cannot exist.</summary>
    public Fencing.FenceLookups? Fences => Root.Fences;

    /// <summary>Gets the lookups of key families in other partitions, or <see langword="null"/> where groups cannot exist.</summary>
    public Groups.FamilyLookups? Families => Root.Families;

    /// <summary>Gets the holds with which backups delay the decisions of transactions.</summary>
    public Groups.DecisionHold Hold => _hold ??= new(Sessions, Mesh, Rules);

    /// <summary>Finds this member's replica of a partition. The root is partition 0.</summary>
    public Partition? FindPartition(int number) => Root.PartitionOf(number);

    public PeerLoads Loads => Root.Loads;

    /// <summary>Gets the level of replicated rules that this member may use.</summary>
    public RulesMonitor Rules => Root.Rules;

    /// <summary>Gets the readiness of this member and its view of the cluster's redundancy.</summary>
    public Health.HealthMonitor Health => _health ??= new(this, new Health.ClusterSurvey(this));

    /// <summary>Gets the comparison of this member's logs with those of the other replicas.</summary>
    public History.HistoryMonitor History => _history ??= new(this);

    public Health.ClockMonitor Clocks => _clocks ??= new(Sessions, Groups?.All ?? [], Loads, Notes);

    public DiskMonitor DiskSpace => Root.DiskSpace;
    public MemoryMonitor Memory => _memory!;
    public PartitionLimits PartitionLimits => new(_options.Memory.Data);

    private void StartMemory()
    {
        if (_kind is not SessionMember root)
            return;
        _memory = new MemoryMonitor(this);
        root.Messages?.QueueBudget = _options.Memory.Messages;
    }

    /// <summary>Sends this member's load to its peers. It is called about once per second.</summary>
    public void Measured(in MeasuredLoad load)
    {
        Loads.Send(load, Groups?.All ?? [], Now);
        if (Formed)
            Clocks.Check(Now);
        Peers?.SetLoad(load.BusyPercent);
    }

    /// <summary>Gets the failure detector, or <see langword="null"/> if it is disabled. Its results are only hints.</summary>
    public FailureDetectorHost? Peers => Root.Peers;

    /// <summary>Gets the router of client messages, or <see langword="null"/> if it is disabled.</summary>
    public Messages.Messenger? Messages => Root.Messages;

    /// <summary>Gets whether this member was removed from the cluster, and no later configuration in its log adds it again.</summary>
    public bool Removed =>
        Root.Farewell.RemovedAt is > 0 and var at
        && at >= Status.ConfigurationIndex
        && !(Sessions.ConfigurationIndex > at && Sessions.Configuration.Find(_options.Self) is not null);

    public RemovalNotifier Removals => Root.Farewell;

    /// <summary>Gets the bound address of the client port.</summary>
    public string ClientAddress => Root.ClientAddress;

    /// <summary>Gets the bound address of the TLS client port.</summary>
    public string SecureClientAddress => Root.SecureClientAddress;

    /// <summary>
    /// Approves a change of voters in a keyed group (pbft.md §17 H7). The change adds or replaces <paramref name="with"/>, or removes
    /// <paramref name="without"/>. The answer has no failure if the approval counts, and describes the outcome.
    /// </summary>
    public void Approve(ConfiguredMember? with, ReplicaId without, Action<ChangeFailure?, string> answer)
    {
        if (Host is CertifiedHost host)
            host.Approve(with, without, Membership.ValidateSize, answer);
        else
            answer(ChangeFailure.Refused, "approvals apply only to pbft: use `quorate members add`, `promote` or `remove`");
    }

    /// <summary>
    /// Describes a keyed group and its later electorates for the keys file of a joining member. Returns <see langword="null"/> for other
    /// groups.
    /// </summary>
    public Signatures.KeyedGroup? DescribeGroup() => (Host as CertifiedHost)?.Describe();
}
