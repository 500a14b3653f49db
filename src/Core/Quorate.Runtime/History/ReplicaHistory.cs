using Quorate.Protocols.PrimaryBackup;

namespace Quorate.Runtime.History;

/// <summary>
/// The history of one replica: what it has applied, and what it remembers having applied before its restart (history.md §2.3).
/// </summary>
internal sealed class ReplicaHistory(IProtocolCore core, LogMap log, IEventLog eventLog)
{
    private LogHistory _applied = new(0, 0);
    private LogHistory? _remembered;

    /// <summary>Gets the longer of the applied and the remembered history.</summary>
    public LogHistory Known => _remembered ?? _applied;

    /// <summary>Gets the index that earlier processes are assumed to have applied, even if the log lacks it, or 0.</summary>
    public long SavedIndex { get; private set; }

    /// <summary>Gets a counter that rises whenever an operator accepts a loss at any replica (history.md §5).</summary>
    public ulong AcceptedLosses { get; private set; }

    /// <summary>Gets the index of a remembered entry that the core tried to replace, or 0. All its later actions are dropped.</summary>
    public long RefusedAt { get; private set; }

    /// <summary>Gets or sets the callback for a change of <see cref="Known"/> that peers must learn of at once.</summary>
    public Action? Changed { get; set; }

    /// <summary>Gets or sets a callback that runs once, when the next entry is added.</summary>
    public Action? OnNextEntry { get; set; }

    /// <summary>Gets a value indicating whether the protocol may have replaced applied entries (history.md §5).</summary>
    public bool MayRollBack
    {
        get
        {
            bool may = core is PrimaryBackupCore { State: var state } && (state.MayLose || state.View.Term < Known.Term);
            Mutants.Swap(Mutant.HistoryComparedAcrossRollbacks, ref may, false);
            return may;
        }
    }

    /// <summary>Determines whether an earlier process has applied the log's entry at an index, and this one is still behind it.</summary>
    public bool Remembers(long index) => index <= _remembered?.Index;

    /// <summary>Adds the entry that is about to be applied.</summary>
    public void Add(ulong term, EntryKind kind, ulong content)
    {
        bool isLandmark = _applied.Add(term, kind, content);
        if (OnNextEntry is { } callback)
        {
            OnNextEntry = null;
            callback();
        }
        if (_remembered is null)
        {
            if (isLandmark)
                Changed?.Invoke();
        }
        else if (isLandmark || _applied.Index == _remembered.Index)
            CheckRemembered(_remembered);
    }

    /// <summary>Encodes the applied history for a snapshot.</summary>
    public byte[] Encode()
    {
        var w = new ByteWriter(512);
        _applied.Write(w);
        return w.Written.ToArray();
    }

    /// <summary>Continues from a snapshot, with the history that it contains, if any.</summary>
    public void Restore(in SnapshotIdentity snapshot, ReadOnlySpan<byte> encoded)
    {
        var r = new ByteReader(encoded);
        var stored = LogHistory.Read(ref r);
        Mutants.Swap(Mutant.HistoryNotInSnapshot, ref stored, null);
        _applied = stored?.Index == snapshot.Index ? stored : new LogHistory(snapshot.Index, snapshot.Term);
        if (_remembered?.Index <= snapshot.Index)
            _remembered = null;
        Changed?.Invoke();
    }

    /// <summary>Adopts what the previous process saved. The history counts only if the log still has its last entry.</summary>
    public void Remember(LogHistory saved, ulong acceptedLosses)
    {
        AcceptedLosses = acceptedLosses;
        // A process that could not use its record saves the history of its snapshot, which says nothing about the log after it.
        SavedIndex = saved.Index == _applied.Index ? Math.Max(saved.Index, log.Last) : saved.Index;
        bool isInLog = saved.Index > _applied.Index && log.Matches(saved.Index, saved.Term);
        Mutants.Swap(Mutant.HistoryForgottenAtRestart, ref isInLog, false);
        if (isInLog)
            _remembered = saved;
    }

    /// <summary>Raises <see cref="AcceptedLosses"/>, and forgets a history that was remembered under a lower count.</summary>
    public void RaiseAcceptedLosses(ulong count)
    {
        bool isNew = count > AcceptedLosses;
        Mutants.Swap(Mutant.AcceptedLossRemembered, ref isNew, false);
        if (!isNew)
            return;
        AcceptedLosses = count;
        Forget();
    }

    /// <summary>Determines whether the core's actions must be dropped, because these or earlier ones replace a remembered entry.</summary>
    public bool Refuses(Outbox outbox)
    {
        if (RefusedAt > 0 || _remembered is not { } remembered)
            return RefusedAt > 0;
        foreach (ref readonly var action in outbox.Actions)
        {
            if (action is not { Kind: OutboxActionKind.Persist, EntryCount: > 0 } || !log.Matches(remembered.Index, remembered.Term))
                continue;
            long replaced = FirstReplaced(action, outbox.EntriesOf(action), remembered);
            Mutants.Swap(Mutant.RememberedEntriesReplaced, ref replaced, 0);
            if (replaced == 0 || MayRollBack)
                continue;
            RefusedAt = replaced;
            Changed?.Invoke();
            return true;
        }
        return false;
    }

    /// <summary>Returns the index of a remembered entry that a write is known to replace by another one, or 0.</summary>
    private long FirstReplaced(in OutboxAction write, ReadOnlySpan<Entry> entries, LogHistory remembered)
    {
        if (write.First <= log.BeginIndex || write.First > remembered.Index)
            return 0;
        if (write.Persist is PersistKind.Append or PersistKind.Stage)
            return log.Matches(write.First, write.Term) ? 0 : write.First;

        // Multi-Paxos writes decided entries again under later ballots, so another term proves nothing.
        for (int i = 0; write.Persist == PersistKind.Put && i < entries.Length; i++)
            if (entries[i].Kind == EntryKind.TermOpened && remembered.LacksLandmarkAt(write.First + i))
                return write.First + i;
        return 0;
    }

    private void CheckRemembered(LogHistory remembered)
    {
        long conflict = _applied.CompareWith(remembered).ConflictAt;
        if (conflict > 0 && !MayRollBack)
            eventLog.Log(LogEvent.HistoryConflict, Severity.Error, ConflictMessages.OfReplacedEntries(conflict, remembered.Index));
        if (conflict > 0 || _applied.Index == remembered.Index)
            Forget();
    }

    private void Forget()
    {
        _remembered = null;
        Changed?.Invoke();
    }
}
