using Quorate.Wire;

namespace Quorate.Primitives.Transactions;

/// <summary>
/// Implements atomic commands over several primitives. A transaction within one partition is a single command. One that spans partitions is
/// prepared in each (<see cref="PreparedTransactions"/>) and decided in the root (<see cref="Decisions"/>).
/// </summary>
internal sealed class Transaction : IPrimitive
{
    private const string Unknown = "the leader's release does not know this of transactions";

    private readonly TransactionParts _parts;
    private readonly PreparedTransactions _prepared;
    private readonly Decisions _decisions;

    public Transaction(Dictionary<PrimitiveKind, IPrimitive> primitives)
    {
        _parts = new TransactionParts(primitives);
        _prepared = new PreparedTransactions(_parts);
        _decisions = new Decisions(_parts);
    }

    public AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        var what = (TransactionOperation)(operation & ~TransactionLog.ByReader);
        bool byReader = (byte)what != operation;
        if (byReader && rows.Level < RulesLevel.V1) throw new FunctionException(Unknown);
        ByteReader first = arguments, rest = arguments;
        var bytes = rest.Bytes(rest.Remaining);
        var readers = rows.Reservations!.Readers;
        if (byReader && !readers.Admits(what, bytes, rows))
        {
            arguments = rest;
            answer.Int32(0);
            answer.Byte((byte)AnswerCode.Busy);
            return AnswerCode.No;
        }
        var code = Dispatch(what, ref arguments, rows, answer);
        if (code != AnswerCode.Done || arguments.Failed) return code;
        if (byReader) readers.Add(what, bytes, rows);
        else if (what is TransactionOperation.Finish or TransactionOperation.Resolve) readers.OnFinished(first, rows);
        else if (what == TransactionOperation.Settle) readers.OnSettled(first, rows);
        return code;
    }

    private AnswerCode Dispatch(TransactionOperation operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        switch (operation)
        {
            case TransactionOperation.Run: return Run(ref arguments, rows, answer);
            case TransactionOperation.Prepare: return _prepared.Prepare(ref arguments, rows, answer);
            case TransactionOperation.Finish: return _prepared.Finish(ref arguments, rows, isMember: false);
            case TransactionOperation.Resolve: return _prepared.Finish(ref arguments, rows, isMember: true);
            case TransactionOperation.Begin: return Decisions.Begin(rows, answer);
            case TransactionOperation.Decide: return _decisions.Decide(ref arguments, rows, answer);
            case TransactionOperation.Settle: return Decisions.Settle(ref arguments, rows);
            case TransactionOperation.Ask: return Decisions.QueryOutcome(ref arguments, rows, answer);
            case TransactionOperation.Finished: return Decisions.Finish(ref arguments, rows);
            case TransactionOperation.Reserve: return rows.Reservations!.Reserve(ref arguments, rows, answer);
            case TransactionOperation.Release: return rows.Reservations!.Release(ref arguments, rows);
            default: throw new FunctionException(Unknown);
        }
    }

    private AnswerCode Run(ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        var first = arguments;
        return first.Int32() > 0 ? _parts.Run(ref arguments, rows, answer)
            : throw new FunctionException("a transaction has at least one part");
    }

    public AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer) =>
        throw new FunctionException("a transaction has no reads");

    public void Ended(in Row row, Rows rows) => Decisions.Forget(row, rows);

    public void TrimBuffers(int max) => _parts.TrimBuffers(max);
}
