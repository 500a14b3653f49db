using Quorate.Protocols.Gossip;

namespace Quorate.Simulation.Swim;

/// <summary>
/// Records what each peer announced and which peers are alive, and checks the peers' views against that (README.md of Gossip, M1 to M5).
/// </summary>
internal sealed class SwimOracle(SwimWorld world)
{
    private readonly Dictionary<(PeerId, Incarnation), PeerProperties> _said = [];
    private readonly Dictionary<PeerId, Incarnation> _highest = [];

    public long Events { get; private set; }

    /// <summary>Peers that were declared dead while they lived, awake and connected, each time at each of the others.</summary>
    public long FalseDeaths { get; private set; }

    /// <summary>After each step of a peer.</summary>
    public void Check(SwimNode node, SwimOutbox step)
    {
        Receive(node);
        foreach (var e in step.Events)
        {
            Events++;
            if (world.IsVerbose) world.Log(node, $"{e.Id} is {e.State} at {e.Incarnation}");
            world.Trace.Add(world.Schedule.NowMicros, (byte)e.State, node.Number, (long)e.Id.Value);
            var about = world.NodeOf(e.Id);
            if (!_highest.TryGetValue(e.Id, out var highest) || e.Incarnation > highest)
                throw new BreachException("OnlySelfRaises", $"{node.Id} holds {e.Id} at {e.Incarnation}, which it never said"); // M1
            if (e.State == PeerState.Alive && !about.IsRestored && _said[(e.Id, e.Incarnation)] != e.Properties)
                throw new BreachException("OneWordOnce", $"{node.Id} holds what {e.Id} did not say at {e.Incarnation}");
            if (e.State == PeerState.Alive && !about.IsUp && IsForgotten(about))
                throw new BreachException("EndsAreRemembered", $"{node.Id} believes that {e.Id} came back, which is gone");
            if (e.State == PeerState.Dead && about.IsUp && !about.IsAsleep) CheckDeath(node, about, e);
        }
        if (!world.IsVerbose) return;
        foreach (var note in step.Diagnostics) world.Log(node, $"{note.Kind}: {note.About} {note.Incarnation}");
    }

    /// <summary>Nobody dies because another table says so (rule 11): only of a rumour, which began with a suspicion that ran out.</summary>
    public void CheckIndirectReport(SwimNode node, SwimMessage message, SwimOutbox step)
    {
        if (message is not (SyncDigest or SyncRows)) return;
        foreach (var e in step.Events)
        {
            bool rumour = false;
            foreach (var r in message.Rumors) rumour |= r.Id == e.Id && r.State == PeerState.Dead;
            if (e.State == PeerState.Dead && !rumour)
                throw new BreachException("HearsayKillsNobody", $"{node.Id} buried {e.Id} over a table");
        }
    }

    /// <summary>Where nothing else is wrong, no word of a life is left so long after its end.</summary>
    private bool IsForgotten(SwimNode gone) =>
        world.Plan.FaultProfile == SwimFaultProfile.Calm && world.Schedule.NowMicros - gone.EndedAt > 10_000_000;

    private void CheckDeath(SwimNode node, SwimNode about, in PeerEvent e)
    {
        if (e.Incarnation.Start < about.Core.Incarnation.Start) return; // an earlier life of it
        if (about.LateMicros == 0) FalseDeaths++;
        if (world.Plan.FaultProfile == SwimFaultProfile.Calm)
            throw new BreachException("RefutedInTime", $"{node.Id} buried {e.Id} at {e.Incarnation}, and nothing was wrong"); // M4
    }

    private void Receive(SwimNode node)
    {
        var (incarnation, properties) = (node.Core.Incarnation, node.Core.State.Own.Properties!);
        if (_said.TryGetValue((node.Id, incarnation), out var said) && said != properties && !node.IsRestored)
            throw new BreachException("OneWordOnce", $"{node.Id} said two things at {incarnation}");
        _said[(node.Id, incarnation)] = properties;
        if (!_highest.TryGetValue(node.Id, out var highest) || incarnation > highest) _highest[node.Id] = incarnation;
    }

    /// <summary>M3, and that all see the same: null when everybody that lives knows exactly who lives, by its newest word.</summary>
    public string? Disagreement()
    {
        foreach (var node in world.Nodes)
        {
            if (!node.IsUp) continue;
            foreach (var other in world.Nodes)
            {
                var row = node.Core.State.Find(other.Id);
                if (!other.IsUp && row is { IsLive: true }) return $"{node.Id} takes {other.Id} for {row.State}, which is gone";
                if (!other.IsUp) continue;
                if (row is not { State: PeerState.Alive })
                    return $"{node.Id} takes {other.Id} for {row?.State.ToString() ?? "nobody"}, which lives";
                if (row.Incarnation != other.Core.Incarnation)
                    return $"{node.Id} knows {other.Id} at {row.Incarnation}, not {other.Core.Incarnation}";
            }
        }
        return null;
    }

    /// <summary>Whether everybody that lives knows that this one is gone.</summary>
    public bool AllKnowEndOf(SwimNode gone)
    {
        foreach (var node in world.Nodes)
            if (node.IsUp && node.Core.State.Find(gone.Id) is { IsLive: true }) return false;
        return true;
    }
}
