namespace Quorate.Protocols.Pbft;

/// <summary>
/// Fetches missing decisions and batches (pbft.md §8.4). Certificates and digests make them verifiable, so one correct peer is enough and
/// an invalid reply costs only a retry.
/// </summary>
internal sealed partial class PbftCore
{
    /// <summary>The time within which a peer that only fetches must get nearer. It covers a few replies on a slow link.</summary>
    private const long GainTimeoutMicros = 10_000_000;

    // A peer is asked again only this often, and only after a reply within this time, so a Byzantine one causes a bounded delay.
    private const int MaxFetchRepeats = 8;
    private const long PromptReplyMicros = 2_000_000;

    // ---- Batches referenced by a certificate or a plan

    private void RequestBatches()
    {
        if (!S.Active || S.Opened is null)
            return;
        foreach (var slot in S.Slots)
        {
            if (slot is not { Order: { } order, Batch: null } || slot.Number <= S.Log.Last)
                continue;
            Rules.Reached(Rule.PbftBatchAskedFor);
            if (NextPeer(static p => p.LastStatus is not null) is { } peer)
                _out.Send(peer.Signer.Id, new GetBody(slot.Number, order.Statement.Digest));
            if (!S.IsPrimary)
                _out.Send(S.Primary.Id, new GetBody(slot.Number, order.Statement.Digest));
        }
    }

    private void OnGetBody(PbftPeer peer, GetBody m)
    {
        if (m.Slot <= S.Log.Last)
            SendDecisions(peer, m.Slot, m.Slot);
        else if (S.Find(m.Slot)?.BatchOf(m.Digest) is { } batch && MayServe(peer, batch.Bytes.Length))
            _out.Send(peer.Signer.Id, new Body(m.Slot, batch));
    }

    private void OnBody(Body m)
    {
        if (At(m.Slot) is not { } slot || slot.BatchOf(m.Batch.Digest) is not null || !IsNamed(slot, m.Batch.Digest))
            return;
        if (slot.Order?.Statement.Digest == m.Batch.Digest)
        {
            slot.Batch = m.Batch;
            S.Queues.Assign(m.Batch);
        }
        else
            slot.Fetched = [.. slot.Fetched, m.Batch];
        Consider(slot);
        TryOpen();
    }

    /// <summary>Returns whether an assignment or a view change refers to the batch. Unsolicited batches are dropped.</summary>
    private bool IsNamed(PbftSlot slot, Digest digest)
    {
        if (slot.Order?.Statement.Digest == digest)
            return true;
        foreach (var m in S.ViewChanges)
            if (m is not null)
                foreach (var p in m.Statement.Prepared)
                    if (p.Slot == slot.Number && p.Digest == digest)
                        return true;
        return false;
    }

    // ---- Decisions

    /// <summary>
    /// The first decision that is unavailable locally: a damaged one, or otherwise the next one. If peers have already discarded it, a
    /// snapshot that covers it is needed.
    /// </summary>
    private long Missing => S.Mark.Count > 0 ? S.Mark[0].Index : S.Log.Last + 1;

    /// <summary>
    /// The timeout of a fetch. It is capped because failed views would otherwise slow the catch-up of the lagging member that causes them
    /// (served seed 128).
    /// </summary>
    private long FetchTimeout => Math.Min(S.Timeout, 2 * _options.TimeoutMicros);

    /// <summary>
    /// Runs on each heartbeat and fetches decisions if this replica has stalled or is missing old ones. Decisions that are merely in flight
    /// arrive without a fetch.
    /// </summary>
    private void CatchUp()
    {
        PollTransfer();
        bool moved = S.DecidedAtHeartbeat != S.Log.Last;
        S.DecidedAtHeartbeat = S.Log.Last;
        if (S.CountedNow < S.FetchUntil || (moved && S.Mark.Count == 0 && S.Log.Last >= S.Low))
            return;
        Fetch();
    }

    /// <summary>Requests the next decision from one peer that reports it, round-robin. Requests a snapshot if no peer has it.</summary>
    private void Fetch()
    {
        if (S.Transfer is not null)
            return;
        long next = Missing;
        bool ahead = S.Low >= next;
        foreach (var p in S.Peers)
            ahead |= p.LastStatus?.Decided >= next;
        Mutants.Swap(Mutant.PbftDarkUntilCheckpoint, ref ahead, S.Low >= next);
        if (!ahead && !S.StateLost)
        {
            S.FetchBegan = 0;
            return;
        }
        bool HasNext(PbftPeer p) => p.LastStatus is { } s && s.First <= next && s.Decided >= next;
        // A Byzantine member may falsely report that it has every decision. Request a snapshot once all peers that report it were asked
        // twice, which happens quickly if only Byzantine members do (seed 501650).
        bool inVain = ++S.FetchedNothing > 2 * S.Peers.Count(HasNext);
        if (inVain)
            S.FetchedNothing = 0;
        if (S.StateLost || inVain || NextPeer(HasNext) is not { } peer)
        {
            RequestState();
            return;
        }
        Rules.Reached(Rule.PbftDecisionsFetched);
        S.FetchUntil = S.CountedNow + FetchTimeout / (S.FetchRepeats > 0 ? 2 : 4); // an early retry would duplicate a large reply
        S.FetchSource = peer.Signer.Id;
        if (S.FetchBegan == 0)
            S.FetchBegan = S.CountedNow;
        else
            S.FetchAllowance = Math.Min(2 * Math.Max(S.FetchAllowance, S.CountedNow - S.FetchBegan), 2 * _options.MaxTimeoutMicros);
        _out.Send(peer.Signer.Id, new GetDecisions(next));
    }

    /// <summary>
    /// Extends the requests to a peer whose reply is arriving over a slow link. A Byzantine peer could send slowly on purpose, so the
    /// extension is bounded (links.md §6).
    /// </summary>
    private void OnArriving(ReplicaId from)
    {
        long until = S.CountedNow + FetchTimeout / 2;
        long allowance = S.FetchAllowance > 0 ? S.FetchAllowance : _options.MaxTimeoutMicros;
        if (from == S.FetchSource && S.FetchBegan != 0 && S.CountedNow - S.FetchBegan < allowance)
            S.FetchUntil = Math.Max(S.FetchUntil, until);
        if (S.Transfer is not { Parts: not null } t || S.CountedNow - t.Verified > 2 * _options.MaxTimeoutMicros)
            return;
        for (int part = 0; part < t.Held.Length; part++)
            if (!t.Held[part] && S.CountedNow < t.Until[part] && S.Peers[t.Asked[part]].Signer.Id == from)
                (t.Until[part], t.Moved) = (until, S.CountedNow);
    }

    /// <summary>
    /// Determines whether a voter gets no new batches, because it is catching up from a snapshot and the others are a quorum without it.
    /// It would otherwise receive each batch twice. If the others do not decide a slot, it is sent the batch after all (links.md §6).
    /// </summary>
    private bool IsLeftToCatchUp(Signer voter) =>
        S.Peer(voter) is { } peer
        && IsFarBehind(peer)
        && 1 + S.Peers.Count(p => !IsFarBehind(p) && S.Electorate.IndexOf(p.Signer) >= 0 && S.CountedNow - p.LastContact < S.Timeout / 2)
            >= S.Electorate.Quorum;

    private bool IsFarBehind(PbftPeer peer) => peer.IsLeftOut || peer.LastStatus?.Decided < S.Log.BeginIndex;

    /// <summary>
    /// Leaves out a peer that catches up from a snapshot until it is near, or stops gaining. While it gets new batches too, it has only the
    /// rest of its link to close the gap (links.md §6).
    /// </summary>
    private void TrackCatchUp(PbftPeer peer, long decided)
    {
        long lag = S.Log.Last - decided;
        bool isFar = decided < peer.FetchedSnapshot || lag > _options.Window;
        if (isFar || lag < peer.LeastLag)
            (peer.LeastLag, peer.GainedAt) = (lag, S.CountedNow);
        // A stable checkpoint discards the batches below it, so the gap must be small enough to close before the next one.
        bool isGaining = lag > _options.MaxInFlight / 2 && S.CountedNow - peer.GainedAt < GainTimeoutMicros;
        Mutants.Swap(Mutant.PbftRejoinsFromAfar, ref isGaining, false);
        peer.IsLeftOut = isFar || (peer.IsLeftOut && isGaining);
    }

    private PbftPeer? NextPeer(Predicate<PbftPeer> fits)
    {
        for (int i = 0; i < S.Peers.Length; i++)
        {
            S.FetchTurn = (S.FetchTurn + 1) % S.Peers.Length;
            if (fits(S.Peers[S.FetchTurn]))
                return S.Peers[S.FetchTurn];
        }
        return null;
    }

    /// <summary>Sends at most one window of decisions, because the requester verifies them all and may be unable to accept more.</summary>
    private void OnGetDecisions(PbftPeer peer, GetDecisions m)
    {
        if (m.First <= S.Log.BeginIndex || m.First > S.Log.Last)
            return;
        long bytes = FetchReplies.Limit(S.Log, _options.MaxDecisionBytes, peer.LastFetch.First, m.First, S.CountedNow - peer.LastFetch.At);
        peer.LastFetch = (m.First, S.CountedNow);
        SendDecisions(peer, m.First, Math.Min(S.Log.LastWithin(m.First, bytes), m.First + _options.Window - 1));
    }

    private void SendDecisions(PbftPeer peer, long first, long last)
    {
        if (first <= S.Log.BeginIndex)
            return;
        foreach (var d in S.Mark)
            if (d.Index >= first)
                last = Math.Min(last, d.Index - 1);
        if (last >= first && MayServe(peer, S.Log.BytesOf(first, last)))
            _out.Send(peer.Signer.Id, new Decisions(first, last));
    }

    /// <summary>Limits the bytes served to one peer per heartbeat interval.</summary>
    private bool MayServe(PbftPeer peer, long bytes)
    {
        if (peer.Served > 0 && peer.Served + bytes > 8L * _options.MaxDecisionBytes)
            return false;
        peer.Served += bytes;
        return true;
    }

    private void OnDecisions(Decisions m)
    {
        long before = S.Log.Last;
        int marked = S.Mark.Count;
        // If the reply ends with a batch that the primary sent too, the later ones are on their way.
        bool meetsBatches = m.Entries is [.., { Slot: > 0 } last] && S.Find(last.Slot) is { Batch: not null } or { Early: not null };
        foreach (var decision in m.Entries)
            TakeDecision(decision);
        if (S.Log.Last == before && S.Mark.Count == marked)
            return;
        S.FetchedNothing = 0;
        KeepFastSource(S.Log.Last > before ? S.Log.BytesOf(before + 1, S.Log.Last) : 0);
        if (S.FetchBegan != 0)
            S.FetchAllowance = Math.Clamp(4 * (S.CountedNow - S.FetchBegan), FetchTimeout, 2 * _options.MaxTimeoutMicros);
        S.FetchUntil = S.FetchBegan = 0;
        S.WantsState = S.StateLost;
        DecayTimeout();
        ExtendLog();
        Execute();
        long expected = S.Log.Last + (meetsBatches ? _options.Window : 0);
        if (S.Low > S.Log.Last || S.Mark.Count > 0 || S.Peers.Any(p => p.LastStatus?.Decided > expected))
            Fetch();
        TryPropose();
    }

    /// <summary>Gives the next turn to the same peer after a large, prompt reply, because the window of an idle link shrinks.</summary>
    private void KeepFastSource(long bytes)
    {
        bool isFast = bytes >= Limits.MaxAppendBytes / 2 && S.FetchBegan != 0 && S.CountedNow - S.FetchBegan < PromptReplyMicros;
        S.FetchRepeats = isFast && S.FetchRepeats < MaxFetchRepeats ? S.FetchRepeats + 1 : 0;
        if (S.FetchRepeats > 0)
            S.FetchTurn += S.Peers.Length - 1;
    }

    private void TakeDecision(Decision decision)
    {
        int marked = S.Mark.FindIndex(d => d.Index == decision.Slot);
        if (marked < 0 && decision.Slot != S.Log.Last + 1)
            return;
        if (decision.Slot > High || S.ElectorateAt(decision.Slot) is not { } ruling)
            return;
        bool valid = decision.IsValid(ruling);
        Mutants.Swap(Mutant.PbftDecisionUnchecked, ref valid, true);
        if (!valid)
            return;
        if (marked < 0)
        {
            Append(decision);
            return;
        }
        Rules.Reached(Rule.PbftDecisionPutBack);
        S.Mark.RemoveAt(marked);
        _out.PersistPut(decision.Slot, LogTerm, [decision.ToEntry()]);
    }
}
