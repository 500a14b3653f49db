namespace Quorate.Protocols.Totem;

/// <summary>
/// Fetches missing entries from a peer while the ring keeps ordering (totem.md §10 P4, §17 H5). A ring member fetches the epoch's initial
/// log, and an outsider fetches decided entries. The fetching member drives the transfer.
/// </summary>
internal sealed partial class TotemCore
{
    /// <summary>Whether this member is on an operational ring whose epoch is planned.</summary>
    private bool IsOnEpoch => S.Epoch != 0 && Ring.State.Phase == RingPhase.Operational && Ring.State.Settled.Id.Number == S.Epoch;

    private bool IsMissingEntries => !S.Installed || S.Log.Last + 1 < (S.Ahead.Count > 0 ? S.Ahead[0].First : S.NextIndex);

    private void FetchWhatIsMissing()
    {
        if (S.Source.IsNone && IsOnEpoch && IsMissingEntries && !DiskLags)
            FetchFrom(S.Plan!.Best != S.Self ? S.Plan.Best : Ring.State.Settled.Successor(S.Self));
    }

    /// <summary>Starts fetching from a ring member that offered entries, while this member is outside the ring.</summary>
    private void OnOffer(ReplicaId from)
    {
        if (S.Source.IsNone && Ring.State.Phase == RingPhase.Gather)
            FetchFrom(from);
    }

    private void FetchFrom(ReplicaId source)
    {
        S.Source = source;
        if (S.Staged is null)
            S.FetchPrev = Math.Max(S.IntactTo, S.BaseLost ? 0 : S.Log.BeginIndex);
        SendFetch();
    }

    private void SendFetch()
    {
        long prev = S.Staged?.Last ?? S.FetchPrev;
        (S.Staged ?? S.Log).TryTermOf(prev, out ulong prevTerm);
        AwaitSupply(_options.FetchMicros);
        _out.Send(
            S.Source,
            new Fetch
            {
                Run = S.Run,
                Number = ++S.FetchNumber,
                Ring = IsOnEpoch ? Ring.State.Settled.Id : default,
                Prev = prev,
                PrevTerm = prevTerm,
                SnapshotFrom = S.BaseLost ? S.Log.BeginIndex : 0,
            }
        );
    }

    private void AwaitSupply(long micros) => (S.FetchWaitMicros, S.FetchDeadline) = (micros, Ring.State.CountedNow + micros);

    /// <summary>Switches source after a timeout or link failure. A ring member tries the next; an outsider waits for an offer.</summary>
    private void FetchElsewhere()
    {
        var former = S.Source;
        StopFetching();
        if (!former.IsNone && IsOnEpoch && IsMissingEntries && Ring.State.Settled.Members.Has(former))
        {
            var next = Ring.State.Settled.Successor(former);
            FetchFrom(next != S.Self ? next : Ring.State.Settled.Successor(next));
        }
    }

    private void StopFetching()
    {
        S.Source = ReplicaId.None;
        S.FetchDeadline = Instant.Never;
    }

    private void AbandonFetch()
    {
        StopFetching();
        if (S.Staged is not null)
            DiscardStaged();
    }

    // ---- Replies

    /// <summary>Whether fetched entries may be stored. On a new ring, the log must stay as reported until the epoch is planned.</summary>
    private bool MayTake => IsOnEpoch || Ring.State.Phase == RingPhase.Gather;

    private void OnSupply(Sender from, Supply m)
    {
        bool asked = m.Run == S.Run && m.Number == S.FetchNumber;
        Mutants.Swap(Mutant.OldSupplyTaken, ref asked, m.Number == S.FetchNumber);
        if (from.Id != S.Source || !asked || !MayTake)
            return;
        if (m.SnapshotComes)
        {
            // A snapshot takes longer; a broken link ends the wait early.
            AwaitSupply(60 * _options.FetchMicros);
            return;
        }
        if (m.Matches)
            TakeSupply(m);
        else
            StepBack(m);
        if (IsOnEpoch ? IsMissingEntries && !DiskLags : Ring.State.Phase == RingPhase.Gather)
            SendFetch();
        else
            StopFetching();
    }

    /// <summary>
    /// Backtracks after a mismatch to the highest local entry whose index and term do not exceed those of the reply, so that both sides
    /// skip whole terms. Delivered entries are identical on all members.
    /// </summary>
    private void StepBack(Supply m)
    {
        if (S.Staged is not null)
            DiscardStaged();
        S.FetchPrev = Math.Max(S.Commit, S.Log.LastAtMost(Math.Min(m.Prev, S.FetchPrev), m.PrevTerm));
        Rules.Reached(Rule.FetchedFurtherBack);
    }

    private void DiscardStaged()
    {
        _out.PersistStage(1, 0, []);
        S.Staged = null;
    }

    private void TakeSupply(Supply m)
    {
        var entries = m.Entries.Span;
        Invariant.That(
            entries.Length == m.Count && m.Prev == (S.Staged?.Last ?? S.FetchPrev),
            "SupplyFits",
            $"expected {m.Count} entries after {m.Prev}, but received {entries.Length}"
        );
        int same = 0;
        while (S.Staged is null && same < entries.Length && HoldsAlready(m.Prev + 1 + same, entries[same].Term))
            same++;
        long first = m.Prev + 1 + same;
        if (same < entries.Length && S.Staged is null && first == S.Log.Last + 1 && S.IsIntact)
        {
            foreach (ref readonly var e in entries[same..])
                AppendEntry(e.Term, e.Entry, AllMembers);
        }
        else if (same < entries.Length)
            Stage(first, entries[same..]);
        PersistBatch();
        if (S.Staged is not null)
            return;
        S.FetchPrev = Math.Max(Math.Max(m.Last, S.Log.BeginIndex), Math.Min(S.FetchPrev, S.Log.Last));
        OpenTermWhenReached();
        DeliverTo(Math.Min(m.Decided, Math.Min(m.Last, S.Log.Last)));
    }

    /// <summary>Returns whether an entry is here. Since the request, it may have arrived through the ring and been compacted.</summary>
    private bool HoldsAlready(long index, ulong term) => index <= S.IntactTo && (index <= S.Log.BeginIndex || S.Log.Matches(index, term));

    private void OpenTermWhenReached()
    {
        if (IsOnEpoch && !S.Installed && S.IsIntact && S.Claim == S.Plan!.Claim)
            OpenTerm();
    }

    // ---- Replacing a suffix of the local log

    /// <summary>
    /// P5, totem.md §17 H2: stages entries until they can replace the old suffix in one record. Truncating first would lose acknowledged
    /// entries if the power failed in between.
    /// </summary>
    private void Stage(long first, ReadOnlySpan<TermedEntry> entries)
    {
        if (S.Staged is null)
        {
            Invariant.That(first > S.Commit, "NoTruncateBelowCommit", $"staged from {first}, committed {S.Commit}");
            _out.PersistStage(1, 0, []);
            S.Log.TryTermOf(first - 1, out ulong before);
            S.Staged = new LogMap();
            S.Staged.Reset(first - 1, before);
            S.StagedConfigurations.Clear();
        }
        for (int at = 0; at < entries.Length; )
        {
            int end = at;
            while (end < entries.Length && entries[end].Term == entries[at].Term)
                end++;
            StageRun(entries[at].Term, entries[at..end]);
            at = end;
        }
        if (IsOnEpoch && S.Staged.Last == S.TermStart - 1)
            StageRun(S.Epoch, [new TermedEntry(S.Epoch, TermOpened())]);
        if (MayAdopt())
            Adopt();
    }

    private void StageRun(ulong term, ReadOnlySpan<TermedEntry> entries)
    {
        var run = new Entry[entries.Length];
        for (int i = 0; i < run.Length; i++)
        {
            run[i] = entries[i].Entry;
            S.Staged!.Append(term, run[i].Payload.Length);
            if (run[i].Kind == EntryKind.Configuration && ClusterConfiguration.Decode(run[i].Payload.Span) is { } c)
                S.StagedConfigurations.Add(new ConfigurationAt(S.Staged.Last, c));
        }
        _out.PersistStage(S.Staged!.Last - run.Length + 1, term, run);
    }

    /// <summary>
    /// Returns whether the staged entries may replace the suffix. On a ring, they must include the entry that opens the term. Outside a
    /// ring, they are all decided and must either cover everything that this log held or conflict with it, which proves that the suffix was
    /// never decided.
    /// </summary>
    private bool MayAdopt()
    {
        if (IsOnEpoch)
            return S.Staged!.LastTerm == S.Epoch;
        if (S.Staged!.Last >= Math.Max(S.Log.Last, S.Claim.Last))
            return true;
        for (long i = S.Staged.First; i <= S.Staged.Last; i++)
            if (S.Staged.TryTermOf(i, out ulong theirs) && !S.Log.Matches(i, theirs))
                return true;
        return false;
    }

    private void Adopt()
    {
        var staged = S.Staged!;
        Rules.Reached(Rule.LogSwitched);
        _out.Log("log replaced from, to, was", staged.First, staged.Last, S.Log.Last);
        var ticket = _out.PersistAdopt(Ring.State.Promise);
        CutMap(staged.First);
        for (long i = staged.First; i <= staged.Last; i++)
        {
            staged.TryTermOf(i, out ulong term);
            S.Log.Append(term, (int)staged.BytesOf(i, i));
        }
        S.Spans.Add(new LogSpan(staged.First, staged.Last, ticket, AllMembers));
        S.Configurations.AddRange(S.StagedConfigurations);
        S.Mark.RemoveAll(d => d.Index >= staged.First);
        S.Staged = null;
        Ring.AddPeers(S.Configuration);
    }

    /// <summary>Truncates the log map and related state from an index, to match the journal.</summary>
    private void CutMap(long first)
    {
        Invariant.That(first > S.Commit, "NoTruncateBelowCommit", $"cut from {first}, committed {S.Commit}");
        S.Log.TruncateAfter(first - 1);
        for (int i = S.Spans.Count - 1; i >= 0 && S.Spans[i].Last >= first; i--)
        {
            if (S.Spans[i].First >= first)
                S.Spans.RemoveAt(i);
            else
                S.Spans[i] = S.Spans[i] with { Last = first - 1 };
        }
        while (S.Configurations.Count > 1 && S.Configurations[^1].Index >= first)
            S.Configurations.RemoveAt(S.Configurations.Count - 1);
    }
}
