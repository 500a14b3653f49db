using Quorate.Simulation.Core;
using Quorate.Simulation.Faults;

namespace Quorate.Simulation.Cas;

/// <summary>Adds two faults for CASPaxos: membership changes, and disks that return after their member ran without them.</summary>
internal sealed class CasFaults(CasWorld world, LossyNetwork network, List<CasNode> nodes, ulong seed)
    : LossyFaults<CasNode>(world.Plan, world.Schedule, world.Trace, network, nodes, seed)
{
    protected override bool MayLeaveOneDown => world.Plan is { Members: >= 3, Membership: 0 };

    protected override void ArrangeMore()
    {
        base.ArrangeMore();
        Every(world.Plan.Membership, FaultKind.MembershipChange, ChangeGroup);
        Every(world.Plan.Unmounted, FaultKind.DiskLost, () => WhenOthersAreHealthy(AnyMachine(), Unmount), "disk not mounted");
    }

    // A member can be added at any time, but is removed only while all members are healthy.
    private bool ChangeGroup()
    {
        var (asked, member) = (AnyMachine(), AnyMachine());
        bool removes = world.Global.Newest.Configuration.Find(member.Self) is not null;
        if (removes && (!world.Settled || !Machines.TrueForAll(m => m.DamageLevel == Harm.None)))
            return false;
        return world.ChangeGroup(asked, member);
    }

    // The intact disk comes back at a random point while the group is admitting its empty replacement.
    private void Unmount(CasNode node)
    {
        EndFor(node, power: Random.Chance(0.5), 10_000 + Random.Below(100_000));
        Count(FaultKind.DiskLost);
        var disk = node.Disk;
        ReplaceDisk(node);
        node.SetAside(disk);
        MarkAsDamaged(node, Harm.Disk);
        Later(20_000 + Random.Below(600_000), () =>
        {
            node.SetAside(null);
            if (Healed || node.DamageLevel != Harm.Disk)
                return;
            EndFor(node, power: false, 10_000 + Random.Below(100_000));
            node.Note(Severity.Info, "its own disk is mounted again");
            node.Disk = disk;
        });
    }

    public override void Block(int from, int to) => Network.Block(from, to, true);

    public override void Unblock(int from, int to) => Network.Block(from, to, false);

    protected override bool Transfer() => false; // CASPaxos has no leader

    protected override bool ChangesMembership =>
        !world.Global.Newest.Configuration.Members.All(m => m.Voter) || Machines.Exists(m => m.TakesPart && m.Cas.State.Change is not null);

    // Another disk may be lost only while at least three voters remain.
    protected override bool Settled => world.Plan.Membership == 0 || (world.Settled && world.Global.Newest.Configuration.VoterCount >= 3);

    protected override bool TakesPart(CasNode node) => node.Alive && node.Knows(world.Global.Newest);

    protected override SimDisk NewDisk() => world.Plan.NewDisk(world.NextSeed());
}
