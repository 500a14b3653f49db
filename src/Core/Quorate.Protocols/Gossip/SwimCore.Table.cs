namespace Quorate.Protocols.Gossip;

/// <summary>Applies rumors to the peer table according to the override order (rules 1 to 3, 7, 10, 12, 13).</summary>
internal sealed partial class SwimCore
{
    /// <summary>Gets whether no further client is tracked. Tombstones do not take the places of live peers.</summary>
    private bool IsFull => S.Live >= _options.MaxPeers || S.Peers.Count >= Math.Max(_options.MaxPeers, _options.MaxTableRows);

    private void OnRumor(in Rumor rumor)
    {
        if (rumor.Id == S.Self)
            OnRumorAboutSelf(rumor);
        else if (AnswerForClient(rumor))
            return; // handled on behalf of a local client
        else if (rumor.State == PeerState.Alive)
            OnAlive(rumor);
        else if (rumor.State == PeerState.Suspect)
            OnSuspect(rumor);
        else
            OnDeadOrLeft(rumor);
    }

    /// <summary>Refutes a rumor that this peer is suspect or gone, or has an incarnation that it does not remember (rule 3).</summary>
    private void OnRumorAboutSelf(in Rumor rumor)
    {
        var own = S.Own.Incarnation;
        if (rumor.Incarnation < own || (rumor.Incarnation == own && rumor.State == PeerState.Alive))
            return;
        bool leaves = S.Leaving;
        Mutants.Swap(Mutant.SwimReturnsWhileLeaving, ref leaves, false);
        if (leaves || !IsPlausible(rumor, own))
            return;
        var next = rumor.Incarnation.Next;
        Mutants.Swap(Mutant.SwimRefutesAtSame, ref next, own);
        Mutants.Swap(Mutant.SwimRefutesByOne, ref next, own.Next);
#if MUTANTS
        // Only SwimReturnsWhileLeaving gets here after this peer has left.
        if (!S.Own.IsLive)
            S.Participants++;
        S.SetState(S.Own, PeerState.Alive);
#endif
        AnnounceSelf(next, S.Waiting ?? S.Own.Properties!);
        if (rumor.State != PeerState.Alive)
            AdjustHealth(1);
        _out.Diagnostics.Add(new SwimDiagnostic(SwimDiagnosticKind.Refuted, rumor.By, next));
    }

    private void OnAlive(in Rumor rumor)
    {
        if (rumor.Properties is null)
            return;
        var peer = S.Find(rumor.Id);
        if (!IsPlausible(rumor, peer?.Incarnation))
            return;
        if (rumor.By != rumor.Id && peer is not { IsLive: true } && IsFull)
            return;
        if (peer is null)
        {
            peer = new SwimPeer(rumor.Id);
            S.Peers.Insert(~S.IndexOf(rumor.Id), peer);
        }
        else if (IsStaleRumor(peer, rumor))
            return;
        bool restarted = peer.IsParticipant && rumor.Incarnation.Start > peer.Incarnation.Start;
        MarkAlive(peer, rumor);
        if (restarted)
            LoseClientsOf(peer.Id);
    }

    private void MarkAlive(SwimPeer peer, in Rumor rumor)
    {
        bool tookPart = peer.IsParticipant;
        S.SetState(peer, PeerState.Alive);
        peer.Incarnation = rumor.Incarnation;
        peer.Deadline = Instant.Never;
        peer.Accusers.Clear();
        UpdateProperties(peer, rumor, tookPart);
        Spread(peer, rumor.By);
        RaiseEvent(peer);
    }

    /// <summary>Updates a peer's properties and owner, and adjusts the set of participants.</summary>
    private void UpdateProperties(SwimPeer peer, in Rumor rumor, bool tookPart)
    {
        peer.PropertiesIncarnation = rumor.Incarnation;
        peer.Properties = rumor.Properties;
        peer.Owner = rumor.By;
        if (peer.IsParticipant == tookPart)
            return;
        S.Participants += tookPart ? -1 : 1;
        if (!tookPart)
            EnterRound(peer.Id);
    }

    /// <summary>Returns whether an alive rumor is outdated. If an accusation overtook it, its properties are still applied.</summary>
    private bool IsStaleRumor(SwimPeer peer, in Rumor rumor)
    {
        bool old = rumor.Incarnation <= peer.Incarnation;
        if (old && peer.IsLive && rumor.Incarnation > peer.PropertiesIncarnation)
        {
            UpdateProperties(peer, rumor, peer.IsParticipant);
            RaiseEvent(peer);
        }
        Mutants.Swap(Mutant.SwimOldWordRevives, ref old, old && peer.State != PeerState.Dead);
        return old;
    }

    private void OnSuspect(in Rumor rumor)
    {
        // Ignore a suspicion about a peer that is unknown, dead or departed.
        if (S.Find(rumor.Id) is not { IsLive: true } peer)
            return;
        if (rumor.Incarnation < peer.Incarnation || !IsPlausible(rumor, peer.Incarnation))
            return;
        if (peer.State == PeerState.Suspect && rumor.Incarnation == peer.Incarnation)
        {
            Confirm(peer, rumor.By);
            return;
        }
        S.SetState(peer, PeerState.Suspect);
        peer.Incarnation = rumor.Incarnation;
        peer.SuspectedAt = S.Now;
        peer.Accusers.Clear();
        peer.Accusers.Add(rumor.By);
        SetDeadline(peer, S.Now + (peer.IsParticipant ? SuspicionMicros(0) : ReconnectTimeout(peer, rumor.By)));
        Spread(peer, rumor.By);
        RaiseEvent(peer);
    }

    /// <summary>Counts an independent accuser. Each of the first few shortens the suspicion and is disseminated (rule 7).</summary>
    private void Confirm(SwimPeer peer, PeerId by)
    {
        bool counts = peer.IsParticipant && !peer.Accusers.Contains(by);
        Mutants.Swap(Mutant.SwimOneAccuserIsEnough, ref counts, true);
        if (!counts || peer.Accusers.Count > Confirmations)
            return;
        peer.Accusers.Add(by);
        SetDeadline(peer, peer.SuspectedAt + SuspicionMicros(peer.Accusers.Count - 1));
        Spread(peer, by);
    }

    private void OnDeadOrLeft(in Rumor rumor)
    {
        var peer = S.Find(rumor.Id);
        if (!IsPlausible(rumor, peer?.Incarnation))
            return;
        if (peer is null)
        {
            // Keep a tombstone even for an unknown peer, because a stale alive rumor may still be in flight (rule 10).
            peer = new SwimPeer(rumor.Id);
            S.Peers.Insert(~S.IndexOf(rumor.Id), peer);
        }
        else if (rumor.Incarnation < peer.Incarnation)
            return;
        else if (rumor.Incarnation == peer.Incarnation && rumor.State <= peer.State)
            return;
        bool wasHere = peer.IsLive;
        bool tookPart = peer.IsParticipant;
        S.SetState(peer, rumor.State);
        peer.Incarnation = rumor.Incarnation;
        peer.Accusers.Clear();
        long memory = _options.TombstoneMicros;
        Mutants.Swap(Mutant.SwimForgetsTheDead, ref memory, 1);
        SetDeadline(peer, S.Now + memory);
        Spread(peer, rumor.By);
        if (!wasHere)
            return;
        if (tookPart)
            S.Participants--;
        RaiseEvent(peer);
        if (tookPart)
            LoseClientsOf(peer.Id);
    }

    /// <summary>Rejects an implausibly high incarnation, which is corrupt or forged and might never be refuted (rule 13).</summary>
    private bool IsPlausible(in Rumor rumor, Incarnation? known)
    {
        bool plausible = rumor.Incarnation.CanFollow(known ?? new Incarnation(rumor.Incarnation.Start, 0));
        Mutants.Swap(Mutant.SwimAnyIncarnation, ref plausible, true);
        if (!plausible)
            _out.Diagnostics.Add(new SwimDiagnostic(SwimDiagnosticKind.Implausible, rumor.Id, rumor.Incarnation));
        return plausible;
    }

    private void RaiseEvent(SwimPeer peer) => _out.Events.Add(new PeerEvent(peer.Id, peer.State, peer.Incarnation, peer.Properties));

    // ---- Time

    /// <summary>The number of confirmations to wait for. With too few peers it is 0, so the suspicion starts short (rule 7).</summary>
    private int Confirmations
    {
        get
        {
            bool enough = S.Participants - 2 >= _options.Confirmations;
            Mutants.Swap(Mutant.SwimAwaitsTheMissing, ref enough, true);
            return enough ? _options.Confirmations : 0;
        }
    }

    /// <summary>Returns the suspicion timeout, which falls logarithmically to its minimum as confirmations arrive.</summary>
    private long SuspicionMicros(int confirmed)
    {
        long min = _options.ShortestSuspicionMicros(S.Participants);
        int wanted = Confirmations;
        if (wanted == 0 || confirmed >= wanted)
            return min;
        long max = min * _options.LongestSuspicionFactor;
        return max - (max - min) * Logarithm.Log10(confirmed + 1) / Logarithm.Log10(wanted + 1);
    }

    private void SetDeadline(SwimPeer peer, long at)
    {
        peer.Deadline = at;
        S.PeerAt = Math.Min(S.PeerAt, at);
    }

    private void ExpirePeers()
    {
        if (S.Now < S.PeerAt)
            return;
        S.PeerAt = Instant.Never;
        for (int i = S.Peers.Count - 1; i >= 0; i--)
        {
            var peer = S.Peers[i];
            if (peer.Deadline > S.Now)
                S.PeerAt = Math.Min(S.PeerAt, peer.Deadline);
            else if (peer.State == PeerState.Suspect)
            {
                OnDeadOrLeft(new Rumor(peer.Id, PeerState.Dead, peer.Incarnation, S.Self));
                NotifySuspect(peer);
            }
            else
            {
                S.Peers.RemoveAt(i);
                if (peer.Hot)
                    S.Hot.Remove(peer);
            }
        }
    }
}
