using Quorate.Simulation.Faults;

namespace Quorate.Simulation.Core;

/// <summary>Adds the faults specific to a core simulation, such as false link hints, upgrades and membership changes.</summary>
internal sealed class CoreFaults(CoreWorld world, LossyNetwork network, List<CoreNode> nodes, ulong seed)
    : LossyFaults<CoreNode>(world.Plan, world.Schedule, world.Trace, network, nodes, seed)
{
    private int _hub; // the only node whose links work after healing, or 0 if all links work

    protected override bool MayLeaveOneDown =>
        world.Plan is { Members: >= 3, Membership: 0, Rot: 0 } && MajoritiesDecide && world.Protocol.MayDoWithoutOne;

    protected override bool MajoritiesDecide => world.Plan.Variant is null or { Rule.Kind: QuorumKind.Majority, KeepsHub: false };

    protected override bool AnnouncesHealedLinks => world.Plan.Variant?.AnnouncesHealedLinks ?? true;

    protected override void ArrangeMore()
    {
        base.ArrangeMore();
        Every(world.Plan.FalseHints, FaultKind.LyingHint, FalseHint);
        Every(world.Plan.Rot, FaultKind.BitFlipped, Rot, "rot");
        Every(world.Plan.Upgrade, FaultKind.Upgrade, Upgrade);
        if (world.Plan.Dwindle > 0)
            Every(world.Plan.Dwindle, FaultKind.Kill, Dwindle, "one by one");
        Every(world.Plan.Membership, FaultKind.MembershipChange, world.ChangeMembership);
        if (world.Plan.Variant is not null)
            ArrangeVaried();
        // A wiped member rejoins through two changes (storage.md §6.3), and a demoted member is promoted again.
        if (world.Plan.Wipe + world.Plan.Damage + world.Plan.Membership > 0)
            world.Operate();
    }

    private void ArrangeVaried()
    {
        Every(world.Plan.LeaderCrash, FaultKind.PowerCut, () => Crash(world.Leader()), "power cut of the leader");
        Every(world.Plan.JoinerCrash, FaultKind.PowerCut, CrashJoiner, "power cut of a joiner");
        Every(world.Plan.Hub, FaultKind.PartialPartition, LeaveOnlyHub, "hub");
        Every(world.Plan.FalseUndelivered, FaultKind.LyingHint, FalseUndelivered, "false undelivered");
    }

    protected override void RepairNetwork()
    {
        base.RepairNetwork();
        if (world.Plan.Variant is not { KeepsHub: true })
            return;
        _hub = AnyMachine().Number;
        foreach (var (from, to) in LinksThatAvoid(_hub))
            Network.Block(from, to, true);
    }

    public override void Block(int from, int to)
    {
        Network.Block(from, to, true);
        if (Random.Chance(0.5))
            Machines[to - 1].Notify(new LinkDown(Machines[from - 1].Self));
    }

    public override void Unblock(int from, int to)
    {
        if (_hub != 0)
            return;
        Network.Block(from, to, false);
        var (sender, receiver) = (Machines[from - 1], Machines[to - 1]);
        if (sender.Alive && receiver.Alive && Random.Chance(0.5))
            receiver.Notify(new LinkUp(sender.Self, sender.Directory, sender.Run));
    }

    protected override bool Transfer()
    {
        if (world.Leader() is not { } leader)
            return false;
        leader.Ask(new CoreRequest(RequestKind.Transfer) { Target = Random.Chance(0.5) ? ReplicaId.None : AnyMachine().Self });
        return true;
    }

    protected override bool ChangesMembership =>
        world.Leader() is { } leader
        && (
            leader.Status.ConfigurationIndex > leader.Status.Commit
            || leader.Core.Configuration.VoterCount < leader.Core.Configuration.Members.Length
        );

    protected override bool TakesPart(CoreNode node) =>
        node.Number > world.Plan.Members
        || world.Leader() is { } leader
            && world.Protocol.RulesAlone(leader)
            && leader.Core.Configuration is { } now
            && now.VoterCount >= Math.Min(3, world.Plan.Members)
            && now.Find(node.Self) is { Voter: true } me
            && me.Directory == node.Directory;

    protected override SimDisk NewDisk() => world.Plan.NewDisk(world.NextSeed());

    // Kills all nodes but one, slowly enough for the remaining nodes to notice each failure.
    private bool Dwindle()
    {
        var last = AnyMachine();
        long at = 0;
        foreach (var node in Machines)
        {
            if (node == last)
                continue;
            Later(at += 300_000 + Random.Below(400_000), () =>
            {
                if (!Healed)
                    EndFor(node, power: Random.Chance(0.5), 1_500_000);
            });
        }
        return true;
    }

    private bool Crash(CoreNode? node) => node is not null && EndFor(node, power: true, 1_000 + Random.Below(400_000));

    private bool CrashJoiner() => Crash(Machines.Find(node => node.Alive && world.Protocol.IsJoining(node)));

    private bool LeaveOnlyHub()
    {
        bool any = false;
        foreach (var (from, to) in LinksThatAvoid(AnyMachine().Number))
            any |= BlockForAWhile(from, to);
        return any;
    }

    private IEnumerable<(int From, int To)> LinksThatAvoid(int hub) =>
        from sender in Machines
        from receiver in Machines
        where sender != receiver && sender.Number != hub && receiver.Number != hub
        select (sender.Number, receiver.Number);

    private bool FalseUndelivered()
    {
        var (at, about) = (AnyMachine(), AnyMachine());
        if (at == about || !at.Alive)
            return false;
        at.Notify(new Undelivered(about.Self));
        return true;
    }

    private bool Upgrade()
    {
        var node = AnyMachine();
        if (!node.UsesV010 || !EndFor(node, power: Random.Chance(0.2), 5_000 + Random.Below(100_000)))
            return false;
        node.UsesV010 = false;
        return true;
    }

    private bool FalseHint()
    {
        var (at, about) = (AnyMachine(), AnyMachine());
        if (at == about || !at.Alive || !about.Alive)
            return false;
        at.Notify(new LinkDown(about.Self));
        at.Notify(new LinkUp(about.Self, about.Directory, about.Run));
        return true;
    }

    // An isolated leader first appends entries that no other node has, which only the loss dialogue can resolve. Always returns false,
    // because the disks count the damage themselves.
    private bool Rot()
    {
        if (world.Leader() is { } leader && Random.Chance(0.5))
        {
            foreach (var other in Machines)
                if (other != leader)
                    BlockForAWhile(leader.Number, other.Number);
            Later(5_000 + Random.Below(60_000), () => RotAt(leader));
            return false;
        }
        int spared = (int)Random.Below(Machines.Count + 1);
        foreach (var node in Machines)
            if (node.Number != spared && Random.Chance(0.6))
                RotAt(node);
        return false;
    }

    private void RotAt(CoreNode node)
    {
        if (Healed || !node.Alive || node.Number > world.Plan.Members)
            return;
        EndFor(node, power: true, 1_000 + Random.Below(150_000));
        if (DiskDamage.InjectIntoNewest(node.Disk, node.Directory, ref Random))
            MarkAsDamaged(node, Harm.Entries);
    }
}
