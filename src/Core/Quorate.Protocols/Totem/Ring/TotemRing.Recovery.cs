namespace Quorate.Protocols.Totem;

/// <summary>
/// Installs an agreed ring: circulates the commit token, exchanges messages of old rings, and delivers them (T95 §5; totem.md §6.2 to §6.4,
/// C1 to C4 and R1 to R5).
/// </summary>
internal sealed partial class TotemRing
{
    // ---- The commit token

    /// <summary>C1: creates the commit token, with a ring number above all that the members have entered.</summary>
    private void MakeCommitToken(in MemberSet ring)
    {
        ulong number = Math.Max(S.Entered, S.HighestNumber) + 1;
        EnterCommit(new CommitToken(new RingId(S.Self, S.Run, number), 0, [.. ring.Select(id => new RingMemberInfo(id))]));
    }

    private void OnCommitToken(Sender from, CommitToken token)
    {
        RecordContact(from);
        if (from.Old)
            return;
        if (S.Phase == RingPhase.Gather)
        {
            // G8: accept only the ring that this member proposes, with a number that it has not entered.
            var ring = default(MemberSet);
            foreach (var ringMember in token.MemberInfos)
                ring |= ringMember.Id;
            bool mine = !S.IsWithdrawn && ring.Has(S.Self) && ring == S.Proposed - S.Failed && token.Hop < token.MemberInfos.Length;
            bool newer = token.Ring.Number > S.Entered;
            Mutants.Swap(Mutant.RingNumberRollsBack, ref newer, token.Ring.Number > S.Settled.Id.Number);
            Rules.Reached(Rule.CommitTokenRefused, !mine || !newer);
            if (mine && newer)
                EnterCommit(token);
            return;
        }
        bool known = S.Committed is not { } last || token.Ring != last.Ring || token.Hop <= last.Hop;
        Mutants.Swap(Mutant.CommitCopyTaken, ref known, false, when: token.Ring == S.Committed?.Ring);
        Rules.Reached(Rule.CommitCopyDropped, known);
        if (known)
            return;
        if (token.Hop == 2 * token.MemberInfos.Length)
            MakeToken();
        else if (S.Phase == RingPhase.Commit)
            EnterRecovery(token);
    }

    /// <summary>
    /// C2: enters a ring. The ring number must be durable before the log report, but the token need not wait for it (totem.md, "Why it is
    /// safe"). The information about the old ring stays fixed until the new one is installed or abandoned.
    /// </summary>
    private void EnterCommit(CommitToken token)
    {
        S.Phase = RingPhase.Commit;
        S.Promise = S.Promise with { Term = token.Ring.Number };
        S.HighestNumber = Math.Max(S.HighestNumber, token.Ring.Number);
        _out.PersistPromise(S.Promise);
        S.JoinDeadline = S.ConsensusDeadline = Instant.Never;
        Rules.Reached(Rule.RingEntered);
        var ringMembers = (RingMemberInfo[])token.MemberInfos.Clone();
        int own = Array.FindIndex(ringMembers, s => s.Id == S.Self);
        var old = S.Settled;
        ringMembers[own] = new RingMemberInfo(S.Self)
        {
            Filled = true,
            Directory = S.Directory,
            Run = S.Run,
            Old = old.Id,
            Aru = old.Aru,
            High = old.High,
            Stable = old.Stable,
            Obliged = old.Obliged,
        };
        S.Forming = new RingOrder(token.Ring, ringMembers);
        token = new CommitToken(token.Ring, token.Hop, ringMembers);
        if (ringMembers.Length == 1)
        {
            Install(S.Forming);
            MakeToken();
        }
        else
            Forward(token);
    }

    private void Forward(CommitToken token)
    {
        S.Committed = new CommitToken(token.Ring, token.Hop + 1, token.MemberInfos);
        _out.Send((S.Forming ?? S.Settled).Successor(S.Self), S.Committed);
        S.LossDeadline = S.CountedNow + _options.TokenMicros;
        S.RetransmitDeadline = S.CountedNow + _options.RetransmitMicros;
    }

    // ---- Messages of old rings

    /// <summary>
    /// C3, R1: handles the completed commit token. If members of the same old ring hold different messages, each retransmits the ones that
    /// it has.
    /// </summary>
    private void EnterRecovery(CommitToken token)
    {
        var ring = S.Forming!;
        ring.MemberInfos = token.MemberInfos;
        if (Uneven(token.MemberInfos, out var rings))
        {
            S.Phase = RingPhase.Recovery;
            Rules.Reached(Rule.OldMessagesExchanged);
            if (rings.Contains(S.Settled.Id))
            {
                long low = Together(ring.MemberInfos).Min(s => s.Aru);
                for (long seq = low + 1; seq <= S.Settled.High; seq++)
                    if (S.Settled[seq] is { } message)
                        ring.Exchange.Add(message);
            }
        }
        else
            Install(ring);
        Forward(token);
    }

    /// <summary>Returns the members that come from this member's old ring.</summary>
    private IEnumerable<RingMemberInfo> Together(RingMemberInfo[] ringMembers) => ringMembers.Where(s => s.Old == S.Settled.Id);

    /// <summary>
    /// Finds the old rings whose members hold different messages or have gaps. It compares the sequence numbers of all members, because a
    /// member cannot detect on its own that it missed the last messages (race 18).
    /// </summary>
    private static bool Uneven(RingMemberInfo[] ringMembers, out List<RingId> rings)
    {
        rings = [];
        foreach (var ringMember in ringMembers)
        {
            if (ringMember.Old.IsNone || rings.Contains(ringMember.Old))
                continue;
            foreach (var other in ringMembers)
            {
                if (other.Old != ringMember.Old || other == ringMember)
                    continue;
                bool even = ringMember.Aru == ringMember.High && other.Aru == other.High && other.High == ringMember.High;
                Mutants.Swap(Mutant.OnlyOwnHolesCount, ref even, ringMember.Aru == ringMember.High && other.Aru == other.High);
                if (even)
                    continue;
                rings.Add(ringMember.Old);
                break;
            }
        }
        return rings.Count > 0;
    }

    /// <summary>R2, R5: orders messages of the old ring. No new messages are ordered during recovery.</summary>
    private void ResendOldMessages(RingOrder ring)
    {
        int max = Allowance(ring) - ring.Ordered;
        int sent = 0;
        for (; sent < max && sent < ring.Exchange.Count; sent++)
            _ordered.Add(
                Place(
                    ring,
                    new Regular
                    {
                        Ring = ring.Id,
                        Seq = ring.Token.Seq + 1,
                        Origin = S.Self,
                        Content = RingContent.Old,
                        Old = ring.Exchange[sent],
                    }
                )
            );
        ring.Exchange.RemoveRange(0, Math.Max(0, sent));
    }

    /// <summary>R3: stores a retransmitted old message, which this member then need not retransmit.</summary>
    private void TakeOld(RingOrder forming, Regular old)
    {
        if (old.Ring != S.Settled.Id)
            return;
        S.Settled.Store(old, 2 * _options.BufferMessages);
        forming.Exchange.RemoveAll(m => m.Seq == old.Seq);
    }

    /// <summary>
    /// R4, with explicit progress (totem.md, "Differences from the paper"). When all members have resent their old messages, the last
    /// sequence number is fixed. The ring is installed once every member has reported receiving all messages up to it.
    /// </summary>
    private void AdvanceRecovery(RingOrder ring)
    {
        ref var token = ref ring.Token;
        if (ring.Exchange.Count == 0)
            token.Done |= S.Self;
        bool done = ring.Members.IsWithin(token.Done);
        Mutants.Swap(Mutant.InstalledBeforeAllTold, ref done, ring.Exchange.Count == 0);
        if (token.InstallSeq < 0 && done)
            token.InstallSeq = token.Seq;
        if (token.InstallSeq < 0 || ring.Aru < token.InstallSeq)
            return;
        if (!token.Complete.Has(S.Self))
        {
            token.Complete |= S.Self;
            // Another member may now install the ring and deliver these messages, so this member must deliver them too, even if the ring
            // breaks first (EVS 5).
            foreach (var ringMember in Together(ring.MemberInfos))
                S.Settled.Obliged |= ringMember.Obliged | ringMember.Id;
        }
        bool complete = ring.Members.IsWithin(token.Complete);
        Mutants.Swap(Mutant.InstalledBeforeAllTold, ref complete, true);
        if (complete)
            Install(ring);
    }

    // ---- Installing the new ring

    /// <summary>Delivers the rest of the old ring and then installs the new one (totem.md §6.4).</summary>
    private void Install(RingOrder ring)
    {
        var old = S.Settled;
        if (!old.Id.IsNone)
            DeliverOld(old, ring.MemberInfos);
        _events.Add(new RingEvent(RingEventKind.Installed, ring.Id, ring.MemberInfos));
        Rules.Reached(Rule.RingInstalled);
        foreach (var id in old.Members - ring.Members)
            if (S.Peer(id) is { } peer)
                RecordDropout(peer);
        S.Settled = ring;
        S.Forming = null;
        S.Phase = RingPhase.Operational;
        S.Proposed = ring.Members;
        S.Failed = default;
        S.Mark = 0;
        S.InstalledAt = S.CountedNow;
        ring.InstalledAt = ring.Visits;
        ring.Delivered = Math.Max(0, ring.Token.InstallSeq);
        S.ProbeDeadline = S.CountedNow + _options.ProbeMicros;
        if (!ring.Holding)
            S.LossDeadline = S.CountedNow + _options.TokenMicros;
    }

    /// <summary>
    /// Delivers the rest of the old ring in three steps: (1) messages in order, with safe ones only as far as some member knows them to be
    /// stable; (2) the transitional configuration; (3) the remaining messages. After a gap, only messages from members that never had the
    /// missing one are delivered, because others may depend on it (EVS 4, 5).
    /// </summary>
    private void DeliverOld(RingOrder old, RingMemberInfo[] ringMembers)
    {
        long safe = 0;
        var obliged = old.Obliged;
        var together = Together(ringMembers).ToArray();
        foreach (var ringMember in together)
        {
            safe = Math.Max(safe, ringMember.Stable);
            obliged |= ringMember.Obliged | ringMember.Id;
        }
        while (old[old.Delivered + 1] is { } message && (!message.Safe || message.Seq <= safe))
            Deliver(++old.Delivered, false);
        _events.Add(new RingEvent(RingEventKind.Transitional, old.Id, together));
        bool hole = false;
        for (long seq = old.Delivered + 1; seq <= old.High; seq++)
        {
            hole |= old[seq] is null;
            bool may = !hole || (old[seq] is { } m && obliged.Has(m.Origin));
            Mutants.Swap(Mutant.DeliveredOverHoles, ref may, true);
            if (may && old[seq] is not null)
                Deliver(seq, hole);
            Rules.Reached(Rule.LeftBehindAHole, !may && old[seq] is not null);
        }

        void Deliver(long seq, bool hole)
        {
            if (old[seq] is { } message && message.Content != RingContent.Old)
                _events.Add(new RingEvent(RingEventKind.Message, old.Id, Message: message, BehindHole: hole));
        }
    }

    /// <summary>Counts a dropout. Repeated ones delay readmission, so that a flapping link cannot stall the ring (totem.md §8).</summary>
    private void RecordDropout(RingPeer peer)
    {
        peer.Dropouts = S.CountedNow - peer.DroppedAt < 32 * _options.TokenMicros ? peer.Dropouts + 1 : 1;
        peer.DroppedAt = S.CountedNow;
    }

    /// <summary>
    /// C4: creates the ring's first token, once, at the representative. The commit token has returned twice, so all members have seen the
    /// complete membership.
    /// </summary>
    private void MakeToken()
    {
        var ring = S.ActiveRing!;
        bool hasToken = ring.TokenNumber > 0;
        Mutants.Swap(Mutant.CommitCopyTaken, ref hasToken, false);
        if (hasToken)
            return;
        S.Committed = null;
        var fields = new TokenFields
        {
            RestsAt = S.Self,
            RestMicros = _options.RestMicros,
            InstallSeq = -1,
        };
        if (ring.Alone)
        {
            ring.Token = fields;
            ring.TokenNumber = 1;
            ring.Holding = true;
            S.LossDeadline = S.RetransmitDeadline = Instant.Never;
        }
        else
            Visit(ring, new Token(ring.Id, 1, fields, [], new long[ring.Marks.Length]));
    }
}
