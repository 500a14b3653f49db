using Quorate.Runtime.Membership;
using Quorate.Simulation.Faults;

namespace Quorate.Simulation.Served;

/// <summary>Operator actions during faults: graceful stops, rolling restarts, and removing, adding and promoting members.</summary>
internal sealed partial class ServedFaults
{
    private const long TimeoutMicros = 3_000_000;

    /// <summary>Whether all members are running and have applied the same configuration, so that no log holds a pending change.</summary>
    protected override bool Settled
    {
        get
        {
            if (world.Plan.Membership == 0)
                return true;
            long index = -1;
            foreach (var member in Machines)
            {
                if (member is not { Alive: true, Member.Host: { } host } || member.PausedUntil > Schedule.NowMicros)
                    return false;
                if (
                    host.Status.ConfigurationIndex != member.Member.Sessions.ConfigurationIndex
                    || (index >= 0 && index != host.Status.ConfigurationIndex)
                )
                    return false;
                index = host.Status.ConfigurationIndex;
            }
            return true;
        }
    }

    // As on SIGTERM, the member hands over leadership, disconnects its clients, flushes its writes and exits. It is then restarted.
    private static bool Retire(SimMember member)
    {
        if (member is not { Alive: true, Member.Host: not null })
            return false;
        member.Retire();
        return true;
    }

    // Restarts the members one at a time, each after the previous one serves again.
    private bool Roll(int number)
    {
        if (Healed || number >= Machines.Count)
            return false;
        var member = Machines[number];
        int life = member.Incarnation;
        bool any = Retire(member);
        if (any && number > 0)
            Count(FaultKind.RollingRestart);
        WaitFor(
            () => member.Incarnation > life && member is { Alive: true, Member.Host: not null } && member.Member.Sessions.Serving,
            TimeoutMicros,
            () => Roll(number + 1)
        );
        return any;
    }

    private void WaitFor(Func<bool> condition, long timeout, Action then)
    {
        if (Healed || timeout <= 0)
            return;
        if (condition())
            then();
        else
            Schedule.After(50_000, () => WaitFor(condition, timeout - 50_000, then));
    }

    // Stops a member and copies its directory. The copy is restored after the member has run again for a while.
    private void CopyDirectory(SimMember member)
    {
        EndFor(member, power: false, 50_000 + Random.Below(200_000));
        var copy = member.Disk.Copy(Random.Next());
        ulong directory = member.Directory;
        int life = member.Incarnation;
        Later(500_000 + Random.Below(2_000_000), () => PutBack(member, copy, directory, life, tries: 40));
    }

    // Waits until all other members have durably recorded the member's restart, because only they can detect an older copy (storage.md
    // §6.3).
    private void PutBack(SimMember member, SimDisk copy, ulong directory, int life, int tries)
    {
        if (Healed || tries == 0 || member.Directory != directory)
            return;
        if (
            member.Alive
            && member.Incarnation > life
            && Settled
            && Machines.TrueForAll(m => m.DamageLevel == Harm.None && (m == member || Knows(m, member)))
        )
        {
            EndFor(member, power: Random.Chance(0.5), 50_000 + Random.Below(300_000));
            Count(FaultKind.OlderCopy);
            ReplaceDisk(member, copy);
            member.OlderDirectory = directory;
            MarkAsDamaged(member, Harm.Disk);
        }
        else
            Later(50_000, () => PutBack(member, copy, directory, life, tries - 1));
    }

    private bool Knows(SimMember other, SimMember member) =>
        other is { Alive: true, Store.Identity: { } identity }
        && TakesPart(other)
        && identity.Seen.Saved == identity.Seen.Version
        && identity.Seen.Of(new ReplicaId((byte)member.Number)) is { } seen
        && seen.Directory == member.Directory
        && seen.Run == member.Store!.Identity.Run;

    // Removes a voter only if all members are healthy. A member without a vote is added or promoted instead.
    private bool ChangeMembership()
    {
        if (world.Leader() is not { } leader || leader.PausedUntil > Schedule.NowMicros)
            return false;
        var present = leader.Member.Sessions.Configuration;
        var member = AnyMachine();
        var id = new ReplicaId((byte)member.Number);
        if (present.Find(id) is { Voter: true })
        {
            if (present.VoterCount < 3 || !Settled || !Machines.TrueForAll(m => m.DamageLevel == Harm.None))
                return false;
            Ask(leader, MembershipChange.Remove, member);
        }
        else
            Repair(leader, present, member);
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
                break; // it is a voter, or regains its vote automatically
        }
    }

    private void Ask(SimMember leader, MembershipChange change, SimMember member)
    {
        leader.Member.Membership.Change(change, new ReplicaId((byte)member.Number), member.PeerAddress, wrong =>
            leader.Note(Severity.Info, $"members {change} n{member.Number}: {wrong?.Text ?? "done"}")
        );
        leader.WakeAfter(1);
    }

    /// <summary>Keeps adding and promoting members after healing, so that all become voters again.</summary>
    private void RepairMembers()
    {
        if (world.Leader() is { } leader)
            foreach (var member in Machines)
                if (member.Alive)
                    Repair(leader, leader.Member.Sessions.Configuration, member);
        Schedule.After(200_000, RepairMembers);
    }
}
