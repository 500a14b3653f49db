using System.Buffers.Binary;

namespace Quorate.Primitives.Transactions;

/// <summary>
/// Tracks which sessions may decide transactions (transactions.md §5). The first half of a transaction's id names its decider, which is
/// the session's id at first. A decider that has too many aborted transactions is retired, and its session gets a new one. No transaction
/// of a retired decider can be decided, so the records of its aborts are no longer needed.
/// <code>
/// 2, decider: Int64 the number of each of its transactions that has a record of its abort. Owned by the session
/// 4, session: Int64 its decider, if that is not the session's id. Owned by the session
/// </code>
/// </summary>
internal static class Deciders
{
    private const byte Decider = 2;
    private const byte Current = 4;
    private const int KeyBytes = 1 + 8;

    /// <summary>Gets the decider of the session that sent the command.</summary>
    public static long Of(Rows rows) =>
        rows.TryGet(RowKeys.Tagged(stackalloc byte[KeyBytes], Current, rows.Session), out var row)
            ? BinaryPrimitives.ReadInt64LittleEndian(row.Value)
            : rows.Session;

    /// <summary>Registers the decider of the session that sent the command, and returns it.</summary>
    public static long Register(Rows rows)
    {
        long decider = Of(rows);
        var key = RowKeys.Tagged(stackalloc byte[KeyBytes], Decider, decider);
        rows.TryGet(key, out var row);
        rows.Put(key, row.Value, rows.Session);
        return decider;
    }

    /// <summary>Gets the session of a registered decider, and the numbers of its recorded aborts as Int64 values.</summary>
    public static bool TryGet(Rows rows, long decider, out long session, out ReadOnlySpan<byte> aborts)
    {
        bool isRegistered = rows.TryGet(RowKeys.Tagged(stackalloc byte[KeyBytes], Decider, decider), out var row);
        session = row.Owner;
        aborts = row.Value;
        return isRegistered;
    }

    public static void SetAborts(Rows rows, long decider, ReadOnlySpan<byte> aborts) =>
        rows.SetValue(RowKeys.Tagged(stackalloc byte[KeyBytes], Decider, decider), aborts);

    /// <summary>Retires a decider. The next one is a negated version, which no session and no other decider has as its id.</summary>
    public static void Retire(Rows rows, long decider, long session)
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        Span<byte> next = stackalloc byte[sizeof(long)];
        rows.Delete(RowKeys.Tagged(key, Decider, decider));
        BinaryPrimitives.WriteInt64LittleEndian(next, -rows.Version);
#if MUTANTS
        if (Mutants.On(Mutant.RetiredDeciderReturns))
            return;
#endif
        rows.Put(RowKeys.Tagged(key, Current, session), next, session);
    }
}
