namespace Quorate.Protocols.Pbft;

/// <summary>
/// Downloads a certified snapshot in parts from several peers in parallel (pbft.md §8.3, §17 H5). The certificate verifies the root, the
/// root the part list, and the list each part, so a Byzantine peer can only cause delay.
/// </summary>
internal sealed partial class PbftCore
{
    // ---- Serving snapshots

    private void OnGetStateList(PbftPeer peer)
    {
        if (S.Offered is not { } offered || S.OfferedParts.Length == 0)
            return;
        _out.Send(peer.Signer.Id, offered);
        _out.Send(peer.Signer.Id, new StateList(offered.State.SnapshotSlot, S.OfferedParts));
    }

    /// <summary>Stores the part list of a local snapshot. The list is offered to peers only if it matches the certified root.</summary>
    private void OnSnapshotParts(SnapshotParts m)
    {
        if (S.Offered is not { } offered || offered.State.SnapshotSlot != m.Slot)
            S.StoredParts = m.Parts;
        else if (StateList.RootOf(m.Parts) == offered.State.Snapshot)
            S.OfferedParts = m.Parts;
    }

    private void OnGetStatePart(PbftPeer peer, GetStatePart m)
    {
        if (
            S.Offered is not { } offered
            || m.Slot != offered.State.SnapshotSlot
            || (uint)m.Part >= S.OfferedParts.Length
            || !MayServe(peer, _options.MaxDecisionBytes)
        )
            return;
        peer.FetchedSnapshot = m.Slot;
        _out.Send(peer.Signer.Id, new StatePart(m.Part, new BodyHandle(IdentityOf(offered.State), 0, 0)));
    }

    /// <summary>Identifies a snapshot file by the first bytes of its root. Parts are verified against the full root.</summary>
    private SnapshotIdentity IdentityOf(in StateAt state) => new(state.SnapshotSlot, LogTerm, state.Snapshot.A);

    // ---- Fetching snapshots

    private void RequestState()
    {
        if (NextPeer(p => p.LastStatus is { Snapshot: > 0 } s && (S.StateLost || s.Snapshot >= Missing)) is not { } peer)
            return;
        S.FetchUntil = S.CountedNow + FetchTimeout / 4;
        S.WantsState = true;
        _out.Send(peer.Signer.Id, new GetStateList());
    }

    /// <summary>Starts a needed transfer if the certified snapshot covers the missing decision or replaces a lost state.</summary>
    private void ConsiderTransfer(StableCheckpoint m)
    {
        if (m.State.SnapshotSlot < Math.Max(1, S.Log.BeginIndex) || S.Transfer?.Slot >= m.State.SnapshotSlot)
            return;
        if (!S.WantsState || (!S.StateLost && m.State.SnapshotSlot < Missing))
            return;
        if (S.Transfer is { LookedUp: true } running && S.CountedNow - running.Moved < FetchTimeout && IsOffered(running.Slot))
            return; // starting again would discard its parts
        Rules.Reached(Rule.PbftTransferBegan);
        S.Transfer = new StateTransfer(m) { Moved = S.CountedNow };
    }

    private bool IsOffered(long slot) => Array.Exists(S.Peers, p => p.LastStatus?.Snapshot == slot);

    private void OnStateList(StateList m)
    {
        if (S.Transfer is not { Parts: null } t || m.Slot != t.Slot || StateList.RootOf(m.Parts) != t.Target.State.Snapshot)
            return;
        t.Parts = m.Parts;
        t.Held = new bool[m.Parts.Length];
        t.Asked = new int[m.Parts.Length];
        t.Until = new long[m.Parts.Length];
        t.Moved = t.Verified = S.CountedNow;
        _out.Send(S.Self.Id, m); // the host replies with the parts that exist locally (PartsHeld)
    }

    private void OnPartsHeld(PartsHeld m)
    {
        if (S.Transfer is not { Parts: not null } t || m.Slot != t.Slot)
            return;
        t.LookedUp = true;
        t.Token = m.Token;
        t.Bytes = m.Bytes;
        foreach (int part in m.Parts)
            t.Held[part] = true;
        Rules.Reached(Rule.PbftPartsHeld, m.Parts.Length > 0);
        PollTransfer();
    }

    private void OnStatePart(StatePart m)
    {
        if (S.Transfer is not { Parts: { } parts } t || m.Slot != t.Slot || (uint)m.Part >= parts.Length || t.Held[m.Part])
            return;
        bool whole = m.Digest == parts[m.Part];
        Mutants.Swap(Mutant.PbftPartUnchecked, ref whole, true);
        if (!whole)
        {
            Rules.Reached(Rule.PbftPartRefused);
            _out.Report(Severity.Warning, CoreEvent.SnapshotPartRejected, m.Slot, m.Part);
            t.Until[m.Part] = 0; // request it from the next peer
        }
        else
        {
            t.Held[m.Part] = true;
            t.Token = m.Body.Token;
            t.Bytes += m.Body.Bytes;
            t.Moved = t.Verified = S.CountedNow;
        }
        PollTransfer();
    }

    /// <summary>Ends a transfer whose parts the host has discarded. The next one waits, because the cause may be a full disk.</summary>
    private void OnReceiveFailed(ReceiveFailed m)
    {
        if (S.Transfer?.Slot != m.Snapshot.Index)
            return;
        S.Transfer = null;
        S.WantsState = false;
        S.FetchUntil = S.CountedNow + Limits.ReceiveRetryMicros;
    }

    /// <summary>
    /// Requests a few parts from every peer that has the snapshot. Abandons a stalled transfer, because the peers may no longer have the
    /// snapshot.
    /// </summary>
    private void PollTransfer()
    {
        if (S.Transfer is not { } t)
            return;
        bool needed = S.StateLost || t.Slot >= Missing;
        if (!needed || S.CountedNow - t.Moved > 4 * FetchTimeout)
        {
            if (needed)
                _out.Log("snapshot transfer timed out: slot", t.Slot);
            S.Transfer = null;
            return;
        }
        if (t.Parts is null)
        {
            if (S.CountedNow < t.ListAskedUntil || NextPeer(p => p.LastStatus?.Snapshot == t.Slot) is not { } peer)
                return;
            t.ListAskedUntil = S.CountedNow + FetchTimeout / 4;
            _out.Send(peer.Signer.Id, new GetStateList());
            return;
        }
        if (!t.LookedUp)
            return;
        if (Array.TrueForAll(t.Held, static h => h))
            Install(t);
        else
            RequestParts(t);
    }

    private void RequestParts(StateTransfer t)
    {
        Span<int> busy = stackalloc int[S.Peers.Length];
        for (int part = 0; part < t.Held.Length; part++)
            if (!t.Held[part] && S.CountedNow < t.Until[part])
                busy[t.Asked[part]]++;
        for (int part = 0; part < t.Held.Length; part++)
        {
            if (t.Held[part] || S.CountedNow < t.Until[part])
                continue;
            int place = -1;
            for (int i = 0; i < S.Peers.Length && place < 0; i++)
            {
                t.Turn = (t.Turn + 1) % S.Peers.Length;
                if (S.Peers[t.Turn].LastStatus?.Snapshot == t.Slot && busy[t.Turn] < _options.MaxPartsInFlight)
                    place = t.Turn;
            }
            if (place < 0)
                return;
            busy[place]++;
            t.Asked[part] = place;
            t.Until[part] = S.CountedNow + FetchTimeout / 2;
            _out.Send(S.Peers[place].Signer.Id, new GetStatePart(t.Slot, part));
        }
    }

    /// <summary>
    /// Replaces the state with the snapshot. Later log entries are kept, because all are decided. Waiting envelopes are dropped, because
    /// the snapshot may include them; the host, clients and peers resend them.
    /// </summary>
    private void Install(StateTransfer t)
    {
        Rules.Reached(Rule.PbftInstalled);
        S.Transfer = null;
        var body = new BodyHandle(IdentityOf(t.Target.State), t.Token, t.Bytes);
        bool keepTail = t.Slot <= S.Log.Last;
        _out.PersistSwitch(body, keepTail);
        _out.DeliverInstall(body);
        if (keepTail)
            S.Log.BeginAt(t.Slot);
        else
            S.Log.Reset(t.Slot, LogTerm);
        S.Mark.RemoveAll(d => d.Index <= t.Slot);
        S.Snapshot = S.Stored = body.Snapshot;
        S.Offered = t.Target;
        S.OfferedParts = t.Parts!;
        S.ReadsFrom = Math.Max(S.ReadsFrom, S.Executed);
        S.Executed = t.Slot;
        S.Applied = t.Slot;
        S.StateLost = false;
        S.WantsState = false;
        S.FetchedNothing = 0;
        S.FetchBegan = 0;
        S.Queues.Clear();
        foreach (var p in S.Proposals)
            _out.Answer(p.Proposal, AnswerKind.Unknown);
        S.Proposals.Clear();
        _out.Log("snapshot installed at, tail kept", t.Slot, keepTail ? 1 : 0);
        ExtendLog();
        Execute();
        ConsiderAll();
        Fetch();
    }
}
