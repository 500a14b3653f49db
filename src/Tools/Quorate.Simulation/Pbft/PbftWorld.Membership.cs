using Quorate.Simulation.Faults;

namespace Quorate.Simulation.Pbft;

/// <summary>Membership changes, which operators submit at every member, and replacement of lost machines (pbft.md §17 H6, H7).</summary>
internal sealed partial class PbftWorld
{
    private PbftNode? _joiner;
    private int _spares;

    private void ChangeMembership()
    {
        var informed = Honest.Where(n => n.Alive).MaxBy(n => n.Machine.Membership.Latest.Number);
        if (informed is null)
            return;
        var latest = informed.Machine.Membership.Latest;
        if (informed.Applied <= latest.Above || Wanted(latest.Configuration) is not { } wanted)
            return;
        Faults.Struck(FaultKind.MembershipChange, 0);
        foreach (var node in _nodes.ToArray())
        {
            long id = ++_nextId;
            node.Take(() => node.Propose(new Proposal(id, ProposalKind.Configuration, Configuration: wanted)));
        }
    }

    private ClusterConfiguration? Wanted(ClusterConfiguration c)
    {
        // A pending replacement comes first, because the lost member counts toward f until then.
        if (_joiner is { } joiner && !c.IsVoter(joiner.Id, joiner.Directory))
            return c.With(Configured(joiner));
        var member = c.Members[(int)_random.Below(c.Members.Length)];
        if (_byzantine.Contains(member.Id))
            return null;
        if (Plan.Replaced && _spares == 0 && _random.Chance(0.5))
        {
            var lost = _nodes.First(n => n.Id == member.Id && n.Directory == member.Directory);
            if (lost.Alive)
                lost.LosePower();
            lost.StayDown();
            Lose(lost);
            return c.With(Join(member.Id));
        }
        if (c.VoterCount <= Plan.Members && _spares < 3 && _random.Chance(0.5))
            return c.With(Join(new ReplicaId((byte)(Plan.Members + 1 + _spares))));
        return c.VoterCount > Plan.Members ? c.Without(c.Members.Last(m => !_byzantine.Contains(m.Id)).Id) : null;
    }

    private static ConfiguredMember Configured(PbftNode node) => new(node.Id, node.Directory, true, $"{node.Id}");

    private ConfiguredMember Join(ReplicaId id)
    {
        _spares++;
        var joiner = _joiner = Add(id, NextSeed());
        After(50_000, () => Invite(joiner));
        return Configured(joiner);
    }

    /// <summary>Starts a joining member with the electorates of a member that has executed the change (pbft.md).</summary>
    private void Invite(PbftNode joiner)
    {
        var informed = Honest.FirstOrDefault(n =>
            n.Alive && n.Machine.Membership.Latest.Configuration.IsVoter(joiner.Id, joiner.Directory)
        );
        if (informed is null)
        {
            After(50_000, () => Invite(joiner));
            return;
        }
        joiner.Invitation = [.. informed.Machine.Membership.Electorates];
        Begin(joiner);
    }
}
