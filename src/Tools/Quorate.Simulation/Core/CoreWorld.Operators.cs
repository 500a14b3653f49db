using Quorate.Simulation.Faults;

namespace Quorate.Simulation.Core;

/// <summary>Operator actions: removing and adding members, and replacing directories.</summary>
internal sealed partial class CoreWorld
{
    // Changes the role of one or more random nodes. Operate() repairs the configuration later.
    public bool ChangeMembership()
    {
        if (Leader() is not { } leader || ChangeOneNode(leader.Core.Configuration) is not { } next)
            return false;
        if (Plan.Variant is { MaxVotersPerChange: > 1 } variant)
            for (long more = _prng.Below(variant.MaxVotersPerChange); more > 0; more--)
                next = ChangeOneNode(next) ?? next;
        Change(next);
        return true;
    }

    // Adds, promotes, demotes or removes a random node. Returns null if that is not possible.
    private ClusterConfiguration? ChangeOneNode(ClusterConfiguration configuration)
    {
        var node = _nodes[(int)_prng.Below(_nodes.Count)];
        if (configuration.Find(node.Self) is not { } me)
            return node.Alive ? configuration.With(MemberOf(node, voter: false)) : null;
        if (me.Directory != node.Directory && Plan.Variant is { MaxVotersPerChange: > 1 })
            return configuration.With(MemberOf(node, me.Voter)); // replaces the directory in a single change
        if (me.Voter && configuration.VoterCount <= 1)
            return null;
        return _prng.Chance(0.5) ? configuration.With(me with { Voter = !me.Voter }) : configuration.Without(node.Self);
    }

    /// <summary>Sometimes requests a change before the new leader has committed an entry of its term (Ongaro 2015).</summary>
    public void OnNewLeader()
    {
        if (Plan.Membership > 0 && !_faults.Healed && _prng.Chance(0.5))
            Schedule.After(1 + _prng.Below(300), () =>
            {
                if (ChangeMembership())
                    _faults.Count(FaultKind.MembershipChange);
            });
    }

    // Sends the request to every node that considers itself the leader, including deposed ones.
    private void Change(ClusterConfiguration next)
    {
        foreach (var node in _nodes)
            if (node.Alive && node.Status.Role is Role.Leader or Role.Peer)
            {
                if (Trace.Verbose)
                    Log(node, $"is asked for [{next}]");
                node.Ask(new CoreRequest(RequestKind.Configuration) { Configuration = next });
            }
    }

    public void Operate()
    {
        Schedule.After(30_000 + _prng.Below(100_000), () =>
        {
            if (Loaded)
                Repair();
            Operate();
        });
    }

    private void Repair()
    {
        if (Leader() is not { } leader)
            return;
        var configuration = leader.Core.Configuration;
        foreach (var node in _nodes)
        {
            if (!node.Alive)
                continue;
            var me = configuration.Find(node.Self);
            if (me is null && node.Number <= Plan.Members && _prng.Chance(_faults.Healed ? 1 : 0.2))
            {
                Change(configuration.With(MemberOf(node, voter: false)));
                return;
            }
            if (me is not null && me.Directory != node.Directory)
            {
                Change(configuration.With(me with { Directory = node.Directory, Voter = false }));
                return;
            }
            if (me is { Voter: false } && node.Number <= Plan.Members && _prng.Chance(_faults.Healed ? 1 : 0.3))
            {
                Change(configuration.With(me with { Voter = true }));
                return;
            }
        }
    }
}
