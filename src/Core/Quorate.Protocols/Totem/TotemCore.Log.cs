using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Totem;

/// <summary>Appends ordered messages to the log and decides entries once a quorum has stored them (totem.md §10 P2, P6, P11).</summary>
internal sealed partial class TotemCore
{
    private Entry[] _batch = []; // the entries of one write; empty between steps
    private int _batchCount;
    private ulong _batchTerm;
    private MemberSet _batchOwed;

    // ---- Proposals

    private void ProposeCommand(in Proposal p)
    {
        if (p.Payload.Length > _options.MaxEntryBytes)
            _out.Answer(p.Id, AnswerKind.Refused, reason: "larger than MaxEntryBytes");
        else if (MayPropose() < p.Payload.Length || !IsOpen)
            _out.Answer(p.Id, AnswerKind.Busy);
        else
            Ring.Submit(RingContent.Entries, safe: false, new Entry(EntryKind.Command, p.Payload));
    }

    // ---- Ordered messages

    /// <summary>
    /// P6: assigns the epoch's next indexes to ordered entries. A configuration entry closes the epoch: all members drop later entries,
    /// which are proposed again (totem.md §17 H4). Entries after a gap are also dropped, because other members may have the missing ones.
    /// </summary>
    private void TakeEntries(Regular message, bool behindHole)
    {
        if (S.Epoch == 0 || message.Ring.Number != S.Epoch || S.Closed)
            return;
        Rules.Reached(Rule.EpochEndedAtAHole, behindHole);
        S.Closed |= behindHole;
        if (S.Closed)
            return;
        var entries = message.Entries.AsMemory();
        int closes = Array.FindIndex(message.Entries, e => e.Kind == EntryKind.Configuration);
        Mutants.Swap(Mutant.OrderedBehindConfiguration, ref closes, closes >= 0 ? message.Entries.Length - 1 : closes);
        if (closes >= 0)
            entries = entries[..(closes + 1)];
        long first = S.NextIndex;
        S.NextIndex += entries.Length;
        if (message.Origin == S.Self && closes >= 0)
            RecordChange(first + closes);
        Place(first, entries, message.Origin);
        Mutants.Swap(Mutant.OrderedBehindConfiguration, ref closes, -1);
        if (closes < 0)
            return;
        Rules.Reached(Rule.EpochClosedByChange);
        S.Closed = true;
        S.ReformDue = IsOnEpoch;
    }

    /// <summary>
    /// Appends entries that directly follow the log, and otherwise buffers them. Beyond a limit, decided entries are dropped from the
    /// buffer and fetched later.
    /// </summary>
    private void Place(long first, ReadOnlyMemory<Entry> entries, ReplicaId origin)
    {
        if (S.Installed && S.Log.Last >= first - 1 && !DiskLags)
        {
            foreach (ref readonly var e in entries.Span[(int)Math.Min(S.Log.Last + 1 - first, entries.Length)..])
                AppendEntry(S.Epoch, e, MemberSet.Of(origin));
            return;
        }
        Rules.Reached(Rule.OrderedAheadOfTheLog);
        S.Ahead.Add(new AheadOfLog(first, entries, origin));
        foreach (ref readonly var e in entries.Span)
            S.AheadBytes += e.Payload.Length;
        // A quorum has these entries, whereas undecided ones may exist only here.
        // A member that fetches over the same link would receive dropped entries twice, and might never catch up (links.md §6).
        long limit = S.Source.IsNone ? _options.AheadBytes : 7 * _options.AheadBytes;
        while (S.AheadBytes > limit && S.Ahead[0] is var oldest && oldest.First + oldest.Entries.Length - 1 <= S.Decided)
            DropAhead();
    }

    private void DropAhead()
    {
        foreach (ref readonly var e in S.Ahead[0].Entries.Span)
            S.AheadBytes -= e.Payload.Length;
        S.Ahead.RemoveAt(0);
    }

    /// <summary>Appends buffered entries once the gap before them is filled.</summary>
    private void PlaceAhead()
    {
        while (S.Ahead.Count > 0 && S.Installed && S.Ahead[0].First <= S.Log.Last + 1 && !DiskLags)
        {
            var (first, entries, origin) = S.Ahead[0];
            DropAhead();
            Place(first, entries, origin);
        }
    }

    /// <summary>Whether too much data is waiting for the local disk. The others then decide, and this member fetches later.</summary>
    private bool DiskLags => S.Log.BytesOf(S.DurableIndex + 1, S.Log.Last) > _options.FarBehindBytes;

    // ---- The local log

    /// <summary>Adds an entry to the log map and the batch. <see cref="PersistBatch"/> must follow in the same step.</summary>
    private void AppendEntry(ulong term, in Entry entry, in MemberSet owed)
    {
        if (term != _batchTerm)
            PersistBatch();
        _batchTerm = term;
        _batchOwed |= owed;
        if (_batchCount == _batch.Length)
            Array.Resize(ref _batch, Math.Max(64, _batchCount * 2));
        _batch[_batchCount++] = entry;
        S.Log.Append(term, entry.Payload.Length);
        if (entry.Kind == EntryKind.Configuration)
            AdoptConfiguration(S.Log.Last, entry.Payload);
    }

    private void PersistBatch()
    {
        if (_batchCount == 0)
            return;
        long first = S.Log.Last - _batchCount + 1;
        var ticket = _out.PersistAppend(first, _batchTerm, _batch.AsSpan(0, _batchCount));
        S.Spans.Add(new LogSpan(first, S.Log.Last, ticket, _batchOwed));
        Array.Clear(_batch, 0, _batchCount);
        _batchCount = 0;
        _batchOwed = default;
    }

    private void AdoptConfiguration(long index, in Payload payload)
    {
        var configuration = ClusterConfiguration.Decode(payload.Span);
        Invariant.That(configuration is not null, "ConfigIsLog", $"entry {index} is not a configuration");
        S.Configurations.Add(new ConfigurationAt(index, configuration!));
        Ring.AddPeers(configuration!);
        _out.Log("configuration at", index);
    }

    // ---- Decisions

    /// <summary>The members to notify about entries that did not arrive through the ring: any may need the acknowledgment.</summary>
    private MemberSet AllMembers => Ring.State.Phase == RingPhase.Operational ? Ring.State.Settled.Members : default;

    /// <summary>P2, P11: publishes the durable position in this epoch on the token and directly to the entries' origins.</summary>
    private void PublishHeld()
    {
        if (S.Epoch == 0 || Ring.State.Settled.Id.Number != S.Epoch || !S.Installed)
            return;
        long held = S.DurableIndex;
        Mutants.Swap(Mutant.ReceivedCountsAsHeld, ref held, S.Log.Last);
        if (held < S.TermStart)
            return;
        Ring.PublishMark(held, S.Owed, S.Decided);
        S.Owed = default;
    }

    /// <summary>Announces the decided position while the token rests here. A moving token lets members decide on their own.</summary>
    private void PublishDecided()
    {
        if (!IsOpen || Ring.State.Settled is { Holding: false } or { Alone: true } || S.Decided <= S.DecidedPublished)
            return;
        S.DecidedPublished = S.Decided;
        Ring.PublishMark(Ring.State.Mark, Ring.State.Settled.Members, S.Decided);
    }

    /// <summary>
    /// Decides the entries that a quorum holds durably in this epoch, starting with the entry that opened it. Inherited entries are decided
    /// with that entry (totem.md, "Why it is safe") or are known to be decided from a log's base. Nothing is decided between rings (P7).
    /// </summary>
    private void Decide()
    {
        if (!IsOnEpoch)
            return;
        long reached = QuorumSystem.Reached(S.Plan!.Configuration, QuorumPhase.Write, new HeldValues(Ring.State.Settled));
        Mutants.Swap(Mutant.OneHolderDecides, ref reached, Math.Max(reached, Ring.State.Settled.Marks.Max()));
        reached = Math.Max(reached, Ring.State.Settled.Decided);
        if (reached >= S.TermStart)
            S.Decided = Math.Max(S.Decided, reached);
        if (S.Installed)
            DeliverTo(Math.Min(S.Decided, S.Log.Last));
    }

    private void DeliverTo(long index)
    {
        if (index <= S.Commit)
            return;
        bool opens = S.Epoch != 0 && S.Commit < S.TermStart && index >= S.TermStart;
        _out.Deliver(S.Commit + 1, index);
        S.Commit = index;
        S.CommittedIn = S.Epoch;
        S.Decided = Math.Max(S.Decided, index);
        CompleteChange();
        if (!opens)
            return;
        Rules.Reached(Rule.EpochOpened);
        _out.Log("term open at index", S.TermStart, (long)S.Epoch);
    }
}
