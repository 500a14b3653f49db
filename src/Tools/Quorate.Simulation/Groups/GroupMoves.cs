using Quorate.Runtime.Groups;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Groups;

/// <summary>
/// Operators that drain members, cancel drains, rebalance and change replica counts during faults. It checks the invariants of a move; the
/// partition's clients check that no acknowledged write is lost.
/// </summary>
internal sealed class GroupMoves(ServedWorld world, IReadOnlyList<SimMember> members, ulong seed)
{
    /// <summary>The replica count of the groups. Replicas can move only if there are more members than this.</summary>
    private const int Replicas = 3;

    private const long LookMicros = 100_000;

    /// <summary>The absence after which a member's replicas are replaced. It is short enough for faults to reach it.</summary>
    private const long ReplaceMicros = 1_500_000;

    /// <summary>The absence after which a move to a member is canceled, if another member can take the replica.</summary>
    private const long CancelMicros = 2_500_000;

    private Prng _random = new(seed ^ 0x303E_5EED);
    private readonly SortedDictionary<int, int> _fewest = []; // for each partition: the fewest replicas that it was meant to have
    private GroupOperator? _operator; // changes replica counts, for odd seeds
    private long _nextActionAt;
    private bool _isEnding;

    public bool AreMany => members.Count > Replicas;

    /// <summary>Starts the operators.</summary>
    public void Begin()
    {
        if (AreMany && seed % 2 == 1)
            _operator = new GroupOperator(world.Fabric, world.ClientAddresses, new SimClock(0, 0, world.WallMillis));
        if (AreMany)
            world.Schedule.After(LookMicros, Look);
    }

    /// <summary>Whether no move is in progress or planned. A deleted group keeps its unfinished move until its name is free.</summary>
    public bool AreOver =>
        !AreMany
        || (
            Catalog is { } catalog
            && catalog.Groups.All(g =>
                g.Drained.Count == 0
                && (!g.Balances || catalog.Groups.Any(WaitsAfterLoss))
                && (
                    WaitsAfterLoss(g)
                    || g.State != GroupState.Listed
                    || g.Partitions.All(p => p.IsMoving ? WaitsForWhoIsDown(p) : p.Present.Members.Length <= Replicas)
                )
            )
        );

    /// <summary>One member may stay down permanently, and there may be no other member to replace it.</summary>
    private bool WaitsForWhoIsDown(GroupPartition partition) =>
        partition.Incoming is { } coming && members.Any(m => m.Number == coming.Id.Value && !m.Alive);

    /// <summary>A lost volatile partition moves only after it has restarted, which can be long after the faults end.</summary>
    private static bool WaitsAfterLoss(GroupRow group) =>
        group.IsVolatile && group.Partitions.Any(static p => p.IsMoving || p.State != GroupState.Listed);

    /// <summary>The newest catalog of any running member.</summary>
    public ICatalog? Catalog =>
        members
            .Where(static m => m is { Alive: true, Member.Groups: not null })
            .Select(static m => m.Member.Groups!.Catalog)
            .MaxBy(static c => c.Version);

    /// <summary>Starts or cancels the draining of a member.</summary>
    public void Drain(int number, bool drains) => Submit(g => g.Drains.Drain(new ReplicaId((byte)number), drains));

    /// <summary>Returns whether a drained member holds no replicas, except in groups that report a problem.</summary>
    public bool IsEmpty(int number) =>
        Catalog is { } catalog
        && catalog.Groups.All(g =>
            g.Drained.Contains((byte)number)
            && (g.Trouble.Length > 0 || g.Partitions.All(p => !p.IsMoving && !p.Names(new ReplicaId((byte)number))))
        );

    private void Look()
    {
        world.Schedule.After(LookMicros, Look);
        foreach (var member in members)
            if (member is { Alive: true, Member.Groups.Planner: { } planner })
                (planner.ReplaceAfterMicros, planner.CancelAfterMicros) = (ReplaceMicros, CancelMicros);
        if (Catalog is not { } catalog)
            return;
        Check(catalog);
        if (world.Schedule.NowMicros < _nextActionAt || catalog.Groups.Count == 0)
            return;
        _nextActionAt = world.Schedule.NowMicros + (world.Loaded ? _random.Between(200_000, 1_500_000) : 1_000_000);
        var drained = catalog.Groups[0].Drained;
        if (!world.Loaded)
        {
            if (!_isEnding && drained.Count > 0)
                Drain(drained[0], false);
            if (!_isEnding && catalog.Groups.FirstOrDefault(IsEnlarged) is { } enlarged)
                _operator!.SetReplicas(enlarged.Name, 0);
        }
        else if (_operator is not null && _random.Chance(0.3))
            Resize(catalog.Groups[(int)_random.Below(catalog.Groups.Count)]);
        else if (_random.Chance(0.3))
            Submit(static g => g.Balance());
        else if (drained.Count < members.Count - Replicas)
            Drain(1 + (int)_random.Below(members.Count), true);
        else
            Drain(drained[(int)_random.Below(drained.Count)], false);
    }

    private static bool IsEnlarged(GroupRow group) => group is { State: GroupState.Listed, Replicas: > Replicas };

    private void Resize(GroupRow group) => _operator!.SetReplicas(group.Name, IsEnlarged(group) ? 0 : Replicas + 1);

    /// <summary>Stops canceling drains and restoring replica counts.</summary>
    public void End()
    {
        _isEnding = true;
        _operator?.Leave();
    }

    private void Submit(Action<GroupHost> request)
    {
        var there = members.Where(static m => m is { Alive: true, Member.Groups: not null }).ToList();
        if (there.Count == 0)
            return;
        var member = there[(int)_random.Below(there.Count)];
        request(member.Member.Groups!);
        member.WakeAfter(1);
    }

    private void Check(ICatalog catalog)
    {
        foreach (var (group, p) in catalog.Groups.SelectMany(static g => g.Partitions.Select(p => (g, p))))
        {
            bool isLogged = group.Protocol != GroupRow.PrimaryBackup; // otherwise, the catalog row is its configuration
            _fewest[p.Number] = Math.Min(_fewest.GetValueOrDefault(p.Number, p.Formed.Members.Length), p.Wanted.Members.Length);
            foreach (var member in members)
            {
                if (member is not { Alive: true, Member.Groups: { } groups } || groups.Find(p.Number) is not { } partition)
                    continue;
                var sessions = partition.Sessions;
                if (sessions.Configuration.Members.Length < _fewest[p.Number])
                    throw new BreachException("NewVotesBeforeOldLeaves", $"partition {p.Number} has {sessions.Configuration}");
                if (isLogged && sessions.ConfigurationIndex < p.PresentAt && p.PresentAt <= sessions.AppliedIndex)
                    throw new BreachException("OnlyCommittedMovesEnd", $"partition {p.Number} has no configuration at {p.PresentAt}");
                var assignment = groups.FindAssignment(p.Number)!;
                if (assignment.Formed.Names(sessions.Self, sessions.Directory) && !p.Formed.Names(sessions.Self, sessions.Directory))
                    throw new BreachException(
                        "JoinersHaveNoVote",
                        $"n{member.Number} wrongly considers itself a founding member of partition {p.Number}"
                    );
            }
        }
    }
}
