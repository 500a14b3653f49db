namespace Quorate.Protocols.Pbft;

/// <summary>
/// Performs view changes (C99 §4.4; pbft.md §6). A replica that suspects the primary complains in its heartbeats and leaves the view only
/// when f + 1 replicas want to. Sending VIEW-CHANGE immediately would exclude a healthy replica after a false alarm.
/// </summary>
internal sealed partial class PbftCore
{
    // ---- V1 to V6: requesting a view change

    /// <summary>Complains about a primary that has provably violated the protocol (V2).</summary>
    private void Blame(string reason, long slot)
    {
        if (S.Blamed)
            return;
        S.Blamed = true;
        Rules.Reached(Rule.PbftPrimaryCaught);
        ReportByzantine(S.Primary, reason, slot);
        Complain();
    }

    /// <summary>Records and logs a message that no correct member would send.</summary>
    private void ReportByzantine(Signer who, string at, long slot)
    {
        S.ViolationCounts[who.Id.Value] = S.ViolationCounts.GetValueOrDefault(who.Id.Value) + 1;
        _out.Report(Severity.Warning, CoreEvent.ProtocolViolated, who.Id.Value, (long)S.View.Number, slot, detail: at);
    }

    private void Complain()
    {
        if (S.Complains)
            return;
        S.Complains = true;
        Rules.Reached(Rule.PbftComplained);
        SendStatus();
        CheckViewChange();
    }

    /// <summary>Returns the view that a peer wants: the next one if it complains, and otherwise its current one.</summary>
    private long DesiredView(PbftPeer p) =>
        p.LastStatus is { } said && said.View.Configuration == S.Electorate.Number ? (long)said.View.Number + (said.Complains ? 1 : 0) : -1;

    /// <summary>V3: moves to the highest view that f + 1 members want, so Byzantine members cannot force one (pbft.md §14.12).</summary>
    private void CheckViewChange()
    {
        if (S.VoterIndex < 0)
            return;
        int count = S.Electorate.WeakQuorum;
        Mutants.Swap(Mutant.PbftJoinsTheHighest, ref count, 1);
        long wanted = S.Reach(DesiredView, (long)S.View.Number + (S.Complains ? 1 : 0), count);
        if (wanted > (long)S.View.Number)
            LeaveFor(S.View with { Number = (ulong)wanted });
    }

    private void LeaveFor(View view)
    {
        Rules.Reached(Rule.PbftLeftView);
        // A completed turn proves progress, however short it was. Otherwise, one faulty primary would double the timeout in every round.
        if (IsTurnOver)
            HalveTimeout();
        bool planned = IsTurnOver || PassesOver();
        S.Progressed |= planned;
        Mutants.Swap(Mutant.PbftTurnTouchesTimeout, ref S.Progressed, false, when: planned);
        // T3: each view without progress doubles the timeout of the next one.
        if (!S.Progressed)
            S.Timeout = Math.Min(2 * S.Timeout, _options.MaxTimeoutMicros);
        S.TimeoutDecayedAt = S.CountedNow;
        BeginView(view);
        S.Active = false;
        S.Planned = planned;
        S.ViewTicket = PersistView();
        SendViewChange();
        SendStatus();
        TryOpen();
        if (PassesOver())
            Complain();
    }

    /// <summary>Enters a view. Discards the votes of the previous view but keeps prepared certificates.</summary>
    private void BeginView(View view)
    {
        S.View = view;
        foreach (var slot in S.Slots)
        {
            slot?.LeaveView(S.Electorate.Voters.Length, S.CountedNow);
            Mutants.Run(Mutant.PbftForgetsPrepared, () => slot!.Certificate = null, when: slot is not null);
        }
        S.Opened = null;
        S.OpensView = false;
        S.OpenedUpTo = 0;
        SettleInView();
    }

    private void SettleInView()
    {
        S.Blamed = false;
        S.Complains = false;
        S.Progressed = false;
        S.ViewDeadline = Instant.Never;
        S.ViewSince = S.CountedNow;
        if (S.ViewChanges.Length != S.Electorate.Voters.Length)
            S.ViewChanges = new Signed<ViewChange>?[S.Electorate.Voters.Length];
        for (int i = 0; i < S.ViewChanges.Length; i++)
            if (S.ViewChanges[i]?.Statement.View < S.View)
                S.ViewChanges[i] = null;
        S.Queues.BeginView(S.CountedNow);
        S.Pace.BeginView(S.CountedNow, Math.Max(1, S.Electorate.Voters.Length));
    }

    /// <summary>
    /// D1: persists the view, whether it is active, and which messages may be sent in it without a record of their own. No message of the
    /// view is sent before this is durable.
    /// </summary>
    private Ticket PersistView()
    {
        var ticket = _out.PersistPromise(new Promise(S.View.Packed, S.Active ? 0UL : 1UL, 0, Extra: (ulong)OwnUnrecorded));
        S.FirstViewTicket ??= ticket;
        return ticket;
    }

    private Unrecorded OwnUnrecorded => _options.Abstaining ? Unrecorded.Votes : Unrecorded.Orders;

    // ---- VIEW-CHANGE

    private void SendViewChange()
    {
        var prepared = new List<PreparedCertificate>();
        foreach (var slot in S.Slots)
            if (slot is { Certificate: { } c } && slot.Number > S.Low)
                prepared.Add(c);
        prepared.Sort(static (a, b) => a.Slot.CompareTo(b.Slot));
        SendToVoters(Unsigned(new ViewChange(S.View, S.Stable, [.. prepared])), S.ViewTicket);
    }

    private void OnViewChange(Signed<ViewChange> m)
    {
        var change = m.Statement;
        int place = S.Electorate.IndexOf(m.By);
        if (
            place < 0
            || change.View.Configuration != S.Electorate.Number
            || change.View < S.View
            || S.ViewChanges[place]?.Statement.View >= change.View
        )
            return;
        if (!NewViewPlan.IsValid(change, S.Electorate, change.Stable is null || IsCertified(change.Stable), _options.Window))
        {
            ReportByzantine(m.By, "an invalid view change", 0);
            return;
        }
        S.ViewChanges[place] = m;
        if (change.Stable is not null)
            Adopt(change.Stable);
        TryOpen();
    }

    // ---- V7: the new primary

    private void TryOpen()
    {
        if (S.Active || !S.IsPrimary || S.OpensView)
            return;
        var changes = new List<Signed<ViewChange>>();
        foreach (var m in S.ViewChanges)
            if (m is not null && m.Statement.View == S.View && IsBacked(m))
                changes.Add(m);
        int enough = S.Electorate.Quorum;
        Mutants.Swap(Mutant.PbftOpensWithFewer, ref enough, S.Electorate.WeakQuorum);
        if (changes.Count < enough)
            return;
        var plan = NewViewPlan.Of(changes);
        var orders = new Signed<PrePrepare>[plan.Chosen.Length];
        for (int i = 0; i < orders.Length; i++)
            orders[i] = Unsigned(new PrePrepare(S.View, plan.First + i, plan.Chosen[i]));
        S.OpensView = true;
        Rules.Reached(Rule.PbftOpenedView);
        var view = Unsigned(new NewView(S.View, [.. changes], orders));
        SendToVoters(view, RecordOpened(view)); // D8: the view keeps this plan across a restart
    }

    /// <summary>
    /// Returns whether all batches of a view change are available, and requests the missing ones. A Byzantine member could otherwise block
    /// the view with a certificate for an unavailable batch.
    /// </summary>
    private bool IsBacked(Signed<ViewChange> m)
    {
        bool backed = true;
        foreach (var p in m.Statement.Prepared)
        {
            if (p.Slot <= S.Log.Last || p.Slot <= S.Low || (InRing(p.Slot) is { } slot && slot.BatchOf(p.Digest) is not null))
                continue;
            backed = false;
            Rules.Reached(Rule.PbftBatchAskedFor);
            if (m.By != S.Self)
                _out.Send(m.By.Id, new GetBody(p.Slot, p.Digest));
        }
        return backed;
    }

    private Ticket RecordOpened(Signed<NewView> view)
    {
        S.OpenedRecord = S.NextRecord;
        return Record(new OpenedRecord(view));
    }

    // ---- V8: all replicas, including the new primary

    private void OnNewView(Signed<NewView> m)
    {
        var view = m.Statement.View;
        if (
            S.VoterIndex < 0
            || view.Configuration != S.Electorate.Number
            || view < S.View
            || (view == S.View && S.Active)
            || m.By != S.Electorate.PrimaryOf(view)
        )
            return;
        if (PlanOf(m.Statement) is not { } plan)
        {
            if (view == S.View)
                Blame("a new view that contradicts its view changes", 0);
            else
                ReportByzantine(m.By, "a new view that contradicts its view changes", 0);
            return;
        }
        Rules.Reached(Rule.PbftTookView);
        if (view > S.View)
            BeginView(view);
        S.Active = true;
        S.Opened = m;
        S.OpenedUpTo = plan.Last;
        RecordOpened(m);
        S.ViewTicket = PersistView();
        S.ViewDeadline = Instant.Never;
        S.ViewSince = S.CountedNow;
        S.Queues.BeginView(S.CountedNow);
        S.Next = Math.Max(Math.Max(plan.Last, S.Low), S.Log.Last) + 1; // V10: new batches start after the plan
        BeginTurn(Math.Max(plan.Last, S.Low));
        Mutants.Swap(Mutant.PbftExecutesAgain, ref S.Executed, Math.Min(S.Executed, plan.First - 1));
        Mutants.Swap(Mutant.PbftTimeoutResetByView, ref S.Timeout, _options.TimeoutMicros);
        if (plan.Stable is not null)
            Adopt(plan.Stable);
        TakePlan();
        RequestBatches();
        ForwardAgain();
        ConsiderAll();
        TryPropose();
        SendStatus();
    }

    /// <summary>Recomputes the plan of a NEW-VIEW, or returns null if its view changes or PRE-PREPAREs do not justify it.</summary>
    private NewViewPlan? PlanOf(NewView m)
    {
        for (int i = 0; i < m.Changes.Length; i++)
        {
            var c = m.Changes[i];
            if (i > 0 && c.By.CompareTo(m.Changes[i - 1].By) <= 0)
                return null;
            if (c.Statement.View != m.View || S.Electorate.IndexOf(c.By) < 0)
                return null;
            if (
                !NewViewPlan.IsValid(
                    c.Statement,
                    S.Electorate,
                    c.Statement.Stable is null || IsCertified(c.Statement.Stable),
                    _options.Window
                )
            )
                return null;
        }
        if (m.Changes.Length < S.Electorate.Quorum)
            return null;
        var plan = NewViewPlan.Of(m.Changes);
        bool matches = plan.Matches(m.Orders, m.View, S.Electorate.PrimaryOf(m.View));
        Mutants.Swap(Mutant.PbftPlanUnchecked, ref matches, true);
        return matches ? plan : null;
    }

    /// <summary>V9: runs the plan's slots through the normal phases, without checking their old timestamps (pbft.md §17 H10).</summary>
    private void TakePlan()
    {
        if (S.Opened is not { } opened)
            return;
        S.OpenedUpTo = Math.Max(S.OpenedUpTo, opened.Statement.Orders.Length == 0 ? 0 : opened.Statement.Orders[^1].Statement.Slot);
        foreach (var order in opened.Statement.Orders)
        {
            if (
                At(order.Statement.Slot) is not { } slot
                || (slot.Order is not null && slot.Order.Statement.Digest == order.Statement.Digest)
            )
                continue;
            slot.Batch = slot.BatchOf(order.Statement.Digest);
            slot.Order = order;
            slot.OrderRecorded = true;
            slot.Early = null;
            if (slot.Batch is not null)
                S.Queues.Assign(slot.Batch);
        }
    }

    // ---- Entering a view without its NEW-VIEW

    /// <summary>
    /// Enters a view whose NEW-VIEW was discarded after a checkpoint covered its plan. It is enough that f + 1 members are active in the
    /// view, because one of them is correct.
    /// </summary>
    private void EnterViewByStatus()
    {
        if (S.VoterIndex < 0)
            return;
        foreach (var p in S.Peers)
        {
            if (
                p.LastStatus is not { Active: true } said
                || said.View.Configuration != S.Electorate.Number
                || said.View < S.View
                || (said.View == S.View && S.Active)
            )
                continue;
            var view = said.View;
            if (S.Electorate.PrimaryOf(view) == S.Self)
                continue;
            int active = 0;
            foreach (var other in S.Peers)
                if (
                    other.LastStatus is { Active: true } s
                    && s.View == view
                    && s.OpenedUpTo <= S.Low
                    && S.Electorate.IndexOf(other.Signer) >= 0
                )
                    active++;
            if (active < S.Electorate.WeakQuorum)
                continue;
            Rules.Reached(Rule.PbftEnteredByWord);
            BeginView(view);
            S.Active = true;
            BeginTurn(S.Low);
            S.ViewTicket = PersistView();
            ForwardAgain();
            return;
        }
    }

    /// <summary>
    /// Halves the timeout gradually while slots are decided. An immediate reset would let a series of faulty primaries keep it too small
    /// (pbft.md §14.14).
    /// </summary>
    private void DecayTimeout()
    {
        S.Progressed = true;
        S.DecidedSince = S.CountedNow;
        if (S.Timeout > _options.TimeoutMicros && S.CountedNow - S.TimeoutDecayedAt >= S.Timeout)
            HalveTimeout();
    }

    private void HalveTimeout()
    {
        S.Timeout = Math.Max(_options.TimeoutMicros, S.Timeout / 2);
        S.TimeoutDecayedAt = S.CountedNow;
    }

    /// <summary>T1: starts the timer of a pending view once a quorum has reached it.</summary>
    private void ArmViewDeadline()
    {
        if (S.Active || S.ViewDeadline != Instant.Never)
            return;
        int count = S.Electorate.Quorum;
        Mutants.Swap(Mutant.PbftViewTimedAtOnce, ref count, 1);
        long there = S.Reach(static p => p.LastStatus is { } s ? (long)s.View.Packed : -1, (long)S.View.Packed, count);
        if (there >= (long)S.View.Packed)
            S.ViewDeadline = S.CountedNow + S.Timeout;
    }
}
