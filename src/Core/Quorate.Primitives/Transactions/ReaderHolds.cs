using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Primitives.Transactions;

/// <summary>
/// Bounds what readers hold in a partition (access.md §5). A reader is a user whose transaction locks or reserves rows that the user may
/// not write. The member that authorized such a command marks it with <see cref="TransactionLog.ByReader"/>.
/// <code>
/// 3, id: Int32 the bytes that count for a prepared transaction of a reader
/// 4, id: the same for a decision that the root keeps
/// </code>
/// These rows share their prefix with <see cref="Reservations"/>. They also expire, so that none can stay for good.
/// </summary>
internal sealed class ReaderHolds(Rows own, RowLocks locks)
{
    /// <summary>How long readers may go on taking locks after a write has met a shared lock.</summary>
    public const long TurnMillis = 1_000;

    /// <summary>How long the rows then stay free of readers. The waiting clients send their writes again in this time.</summary>
    public const long PauseMillis = 250;

    /// <summary>How long a reader's ticket keeps its place in the queue.</summary>
    public const long TicketMillis = 4_000;

    // The limit for all prepared transactions, the same for all decisions, and the least that one counts.
    public const int MaxBytes = 1 << 20;
    public const int MinBytes = 256;

    private const byte Prepared = 3;
    private const byte Decided = 4;
    private const int KeyBytes = 1 + 16;
    private const long PreparedMillis = 60_000;

    /// <summary>When a reader's transaction last finished, by this leader's clock. It affects only which request goes first.</summary>
    private long? _finishedAt;

    /// <summary>Checks a reader's command before it runs.</summary>
    /// <returns><see langword="false"/> if the command is a Prepare that must be tried again later.</returns>
    /// <exception cref="FunctionException">The command is refused.</exception>
    public bool Admits(TransactionOperation operation, ReadOnlySpan<byte> arguments, Rows rows)
    {
        if (operation == TransactionOperation.Decide)
        {
            return BytesOf(Decided, rows) < MaxBytes
                ? true
                : throw new FunctionException(
                    "cannot decide the transaction: too many outcomes are kept for users without write permission. Try again in ten minutes"
                );
        }
        var parts = TransactionPart.FirstOf(new PrimitiveRequest { Operation = (byte)operation, Arguments = arguments });
        var end = parts;
        for (int left = end.Int32(); left > 0 && end.Ok; left--)
            TransactionPart.Read(ref end);
        long ticket = end.AtEnd ? Reservations.NoTicket : end.Int64();
        if (end.Failed)
            return true; // the command reads the same fields, and is refused
        long oldest = Reservations.FirstTicketAt(rows.TimeMillis - TicketMillis);
        Mutants.Swap(Mutant.ReaderKeepsTicket, ref oldest, 0);
        if (operation == TransactionOperation.Reserve)
        {
            return ticket == 0 || ticket >= oldest
                ? true
                : throw new FunctionException(
                    $"cannot reserve rows: without write permission on them, a ticket is valid for {TicketMillis} ms. Continue without one"
                );
        }
        bool isReserved = rows.Reservations!.IsAnyReserved(parts, Math.Max(ticket, oldest), rows);
        Mutants.Swap(Mutant.ReaderPassesReservation, ref isReserved, false);
        int held = BytesOf(Prepared, rows);
        return !MustPause(held > 0, rows.ClockMillis) && !isReserved && held < MaxBytes;
    }

    /// <summary>Counts a reader's command that was done.</summary>
    public void Add(TransactionOperation operation, ReadOnlySpan<byte> arguments, Rows rows)
    {
        if (operation == TransactionOperation.Reserve)
            return;
        var (what, life) =
            operation == TransactionOperation.Prepare ? (Prepared, PreparedMillis) : (Decided, rows.StoreLimits.OutcomeMillis);
        var r = new ByteReader(arguments);
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, Math.Max(arguments.Length, MinBytes));
        own.BeginInternal(rows, RowKeys.Reservations);
        own.Put(Key(stackalloc byte[KeyBytes], what, TransactionId.Read(ref r)), bytes, lifeMillis: life);
    }

    /// <summary>Returns false if the transaction is a reader's and a write waits for shared locks. Otherwise it stays counted.</summary>
    public bool TryRenew(TransactionId id, Rows rows, out bool isOfReader)
    {
        var key = Key(stackalloc byte[KeyBytes], Prepared, id);
        own.BeginInternal(rows, RowKeys.Reservations);
        isOfReader = own.TryGet(key, out _);
        if (!isOfReader)
            return true;
        bool blocksWrite = locks.WriteBlockedAt is not null;
        Mutants.Swap(Mutant.ReaderRenewsWhileWriteWaits, ref blocksWrite, false);
        if (blocksWrite)
            return false;
        own.SetTtl(key, PreparedMillis);
        return true;
    }

    /// <summary>Stops counting a transaction whose locks a Finish or Resolve with these arguments has released.</summary>
    public void OnFinished(ByteReader arguments, Rows rows)
    {
        var key = Key(stackalloc byte[KeyBytes], Prepared, TransactionId.Read(ref arguments));
        own.BeginInternal(rows, RowKeys.Reservations);
        if (!own.TryGet(key, out _))
            return;
        own.Delete(key);
        _finishedAt = rows.ClockMillis;
    }

    /// <summary>Stops counting the decisions that a Settle with these arguments has deleted. Those that remain are renewed.</summary>
    public void OnSettled(ByteReader arguments, Rows rows)
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        Span<byte> decision = stackalloc byte[Decisions.IdBytes];
        own.BeginInternal(rows, RowKeys.Reservations);
        for (int left = arguments.Count(KeyBytes - 1); left > 0; left--)
        {
            var id = TransactionId.Read(ref arguments);
            if (!own.TryGet(Key(key, Decided, id), out _))
                continue;
            Decisions.WriteKey(decision, id);
            if (rows.TryGet(decision, out _))
                own.SetTtl(key, rows.StoreLimits.OutcomeMillis);
            else
                own.Delete(key);
        }
    }

    /// <summary>Once their turn is over, readers take no locks until all of their locks have been gone for a pause.</summary>
    private bool MustPause(bool holdAny, long now)
    {
        bool isOver = now - locks.WriteBlockedAt >= TurnMillis;
        Mutants.Swap(Mutant.ReadersNeverPause, ref isOver, false);
        if (!isOver)
            return false;
        if (holdAny || now - _finishedAt < PauseMillis)
            return true;
        locks.WriteBlockedAt = null;
        return false;
    }

    private int BytesOf(byte what, Rows rows)
    {
        own.BeginInternal(rows, RowKeys.Reservations);
        int bytes = 0;
        for (var scan = own.Scan([what]); scan.TryNext(out var row) && row.Key[0] == what; )
            bytes += BinaryPrimitives.ReadInt32LittleEndian(row.Value);
        Mutants.Swap(Mutant.ReaderStoresWithoutLimit, ref bytes, Math.Min(bytes, 1));
        return bytes;
    }

    private static Span<byte> Key(Span<byte> into, byte what, TransactionId id) => RowKeys.Tagged(into, what, id.Session, id.Number);
}
