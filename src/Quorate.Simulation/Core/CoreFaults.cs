using Quorate.Simulation.Faults;

namespace Quorate.Simulation.Core;

/// <summary>Adds the faults specific to a core simulation, such as false link hints, upgrades and membership changes.</summary>
internal sealed class CoreFaults(CoreWorld world, LossyNetwork network, List<CoreNode> nodes, ulong seed)
    : LossyFaults<CoreNode>(world.Plan, world.Schedule, world.Trace, network, nodes, seed)
{
    protected override bool MayLeaveOneDown => world.Plan is { Members: >= 3, Membership: 0, Rot: 0 } && world.Protocol.MayDoWithoutOne;

    protected override void ArrangeMore()
    {
        base.ArrangeMore();
        Every(world.Plan.FalseHints, FaultKind.LyingHint, FalseHint);
        Every(world.Plan.Rot, FaultKind.BitFlipped, Rot, "rot");
        Every(world.Plan.Upgrade, FaultKind.Upgrade, Upgrade);
        if (world.Plan.Dwindle > 0)
            Every(world.Plan.Dwindle, FaultKind.Kill, Dwindle, "one by one");
        Every(world.Plan.Membership, FaultKind.MembershipChange, world.ChangeMembership);
        // A wiped member rejoins through two changes (storage.md §6.3), and a demoted member is promoted again.
        if (world.Plan.Wipe + world.Plan.Damage + world.Plan.Membership > 0)
            world.Operate();
    }

    public override void Block(int from, int to)
    {
        Network.Block(from, to, true);
        if (Random.Chance(0.5))
            Machines[to - 1].Notify(new LinkDown(Machines[from - 1].Self));
    }

    public override void Unblock(int from, int to)
    {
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
