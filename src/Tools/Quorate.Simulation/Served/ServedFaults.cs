using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime.Bootstrap;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Network;
using Quorate.Wire;

namespace Quorate.Simulation.Served;

/// <summary>
/// Adds faults to the common ones for complete members: cut connections, slow links, a member isolated with its clients, and clients that
/// vanish.
/// </summary>
internal sealed partial class ServedFaults(ServedWorld world, List<SimMember> members, List<IServedClient> clients, ulong seed)
    : FaultSchedule<SimMember>(world.Plan, world.Schedule, world.Trace, members, seed)
{
    // Slightly less than ServeWithoutLeaderMicros in SimMember, so that the member's clients stay connected.
    private const long LagMicros = 330_000;

    private const string MappedFolder = "/disk.mapped/";

    private readonly int _strayClock = 1 + (int)(seed % (ulong)Math.Max(1, world.Plan.Members));

    public override int Endpoints => Machines.Count + clients.Count;
    public override int FirstEndpoint => 0;

    /// <summary>
    /// Whether typed clients can connect while a member is down. Until one typed request was applied, all members must have announced
    /// support for them (primitives.md §1).
    /// </summary>
    private bool KnowsTyped => !world.IsTyped || Machines.Exists(m => m is { Alive: true, Machine.Store.WasUsed: true });

    // With membership changes, the longest log may end in a configuration that needs the stopped member for its quorum (seed 249).
    protected override bool MayLeaveOneDown =>
        KnowsTyped
        && MajoritiesDecide
        && !world.NeedsEverybody
        && world.Plan is { Members: >= 3, Membership: 0 }
        && (world.Keys is null || world.Plan.Pause == 0); // PBFT with four members tolerates only one absent member

    protected override bool MajoritiesDecide => world.Plan.Quorums == QuorumChoice.Majority;

    protected override void ArrangeMore()
    {
        var plan = world.Plan;
        Every(
            plan.CutClient,
            FaultKind.ConnectionCut,
            () => world.Fabric.Cut(AnyMachine().Network.Number, AnyClient().Network.Number),
            "cut client"
        );
        Every(
            plan.CutPeer,
            FaultKind.ConnectionCut,
            () => world.Fabric.Cut(AnyMachine().Network.Number, AnyMachine().Network.Number),
            "cut peer"
        );
        Every(plan.Slow, FaultKind.SlowLink, SlowLink);
        Every(plan.Snapshot, FaultKind.SnapshotAsked, () => AskSnapshot(AnyMachine()));
        Every(plan.ClientVanishes, FaultKind.ClientVanishes, () =>
        {
            if (Forming)
                return false; // a client must create the tree first
            AnyClient().Vanish();
            world.AddClient(setsUp: false);
            return true;
        });
        Every(plan.ExpiryRace, FaultKind.ExpiryRace, () => AnyClient().Sleep(world.Plan.SessionMillis * (700 + Random.Below(600))));
        Every(plan.ClientAlone, FaultKind.Partition, CutOffClient, "client alone");
        Every(plan.ClientWall, FaultKind.ClockJump, StepClientsWall, "client wall");
        AtOnce(plan.Isolate, FaultKind.Isolation, Isolate);
        Every(plan.Retire, FaultKind.Retire, () => Retire(AnyMachine()));
        AtOnce(plan.Rolling, FaultKind.RollingRestart, () => Roll(0));
        Every(plan.Membership, FaultKind.MembershipChange, ChangeMembership);
        Every(plan.Lag, FaultKind.Lag, Lag);
        Every(plan.OlderCopy, FaultKind.OlderCopy, () => WhenOthersAreHealthy(AnyMachine(), CopyDirectory));
        Every(plan.Borrow, FaultKind.SessionBorrowed, () => world.Borrow(AnyClient()));
    }

    private static bool AskSnapshot(SimMember member)
    {
        if (member is not { Alive: true, Member.Host: { } host })
            return false;
        host.AskSnapshot(_ => { });
        return true;
    }

    protected override string EndpointName(int place) =>
        place < Machines.Count ? base.EndpointName(place + 1)
        : clients.Find(c => c.Network.Number == place) is { } client ? "c" + client.Number
        : "place" + place;

    public override int EndpointOf(SimMember machine) => machine.Network.Number;

    // Links between members fail more often than client links.
    public override int AnyEndpoint() => Random.Chance(0.7) ? AnyMachine().Network.Number : AnyClient().Network.Number;

    // With PBFT, only one member's clock may be far off, and only until healing. A member beyond the protocol's bound (pbft.md §17 H10)
    // counts as faulty, and two of four would stop the group.
    protected override bool JumpWall()
    {
        if (world.Keys is null)
            return base.JumpWall();
        var member = AnyMachine();
        long reach = member.Number == _strayClock && !Healed ? 10_000_000 : 1_000;
        member.Clock.WallOffsetMillis = world.WallMillis + Random.Between(-reach, reach);
        return true;
    }

    protected override bool JumpAllWalls()
    {
        if (world.Keys is null)
            return base.JumpAllWalls();
        SetWalls(Random.Between(-100_000_000, 100_000_000));
        return true;
    }

    private void SetWalls(long leap)
    {
        world.WallMillis += leap;
        foreach (var member in Machines)
            member.Clock.WallOffsetMillis = world.WallMillis + Random.Between(-1_000, 1_000);
    }

    public override void Block(int from, int to) => world.Fabric.Block(from, to);

    public override void Unblock(int from, int to) => world.Fabric.Unblock(from, to);

    protected override void RepairNetwork()
    {
        world.Fabric.Heal();
        if (world.Keys is not null)
            SetWalls(0);
        if (world.Plan.Membership > 0)
            RepairMembers();
    }

    protected override void LingerMore() => WhileLingering(world.Plan.Slow, FaultKind.SlowLink, SlowLink);

    protected override void Quiesce() => world.Fabric.Heal();

    protected override bool Transfer()
    {
        bool any = false;
        foreach (var member in Machines)
            if (member is { Alive: true, Member: { Host: { } host, Status.Role: Role.Leader } })
            {
                host.Ask(
                    ProposalKind.Transfer,
                    null,
                    Random.Chance(0.5) ? ReplicaId.None : new ReplicaId((byte)AnyMachine().Number),
                    (_, _) => { }
                );
                any = true;
            }
        return any;
    }

    protected override bool ChangesMembership =>
        world.Leader() is { } leader
        && (
            leader.Member.Status.ConfigurationIndex > leader.Member.Status.Commit
            || leader.Member.Sessions.Configuration is { } now && now.VoterCount < now.Members.Length
        );

    // Uses the configuration that the leader of the highest term has applied. A leader that still replays its log may not know the groups.
    protected override bool TakesPart(SimMember member) =>
        world.Leader() is { } leader
        && leader.Member.Sessions.Configuration.Find(new ReplicaId((byte)member.Number)) is { Voter: true } me
        && me.Directory == member.Directory
        && (leader.Member.Sessions.Leading || !world.HasGroups)
        && TakesPartInGroups(member, leader)
        && !IsOutOfSync(member, leader);

    /// <summary>Determines whether the leader's catalog has the member as a backup that lacks committed entries.</summary>
    private static bool IsOutOfSync(SimMember member, SimMember leader) =>
        leader.Member.Groups?.Catalog is { } catalog
        && catalog
            .Groups.Where(static g => g is { State: GroupState.Listed, IsVolatile: false })
            .SelectMany(static g => g.Partitions)
            .Any(p =>
                catalog.ViewOf(p.Number) is { } row
                && View.Decode(row) is { } view
                && view.Learners.Any(learner => learner.Id.Value == member.Number)
            );

    /// <summary>
    /// A member that lost its disk is a learner in its partitions for a while. A second loss during that time could destroy the last copy.
    /// The leader's catalog is used, because a member that has just started does not know its groups yet.
    /// </summary>
    private static bool TakesPartInGroups(SimMember member, SimMember leader) =>
        member is not { Alive: true, Member.Groups: { } groups }
        || (leader.Member.Groups ?? groups).Catalog.Groups.All(g =>
            g.State != GroupState.Listed
            || g.IsVolatile
            || g.Partitions.All(p =>
                p.Present.Find(new ReplicaId((byte)member.Number)) is null
                    ? !LacksReplica(g, p)
                    : groups.Find(p.Number) is { Status.Role: not Role.Learner }
            )
        );

    /// <summary>A partition that formed while the cluster had two voters cannot lose a disk until it has its third replica.</summary>
    private static bool LacksReplica(GroupRow group, GroupPartition partition) =>
        group.Replicas == 0 && partition.Present.Members.Length < 3;

    protected override SimDisk NewDisk() => world.Plan.NewDisk(world.NextSeed());

    protected override void Started(SimMember member) => member.Note(Severity.Info, $"starts: run {member.Member.Store.Identity.Run}");

    /// <summary>
    /// Sometimes deletes the mapped storage of a killed member, so that it loses its votes there without a reboot (partitions.md §4.6).
    /// </summary>
    protected override void Ended(SimMember member, bool power)
    {
        if (power || Healed || !member.Disk.HasFolder(MappedFolder) || !Random.Chance(0.3))
            return;
        member.Note(Severity.Info, $"loses {MappedFolder}");
        member.Disk.RemoveFolder(MappedFolder);
        Count(FaultKind.DiskLost);
    }

    private IServedClient AnyClient()
    {
        int number = Aimed('c', clients[(int)Random.Below(clients.Count)].Number, n => clients.Exists(c => c.Number == n));
        return clients.Find(c => c.Number == number)!;
    }

    // The client keeps running but reaches no member for about one session timeout.
    private bool CutOffClient()
    {
        int client = AnyClient().Network.Number;
        long micros = world.Plan.SessionMillis * (300 + Random.Below(1_500));
        foreach (var member in Machines)
        {
            int other = member.Network.Number;
            Block(client, other);
            Block(other, client);
            Later(micros, () =>
            {
                Unblock(client, other);
                Unblock(other, client);
            });
        }
        return true;
    }

    private bool StepClientsWall()
    {
        var clock = AnyClient().Clock;
        long step = Random.Chance(0.5) ? 3_600_000 : -3_600_000;
        clock.WallOffsetMillis += step;
        Later(Random.Below(2_000_000), () => clock.WallOffsetMillis -= step);
        return true;
    }

    // The member and its clients reach only each other. If the member kept serving, a lock could have two owners.
    private bool Isolate()
    {
        var member = AnyMachine();
        var inside = new List<int> { member.Network.Number };
        foreach (var client in clients)
            if (client.Server == member.ClientAddress)
                inside.Add(client.Network.Number);
        for (int other = FirstEndpoint; other < FirstEndpoint + Endpoints; other++)
            foreach (int machine in inside)
            {
                if (inside.Contains(other))
                    continue;
                Block(machine, other);
                Block(other, machine);
            }
        return true;
    }

    private bool Lag()
    {
        var member = AnyMachine();
        int to = member.Network.Number;
        foreach (var other in Machines)
        {
            int from = other.Network.Number;
            if (from == to)
                continue;
            Block(from, to);
            Later(LagMicros, () => Unblock(from, to));
            for (long at = 20_000; at < LagMicros; at += 60_000)
                Schedule.After(at, () => AskSnapshot(other));
        }
        return member.Alive;
    }

    private bool SlowLink()
    {
        int from = AnyEndpoint(),
            to = AnyEndpoint();
        if (from == to)
            return false;
        world.Fabric.Slow(from, to, new Delay(1_000, 1 + Random.Below(60_000)));
        Schedule.After(50_000 + Random.Below(1_000_000), () => world.Fabric.Slow(from, to, world.Fabric.Usual));
        return true;
    }
}
