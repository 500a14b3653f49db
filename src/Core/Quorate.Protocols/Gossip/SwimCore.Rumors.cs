namespace Quorate.Protocols.Gossip;

/// <summary>Disseminates rumors by piggybacking them on every message and by periodic gossip (rules 8, 16).</summary>
internal sealed partial class SwimCore
{
    private readonly List<Rumor> _piggyback = []; // scratch list for the rumors of one message
    private readonly List<SwimPeer> _selected = []; // scratch list for the subjects of those rumors

    /// <summary>How many times each peer sends a rumor, which is enough to reach all peers with high probability.</summary>
    private int MaxSends => _options.RetransmitFactor * ((Logarithm.Log10(S.Participants + 1) + 999) / 1000);

    /// <summary>Starts disseminating a peer's current state, replacing any older rumor about it (rule 16).</summary>
    private void Spread(SwimPeer peer, PeerId by)
    {
        if (peer.Hot)
            S.Hot.Remove(peer);
        peer.By = by;
        peer.Sends = 0;
        peer.Order = ++S.LastOrder;
        S.Hot.Add(peer);
        peer.Hot = true;
        if (S.GossipAt == Instant.Never)
            S.GossipAt = Math.Max(S.Now, S.LastGossip + _options.GossipMicros);
    }

    private static Rumor RumorOf(SwimPeer peer) =>
        new(peer.Id, peer.State, peer.Incarnation, peer.By, peer.State == PeerState.Alive ? peer.Properties : null);

    /// <summary>
    /// Selects the rumors to piggyback. A suspected or dead receiver gets the rumor about itself, so that it can refute (rule 8), and no
    /// gossip, which would probably be lost.
    /// </summary>
    private Rumor[] Piggyback(PeerId to, bool introduces = false)
    {
        _piggyback.Clear();
        var accused = S.Find(to) is { State: not PeerState.Alive } peer ? peer : null;
        Mutants.Swap(Mutant.SwimAccusedUntold, ref accused, null);
        if (accused is not null)
            _piggyback.Add(RumorOf(accused));
        if (introduces)
            _piggyback.Add(RumorOf(S.Own));
        if (accused is null && S.Hot.Count > 0)
            AddFreshest(introduces ? S.Own : null);
        return _piggyback.Count == 0 ? [] : [.. _piggyback];
    }

    private void AddFreshest(SwimPeer? introduced)
    {
        int room = _options.RumorBytes;
        int max = MaxSends;
        Mutants.Swap(Mutant.SwimRumoursNeverEnd, ref max, int.MaxValue);
        foreach (var peer in S.Hot)
        {
            if (peer == introduced)
                continue;
            var rumor = RumorOf(peer);
            room -= SwimCodec.SizeOf(rumor);
            if (room < 0)
                break;
            _piggyback.Add(rumor);
            _selected.Add(peer);
        }
        foreach (var peer in _selected)
        {
            S.Hot.Remove(peer);
            peer.Hot = ++peer.Sends < max;
            if (peer.Hot)
                S.Hot.Add(peer);
        }
        _selected.Clear();
    }

    private void SpreadRumors()
    {
        S.GossipAt = Instant.Never;
        S.LastGossip = S.Now;
        ListOtherParticipants(_sample);
        int count = Sample(_sample, _options.GossipPeers);
        for (int i = 0; i < count && S.Hot.Count > 0; i++)
            Send(new GossipMessage(S.Self, _sample[i]) { Rumors = Piggyback(_sample[i]) });
        if (S.Hot.Count > 0)
            S.GossipAt = S.Now + _options.GossipMicros;
    }

    /// <summary>Notifies the accused peer directly (rule 8).</summary>
    private void NotifySuspect(SwimPeer peer)
    {
        if (peer.Owner == peer.Id)
            Send(new GossipMessage(S.Self, peer.Id) { Rumors = Piggyback(peer.Id) });
    }
}
