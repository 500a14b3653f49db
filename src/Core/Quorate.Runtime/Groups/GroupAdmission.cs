using Quorate.Runtime.Membership;
using Quorate.Runtime.Memory;
using Quorate.Runtime.Sessions;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Refuses an operator's request that the present members cannot carry out, before anything is changed (partitions.md §6). It plans with
/// the same functions as <see cref="GroupPlanner"/>. Malformed requests pass, and the catalog refuses them. The refusals
/// are reworded by released clients, so their wording is frozen.
/// </summary>
internal sealed class GroupAdmission(
    MemberOptions options,
    SessionHost root,
    PeerView peers,
    RulesMonitor rules,
    ICatalog catalog,
    GroupPlanner planner,
    PartitionLossDetector losses
)
{
    private MemberAvailability Members => planner.Members(id => peers.HasAnnounced(id) ? 0 : 1);

    /// <summary>Checks the arguments of a client's <see cref="GroupOperation"/>.</summary>
    /// <param name="foreseen">
    /// The groups as the leader foresees them when it checks the command again, because simultaneous commands may not fit together.
    /// </param>
    /// <returns>The refusal, or <see langword="null"/> if the command may go to the catalog.</returns>
    public string? Validate(GroupOperation operation, ByteReader arguments, IReadOnlyList<GroupRow>? foreseen = null) =>
        operation switch
        {
            GroupOperation.Create when foreseen is not null && IsConfigured(arguments) => null,
            GroupOperation.Create => ValidateCreate(ref arguments, foreseen ?? catalog.Groups),
            GroupOperation.SetReplicas => ValidateResize(arguments.Text(), arguments.Int32(), foreseen ?? catalog.Groups),
            _ => null,
        };

    /// <summary>Chooses the replica count of a new group. A target of voters above the default raises it (joining.md §5.1).</summary>
    public int ReplicasOf(GroupRow wanted)
    {
        if (wanted.Replicas > 0 || options.Instance?.Managed is not { } managed)
            return wanted.Replicas;
        var sites = Members.Sites!;
        int eligible = planner.Undrained(wanted).Members.Count(m => m.Directory != 0 && sites.Suits(wanted, m.Id));
        int replicas = Math.Min(managed.Autopilot.Target.Voters, eligible);
        Mutants.Swap(Mutant.ReplicasIgnoreTarget, ref replicas, 0);
        return replicas > GroupRow.DefaultReplicas ? replicas : 0;
    }

    /// <summary>Checks that every replica of a member can move away, or may go without a successor.</summary>
    /// <param name="starting">The members whose drains are not in the catalog yet.</param>
    /// <returns>The reason why one cannot, or <see langword="null"/>.</returns>
    public string? ValidateDrain(ReplicaId id, IReadOnlyList<byte> starting)
    {
        var groups = new List<GroupRow>();
        foreach (var group in catalog.Groups)
        {
            // A partition that its other members forgot starts again without this member, and nothing has to move (partitions.md §4.6).
            if (group.IsVolatile && !peers.HasAnnounced(id) && losses.TroubleOf(group).Length > 0)
                continue;
            if (group.Partitions.FirstOrDefault(p => p.Names(id) && IsStopped(group, p)) is { } stopped)
            {
                return $"partition {stopped.Number} of group {group.Name} cannot move, because too few of its members are reachable. "
                    + "Start them, or delete the group";
            }
            groups.Add(group with { Drained = [.. group.Drained.Union(starting.Append(id.Value))] });
        }
        return new MovePlanner(groups, Members).ValidateDrain(id);
    }

    private bool IsStopped(GroupRow group, GroupPartition p)
    {
        if (group.IsVolatile || p.StateIn(group) != GroupState.Listed)
            return false;
        int needed = group.Protocol == GroupRow.PrimaryBackup ? 1 : p.Present.Members.Length / 2 + 1;
        return p.Present.Members.Count(m => peers.HasAnnounced(m.Id)) < needed;
    }

    /// <summary>A group that the settings name waits until it fits, because there is no caller to refuse.</summary>
    private bool IsConfigured(ByteReader arguments)
    {
        string name = arguments.Text();
        return options.Groups.Any(g => g.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Deleted groups free their capacity, so it counts as usable.</summary>
    private string? ValidateCreate(ref ByteReader r, IReadOnlyList<GroupRow> groups)
    {
        if (GroupRow.ReadCreate(ref r) is not { PartitionCount: > 0 } wanted)
            return null;
        if (wanted.PartitionCount > GroupRow.MaxPartitionsAt(rules.Level))
            return null;
        if (wanted.Replicas is < 0 or > GroupRow.MaxReplicas || wanted.Protocol == GroupRow.Gossip)
            return null;
        if (groups.Any(g => g.Name.Equals(wanted.Name, StringComparison.OrdinalIgnoreCase)))
            return null;
        if (wanted.IsByKey && rules.Validate(Since.GroupsByKey) is { } outdated)
            return $"cannot partition group \"{wanted.Name}\" by key: {outdated}";
        wanted = wanted with { Drained = [.. groups.SelectMany(static g => g.Drained)] };
        wanted = wanted with { Replicas = ReplicasOf(wanted) };
        var staying = WithPlans(groups.Where(static g => g.State != GroupState.Leaving));
        if (CatalogSize.Validate(wanted, staying, root.Configuration) is { } full)
            return $"cannot create group \"{wanted.Name}\": {full}";
        var plan = PlanOf(wanted, staying);
        if (plan.Missing.Length == 0)
            return ValidateMemory(wanted.Name, plan, staying);
        string drained = wanted.Drained.Count > 0 ? $". Member {wanted.Drained[0]} is being drained, and does not count" : "";
        return $"cannot create group \"{wanted.Name}\": {plan.Missing}{drained}";
    }

    /// <summary>Unreachable members may return with any labels, so they count as usable.</summary>
    private PlacementPlan PlanOf(GroupRow wanted, IReadOnlyList<GroupRow> others)
    {
        var members = planner.Undrained(wanted).Members;
        if (!members.All(m => peers.HasAnnounced(m.Id)))
            wanted = wanted with { Labels = [] };
        var started = new ClusterConfiguration(members.Select(static m => m with { Directory = Math.Max(m.Directory, 1) }));
        return Placement.Of(wanted, started, static _ => true, others, catalog.Next, Members.Sites, level: rules.Level);
    }

    /// <summary>Gives each group that was admitted, and is not placed yet, the partitions that it will probably get.</summary>
    private List<GroupRow> WithPlans(IEnumerable<GroupRow> groups)
    {
        var all = groups.ToList();
        for (int i = 0; i < all.Count; i++)
        {
            if (all[i] is not { State: GroupState.Wanted, Partitions.Count: 0 } wanted)
                continue;
            all[i] = wanted with { Partitions = [.. PlanOf(wanted, all).Partitions.Select(static (p, n) => new GroupPartition(n, p, []))] };
        }
        return all;
    }

    /// <summary>Assumes that the other members have the same budget as this one.</summary>
    private string? ValidateMemory(string name, PlacementPlan plan, List<GroupRow> others)
    {
        int max = new PartitionLimits(options.Memory.Data).MaxPartitions;
        var all = others.SelectMany(static g => g.Partitions).Select(static p => p.Wanted).Concat(plan.Partitions).ToList();
        int held = plan
            .Partitions.SelectMany(static p => p.Members)
            .DistinctBy(static m => m.Id)
            .Max(m => all.Count(p => p.Find(m.Id) is not null));
        if (held <= max)
            return null;
        return $"cannot create group \"{name}\": a member would hold {held} partitions, and a memory budget of "
            + $"{MemoryLimits.Text(options.Memory.Data)} allows {max}. Use fewer partitions, add members, or raise memoryBudget";
    }

    private string? ValidateResize(string name, int replicas, IReadOnlyList<GroupRow> groups)
    {
        string? reason = rules.Validate(Since.ReplicaCounts);
        if (
            reason is null
            && replicas is > 0 and <= GroupRow.MaxReplicas
            && groups.FirstOrDefault(g => g.Name == name) is { State: GroupState.Listed } group
        )
            reason = new MovePlanner(WithPlans(groups), Members).ValidateGrowth(group with { Replicas = replicas });
        if (replicas is >= 0 and <= GroupRow.MaxReplicas && groups.FirstOrDefault(g => g.Name == name) is { } present)
            reason ??= CatalogSize.ValidateResize(present, replicas, groups, root.Configuration);
        return reason is null ? null : $"cannot change the replicas of group \"{name}\": {reason}";
    }
}
