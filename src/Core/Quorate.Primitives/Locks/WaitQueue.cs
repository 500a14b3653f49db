using Quorate.Wire;

namespace Quorate.Primitives.Locks;

/// <summary>
/// Implements locks, read-write locks, semaphores and elections as one FIFO wait queue (primitives.md §3). Each entry has a weight, and the
/// holders' total must not exceed the capacity; an exclusive entry weighs the full capacity. If the first waiter does not fit, the waiters
/// after it also wait, which prevents starvation.
/// </summary>
internal sealed partial class WaitQueue(PrimitiveKind kind) : IPrimitive
{
    /// <summary>The maximum number of grants in one transaction. Further waiters are granted in the next one.</summary>
    private const int MaxAtOnce = 500;

    /// <summary>The capacity of a read-write lock and the weight of a writer. A reader weighs 1.</summary>
    private const long ExclusiveWeight = long.MaxValue;

    private const int MaxDescriptionBytes = 1024;

    /// <summary>The size limit of a list of holders or candidates. A larger frame would break the connection on every retry.</summary>
    private const int MaxHoldersBytes = 1024 * 1024;

    private readonly ByteWriter _entry = new(128);

    public AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer) =>
        (WaitQueueOperation)operation switch
        {
            WaitQueueOperation.Join => Join(ref arguments, rows, answer),
            WaitQueueOperation.Leave => Leave(arguments.Int64(), rows),
            WaitQueueOperation.Share when kind == PrimitiveKind.ReaderWriterLock => Downgrade(arguments.Int64(), rows),
            WaitQueueOperation.Lease when CanLease(rows) => Lease(ref arguments, rows),
            WaitQueueOperation.Renew or WaitQueueOperation.Return when IsLeasedByOther(arguments, rows) => Leases.Refuse(
                ref arguments,
                answer
            ),
            WaitQueueOperation.Renew when CanLease(rows) => Renew(ref arguments, rows),
            WaitQueueOperation.Return when CanLease(rows) => Return(arguments.Int64(), rows),
            WaitQueueOperation.Transfer when CanDisplace(rows) => Transfer(arguments.Sized(), rows),
            WaitQueueOperation.Evict when CanDisplace(rows) => Evict(arguments.Sized(), rows),
            _ => answer.Refuse("a line has no such command"),
        };

    public AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer) =>
        (WaitQueueOperation)operation switch
        {
            WaitQueueOperation.Holders => Holders(rows, answer),
            WaitQueueOperation.Requests => WaitQueueListing.ReadPage(arguments.Int64(), rows, answer),
            WaitQueueOperation.Candidates when kind == PrimitiveKind.Election => Candidates(rows, answer),
            _ => answer.Refuse("a line has no such read"),
        };

    /// <summary>Removes the entry of an ended session or lease, and continues granting.</summary>
    public void Ended(in Row row, Rows rows)
    {
        if (!TryReadHead(rows, out var head))
            return;
        var before = head;
        if (row.Key.Length == WaitQueueKeys.EntryBytes)
            RemoveEntry(ref head, row, rows);
        GrantWaiters(ref head, rows);
        WriteHead(before, head, rows);
    }

    private AnswerCode Join(ref ByteReader r, Rows rows, ByteWriter answer)
    {
        int permits = r.Int32();
        int capacity = r.Int32();
        bool shared = r.Bool();
        bool waits = r.Bool();
        var who = r.Sized();
        if (Validate(permits, capacity, shared, who) is { } refusal)
            return answer.Refuse(refusal);
        TryReadHead(rows, out var head);
        var before = head;
        head.Capacity = kind == PrimitiveKind.ReaderWriterLock ? ExclusiveWeight : capacity;
        GrantWaiters(ref head, rows); // the capacity may have grown
        long weight = WeightOf(permits, shared);
        bool fits = head.Waiting == 0 && weight <= head.Capacity - head.Held;
        Mutants.Swap(Mutant.LineTryPassesWhoWaits, ref fits, weight <= head.Capacity - head.Held);
        if (!fits && !waits)
        {
            WriteHead(before, head, rows);
            return AnswerCode.No;
        }
        Span<byte> key = stackalloc byte[WaitQueueKeys.EntryBytes];
        Span<byte> place = stackalloc byte[WaitQueueKeys.PositionBytes];
        WaitQueueKeys.WriteEntry(key, rows.Session, rows.Number);
        WaitQueueKeys.WritePosition(place, rows.Version);
        var entry = new WaiterEntry
        {
            Permits = permits,
            Shared = shared,
            Session = rows.Session,
            Number = rows.Number,
            Description = who,
        };
        if (fits)
            entry = Grant(ref head, entry, rows);
        else if (head.Waiting++ == 0)
            head.FirstWaiting = rows.Version;
        Encode(entry);
        rows.Put(key, _entry.Written, rows.Session, tellsEnd: true);
        rows.Put(place, key);
        WriteHead(before, head, rows);
        answer.Int64(entry.Token);
        answer.Sized(key);
        return AnswerCode.Done;
    }

    private AnswerCode Leave(long number, Rows rows)
    {
        Span<byte> key = stackalloc byte[WaitQueueKeys.EntryBytes];
        WaitQueueKeys.WriteEntry(key, rows.Session, number);
        if (!rows.TryGet(key, out var row) || !TryReadHead(rows, out var head))
            return AnswerCode.NotHeld;
        var before = head;
        RemoveEntry(ref head, row, rows);
        rows.Delete(key);
#if MUTANTS
        if (Mutants.On(Mutant.LineGivesUpUnheard) && Decode(row.Value).Token == 0)
        {
            WriteHead(before, head, rows);
            return AnswerCode.Done;
        }
#endif
        GrantWaiters(ref head, rows);
        WriteHead(before, head, rows);
        return AnswerCode.Done;
    }

    private AnswerCode Downgrade(long number, Rows rows)
    {
        Span<byte> key = stackalloc byte[WaitQueueKeys.EntryBytes];
        WaitQueueKeys.WriteEntry(key, rows.Session, number);
        if (!rows.TryGet(key, out var row) || !TryReadHead(rows, out var head))
            return AnswerCode.NotHeld;
        var entry = Decode(row.Value);
        if (entry.Token == 0)
            return AnswerCode.NotHeld;
        if (entry.Shared)
            return AnswerCode.Done;
        var before = head;
        long writer = WeightOf(entry.Permits, shared: false);
        long reader = WeightOf(entry.Permits, shared: true);
        Mutants.Swap(Mutant.LineFreeWhileSharing, ref reader, 0);
        Mutants.Swap(Mutant.LineSharedForOneOnly, ref reader, writer);
        head.Held += reader - writer;
        Encode(With(entry, entry.Token, entry.SinceMillis, shared: true));
        rows.SetValue(key, _entry.Written);
        GrantWaiters(ref head, rows);
        WriteHead(before, head, rows);
        return AnswerCode.Done;
    }

    private static AnswerCode Holders(Rows rows, ByteWriter answer)
    {
        int at = answer.Length;
        int count = 0;
        answer.Int32(0);
        if (!TryReadHead(rows, out var head))
            return AnswerCode.Done;
        Span<byte> place = stackalloc byte[WaitQueueKeys.PositionBytes];
        WaitQueueKeys.WritePosition(place, 0);
        bool found = rows.TryGetFrom(place, out var next);
        while (found && (head.Waiting == 0 || WaitQueueKeys.PositionOf(next.Key) < head.FirstWaiting))
        {
            if (rows.TryGet(next.Value, out var entry))
            {
                Decode(entry.Value).Write(answer); // without its flags
                count++;
                if (answer.Length - at > MaxHoldersBytes)
                    throw new FunctionException("one answer has no room for all who hold it");
            }
            found = rows.TryGetAfter(next.Key, out next);
        }
        answer.PatchInt32(at, count);
        return AnswerCode.Done;
    }

    /// <summary>Grants waiters in order for as long as they fit.</summary>
    private void GrantWaiters(ref WaitQueueHead head, Rows rows)
    {
        if (head.Successor != default && head.Holders == 0)
            GrantSuccessor(ref head, rows);
        Span<byte> from = stackalloc byte[WaitQueueKeys.PositionBytes];
        for (int max = MaxAtOnce; head.Waiting > 0 && head.Held < head.Capacity; max--)
        {
            if (max == 0)
            {
                rows.Continue(default);
                return;
            }
            WaitQueueKeys.WritePosition(from, head.FirstWaiting);
            if (!rows.TryGetFrom(from, out var place))
                return;
            head.FirstWaiting = WaitQueueKeys.PositionOf(place.Key);

            // Its session ended. Granting resumes here when the due list reports that.
            if (!rows.TryGet(place.Value, out var row))
                return;
            var entry = Decode(row.Value);
            long weight = WeightOf(entry.Permits, entry.Shared);
            bool neverFits = weight > head.Capacity;
            Mutants.Swap(Mutant.LineHeavyWaitsForever, ref neverFits, false);
            if (neverFits || RevokedWaiters.MustSkip(row, rows))
            {
                // It would block the queue: forever if the capacity fell below its weight, or until its revoked session ends.
                head.Waiting--;
                rows.Delete(place.Value);
                rows.Delete(place.Key);
                continue;
            }
            if (weight > head.Capacity - head.Held)
                return;
            head.Waiting--;
            head.FirstWaiting++;
            var granted = Grant(ref head, entry, rows);
#if MUTANTS
            if (Mutants.On(Mutant.LineTokenOfRequest))
                granted = With(granted, row.Created, granted.SinceMillis, granted.Shared);
#endif
            Encode(granted);
            rows.SetValue(place.Value, _entry.Written);
        }
    }

    private WaiterEntry Grant(scoped ref WaitQueueHead head, scoped in WaiterEntry entry, Rows rows)
    {
        head.Held += WeightOf(entry.Permits, entry.Shared);
        head.Holders++;
        return With(entry, rows.Version, rows.TimeMillis, entry.Shared);
    }

    /// <summary>Removes a holder or a waiter from the counts and from the order.</summary>
    private void RemoveEntry(ref WaitQueueHead head, in Row row, Rows rows)
    {
        var entry = Decode(row.Value);
        if (entry.Token == 0)
            head.Waiting--;
        else
        {
            head.Holders--;
            head.Held -= WeightOf(entry.Permits, entry.Shared);
        }
        Span<byte> place = stackalloc byte[WaitQueueKeys.PositionBytes];
        WaitQueueKeys.WritePosition(place, (WaiterEntry.FlagsOf(row.Value) & EntryFlags.Promoted) != 0 ? 0 : row.Created);
        rows.Delete(place);
    }

    private string? Validate(int permits, int capacity, bool shared, ReadOnlySpan<byte> who)
    {
        if (who.Length > MaxDescriptionBytes)
            return $"who asks may have {MaxDescriptionBytes} bytes";
        if (shared && kind != PrimitiveKind.ReaderWriterLock)
            return "only a read-write lock can be shared";
        if (kind != PrimitiveKind.Semaphore)
            return permits == 1 && capacity == 1 ? null : "only a semaphore has permits";
        if (permits < 1 || capacity < 1)
            return "permits are counted from 1";
        return permits <= capacity ? null : $"{permits} permits never fit into {capacity}";
    }

    private long WeightOf(int permits, bool shared) =>
        kind != PrimitiveKind.ReaderWriterLock ? permits
        : shared ? 1
        : ExclusiveWeight;

    private static bool TryReadHead(Rows rows, out WaitQueueHead head)
    {
        bool any = rows.TryGet(default, out var row);
        head = any ? WaitQueueHead.Read(row.Value) : default;
        return any;
    }

    private static void WriteHead(in WaitQueueHead before, in WaitQueueHead head, Rows rows)
    {
        if (head == before)
            return;
        if (head.IsEmpty)
        {
            rows.Delete(default);
            return;
        }
        Span<byte> value = stackalloc byte[WaitQueueHead.MaxBytes];
        rows.SetValue(default, head.Write(value));
    }

    private static WaiterEntry With(scoped in WaiterEntry entry, long token, long sinceMillis, bool shared) =>
        new()
        {
            Token = token,
            Permits = entry.Permits,
            Shared = shared,
            Session = entry.Session,
            Number = entry.Number,
            SinceMillis = sinceMillis,
            Description = entry.Description,
        };

    private static WaiterEntry Decode(ReadOnlySpan<byte> value)
    {
        var r = new ByteReader(value);
        return WaiterEntry.Read(ref r);
    }

    private void Encode(in WaiterEntry entry)
    {
        _entry.Clear();
        entry.Write(_entry);
    }
}
