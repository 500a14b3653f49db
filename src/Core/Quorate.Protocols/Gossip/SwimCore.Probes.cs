namespace Quorate.Protocols.Gossip;

/// <summary>Probes one peer at a time (rules 4, 6, 9, 11).</summary>
internal sealed partial class SwimCore
{
    private readonly List<PeerId> _sample = []; // scratch list for random sampling

    private void AdvanceProbe()
    {
        if (S.Probe is { Answered: false } open && S.Now >= open.AskOthersAt)
            ProbeIndirectly(open);
        if (S.Probe is { Answered: false } failed && S.Now >= failed.EndsAt)
        {
            S.Probe = null;
            Fail(failed);
        }
        if (S.Now < S.ProbeAt)
            return;
        int slower = S.Health + 1;
        S.ProbeAt = S.Now + _options.ProbeMicros * slower;
        if (NextTarget() is not { IsNone: false } target)
            return;
        S.Probe = new Probe(target, ++S.LastNumber)
        {
            AskOthersAt = S.Now + _options.ProbeTimeoutMicros * slower,
            EndsAt = S.Now + Math.Min(_options.ProbeMicros, _options.FailMicros) * slower,
        };
        Send(new Ping(S.Self, target, S.LastNumber) { Rumors = Piggyback(target) });
    }

    /// <summary>Selects doubted peers first, and then all peers in a random order that is reshuffled every round (rule 4).</summary>
    private PeerId NextTarget()
    {
        while (S.Doubted.Count > 0)
        {
            var doubt = S.Doubted[0];
            S.Doubted.RemoveAt(0);
            if (S.Find(doubt.Id) is { IsParticipant: true } peer && peer.Incarnation <= doubt.Incarnation)
                return peer.Id;
        }
        for (int pass = 0; pass < 2; pass++)
        {
            while (S.NextOfRound < S.Round.Count)
            {
                var id = S.Round[S.NextOfRound++];
                if (S.Find(id) is { IsParticipant: true })
                    return id;
            }
            S.NextOfRound = 0;
            ListOtherParticipants(S.Round);
            Sample(S.Round, S.Round.Count);
        }
        return PeerId.None;
    }

    /// <summary>Inserts a new peer at a random position in the round, so that every peer is probed within two rounds.</summary>
    private void EnterRound(PeerId id)
    {
        int at = (int)S.Rng.Below(S.Round.Count + 1);
        S.Round.Insert(at, id);
        if (at < S.NextOfRound)
            S.NextOfRound++;
    }

    /// <summary>Probes through other peers, in case only the direct path has failed (rule 6).</summary>
    private void ProbeIndirectly(Probe probe)
    {
        _sample.Clear();
        foreach (var peer in S.Peers)
            if (peer is { State: PeerState.Alive, IsParticipant: true } && peer.Id != S.Self && peer.Id != probe.Target)
                _sample.Add(peer.Id);
        int helpers = Sample(_sample, _options.IndirectProbes);
        for (int i = 0; i < helpers; i++)
            Send(new PingRequest(S.Self, _sample[i], probe.Number, probe.Target) { Rumors = Piggyback(_sample[i]) });
        S.Probe = probe with { AskOthersAt = Instant.Never, Silent = helpers, HadHelpers = helpers > 0 };
    }

    /// <summary>Handles a failed probe. Intermediaries that sent no nack lower the local health (rule 9).</summary>
    private void Fail(Probe probe)
    {
        AdjustHealth(probe.HadHelpers ? probe.Silent : 1);
        if (S.Find(probe.Target) is not { IsLive: true } peer)
            return;
        _out.Diagnostics.Add(new SwimDiagnostic(SwimDiagnosticKind.ProbeFailed, peer.Id, peer.Incarnation));
        OnSuspect(new Rumor(peer.Id, PeerState.Suspect, peer.Incarnation, S.Self));
        NotifySuspect(peer);
    }

    private void AdjustHealth(int worse)
    {
        Mutants.Swap(Mutant.SwimFeelsWell, ref worse, 0);
        S.Health = Math.Clamp(S.Health + worse, 0, _options.MaxHealthScore);
    }

    private void OnAck(Ack message)
    {
        if (S.Probe is { Answered: false } probe && probe.Number == message.Number)
        {
            if (message.Answers)
                AdjustHealth(-1);
            S.Probe = message.Answers ? probe with { Answered = true } : probe with { Silent = Math.Max(0, probe.Silent - 1) };
            return;
        }
        int at = S.IndirectProbes.FindIndex(e => e.Number == message.Number);
        if (at < 0)
            return; // too late
        var indirect = S.IndirectProbes[at];
        S.IndirectProbes.RemoveAt(at);
        Send(new Ack(S.Self, indirect.For, indirect.TheirNumber, true) { Rumors = Piggyback(indirect.For) });
    }

    private void OnPingRequest(PingRequest message)
    {
        S.IndirectProbes.Add(new IndirectProbe(++S.LastNumber, message.From, message.Number, S.Now + _options.ProbeTimeoutMicros));
        Send(new Ping(S.Self, message.Target, S.LastNumber) { Rumors = Piggyback(message.Target) });
    }

    /// <summary>Sends a nack for each indirect probe that has timed out.</summary>
    private void ExpireIndirectProbes()
    {
        while (S.IndirectProbes.Count > 0 && S.Now >= S.IndirectProbes[0].NackAt)
        {
            var probe = S.IndirectProbes[0];
            S.IndirectProbes.RemoveAt(0);
            Send(new Ack(S.Self, probe.For, probe.TheirNumber, false) { Rumors = Piggyback(probe.For) });
        }
    }
}
