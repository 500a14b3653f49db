namespace Quorate.Kernel;

/// <summary>The kinds of action that a protocol core can request.</summary>
internal enum OutboxActionKind : byte
{
    Persist,
    Send,
    Deliver,
    Install,
    Answer,
    Note,
    Ask,
}

/// <summary>The kinds of durable record (storage.md §1.4). Each protocol uses a subset.</summary>
internal enum PersistKind : byte
{
    /// <summary>A vote, ballot, epoch or ring, in <see cref="OutboxAction.Promise"/>.</summary>
    Promise = 1,

    /// <summary>Appends entries of one term at First, and discards all later entries, as in Raft.</summary>
    Append = 2,

    /// <summary>Overwrites entries, and keeps later ones.</summary>
    Put = 3,

    /// <summary>Assigns a new term to existing entries.</summary>
    Stamp = 4,

    /// <summary>Discards all entries from First on.</summary>
    Cut = 5,

    /// <summary>Stores entries that are not part of the log yet.</summary>
    Stage = 6,

    /// <summary>
    /// Makes the installed <see cref="OutboxAction.Snapshot"/> the start of the log, and empties the log unless KeepTail is set. Without a
    /// snapshot, it moves the staged entries into the log. A promise other than the default changes atomically with it.
    /// </summary>
    Switch = 7,

    /// <summary>Moves the start of the log, relying on <see cref="OutboxAction.Snapshot"/>.</summary>
    LogBegin = 8,

    /// <summary>Entries that the journal itself copied to its head.</summary>
    Moved = 9,

    /// <summary>
    /// A local record outside the log, such as a promise or a proof (docs/internals/decisions/0051). First is its number.
    /// </summary>
    Record = 10,

    /// <summary>Releases the records below First.</summary>
    RecordsFrom = 11,
}

/// <summary>One action that a protocol core requests. Only the fields of its kind are valid.</summary>
internal struct OutboxAction
{
    public OutboxActionKind Kind;
    public PersistKind Persist;
    public bool KeepTail;
    public Ticket Ticket; // Persist: its own. Send: held until this one is durable
    public Promise Promise;
    public ulong Term;
    public long First; // Persist: first index. Deliver: first index
    public long Last; // Deliver: last index
    public int EntryOffset; // Persist: the offset of its entries, for Outbox.EntriesOf
    public int EntryCount;
    public SnapshotIdentity Snapshot;
    public BodyHandle Body; // Install
    public ReplicaId To;
    public ProtocolMessage? Message;
    public long Proposal; // Answer
    public AnswerKind Answer;
    public Payload Result; // Answer: Value's bytes. Ask: the request
    public string? Text; // Answer: reason. Note: the fact, or the detail of an event
    public long A;
    public long B;
    public long C; // Note; Answer: A is the read position
    public Severity Level; // Note
    public CoreEvent? Event; // Note

    /// <summary>Gets what a trace shows of a note, before its numbers.</summary>
    public readonly string Fact =>
        Event is null ? Text!
        : Text is null ? $"{Event}"
        : $"{Event} ({Text})";
}

/// <summary>
/// Collects the actions that one step of a core requests, in order, in reused buffers. The host processes and clears it after the step.
/// Only payloads and messages outlive it.
/// </summary>
internal sealed class Outbox
{
    private OutboxAction[] _actions = new OutboxAction[32];
    private Entry[] _entries = new Entry[64];
    private int _count;
    private int _entryCount;

    /// <summary>Gets or sets the last ticket issued. It is part of the replica's state, so a fork continues its own sequence.</summary>
    public Ticket LastTicket { get; set; }

    public ReadOnlySpan<OutboxAction> Actions => _actions.AsSpan(0, _count);

    public ReadOnlySpan<Entry> EntriesOf(in OutboxAction action) => _entries.AsSpan(action.EntryOffset, action.EntryCount);

    public bool IsEmpty => _count == 0;

    public void Clear()
    {
        foreach (ref var action in _actions.AsSpan(0, _count))
            action = default; // a few at a time
        if (_entryCount > 0)
            Array.Clear(_entries, 0, _entryCount);
        _count = _entryCount = 0;
    }

    public Ticket PersistPromise(in Promise promise)
    {
        ref var v = ref Add(OutboxActionKind.Persist);
        v.Persist = PersistKind.Promise;
        v.Promise = promise;
        return v.Ticket = NextTicket();
    }

    /// <summary>Appends entries of one term at <paramref name="first"/>, and discards the existing entries from there on.</summary>
    public Ticket PersistAppend(long first, ulong term, ReadOnlySpan<Entry> entries) =>
        PersistRun(PersistKind.Append, first, term, entries);

    /// <summary>Overwrites entries of one term, and keeps later ones. This repairs damaged entries (storage.md §2.1).</summary>
    public Ticket PersistPut(long first, ulong term, ReadOnlySpan<Entry> entries) => PersistRun(PersistKind.Put, first, term, entries);

    private Ticket PersistRun(PersistKind kind, long first, ulong term, ReadOnlySpan<Entry> entries)
    {
        ref var v = ref Add(OutboxActionKind.Persist);
        v.Persist = kind;
        v.First = first;
        v.Term = term;
        v.EntryOffset = _entryCount;
        v.EntryCount = entries.Length;
        while (_entries.Length - _entryCount < entries.Length)
            Array.Resize(ref _entries, _entries.Length * 2);
        entries.CopyTo(_entries.AsSpan(_entryCount));
        _entryCount += entries.Length;
        return v.Ticket = NextTicket();
    }

    /// <summary>Forgets everything above <paramref name="last"/>.</summary>
    public Ticket PersistCut(long last)
    {
        ref var v = ref Add(OutboxActionKind.Persist);
        v.Persist = PersistKind.Cut;
        v.First = last + 1;
        return v.Ticket = NextTicket();
    }

    /// <summary>
    /// Makes an installed snapshot the start of the log, and changes the promise in the same record (storage.md §4.4). With
    /// <paramref name="keepTail"/>, later entries stay because they match the snapshot; otherwise the log is emptied.
    /// </summary>
    public Ticket PersistSwitch(in BodyHandle body, bool keepTail, in Promise promise = default)
    {
        ref var v = ref Add(OutboxActionKind.Persist);
        v.Persist = PersistKind.Switch;
        v.Promise = promise;
        v.Snapshot = body.Snapshot;
        v.Body = body;
        v.KeepTail = keepTail;
        return v.Ticket = NextTicket();
    }

    /// <summary>
    /// Stores entries of one term that take effect only at <see cref="PersistAdopt"/> (storage.md §1.4). They replace anything staged from
    /// <paramref name="first"/> on; an empty span only discards it (docs/internals/decisions/0041).
    /// </summary>
    public Ticket PersistStage(long first, ulong term, ReadOnlySpan<Entry> entries) => PersistRun(PersistKind.Stage, first, term, entries);

    /// <summary>Replaces the log's tail with the staged entries and changes the promise, atomically (totem.md §10 P5).</summary>
    public Ticket PersistAdopt(in Promise promise)
    {
        ref var v = ref Add(OutboxActionKind.Persist);
        v.Persist = PersistKind.Switch;
        v.Promise = promise;
        return v.Ticket = NextTicket();
    }

    /// <summary>Assigns a new term to existing entries: a new ballot for the same values (paxos.md §4.4).</summary>
    public Ticket PersistStamp(long first, long last, ulong term)
    {
        ref var v = ref Add(OutboxActionKind.Persist);
        v.Persist = PersistKind.Stamp;
        v.First = first;
        v.Last = last;
        v.Term = term;
        return v.Ticket = NextTicket();
    }

    /// <summary>Starts the log after a stored snapshot, or at an earlier position to keep entries for slow followers.</summary>
    public Ticket PersistLogBegin(long index, ulong term, in SnapshotIdentity snapshot)
    {
        ref var v = ref Add(OutboxActionKind.Persist);
        v.Persist = PersistKind.LogBegin;
        v.First = index;
        v.Term = term;
        v.Snapshot = snapshot;
        return v.Ticket = NextTicket();
    }

    /// <summary>
    /// Stores a consecutively numbered local record outside the log, for protocols whose promises do not fit a <see cref="Promise"/>
    /// (docs/internals/decisions/0051). It is returned in <see cref="Recovered.Records"/> at each start until <see
    /// cref="PersistRecordsFrom"/> releases it.
    /// </summary>
    public Ticket PersistRecord(long number, in Payload record) =>
        PersistRun(PersistKind.Record, number, term: 0, [new Entry(EntryKind.Command, record)]);

    /// <summary>Releases every record below <paramref name="first"/>.</summary>
    public Ticket PersistRecordsFrom(long first)
    {
        ref var v = ref Add(OutboxActionKind.Persist);
        v.Persist = PersistKind.RecordsFrom;
        v.First = first;
        return v.Ticket = NextTicket();
    }

    /// <summary>Sends at once, or, with <paramref name="after"/>, when that ticket is durable.</summary>
    public void Send(ReplicaId to, ProtocolMessage message, Ticket after = default)
    {
        ref var v = ref Add(OutboxActionKind.Send);
        v.To = to;
        v.Message = message;
        v.Ticket = after;
    }

    /// <summary>Delivers committed entries, each once, in order and without gaps. The host reads them from the journal.</summary>
    public void Deliver(long first, long last)
    {
        ref var v = ref Add(OutboxActionKind.Deliver);
        v.First = first;
        v.Last = last;
    }

    /// <summary>Replaces the state with a snapshot, in order with deliveries. The next delivery starts after it.</summary>
    public void DeliverInstall(in BodyHandle body)
    {
        ref var v = ref Add(OutboxActionKind.Install);
        v.Body = body;
    }

    public void Answer(long proposal, AnswerKind answer, long position = 0, string? reason = null)
    {
        ref var v = ref Add(OutboxActionKind.Answer);
        v.Proposal = proposal;
        v.Answer = answer;
        v.A = position;
        v.Text = reason;
    }

    /// <summary>Returns the result of a register change (<see cref="AnswerKind.Value"/>).</summary>
    public void AnswerValue(long proposal, in Payload result)
    {
        ref var v = ref Add(OutboxActionKind.Answer);
        v.Proposal = proposal;
        v.Answer = AnswerKind.Value;
        v.Result = result;
    }

    /// <summary>
    /// Sends a protocol-specific request to the root (primary-backup.md §3.3). The response arrives as <see cref="Told"/>, or
    /// may be lost, so the core must retry.
    /// </summary>
    public void Ask(in Payload query)
    {
        ref var v = ref Add(OutboxActionKind.Ask);
        v.Result = query;
    }

    /// <summary>Records a fact for traces and the debug log. It may be dropped without affecting behavior.</summary>
    public void Log(string fact, long a = 0, long b = 0, long c = 0)
    {
        ref var v = ref Add(OutboxActionKind.Note);
        (v.Text, v.A, v.B, v.C, v.Level) = (fact, a, b, c, Severity.Debug);
    }

    /// <summary>Records an event for operators in the same way.</summary>
    public void Report(Severity level, CoreEvent reported, long a = 0, long b = 0, long c = 0, string? detail = null)
    {
        ref var v = ref Add(OutboxActionKind.Note);
        (v.Event, v.Text, v.A, v.B, v.C, v.Level) = (reported, detail, a, b, c, level);
    }

    private Ticket NextTicket() => LastTicket = new Ticket(LastTicket.Value + 1);

    private ref OutboxAction Add(OutboxActionKind kind)
    {
        if (_count == _actions.Length)
            Array.Resize(ref _actions, _count * 2);
        ref var v = ref _actions[_count++];
        v.Kind = kind;
        return ref v;
    }
}
