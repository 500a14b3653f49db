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
        if (byReader && rows.Level < Since.BoundedTransactions)
            throw new FunctionException(Unknown);
        ByteReader first = arguments;
        ByteReader rest = arguments;
        var bytes = rest.Bytes(rest.Remaining);
        var readers = rows.Reservations!.Readers;
        if (byReader && !readers.Admits(what, bytes, rows))
        {
            arguments = rest;
            return answer.FailPart(0, AnswerCode.Busy);
        }
        var code = Dispatch(what, ref arguments, rows, answer);
        if (code != AnswerCode.Done || arguments.Failed)
            return code;
        if (byReader)
            readers.Add(what, bytes, rows);
        else if (what is TransactionOperation.Finish or TransactionOperation.Resolve)
            readers.OnFinished(first, rows);
        else if (what == TransactionOperation.Settle)
            readers.OnSettled(first, rows);
        return code;
    }

    private AnswerCode Dispatch(TransactionOperation operation, ref ByteReader arguments, Rows rows, ByteWriter answer) =>
        operation switch
        {
            TransactionOperation.Run => Run(ref arguments, rows, answer),
            TransactionOperation.Prepare => _prepared.Prepare(ref arguments, rows, answer),
            TransactionOperation.Renew when rows.Level >= Since.TransactionRenewals => PreparedTransactions.Renew(ref arguments, rows),
            TransactionOperation.Finish => _prepared.Finish(ref arguments, rows, isMember: false),
            TransactionOperation.Resolve => _prepared.Finish(ref arguments, rows, isMember: true),
            TransactionOperation.Begin => Decisions.Begin(rows, answer),
            TransactionOperation.Decide => _decisions.Decide(ref arguments, rows, answer),
            TransactionOperation.Settle => Decisions.Settle(ref arguments, rows),
            TransactionOperation.Ask => Decisions.QueryOutcome(ref arguments, rows, answer),
            TransactionOperation.Finished => Decisions.Finish(ref arguments, rows),
            TransactionOperation.Reserve => rows.Reservations!.Reserve(ref arguments, rows, answer),
            TransactionOperation.Release => rows.Reservations!.Release(ref arguments, rows),
            _ => throw new FunctionException(Unknown),
        };

    private AnswerCode Run(ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        var first = arguments;
        return first.Int32() > 0
            ? _parts.Run(ref arguments, rows, answer)
            : throw new FunctionException("a transaction has at least one part");
    }

    public AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer) =>
        throw new FunctionException("a transaction has no reads");

    public void Ended(in Row row, Rows rows) => Decisions.Forget(row, rows);

    public void TrimBuffers(int max) => _parts.TrimBuffers(max);
}
