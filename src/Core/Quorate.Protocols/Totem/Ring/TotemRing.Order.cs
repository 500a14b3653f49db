namespace Quorate.Protocols.Totem;

/// <summary>Orders messages on an operational ring (T95 §4; totem.md §4, T1 to T14, and §5).</summary>
internal sealed partial class TotemRing
{
    /// <summary>The maximum number of retransmission requests (rtr) on one token.</summary>
    public const int MaxRequests = 30;

    // ---- Receiving the token

    private void OnToken(Sender from, Token token)
    {
        RecordContact(from);
        // From a previous ring, or from before a pause (totem.md §17 H7).
        if (S.ActiveRing is not { } ring || token.Ring != ring.Id || from.Old)
            return;
        bool copy = token.Number <= ring.TokenNumber;
        Rules.Reached(Rule.TokenCopyDropped, copy);
        if (copy)
            return; // T1: a duplicate restarts no timer
        if (token.Marks.Length != ring.Marks.Length)
            return;
        Visit(ring, token);
    }

    /// <summary>Handles a token visit: retransmits, orders new messages, and then forwards or holds the token.</summary>
    private void Visit(RingOrder ring, Token token)
    {
        TakeToken(ring, token);
        bool all = ring.Token.Aru == ring.Token.Seq && ring.Token.AruHolder.IsNone;
        if (S.Phase == RingPhase.Operational)
            ring.Discard();
        Resend(ring);
        if (S.Phase == RingPhase.Recovery)
        {
            ResendOldMessages(ring);
            AdvanceRecovery(ring);
        }
        if (S.Phase == RingPhase.Operational)
            Order(ring);
        if (all && MayRest(ring))
        {
            SendOrdered(ring, 0);
            Rest(ring);
        }
        else
        {
            // Forward the token before the last messages, so that the successor works while they are in flight (the accelerated ring,
            // totem.md §14 A1).
            SendOrdered(ring, _options.AcceleratedMessages);
            Pass(ring);
            SendOrdered(ring, 0);
        }
        if (S.Phase == RingPhase.Operational)
            DeliverAgreed(ring);
    }

    private void TakeToken(RingOrder ring, Token token)
    {
        Invariant.That(!ring.Holding, "OneTokenHeld", $"{S.Self} received the token of {ring.Id} while holding it");
        ring.Holding = true;
        ring.TokenNumber = token.Number;
        ring.Visits++;
        ring.Asked = ReplicaId.None;
        ring.Token = token.Fields;
        ring.Token.Hurry = Math.Max(0, ring.Token.Hurry - 1);
        ring.Requests.Clear();
        ring.Requests.AddRange(token.Requests);
        for (int i = 0; i < ring.Marks.Length; i++)
            ring.Marks[i] = Math.Max(ring.Marks[i], token.Marks[i]);
        ring.Token.Sent -= ring.OrderedLast; // Sent and Waiting now count only the other members
        ring.Token.Waiting -= ring.WaitingLast;
        if (ring.Passed is not null)
            AdaptVisitLimit(ring);
        ring.Ordered = ring.OrderedBytes = 0;

        // T12: a message is stable if aru covered it both when this member forwarded the token and now, because every member could have
        // lowered aru in between.
        long stable = Math.Min(ring.AruSent, token.Fields.Aru);
        Mutants.Swap(Mutant.SafeOnOneVisit, ref stable, token.Fields.Aru);
        ring.Stable = Math.Max(ring.Stable, stable);
        if (ring.Passed is not null && S.Phase == RingPhase.Operational)
            S.ProvenMicros = Math.Max(S.ProvenMicros, ring.PassedAt);
        Mutants.Swap(Mutant.ProvenByReceipt, ref S.ProvenMicros, S.LastNow);
        // All members have installed the ring by now.
        if (ring.Token.Exchanging && S.Phase == RingPhase.Operational && ring.Visits > ring.InstalledAt)
            ring.Token = ring.Token with { Done = default, InstallSeq = -1, Complete = default };
        ring.Passed = null;
        S.LossDeadline = S.RetransmitDeadline = Instant.Never;
    }

    /// <summary>
    /// Adapts the bytes of a visit to the slowest link, on which the token waits behind them (links.md §6). A rotation shows that delay
    /// only if messages were left waiting, because the token may otherwise have rested.
    /// </summary>
    private void AdaptVisitLimit(RingOrder ring)
    {
        long rotation = S.LastNow - ring.PassedAt;
        ring.ShortestRotation = Math.Min(ring.ShortestRotation, rotation);
        if (ring.WaitingLast == 0)
            return;
        long delay = rotation - ring.ShortestRotation;
        long tolerated = _options.TokenMicros - ring.ShortestRotation;
        int limit = VisitLimit(ring);
        if (delay > tolerated * 2 / 3 || ring.Requests.Count > 0)
            ring.VisitBytes = limit / 2;
        else if (delay < tolerated / 3 && ring.OrderedBytes >= limit)
            ring.VisitBytes = limit + (limit / 4);
    }

    private int VisitLimit(RingOrder ring)
    {
        int limit = Math.Min(Math.Max(ring.VisitBytes, _options.MinVisitBytes), _options.VisitBytes);
        Mutants.Swap(Mutant.RingIgnoresLink, ref limit, _options.VisitBytes);
        return limit;
    }

    /// <summary>T3: retransmits the requested messages that this member has.</summary>
    private void Resend(RingOrder ring)
    {
        for (int i = ring.Requests.Count - 1; i >= 0; i--)
        {
            if (ring[ring.Requests[i]] is not { } message)
                continue;
            Rules.Reached(Rule.MessageToldAgain);
            Multicast(ring, message);
            ring.Requests.RemoveAt(i);
            ring.Ordered++;
        }
    }

    // ---- New messages

    /// <summary>T4: assigns sequence numbers to waiting messages, as far as flow control allows.</summary>
    private void Order(RingOrder ring)
    {
        if (S.Waiting == 0)
            return;
        int max = Allowance(ring);
        Rules.Reached(Rule.HeldBackByFlowControl, max == 0);
        int left = Math.Max(0, max - ring.Ordered);
        int limit = VisitLimit(ring);
        for (; left > 0 && S.Waiting > 0 && ring.OrderedBytes < limit; left--)
        {
            var message = TakeWaiting(ring, Math.Min(_options.MessageBytes, limit - ring.OrderedBytes));
            ring.Token.RestsAt = S.Self;
            ring.Token.RestMicros = _options.RestMicros;
            _ordered.Add(message);
        }
        Invariant.That(
            _ordered.Count == 0 || ring.Token.Sent + ring.Ordered <= _options.WindowMessages,
            "WindowKept",
            $"{S.Self} sends {ring.Ordered} of {ring.Id}, others sent {ring.Token.Sent}"
        ); // race 11
        if (S.Waiting == 0)
            DropQueue();
    }

    /// <summary>
    /// Returns how many messages this visit may send (totem.md §5): the minimum of the per-visit limit, the remaining window, this member's
    /// fair share and the free retransmission buffer. It is never negative.
    /// </summary>
    private int Allowance(RingOrder ring)
    {
        int window = _options.WindowMessages - ring.Token.Sent;
        Mutants.Swap(Mutant.WindowUnsigned, ref window, window < 0 ? int.MaxValue : window);
        int allowed = Math.Min(_options.MaxMessages, window);
        if (ring.Token.Waiting > 0)
            allowed = Math.Min(allowed, Math.Max(1, _options.WindowMessages * Backlog / (ring.Token.Waiting + Backlog)));
        long room = ring.Discarded + _options.BufferMessages - _options.WindowMessages - ring.Token.Seq;
        return (int)Math.Clamp(room, 0, Math.Max(0, allowed));
    }

    /// <summary>The estimated number of messages needed for the waiting entries.</summary>
    private int Backlog => S.Waiting == 0 ? 0 : 1 + (int)(S.QueueBytes / _options.MessageBytes);

    /// <summary>Packs as many waiting entries of one kind as fit into one message.</summary>
    private Regular TakeWaiting(RingOrder ring, int maxBytes)
    {
        var first = S.Queue[S.QueueFirst];
        int count = 0;
        int bytes = 0;
        while (
            S.QueueFirst + count < S.Queue.Count
            && S.Queue[S.QueueFirst + count] is var next
            && next.Content == first.Content
            && next.Safe == first.Safe
            // A member's report gets a message of its own.
            && (count == 0 || (bytes + next.Entry.Payload.Length <= maxBytes && first.Content == RingContent.Entries))
        )
        {
            bytes += next.Entry.Payload.Length;
            count++;
        }
        var entries = new Entry[count];
        for (int i = 0; i < count; i++)
            entries[i] = S.Queue[S.QueueFirst + i].Entry;
        S.QueueFirst += count;
        S.QueueBytes -= bytes;
        ring.OrderedBytes += bytes;
        return Place(
            ring,
            new Regular
            {
                Ring = ring.Id,
                Seq = ring.Token.Seq + 1,
                Origin = S.Self,
                Content = first.Content,
                Safe = first.Safe,
                Entries = entries,
            }
        );
    }

    private Regular Place(RingOrder ring, Regular message)
    {
        ring.Token.Seq++;
        ring.Ordered++;
        Invariant.That(
            ring.Holding && ring.Store(message, int.MaxValue),
            "SeqGrowsOnlyWithToken",
            $"{S.Self} orders {message.Seq} of {ring.Id}"
        );
        return message;
    }

    /// <summary>Multicasts the ordered messages, except for the last <paramref name="keep"/>.</summary>
    private void SendOrdered(RingOrder ring, int keep)
    {
        int count = Math.Max(0, _ordered.Count - keep);
        for (int i = 0; i < count; i++)
            Multicast(ring, _ordered[i]);
        _ordered.RemoveRange(0, count);
    }

    // ---- Forwarding the token

    /// <summary>
    /// Returns whether the ring is idle and this member sent last. It then holds the token, so that its next message need not wait. In T14,
    /// the token rests at the representative instead.
    /// </summary>
    private bool MayRest(RingOrder ring) =>
        S.Phase == RingPhase.Operational
        && !ring.Wanted
        && S.Waiting == 0
        && ring.Token is { Waiting: <= 0, Hurry: 0, Exchanging: false }
        && ring.Token.RestsAt == S.Self
        && ring.Requests.Count == 0
        && ring.Stable >= ring.HighSafe;

    private void Rest(RingOrder ring)
    {
        if (ring.Ordered == 0)
            ring.Token.RestMicros = Math.Min(ring.Token.RestMicros * 2, _options.LongestRestMicros);
        Rules.Reached(Rule.TokenRested);
        S.RestDeadline = S.CountedNow + ring.Token.RestMicros;
    }

    private void Pass(RingOrder ring)
    {
        S.RestDeadline = Instant.Never;
        if (!ring.Holding || ring.Alone)
            return;
        SettleAru(ring, ref ring.Token);
        AskForMissing(ring);
        if (IsStuck(ring))
            return;
        ring.Token.Sent += ring.Ordered;
        ring.OrderedLast = ring.Ordered;
        ring.Token.Waiting += Backlog;
        ring.WaitingLast = Backlog;
        if (ring.HurryNext)
            ring.Token.Hurry = Math.Max(ring.Token.Hurry, ring.MemberInfos.Length);
        ring.HurryNext = ring.Wanted = false;
        ring.Marks[ring.IndexOf(S.Self)] = S.Mark;
        ring.AruSent = ring.Token.Aru;
        ring.SeqSeen = ring.Token.Seq;
        ring.PassedAt = S.LastNow;
        ring.Passed = new Token(ring.Id, ++ring.TokenNumber, ring.Token, [.. ring.Requests], [.. ring.Marks]);
        ring.Holding = false;
        _out.Send(ring.Successor(S.Self), ring.Passed);
        int rests = ring.Token.RestsAt == S.Self ? 0 : ring.Token.RestMicros;
        S.LossDeadline = S.CountedNow + _options.TokenMicros + rests;
        S.RetransmitDeadline = S.CountedNow + _options.RetransmitMicros + rests;
    }

    /// <summary>T6: lowers aru if this member lacks a message. Only the member that lowered aru may raise it again.</summary>
    private void SettleAru(RingOrder ring, ref TokenFields token)
    {
        bool mine = token.AruHolder == S.Self || token.AruHolder.IsNone;
        Mutants.Swap(Mutant.AruRaisedByAnybody, ref mine, true);
        if (ring.Aru < token.Aru)
            (token.Aru, token.AruHolder) = (ring.Aru, S.Self);
        else if (mine)
            (token.Aru, token.AruHolder) = (ring.Aru, ring.Aru == token.Seq ? ReplicaId.None : S.Self);
    }

    /// <summary>
    /// T7: requests missing messages up to the seq of the previous visit. Newer ones may still be in flight, especially with an accelerated
    /// token.
    /// </summary>
    private void AskForMissing(RingOrder ring)
    {
        for (long seq = ring.Aru + 1; seq <= ring.SeqSeen && ring.Requests.Count < MaxRequests; seq++)
        {
            if (ring[seq] is not null || ring.Requests.Contains(seq))
                continue;
            Rules.Reached(Rule.MissingAskedFor);
            ring.Requests.Add(seq);
        }
    }

    /// <summary>
    /// T8: excludes a member that fails to receive, so that it cannot block the ring. The limit is a time rather than a number of rotations
    /// (totem.md §17 H6).
    /// </summary>
    private bool IsStuck(RingOrder ring)
    {
        bool moves = ring.Token.AruHolder.IsNone || ring.Token.Aru > ring.AruSent;
        if (moves)
            ring.StuckSince = Instant.Never;
        else if (ring.StuckSince == Instant.Never)
            ring.StuckSince = S.CountedNow;
        if (moves || ring.Token.AruHolder == S.Self || S.CountedNow - ring.StuckSince < _options.FailToReceiveMicros)
            return false;
        Rules.Reached(Rule.FailedToReceive);
        S.Failed |= ring.Token.AruHolder;
        EnterGather("a member fails to receive");
        return true;
    }

    /// <summary>T10: resends the token until there is evidence that the successor received it. Duplicates are harmless.</summary>
    private void Retransmit()
    {
        S.RetransmitDeadline = Instant.Never;
        if (S.ActiveRing is { Passed: { } token } turning)
            _out.Send(turning.Successor(S.Self), token);
        else if (S.Committed is { } commit && S.Phase != RingPhase.Gather && (S.Forming ?? S.Settled) is { TokenNumber: 0 } ring)
            _out.Send(ring.Successor(S.Self), commit);
        else
            return;
        Rules.Reached(Rule.TokenSentAgain);
        S.RetransmitDeadline = S.CountedNow + _options.RetransmitMicros;
    }

    // ---- Messages other than the token

    private void OnRegular(Sender from, Regular message)
    {
        RecordContact(from);
        if (message.Ring == S.Settled.Id && S.Phase is RingPhase.Operational or RingPhase.Gather)
        {
            // Old messages are dropped in Commit and Recovery: this member did not report them in the commit token, so the others
            // would not receive them (totem.md, "Differences from the paper").
            if (!S.Settled.Store(message, _options.BufferMessages))
                return;
            if (S.Phase != RingPhase.Operational)
                return;
            if (S.Settled.Passed is { } passed && message.Seq > passed.Fields.Seq)
                S.RetransmitDeadline = Instant.Never;
            // The token has moved to another member and may rest there.
            if (!S.Settled.Asked.IsNone && message.Seq == S.Settled.High && message.Origin != S.Settled.Asked)
                AskForToken(S.Settled);
            DeliverAgreed(S.Settled);
        }
        else if (
            S.Forming is { } forming
            && message.Ring == forming.Id
            && forming.Store(message, _options.BufferMessages)
            && message.Old is { } old
        )
            TakeOld(forming, old);
    }

    /// <summary>T11, T12: delivers messages in order. A safe message, and all after it, wait until every member has it.</summary>
    private void DeliverAgreed(RingOrder ring)
    {
        while (ring[ring.Delivered + 1] is { } message && (!message.Safe || message.Seq <= ring.Stable))
        {
            ring.Delivered++;
            if (message.Content != RingContent.Old)
                _events.Add(new RingEvent(RingEventKind.Message, ring.Id, Message: message));
        }
    }

    private void OnWanted(Sender from, Wanted m)
    {
        RecordContact(from);
        if (S.Phase != RingPhase.Operational || m.Ring != S.Settled.Id)
            return;
        Rules.Reached(Rule.RestCancelled, S.Settled.Holding);
        if (S.Settled.Holding)
            Pass(S.Settled);
        else
            S.Settled.Wanted = true; // the token is in flight to this member
    }

    private void OnHeld(Sender from, Held m)
    {
        RecordContact(from);
        if (m.Ring != S.Settled.Id || S.Phase != RingPhase.Operational)
            return;
        int ringMember = S.Settled.IndexOf(from.Id);
        if (ringMember >= 0)
            S.Settled.Marks[ringMember] = Math.Max(S.Settled.Marks[ringMember], m.Mark);
        S.Settled.Decided = Math.Max(S.Settled.Decided, m.Decided);
    }

    // ---- Requests from the layer above

    /// <summary>Sets this member's mark for the token and sends it immediately to the given members.</summary>
    public void PublishMark(long mark, MemberSet to, long decided)
    {
        if (S.Phase != RingPhase.Operational)
            return;
        S.Mark = mark;
        S.Settled.Marks[S.Settled.IndexOf(S.Self)] = mark;
        Held? held = null;
        foreach (var id in (to & S.Settled.Members) - S.Self)
            _out.Send(id, held ??= new Held(S.Settled.Id, mark, decided));
    }

    /// <summary>Ends a step's submissions. Orders them immediately if this member holds the token, and otherwise requests it.</summary>
    public void Flush()
    {
        if (S.Phase != RingPhase.Operational || S.Waiting == 0)
            return;
        var ring = S.Settled;
        if (ring.Alone)
            OrderAlone(ring);
        else if (ring.Holding)
        {
            Order(ring);
            SendOrdered(ring, 0);
            DeliverAgreed(ring);
            S.RestDeadline = Math.Min(S.RestDeadline, S.CountedNow + _options.RestMicros);
            if (S.Waiting > 0 || ring.HighSafe > ring.Stable)
                Pass(ring);
        }
        else if (ring.Asked.IsNone && ring.WaitingLast == 0)
            AskForToken(ring);
    }

    /// <summary>Requests the token from the last sender, where it may be resting, and shortens the token loss timeout.</summary>
    private void AskForToken(RingOrder ring)
    {
        ring.Asked = ring.High > ring.SeqSeen && ring[ring.High] is { } newest ? newest.Origin : ring.Token.RestsAt;
        if (ring.Asked != S.Self && !ring.Asked.IsNone)
            _out.Send(ring.Asked, new Wanted(ring.Id));
        S.LossDeadline = Math.Min(S.LossDeadline, S.CountedNow + _options.TokenMicros);
    }

    /// <summary>Makes the token complete one rotation without resting.</summary>
    public void HurryToken()
    {
        if (S.Phase != RingPhase.Operational || S.Settled.Alone)
            return;
        S.Settled.HurryNext = true;
        if (S.Settled.Holding)
            Pass(S.Settled);
        else
            AskForToken(S.Settled);
    }

    /// <summary>Orders and delivers messages on a single-member ring, which needs no token.</summary>
    private void OrderAlone(RingOrder ring)
    {
        while (S.Waiting > 0)
        {
            TakeWaiting(ring, _options.MessageBytes);
            ring.Token.Aru = ring.Stable = ring.High;
            DeliverAgreed(ring);
            ring.Discard();
        }
        DropQueue();
    }
}
