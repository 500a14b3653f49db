namespace Quorate.Protocols.Gossip;

/// <summary>The state at the previous invariant check, used to validate transitions.</summary>
internal sealed class SwimShadow
{
    internal readonly List<(PeerId Id, PeerState State, Incarnation Incarnation)> Rows = [];
    internal int MaxParticipants;
    internal bool Leaving;
    internal Incarnation Own;
}

/// <summary>Checks the local invariants listed in protocols/gossip.md. The simulator checks those that span peers.</summary>
internal static class SwimInvariants
{
    public static void CheckLocal(SwimCore core, SwimShadow shadow)
    {
        var s = core.State;
        shadow.MaxParticipants = Math.Max(shadow.MaxParticipants, s.Participants);
        CheckOrder(s, shadow);
        CheckRumors(core, s, shadow);
        if (shadow.Leaving)
            Invariant.That(s.Own.State == PeerState.Left && s.Own.Incarnation == shadow.Own, "LeftIsLeft", $"{s.Self} came back");
        Invariant.That(s.Own.Incarnation >= shadow.Own, "OnlySelfRaises", $"{s.Self} fell from {shadow.Own} to {s.Own.Incarnation}");
        (shadow.Leaving, shadow.Own) = (s.Leaving, s.Own.Incarnation);
    }

    /// <summary>M2 and M5: within one incarnation, a row only moves from alive to suspect to dead to left.</summary>
    private static void CheckOrder(SwimState s, SwimShadow shadow)
    {
        int was = 0,
            here = 0;
        foreach (var peer in s.Peers)
        {
            if (peer.IsParticipant)
                here++;
            Invariant.That(!peer.IsLive || peer.Properties is not null, "OverrideOrder", $"{peer.Id} is live without properties");
            while (was < shadow.Rows.Count && shadow.Rows[was].Id.CompareTo(peer.Id) < 0)
                was++;
            if (was == shadow.Rows.Count || shadow.Rows[was].Id != peer.Id)
                continue;
            var (_, state, incarnation) = shadow.Rows[was];
            if (peer.Incarnation > incarnation)
                continue;
            Invariant.That(peer.Incarnation == incarnation, "OverrideOrder", $"{peer.Id} fell from {incarnation} to {peer.Incarnation}");
            Invariant.That(
                peer.State >= state,
                state >= PeerState.Dead ? "DeadStaysDead" : "OverrideOrder",
                $"{peer.Id} was {state} at {incarnation} and is {peer.State}"
            );
        }
        Invariant.That(here == s.Participants, "OverrideOrder", $"{s.Participants} counted, {here} take part");
        Invariant.That(s.Live == s.Peers.Count(static peer => peer.IsLive), "OverrideOrder", $"{s.Live} is not the number of live peers");
        shadow.Rows.Clear();
        foreach (var peer in s.Peers)
            shadow.Rows.Add((peer.Id, peer.State, peer.Incarnation));
    }

    /// <summary>M7: there is at most one rumor per peer, and each is sent a bounded number of times.</summary>
    private static void CheckRumors(SwimCore core, SwimState s, SwimShadow shadow)
    {
        int max = core.Options.RetransmitFactor * ((Logarithm.Log10(shadow.MaxParticipants + 1) + 999) / 1000);
        int hot = 0;
        foreach (var peer in s.Peers)
        {
            if (peer.Hot)
                hot++;
            Invariant.That(peer.Sends <= max, "BoundedBuffers", $"{peer.Id} was spread {peer.Sends} times, {max} are allowed");
        }
        Invariant.That(hot == s.Hot.Count, "BoundedBuffers", $"{s.Hot.Count} rumors about {hot} peers");
    }
}
