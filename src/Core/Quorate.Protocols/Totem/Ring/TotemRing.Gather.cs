using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Totem;

/// <summary>Agrees on the members of the next ring, including over one-way links (T95 §5; totem.md §6.1, G1 to G8).</summary>
internal sealed partial class TotemRing
{
    /// <summary>
    /// The number of rounds without consensus after which a member proceeds alone, because the peer that it waits for may be on another
    /// ring (G5).
    /// </summary>
    private const int MaxFailedRounds = 2;

    /// <summary>G1: enters the Gather phase. The proposed and failed sets are kept across attempts until a ring is installed.</summary>
    private void EnterGather(string reason)
    {
        _out.Log("forming a new ring: " + reason, (long)S.Promise.Term);
        Rules.Reached(Rule.GatherEntered);
        if (S.ActiveRing is { } turning)
        {
            turning.Holding = false;
            turning.Passed = null;
        }
        if (S.Phase == RingPhase.Operational)
            S.Proposed = Voting(S.Proposed); // a voter may have been removed while the ring ran
        S.Phase = RingPhase.Gather;
        S.Forming = null;
        S.Committed = null;
        S.Mark = 0; // the mark refers to the previous ring
        S.LossDeadline = S.RetransmitDeadline = S.RestDeadline = S.ProbeDeadline = Instant.Never;
        S.GatherSince = S.CountedNow;
        S.FailedRounds = 0;
        S.ConsensusDeadline = S.CountedNow + _options.ConsensusMicros;
        foreach (var p in S.Peers)
            p.JoinedIn = false;
        SendJoin();
        Agree();
    }

    /// <summary>Starts forming a ring of all voters that may be reachable, at the request of the layer above.</summary>
    public void Reform(string reason)
    {
        S.Proposed = MemberSet.Of(S.Self);
        foreach (var p in S.Peers)
            if (MayVote(p) && (S.Settled.Members.Has(p.Id) || (p.Run != 0 && !p.Down)))
                S.Proposed |= p.Id;
        EnterGather(reason);
    }

    /// <summary>Withdraws this member, so that new rings form without it.</summary>
    public void Withdraw(string reason)
    {
        if (S.IsWithdrawn)
            return;
        S.IsWithdrawn = true;
        S.Proposed = MemberSet.Of(S.Self);
        S.Failed = default;
        EnterGather(reason);
    }

    // ---- Sending

    private void SendJoin()
    {
        var heard = Heard();
        var join = new Join
        {
            Run = S.Run,
            Number = ++S.GreetingNumber,
            RingNumber = Math.Max(S.Entered, S.HighestNumber),
            Proposed = S.Proposed,
            Failed = S.Failed,
            Heard = heard,
            Mutual = Mutual(),
            Down = Down(),
            Voters = OwnVoters(),
            Quorate = IsQuorate(S.Proposed - S.Failed),
            Claim = S.Claim,
            Aside = S.IsWithdrawn,
        };
        S.HeardSent = heard;
        foreach (var p in S.Peers)
            _out.Send(p.Id, join);
        S.JoinDeadline =
            S.CountedNow
            + (
                MayForm(S.Proposed - S.Failed) ? _options.JoinMicros
                : TakesPart ? _options.WanderMicros
                : _options.ProbeMicros
            );
    }

    private MemberSet Down()
    {
        var down = default(MemberSet);
        foreach (var p in S.Peers)
            if (p.Down)
                down |= p.Id;
        return down;
    }

    /// <summary>G4: resends the Join and excludes members whose links are down at every candidate (totem.md §17 H6).</summary>
    private void OnJoinTimeout()
    {
        if (S.CountedNow - S.GatherSince >= 2 * _options.JoinMicros)
        {
            foreach (var id in S.Proposed - S.Failed)
                if (id != S.Self && IsDownForAll(id))
                {
                    Rules.Reached(Rule.FailedByItsLinks);
                    S.Failed |= id;
                }
        }
        if (S.CountedNow - S.GatherSince >= _options.SilenceMicros)
            ExcludeSilent();
        SendJoin();
        Agree();
    }

    /// <summary>Extension: excludes members without a Join if the rest form a quorum, to recover sooner (totem.md §17 H6).</summary>
    private void ExcludeSilent()
    {
        var ring = S.Proposed - S.Failed;
        var silent = default(MemberSet);
        foreach (var id in ring)
            if (id != S.Self && S.Peer(id) is not { JoinedIn: true })
                silent |= id;
        if (silent.IsEmpty || !IsQuorate(ring - silent))
            return;
        Rules.Reached(Rule.SilentLeftOut);
        S.Failed |= silent;
    }

    private bool IsDownForAll(ReplicaId id)
    {
        if (S.Peer(id) is not { Down: true })
            return false;
        foreach (var other in S.Proposed - S.Failed)
        {
            if (other == S.Self || other == id || S.Peer(other) is not { } p)
                continue;
            if (p is { JoinedIn: true, Greeting: Join j } ? !j.Down.Has(id) : !p.Down)
                return false;
        }
        return true;
    }

    // ---- Receiving

    private void OnJoin(Sender from, Join join)
    {
        // totem.md §17 H7, race 15
        if (from.Old || RecordContact(from, join.Run) is not { } peer || join.Number <= peer.GreetingNumber)
            return;
        peer.GreetingNumber = join.Number;
        peer.Greeting = join;
        S.HighestNumber = Math.Max(S.HighestNumber, join.RingNumber);
        var ring = S.Forming ?? S.Settled;
        if (S.Phase == RingPhase.Gather)
            Merge(peer, join);
        else if (ring.Members.Has(peer.Id))
        {
            if (!HasLeft(ring, join))
                return;
            EnterGather("a ring member sent a Join");
            Merge(peer, join);
        }
        else if (S.Phase == RingPhase.Operational)
            OnForeignGreeting(peer, join);
    }

    /// <summary>
    /// Returns whether a Join shows that its sender left the ring. A Join that predates the ring does not. One that excludes this member is
    /// also ignored, so that it cannot disrupt a working ring (race 14).
    /// </summary>
    private bool HasLeft(RingOrder ring, Join join)
    {
        bool accuses = join.Failed.Has(S.Self);
        Rules.Reached(Rule.AccusingJoinDropped, accuses);
        Rules.Reached(Rule.StaleJoinDropped, !accuses && join.RingNumber < ring.Id.Number);
        return !accuses && join.RingNumber >= ring.Id.Number;
    }

    /// <summary>
    /// G2: merges a peer's proposal into the local one. An accused member that is reachable from here stays until the round ends, when all
    /// members apply the same rule.
    /// </summary>
    private void Merge(RingPeer peer, Join join)
    {
        peer.JoinedIn = true;
        if (S.IsWithdrawn || S.Failed.Has(peer.Id))
            return; // G2.3
        var proposed = S.Proposed;
        var failed = S.Failed;
        if (join.Aside)
        {
            Rules.Reached(Rule.MemberStoodAside);
            S.Proposed -= peer.Id;
        }
        else
        {
            if (join.Failed.Has(S.Self))
                return;
            if (!MayVote(peer))
                return; // a learner or a non-member
            S.Proposed = Voting(S.Proposed | join.Proposed | peer.Id);
            S.Failed |= (join.Failed - Heard()) & S.Proposed;
        }
        if (proposed != S.Proposed || failed != S.Failed)
            S.ConsensusDeadline = S.CountedNow + _options.ConsensusMicros;
        if (proposed != S.Proposed || failed != S.Failed || !Heard().IsWithin(S.HeardSent))
            SendJoin();
        Agree();
    }

    private void OnProbe(Sender from, Probe probe)
    {
        if (from.Old || RecordContact(from, probe.Run) is not { } peer || probe.Number <= peer.GreetingNumber)
            return;
        peer.GreetingNumber = probe.Number;
        bool known = Mutual().Has(peer.Id) && S.HeardSent.Has(peer.Id);
        peer.Greeting = probe;
        S.HighestNumber = Math.Max(S.HighestNumber, probe.Ring.Number);
        if (S.Phase == RingPhase.Gather && !known)
            SendJoin(); // tell the peer's ring immediately that the link works both ways
        if (S.Phase == RingPhase.Operational && !S.Settled.Members.Has(peer.Id))
            OnForeignGreeting(peer, probe);
        if (S.Phase == RingPhase.Gather && probe.Feeds)
            _events.Add(new RingEvent(RingEventKind.Offer, probe.Ring, Peer: peer.Id));
    }

    // ---- Agreement

    /// <summary>
    /// G2.1: checks for consensus, which requires all proposed members to propose the same ring and receive from each other. The lowest
    /// member then creates the commit token (C1).
    /// </summary>
    private void Agree()
    {
        var ring = S.Proposed - S.Failed;
        if (S.Phase != RingPhase.Gather || ring.Lowest != S.Self || S.IsWithdrawn)
            return;
        foreach (var id in ring)
            if (id != S.Self && !Agrees(id, ring))
                return;
        if (!MayForm(ring))
            return;
        Invariant.That(!S.Failed.Has(S.Self), "MeNeverInMyFailSet", $"{S.Self} is in its own fail set");
        MakeCommitToken(ring);
    }

    private bool Agrees(ReplicaId id, in MemberSet ring)
    {
        if (S.Peer(id) is not { JoinedIn: true, Greeting: Join join } peer || !Hears(peer) || join.Members != ring)
            return false;
        bool hearsAll = ring.IsWithin(join.Heard | id);
        Mutants.Swap(Mutant.OneWayLinksIgnored, ref hearsAll, true);
        return hearsAll;
    }

    /// <summary>
    /// G5, G6: handles a consensus timeout by keeping the best fully connected set, so that all members exclude the same peers. Earlier
    /// accusations are ignored, because they could reinforce each other forever. After several failed rounds, this member proceeds alone
    /// (G7).
    /// </summary>
    private void EndRound()
    {
        S.FailedRounds++;
        var best = Clique.Best(S.Proposed, S.Self, HeardBy, IsQuorate);
        Mutants.Swap(Mutant.OneWayLinksIgnored, ref best, S.Proposed - S.Failed);
        Rules.Reached(Rule.LeftOutByHearing, best != S.Proposed);
        Rules.Reached(Rule.WentAlone, S.FailedRounds > MaxFailedRounds);
        if (S.FailedRounds > MaxFailedRounds)
            best = MemberSet.Of(S.Self);
        S.Failed = S.Proposed - best;
        if (!MayForm(best))
            BeginAnew();
        foreach (var p in S.Peers)
            p.JoinedIn &= Hears(p);
        S.ConsensusDeadline = S.CountedNow + _options.ConsensusMicros;
        SendJoin();
        Agree();
    }

    /// <summary>
    /// Restarts ring formation with all reachable voters when the candidates cannot form a ring. Unlike in T95, a member does not form a
    /// singleton ring that could not decide.
    /// </summary>
    private void BeginAnew()
    {
        Rules.Reached(Rule.SearchBegunAnew);
        S.Proposed = MemberSet.Of(S.Self);
        S.Failed = default;
        foreach (var p in S.Peers)
            if (Hears(p) && MayVote(p) && p.Greeting is Join)
                S.Proposed |= p.Id;
    }

    private MemberSet HeardBy(ReplicaId id) =>
        id == S.Self ? Heard()
        : S.Peer(id) is { Greeting: { } greeting } peer && Hears(peer) ? greeting.Heard
        : default;

    /// <summary>
    /// Returns whether a ring may form. With voters, it needs a quorum under the local configuration or, in case that is outdated, under
    /// that of an agreeing peer. Without voters, a single member first waits briefly for others.
    /// </summary>
    private bool MayForm(in MemberSet ring)
    {
        if (S.Voters is null)
            return ring.Count > 1 || S.Peers.Count == 0 || S.CountedNow - S.GatherSince >= 3 * _options.JoinMicros;
        if (IsQuorate(ring))
            return true;
        foreach (var id in ring)
            if (S.Peer(id) is { JoinedIn: true, Greeting: Join { Quorate: true } join } && join.Members == ring)
                return true;
        return false;
    }

    private bool TakesPart => S.Voters is null || KnownVoters().Has(S.Self);

    public bool MayVote(RingPeer peer) => S.Voters is null || KnownVoters().Has(peer.Id);

    /// <summary>Returns this member and the voters among the given members.</summary>
    private MemberSet Voting(in MemberSet members) => S.Voters is null ? members : (members & KnownVoters()) | S.Self;

    /// <summary>
    /// Returns the voters according to the newest log among reachable members, so that members with different configurations propose the
    /// same ring. If no voter holds that log, its holder is included, because the epoch must start from it.
    /// </summary>
    private MemberSet KnownVoters()
    {
        var claim = S.Claim;
        var voters = OwnVoters();
        var holder = S.Self;
        var holders = MemberSet.Of(S.Self);
        foreach (var p in S.Peers)
        {
            if (p.Greeting is not Join join || join.Claim < claim || !Hears(p))
                continue;
            if (join.Claim > claim)
            {
                claim = join.Claim;
                voters = join.Voters;
                holder = p.Id;
                holders = default;
            }
            holders |= p.Id;
            if (p.Id < holder)
                holder = p.Id;
        }
        return (holders & voters).IsEmpty ? voters | holder : voters;
    }

    private MemberSet OwnVoters()
    {
        var voters = default(MemberSet);
        foreach (var m in S.Voters?.Members ?? [])
        {
            bool same = m.Id == S.Self ? m.Directory == S.Directory : S.Peer(m.Id) is not { Run: not 0 } p || p.Directory == m.Directory;
            if (m.Voter && same)
                voters |= m.Id;
        }
        return voters;
    }

    /// <summary>
    /// Returns whether a ring has both an election quorum and a write quorum. The two kinds always intersect, so any two such rings share a
    /// member (totem.md §10 P1).
    /// </summary>
    private bool IsQuorate(MemberSet ring)
    {
        if (S.Voters is not { } voters)
            return false;
        var present = new PresentVoters(S, ring);
        return QuorumSystem.Reached(voters, QuorumPhase.Election, present) >= 1
            && QuorumSystem.Reached(voters, QuorumPhase.Write, present) >= 1;
    }

    /// <summary>Counts the voters that are on a ring with their configured directory.</summary>
    private readonly struct PresentVoters(RingState state, MemberSet ring) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter)
        {
            if (!ring.Has(voter.Id))
                return 0;
            ulong directory = voter.Id == state.Self ? state.Directory : state.Peer(voter.Id)?.Directory ?? 0;
            return directory == voter.Directory ? 1 : 0;
        }
    }

    // ---- Members outside the ring

    /// <summary>Reports a greeting from a non-member to the layer above, including whether merging would produce a better ring.</summary>
    private void OnForeignGreeting(RingPeer peer, Greeting greeting)
    {
        var mine = S.Settled.Members;
        var theirs = greeting.Members;
        bool looking = greeting is Join; // the proposed members are not a ring yet
        // A joining peer gets constant replies, so its older contacts do not count.
        var hears = looking ? greeting.Mutual & greeting.Heard : greeting.Mutual;
        bool better =
            (mine.IsWithin(hears) && (looking || Clique.IsBetter(mine | peer.Id, theirs, IsQuorate)))
            || (theirs.IsWithin(Mutual()) && Clique.IsBetter(theirs | S.Self, mine, IsQuorate));
        Mutants.Swap(Mutant.OneWayLinksIgnored, ref better, true);
        bool waits = peer.Dropouts > 1 && S.CountedNow - peer.DroppedAt < _options.TokenMicros << Math.Min(peer.Dropouts, 4);
        Rules.Reached(Rule.NotHeardByAll, !better);
        Rules.Reached(Rule.FlappingMemberWaits, better && waits);
        _events.Add(
            new RingEvent(
                RingEventKind.Knock,
                Peer: peer.Id,
                Better: better && !waits && greeting is not Join { Aside: true },
                Asks: looking || !greeting.Heard.Has(S.Self)
            )
        );
    }

    /// <summary>Forms a new ring that includes the given member.</summary>
    public void Admit(ReplicaId id)
    {
        Rules.Reached(Rule.Admitted);
        S.Proposed = S.Settled.Members | id;
        EnterGather("a member is joining");
        if (S.Peer(id) is { Greeting: Join join } peer)
            Merge(peer, join);
    }

    /// <summary>Sends a Probe that tells a member about the current ring.</summary>
    public void Answer(ReplicaId id, bool feeds)
    {
        if (S.Phase == RingPhase.Operational)
            _out.Send(id, MakeProbe(feeds));
    }

    private void ProbeOthers()
    {
        S.ProbeDeadline = S.CountedNow + _options.ProbeMicros;
        Probe? probe = null;
        foreach (var p in S.Peers)
            if (!S.Settled.Members.Has(p.Id))
                _out.Send(p.Id, probe ??= MakeProbe(feeds: false));
    }

    private Probe MakeProbe(bool feeds) =>
        new()
        {
            Run = S.Run,
            Number = ++S.GreetingNumber,
            Ring = S.Settled.Id,
            On = S.Settled.Members,
            Heard = Heard(ForeignContactMicros),
            Mutual = Mutual(),
            Claim = S.Claim,
            Decided = S.Decided,
            Feeds = feeds,
        };
}
