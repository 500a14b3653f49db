using Quorate.Primitives;
using Quorate.Primitives.Transactions;
using Quorate.Runtime.Frontends;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Keeps clients from adding records of aborted transactions after the memory reserve is used up (sessions.md §4.6).</summary>
internal static class AbortRecords
{
    /// <summary>
    /// Refuses a query for the outcome of a transaction that can still be decided, because answering it stores a record. A client that lost
    /// its session during a commit asks after that session has ended, so it is always answered.
    /// </summary>
    public static Refusal? Check(in ClientRequest command, RowStore space, ISessions sessions)
    {
        if (command is not { Kind: PrimitiveKind.Transaction, Operation.Code: (byte)TransactionOperation.Ask })
            return null;
        var r = new ByteReader(command.Arguments);
        var id = TransactionId.Read(ref r);
        Span<byte> key = stackalloc byte[Decisions.IdBytes];
        Decisions.WriteKey(key, id);
        bool mayBeDecided = id.Session < 0 || sessions.Knows(id.Session); // the deciders that replace retired ones are negative
        if (!mayBeDecided || space.TryGetRow(PrimitiveKind.Transaction, TransactionLog.Key, key, out _))
            return null;
        return sessions.RefuseForMemory(CapacityNeed.Reserve) is { } full ? new(AnswerCode.NoRoom, full) : null;
    }
}
