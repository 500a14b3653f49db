namespace Quorate.Protocols.Pbft;

/// <summary>
/// Handles checkpoints, which advance the window, allow truncation and switch electorates (C99 §4.3; pbft.md §5 N11 to N13, §17 H5 and H7).
/// </summary>
internal sealed partial class PbftCore
{
    // ---- N11: local checkpoints

    private void OnCheckpointReached(CheckpointReached m)
    {
        if (S.InactiveReason is not null || S.StateLost)
            return;
        if (S.Stable is { } stable && stable.State.Slot == m.State.Slot && stable.State != m.State)
            LoseState("it differs from the state that a quorum certified", m.State.Slot);
        if (S.RecoveredCheckpoints.Exists(b => b.State.Slot == m.State.Slot && b.State != m.State))
            LoseState("the same decisions produced a different state before the restart", m.State.Slot);
        if (S.StateLost || m.State.Slot <= S.Low)
            return;
        S.Reached.Add(new OwnCheckpoint(m.State, m.Membership, S.NextRecord));
        // Once this record is durable, so is the log up to the slot. This replica can then rebuild the state even if the others discard
        // those slots (pbft.md §17 H5).
        var ticket = Record(new ReachedRecord(m.State));
        if (S.Checkpoints.TryGetValue(m.State.Slot, out var votes))
            CountCheckpoints(m.State.Slot, votes);
        if (S.ElectorateAt(m.State.Slot)?.IndexOf(S.Self) is null or < 0)
            return;
        Mutants.Swap(Mutant.PbftCheckpointBeforeDisk, ref ticket, Ticket.None);
        SendToVoters(Unsigned(new Checkpoint(m.State)), ticket);
    }

    // ---- N12: checkpoint votes

    /// <summary>Accepts a CHECKPOINT in any view, even above the window. Storing one vote per voter and slot bounds flooding.</summary>
    private void OnCheckpoint(Signed<Checkpoint> m)
    {
        long slot = m.Statement.State.Slot;
        if (slot <= S.Low || slot > S.Low + 2 * _options.Window || slot % _options.CheckpointEvery != 0)
            return;
        if (S.ElectorateAt(slot) is not { } ruling)
            return;
        int place = ruling.IndexOf(m.By);
        if (place < 0)
            return;
        if (!S.Checkpoints.TryGetValue(slot, out var votes))
            S.Checkpoints.Add(slot, votes = new Signed<Checkpoint>?[ruling.Voters.Length]);
        if (place >= votes.Length || votes[place] is not null)
            return;
        votes[place] = m;
        CountCheckpoints(slot, votes);
    }

    /// <summary>
    /// Makes a checkpoint stable when a quorum reports the same state as this replica. A replica that has not reached the slot instead
    /// receives a <see cref="StableCheckpoint"/>, which includes the membership, from a peer.
    /// </summary>
    private void CountCheckpoints(long slot, Signed<Checkpoint>?[] votes)
    {
        if (OwnAt(slot) is not { } own || S.ElectorateAt(slot) is not { } ruling)
            return;
        foreach (var candidate in votes)
        {
            if (candidate is null)
                continue;
            var seals = new List<Seal>();
            foreach (var v in votes)
                if (v is not null && v.Statement.State == candidate.Statement.State && seals.Count < ruling.Quorum)
                    seals.Add(v.Seal);
            if (seals.Count < ruling.Quorum)
                continue;
            if (candidate.Statement.State == own.State)
                PersistStableCheckpoint(new StableCheckpoint(own.State, [.. seals], own.Membership));
            else
                LoseState("it differs from the state that a quorum certified", slot);
            return;
        }
    }

    private OwnCheckpoint? OwnAt(long slot)
    {
        foreach (var r in S.Reached)
            if (r.State.Slot == slot)
                return r;
        return null;
    }

    private void OnStableCheckpoint(StableCheckpoint m)
    {
        if (WillReach(m.State.Slot) || !IsCertified(m))
            return;
        Adopt(m);
        ConsiderTransfer(m);
    }

    /// <summary>
    /// Returns whether a checkpoint can wait until the log gets there. Adopting it would discard the batches that are on their way, and
    /// fetching those again would increase the lag before the next checkpoint (links.md §6). Peers repeat it with each heartbeat.
    /// </summary>
    private bool WillReach(long slot)
    {
        bool willReach = slot > S.Log.Last && slot < High && !S.WantsState;
        Mutants.Swap(Mutant.PbftAdoptsEarly, ref willReach, false);
        return willReach;
    }

    private bool IsCertified(StableCheckpoint m)
    {
        bool isValid = S.ElectorateAt(m.State.Slot) is { } ruling && m.IsValid(ruling);
        Mutants.Swap(Mutant.PbftStableUnchecked, ref isValid, true);
        return isValid;
    }

    /// <summary>
    /// Advances the window to a verified checkpoint, even if the local state is behind. Earlier slots are fetched as decisions or as a
    /// snapshot.
    /// </summary>
    private void Adopt(StableCheckpoint m)
    {
        if (m.State.Slot <= Math.Max(S.Low, S.PendingStable?.State.Slot ?? 0))
            return;
        if (OwnAt(m.State.Slot) is { } own && own.State != m.State)
            LoseState("it differs from the state that a quorum certified", m.State.Slot);
        Rules.Reached(Rule.PbftCheckpointAdopted);
        PersistStableCheckpoint(m);
    }

    /// <summary>Marks the local state as diverged. It stays hidden until a certified snapshot replaces it (pbft.md §17 H9).</summary>
    private void LoseState(string reason, long slot)
    {
        bool isAlreadyLost = S.StateLost;
        Mutants.Swap(Mutant.PbftKeepsDifferentState, ref isAlreadyLost, true);
        if (isAlreadyLost)
            return;
        Rules.Reached(Rule.PbftStateDiffers);
        S.StateLost = true;
        S.Reached.Clear();
        S.RecoveredCheckpoints.Clear();
        _out.Report(Severity.Error, CoreEvent.StateUnusable, slot, detail: reason);
    }

    // ---- N12, N13: the window moves when the certificate is durable (D7)

    private void PersistStableCheckpoint(StableCheckpoint proof)
    {
        if (proof.State.Slot <= Math.Max(S.Low, S.PendingStable?.State.Slot ?? 0))
            return;
        S.PendingStable = proof;
        foreach (var e in proof.Membership.Electorates)
        {
            if (e.Number <= S.Electorates[^1].Number)
                continue;
            S.Electorates.Add(e);
            // These votes were counted against the previous electorate.
            while (S.Checkpoints.Count > 0 && S.Checkpoints.Last().Key is var voted && voted > e.Above)
                S.Checkpoints.Remove(voted);
        }
        if (TakesOver(proof))
            S.Handovers.Add(proof);
        S.StableRecord = S.NextRecord;
        S.PendingStableTicket = Record(new StableRecord([.. S.Electorates], proof, OfferedUnder(proof), [.. S.Handovers]));
    }

    /// <summary>Returns the certificate that will cover the local snapshot once the given checkpoint is stable.</summary>
    private StableCheckpoint? OfferedUnder(StableCheckpoint proof) =>
        !S.Stored.IsNone && proof.State.SnapshotSlot == S.Stored.Index ? proof : S.Offered;

    /// <summary>Returns whether the latest electorate takes over right after this checkpoint.</summary>
    private static bool TakesOver(StableCheckpoint proof) => proof.Membership.Latest.Above == proof.State.Slot;

    private void MoveWindow()
    {
        var proof = S.PendingStable!;
        S.PendingStable = null;
        S.Stable = proof;
        Rules.Reached(Rule.PbftWindowMoved);
        for (int i = 0; i < S.Slots.Length; i++)
            if (S.Slots[i] is { } slot && slot.Number <= S.Low)
                S.Slots[i] = null;
        while (S.Checkpoints.Count > 0 && S.Checkpoints.First().Key is var oldest && oldest <= S.Low)
            S.Checkpoints.Remove(oldest);
        S.Reached.RemoveAll(r => r.State.Slot <= S.Low);
        S.RecoveredCheckpoints.RemoveAll(r => r.State.Slot <= S.Low);
        S.Queues.ForgetExecuted(Math.Min(S.Low, S.Applied));
        if (S.Opened is not null && S.OpenedUpTo <= S.Low)
            S.Opened = null;
        ForgetRecords();
        BeginLog();
        if (S.ElectorateAt(S.Low + 1) is { } next && next.Number > S.Electorate.Number)
            BeginElectorate();
        // Keep the previous electorate: it certified the handover checkpoint, and other members may still be there.
        while (
            S.Electorates.Count > 2
            && S.Electorates[1].Number < S.Electorate.Number
            && S.Electorates[1].Above <= Math.Min(S.Low, S.Log.Last)
        )
            S.Electorates.RemoveAt(0);
        S.Next = Math.Max(S.Next, S.Low + 1);
        if (S.Active)
            TakePlan();
        ConsiderAll();
        TryPropose();
        EndTurn();
    }

    /// <summary>Deletes the records that the stable checkpoint covers or the newest stable record supersedes.</summary>
    private void ForgetRecords()
    {
        long first = S.StableRecord;
        foreach (var slot in S.Slots)
            if (slot is { FirstRecord: > 0 } s)
                first = Math.Min(first, s.FirstRecord);
        foreach (var r in S.Reached)
            first = Math.Min(first, r.Record);
        foreach (var (_, record) in S.RecoveredCheckpoints)
            first = Math.Min(first, record);
        if (S.Opened is not null)
            first = Math.Min(first, S.OpenedRecord);
        if (first <= S.FirstRecord)
            return;
        S.FirstRecord = first;
        _out.PersistRecordsFrom(first);
    }

    // ---- Log compaction

    private void OnSnapshotStored(SnapshotStored m)
    {
        if (m.Snapshot.Index <= S.Stored.Index || S.StateLost)
            return;
        S.Stored = m.Snapshot;
        S.KeepFrom = m.KeepFrom;
        S.HoldAfter = m.HoldAfter;
        BeginLog();
    }

    /// <summary>
    /// Compacts the log to a snapshot once a stable checkpoint certifies it. Before that, peers could use neither the snapshot nor the
    /// discarded entries (pbft.md §17 H5). Some entries are kept for lagging members.
    /// </summary>
    private void BeginLog()
    {
        bool isCertified = S.Stable is not null && S.Stable.State.SnapshotSlot == S.Stored.Index;
        Mutants.Swap(Mutant.PbftLogBeginsUncertified, ref isCertified, true);
        if (!isCertified)
            return;
        if (S.Stored.Index <= S.Snapshot.Index)
            return;
        Rules.Reached(Rule.PbftLogBegins);
        S.Snapshot = S.Stored;
        S.Offered = S.Stable;
        S.OfferedParts = StateList.RootOf(S.StoredParts) == S.Stable?.State.Snapshot ? S.StoredParts : [];
        long begin = Math.Max(S.Log.TrailingBegin(S.Snapshot.Index, _options.TrailingBytes), Math.Min(S.KeepFrom - 1, S.Snapshot.Index));
        foreach (var p in S.Peers)
        {
            long needed = Math.Max(p.FetchedSnapshot, p.LastStatus?.Decided ?? 0);
            if (needed >= S.Snapshot.Index && !p.IsLeftOut)
                p.FetchedSnapshot = 0;
            bool isCatchingUp = p.FetchedSnapshot > 0 && S.CountedNow - p.LastContact < Limits.CatchUpSilenceMicros;
            if (isCatchingUp && needed >= Math.Max(S.HoldAfter, S.Log.BeginIndex))
                begin = Math.Min(begin, needed);
        }
        if (begin > S.Log.BeginIndex)
            S.Log.BeginAt(begin);
        S.Mark.RemoveAll(d => d.Index <= S.Log.BeginIndex);
        _out.PersistLogBegin(S.Log.BeginIndex, S.Log.BeginTerm, S.Snapshot);
        _out.Log("log begins behind, snapshot", S.Log.BeginIndex, S.Snapshot.Index);
    }

    // ---- H7: membership changes

    private void OnMembershipChanged(Membership membership)
    {
        S.Scheduled = membership;
        Rules.Reached(Rule.PbftChangeScheduled);
        TryPropose(); // fill the empty slots up to the one where the change takes effect
    }

    /// <summary>Updates the current electorate and the set of peers from the stable checkpoint.</summary>
    private void UpdateElectorate()
    {
        S.Electorate = S.ElectorateAt(S.Low + 1) ?? S.Electorates[0];
        S.VoterIndex = S.Electorate.IndexOf(S.Self);
        var peers = new List<PbftPeer>();
        foreach (var e in S.Electorates)
        foreach (var voter in e.Voters)
            if (e.Number >= S.Electorate.Number && voter != S.Self && !peers.Exists(p => p.Signer == voter))
                peers.Add(S.Peer(voter) ?? new PbftPeer(voter));
        S.Peers = [.. peers.OrderBy(p => p.Signer)];
        if (S.Transfer is { } transfer)
            Array.Clear(transfer.Until); // pending requests refer to peers by their old indexes
    }

    /// <summary>
    /// Switches to the next electorate after a checkpoint that all members pass. It starts at its own view 0, and messages of earlier views
    /// no longer count.
    /// </summary>
    private void BeginElectorate()
    {
        UpdateElectorate();
        Rules.Reached(Rule.PbftElectorateBegan);
        Array.Clear(S.Slots);
        S.ViewChanges = new Signed<ViewChange>?[S.Electorate.Voters.Length];
        BeginView(new View(S.Electorate.Number, 0));
        S.Active = true;
        S.ViewTicket = PersistView();
        S.Next = S.Low + 1;
        BeginTurn(S.Low);
        _out.Log("new electorate: number, after slot", S.Electorate.Number, S.Electorate.Above);
    }
}
