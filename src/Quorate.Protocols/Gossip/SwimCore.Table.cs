namespace Quorate.Protocols.Gossip;

/// <summary>Applies rumors to the peer table according to the override order (rules 1 to 3, 7, 10, 12, 13).</summary>
internal sealed partial class SwimCore
{
    private void OnRumor(in Rumour rumour)
    {
        if (rumour.Id == S.Self) OnRumorAboutSelf(rumour);
        else if (IsAnswered(rumour)) return; // by this member, for its client
        else if (rumour.State == PeerState.Alive) OnAlive(rumour);
        else if (rumour.State == PeerState.Suspect) OnSuspect(rumour);
        else OnDeadOrLeft(rumour);
    }

    /// <summary>Somebody believes an end of it, or remembers a life that it forgot: it speaks above that (rule 3).</summary>
    private void OnRumorAboutSelf(in Rumour rumour)
    {
        var own = S.Own.Incarnation;
        if (rumour.Incarnation < own || (rumour.Incarnation == own && rumour.State == PeerState.Alive)) return;
        bool leaves = S.Leaving;
        Mutants.Swap(Mutant.SwimReturnsWhileLeaving, ref leaves, false);
        if (leaves || !IsPlausible(rumour, own)) return;
        var next = rumour.Incarnation.Next;
        Mutants.Swap(Mutant.SwimRefutesAtSame, ref next, own);
        Mutants.Swap(Mutant.SwimRefutesByOne, ref next, own.Next);
#if MUTANTS
        if (S.Leaving) (S.Own.State, S.Here) = (PeerState.Alive, S.Here + (S.Own.IsHere ? 0 : 1));
#endif
        AnnounceSelf(next, S.Waiting ?? S.Own.Properties!);
        if (rumour.State != PeerState.Alive) Feel(1);
        _out.Diagnostics.Add(new SwimDiagnostic(SwimDiagnosticKind.Refuted, rumour.By, next));
    }

    private void OnAlive(in Rumour rumour)
    {
        if (rumour.Properties is null) return;
        var peer = S.Find(rumour.Id);
        if (!IsPlausible(rumour, peer?.Incarnation)) return;
        if (peer is null)
        {
            if (rumour.By != rumour.Id && S.Peers.Count >= _options.MaxPeers) return;
            peer = new SwimPeer(rumour.Id);
            S.Peers.Insert(~S.IndexOf(rumour.Id), peer);
        }
        else if (IsStaleRumor(peer, rumour)) return;
        bool isNewLife = peer.TakesPart && rumour.Incarnation.Start > peer.Incarnation.Start;
        Believe(peer, rumour);
        if (isNewLife) LoseClientsOf(peer.Id);
    }

    private void Believe(SwimPeer peer, in Rumour word)
    {
        bool tookPart = peer.TakesPart;
        peer.State = PeerState.Alive;
        peer.Incarnation = word.Incarnation;
        peer.Deadline = Instant.Never;
        peer.Accusers.Clear();
        Note(peer, word, tookPart);
        Spread(peer, word.By);
        RaiseEvent(peer);
    }

    /// <summary>What it says of itself.</summary>
    private void Note(SwimPeer peer, in Rumour word, bool tookPart)
    {
        (peer.Told, peer.Properties, peer.Speaker) = (word.Incarnation, word.Properties, word.By);
        if (peer.TakesPart == tookPart) return;
        S.Here += tookPart ? -1 : 1;
        if (!tookPart) EnterRound(peer.Id);
    }

    /// <summary>An accusation of that very word may have come before it: then its properties are news all the same.</summary>
    private bool IsStaleRumor(SwimPeer peer, in Rumour rumour)
    {
        bool old = rumour.Incarnation <= peer.Incarnation;
        if (old && peer.IsHere && rumour.Incarnation > peer.Told)
        {
            Note(peer, rumour, peer.TakesPart);
            RaiseEvent(peer);
        }
        Mutants.Swap(Mutant.SwimOldWordRevives, ref old, old && peer.State != PeerState.Dead);
        return old;
    }

    private void OnSuspect(in Rumour rumour)
    {
        // Of an unknown one there is nothing to doubt, and against an end a suspicion says nothing.
        if (S.Find(rumour.Id) is not { IsHere: true } peer) return;
        if (rumour.Incarnation < peer.Incarnation || !IsPlausible(rumour, peer.Incarnation)) return;
        if (peer.State == PeerState.Suspect && rumour.Incarnation == peer.Incarnation)
        {
            Confirm(peer, rumour.By);
            return;
        }
        peer.State = PeerState.Suspect;
        peer.Incarnation = rumour.Incarnation;
        peer.SuspectedAt = S.Now;
        peer.Accusers.Clear();
        peer.Accusers.Add(rumour.By);
        SetDeadline(peer, S.Now + (peer.TakesPart ? SuspicionMicros(0) : ReconnectTimeout(peer, rumour.By)));
        Spread(peer, rumour.By);
        RaiseEvent(peer);
    }

    /// <summary>Each of the first independent accusers shortens the suspicion, and everybody hears of each (rule 7).</summary>
    private void Confirm(SwimPeer peer, PeerId by)
    {
        bool counts = peer.TakesPart && !peer.Accusers.Contains(by);
        Mutants.Swap(Mutant.SwimOneAccuserIsEnough, ref counts, true);
        if (!counts || peer.Accusers.Count > Confirmations) return;
        peer.Accusers.Add(by);
        SetDeadline(peer, peer.SuspectedAt + SuspicionMicros(peer.Accusers.Count - 1));
        Spread(peer, by);
    }

    private void OnDeadOrLeft(in Rumour rumour)
    {
        var peer = S.Find(rumour.Id);
        if (!IsPlausible(rumour, peer?.Incarnation)) return;
        if (peer is null)
        {
            // It is remembered all the same: an old word that it lives may be on its way (rule 10).
            peer = new SwimPeer(rumour.Id);
            S.Peers.Insert(~S.IndexOf(rumour.Id), peer);
        }
        else if (rumour.Incarnation < peer.Incarnation) return;
        else if (rumour.Incarnation == peer.Incarnation && rumour.State <= peer.State) return;
        bool wasHere = peer.IsHere, tookPart = peer.TakesPart;
        peer.State = rumour.State;
        peer.Incarnation = rumour.Incarnation;
        peer.Accusers.Clear();
        long memory = _options.MemoryMicros;
        Mutants.Swap(Mutant.SwimForgetsTheDead, ref memory, 1);
        SetDeadline(peer, S.Now + memory);
        Spread(peer, rumour.By);
        if (!wasHere) return;
        if (tookPart) S.Here--;
        RaiseEvent(peer);
        if (tookPart) LoseClientsOf(peer.Id);
    }

    /// <summary>A number that nobody can have reached is damaged or forged, and could never be refuted (rule 13).</summary>
    private bool IsPlausible(in Rumour rumour, Incarnation? known)
    {
        bool plausible = rumour.Incarnation.CanFollow(known ?? new Incarnation(rumour.Incarnation.Start, 0));
        Mutants.Swap(Mutant.SwimAnyIncarnation, ref plausible, true);
        if (!plausible) _out.Diagnostics.Add(new SwimDiagnostic(SwimDiagnosticKind.Implausible, rumour.Id, rumour.Incarnation));
        return plausible;
    }

    private void RaiseEvent(SwimPeer peer) => _out.Events.Add(new PeerEvent(peer.Id, peer.State, peer.Incarnation, peer.Properties));

    // ---- Time

    /// <summary>Where fewer could confirm it, nobody waits for them: the suspicion is short from the beginning (rule 7).</summary>
    private int Confirmations
    {
        get
        {
            bool enough = S.Here - 2 >= _options.Confirmations;
            Mutants.Swap(Mutant.SwimAwaitsTheMissing, ref enough, true);
            return enough ? _options.Confirmations : 0;
        }
    }

    /// <summary>From the longest to the shortest, by the logarithm of the confirmations.</summary>
    private long SuspicionMicros(int confirmed)
    {
        long min = _options.ShortestSuspicionMicros(S.Here);
        int wanted = Confirmations;
        if (wanted == 0 || confirmed >= wanted) return min;
        long max = min * _options.LongestSuspicionFactor;
        return max - (max - min) * Logarithm.OfTen(confirmed + 1) / Logarithm.OfTen(wanted + 1);
    }

    private void SetDeadline(SwimPeer peer, long at)
    {
        peer.Deadline = at;
        S.PeerAt = Math.Min(S.PeerAt, at);
    }

    private void TendPeers()
    {
        if (S.Now < S.PeerAt) return;
        S.PeerAt = Instant.Never;
        for (int i = S.Peers.Count - 1; i >= 0; i--)
        {
            var peer = S.Peers[i];
            if (peer.Deadline > S.Now) S.PeerAt = Math.Min(S.PeerAt, peer.Deadline);
            else if (peer.State == PeerState.Suspect)
            {
                OnDeadOrLeft(new Rumour(peer.Id, PeerState.Dead, peer.Incarnation, S.Self));
                NotifySuspect(peer);
            }
            else
            {
                S.Peers.RemoveAt(i);
                if (peer.Hot) S.Hot.Remove(peer);
            }
        }
    }
}
