using Quorate.Runtime.Membership;
using Quorate.Simulation.Faults;

namespace Quorate.Simulation.Served;

/// <summary>Operator actions during faults: graceful stops, rolling restarts, and removing, adding and promoting members.</summary>
internal sealed partial class ServedFaults
{
    private const long TimeoutMicros = 3_000_000;

    /// <summary>Every member runs, knows the same configuration and has applied it, so that no change hides in anybody's log.</summary>
    protected override bool Settled
    {
        get
        {
            if (world.Plan.Membership == 0) return true;
            long index = -1;
            foreach (var member in Machines)
            {
                if (member is not { Alive: true, Member.Host: { } host } || member.PausedUntil > Schedule.NowMicros) return false;
                if (host.Status.ConfigurationIndex != member.Member.Sessions.ConfigurationIndex || (index >= 0 && index != host.Status.ConfigurationIndex)) return false;
                index = host.Status.ConfigurationIndex;
            }
            return true;
        }
    }

    // SIGTERM: hands over, hangs up, writes what it gathered, ends, and is started again.
    private static bool Retire(SimMember member)
    {
        if (member is not { Alive: true, Member.Host: not null }) return false;
        member.Retire();
        return true;
    }

    // One member after the other; the next when the last one takes part again.
    private bool Roll(int number)
    {
        if (Healed || number >= Machines.Count) return false;
        var member = Machines[number];
        int life = member.Incarnation;
        bool any = Retire(member);
        if (any && number > 0) Count(FaultKind.RollingRestart);
        WaitFor(() => member.Incarnation > life && member is { Alive: true, Member.Host: not null } && member.Member.Sessions.Serving, TimeoutMicros, () => Roll(number + 1));
        return any;
    }

    private void WaitFor(Func<bool> condition, long timeout, Action then)
    {
        if (Healed || timeout <= 0) return;
        if (condition()) then();
        else Schedule.After(50_000, () => WaitFor(condition, timeout - 50_000, then));
    }

    // A member is stopped, its directory copied, and the copy put back when the member has run again since, for longer or shorter.
    private void CopyDirectory(SimMember member)
    {
        EndFor(member, power: false, 50_000 + Random.Below(200_000));
        var copy = member.Disk.Copy(Random.Next());
        ulong directory = member.Directory;
        int life = member.Incarnation;
        Later(500_000 + Random.Below(2_000_000), () => PutBack(member, copy, directory, life, tries: 40));
    }

    // Only when all the others have written down that it was started since: while nobody who knows is there, an older copy is believed
    // (storage.md §6.3).
    private void PutBack(SimMember member, SimDisk copy, ulong directory, int life, int tries)
    {
        if (Healed || tries == 0 || member.Directory != directory) return;
        if (member.Alive && member.Incarnation > life && Settled
            && Machines.TrueForAll(m => m.DamageLevel == Harm.None && (m == member || Knows(m, member))))
        {
            EndFor(member, power: Random.Chance(0.5), 50_000 + Random.Below(300_000));
            Count(FaultKind.OlderCopy);
            ReplaceDisk(member, copy);
            MarkAsDamaged(member, Harm.Disk);
        }
        else Later(50_000, () => PutBack(member, copy, directory, life, tries - 1));
    }

    private bool Knows(SimMember other, SimMember member) =>
        other is { Alive: true, Store.Identity: { } identity } && TakesPart(other) && identity.Seen.Saved == identity.Seen.Version
        && identity.Seen.Of(new ReplicaId((byte)member.Number)) is { } seen && seen.Directory == member.Directory
        && seen.Run == member.Store!.Identity.Run;

    // A vote is taken only from the well among the well; who lacks one gets it back.
    private bool ChangeMembership()
    {
        if (world.Leader() is not { } leader || leader.PausedUntil > Schedule.NowMicros) return false;
        var present = leader.Member.Sessions.Configuration;
        var member = AnyMachine();
        var id = new ReplicaId((byte)member.Number);
        if (present.Find(id) is { Voter: true })
        {
            if (present.VoterCount < 3 || !Settled || !Machines.TrueForAll(m => m.DamageLevel == Harm.None)) return false;
            Ask(leader, MembershipChange.Remove, member);
        }
        else Repair(leader, present, member);
        return true;
    }

    private void Repair(SimMember leader, ClusterConfiguration present, SimMember member)
    {
        switch (present.Find(new ReplicaId((byte)member.Number)))
        {
            case null:
                Ask(leader, MembershipChange.Add, member);
                break;
            case { Voter: false, Returning: false }:
                Ask(leader, MembershipChange.Promote, member);
                break;
            default:
                break; // it votes, or takes its vote back by itself
        }
    }

    private void Ask(SimMember leader, MembershipChange change, SimMember member)
    {
        leader.Member.Membership.Change(change, new ReplicaId((byte)member.Number), member.PeerAddress, wrong => leader.Note(1, $"members {change} n{member.Number}: {wrong ?? "done"}"));
        leader.WakeAfter(1);
    }

    /// <summary>From now on nothing is taken, and everybody gets its vote back.</summary>
    private void RepairMembers()
    {
        if (world.Leader() is { } leader)
            foreach (var member in Machines)
                if (member.Alive) Repair(leader, leader.Member.Sessions.Configuration, member);
        Schedule.After(200_000, RepairMembers);
    }
}
