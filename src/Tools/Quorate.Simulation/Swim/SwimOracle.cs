using Quorate.Protocols.Gossip;

namespace Quorate.Simulation.Swim;

/// <summary>
/// Records what each peer announced and which peers are alive, and checks the peers' views against that (protocols/gossip.md, M1 to M5).
/// </summary>
internal sealed class SwimOracle(SwimWorld world)
{
    private readonly Dictionary<(PeerId, Incarnation), PeerProperties> _announced = [];
    private readonly Dictionary<PeerId, Incarnation> _highest = [];

    public long Events { get; private set; }

    /// <summary>The number of times that any peer declared a healthy peer dead.</summary>
    public long FalseDeaths { get; private set; }

    public void Check(SwimNode node, SwimOutbox step)
    {
        RecordAnnouncement(node);
        foreach (var e in step.Events)
        {
            Events++;
            if (world.IsVerbose)
                world.Log(node, $"{e.Id} is {e.State} at {e.Incarnation}");
            world.Trace.Add(world.Schedule.NowMicros, (byte)e.State, node.Number, (long)e.Id.Value);
            var about = world.NodeOf(e.Id);
            if (!_highest.TryGetValue(e.Id, out var highest) || e.Incarnation > highest)
                throw new BreachException("OnlySelfRaises", $"{node.Id} lists {e.Id} at unannounced incarnation {e.Incarnation}"); // M1
            if (e.State == PeerState.Alive && !about.IsRestored && _announced[(e.Id, e.Incarnation)] != e.Properties)
                throw new BreachException("OneWordOnce", $"{node.Id} lists properties that {e.Id} did not announce at {e.Incarnation}");
            if (e.State == PeerState.Alive && !about.IsUp && IsForgotten(about))
                throw new BreachException("EndsAreRemembered", $"{node.Id} considers {e.Id} alive again, although that peer is down");
            if (e.State == PeerState.Dead && about.IsUp && !about.IsAsleep)
                CheckDeath(node, about, e);
        }
        if (!world.IsVerbose)
            return;
        foreach (var note in step.Diagnostics)
            world.Log(node, $"{note.Kind}: {note.About} {note.Incarnation}");
    }

    /// <summary>Rule 11: only a rumor, which stems from an expired suspicion, may declare a peer dead. A table sync must not.</summary>
    public void CheckIndirectReport(SwimNode node, SwimMessage message, SwimOutbox step)
    {
        if (message is not (SyncDigest or SyncRows))
            return;
        foreach (var e in step.Events)
        {
            bool hasRumor = false;
            foreach (var r in message.Rumors)
                hasRumor |= r.Id == e.Id && r.State == PeerState.Dead;
            if (e.State == PeerState.Dead && !hasRumor)
                throw new BreachException("HearsayKillsNobody", $"{node.Id} declared {e.Id} dead because of a table sync");
        }
    }

    /// <summary>Returns whether a peer stopped so long ago that, without other faults, no rumor of it can remain.</summary>
    private bool IsForgotten(SwimNode gone) =>
        world.Plan.FaultProfile == SwimFaultProfile.Calm && world.Schedule.NowMicros - gone.EndedAt > 10_000_000;

    private void CheckDeath(SwimNode node, SwimNode about, in PeerEvent e)
    {
        if (e.Incarnation.Start < about.Core.Incarnation.Start)
            return; // refers to an earlier start
        if (about.LateMicros == 0)
            FalseDeaths++;
        if (world.Plan.FaultProfile == SwimFaultProfile.Calm)
            throw new BreachException("RefutedInTime", $"{node.Id} declared the healthy peer {e.Id} dead at {e.Incarnation}"); // M4
    }

    private void RecordAnnouncement(SwimNode node)
    {
        var (incarnation, properties) = (node.Core.Incarnation, node.Core.State.Own.Properties!);
        if (_announced.TryGetValue((node.Id, incarnation), out var announced) && announced != properties && !node.IsRestored)
            throw new BreachException("OneWordOnce", $"{node.Id} announced two different sets of properties at {incarnation}");
        _announced[(node.Id, incarnation)] = properties;
        if (!_highest.TryGetValue(node.Id, out var highest) || incarnation > highest)
            _highest[node.Id] = incarnation;
    }

    /// <summary>
    /// M3: describes a wrong view, or returns null if every live peer knows exactly the live peers and their incarnations.
    /// </summary>
    public string? Disagreement()
    {
        foreach (var node in world.Nodes)
        {
            if (!node.IsUp)
                continue;
            foreach (var other in world.Nodes)
            {
                var row = node.Core.State.Find(other.Id);
                if (!other.IsUp && row is { IsLive: true })
                    return $"{node.Id} lists the stopped peer {other.Id} as {row.State}";
                if (!other.IsUp)
                    continue;
                if (row is not { State: PeerState.Alive })
                    return $"{node.Id} lists the live peer {other.Id} as {row?.State.ToString() ?? "unknown"}";
                if (row.Incarnation != other.Core.Incarnation)
                    return $"{node.Id} knows {other.Id} at {row.Incarnation}, not {other.Core.Incarnation}";
            }
        }
        return null;
    }

    public bool AllKnowEndOf(SwimNode gone)
    {
        foreach (var node in world.Nodes)
            if (node.IsUp && node.Core.State.Find(gone.Id) is { IsLive: true })
                return false;
        return true;
    }
}
