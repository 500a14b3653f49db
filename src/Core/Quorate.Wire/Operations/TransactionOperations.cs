namespace Quorate.Wire;

/// <summary>
/// Operations that change several primitives atomically. They have the kind <see cref="PrimitiveKind.Transaction"/>, and the name of one of
/// those primitives or of the <see cref="TransactionLog"/>.
/// </summary>
internal enum TransactionOperation : byte
{
    /// <summary>
    /// Runs a transaction in one partition. Int32 count; each <see cref="TransactionPart"/>; Int64 ticket if it has reserved rows. Each
    /// part sees the changes of earlier parts, so checks of what was read must come first. Answer: Done; or No, Int32 index of the first
    /// failed part and Byte its <see cref="AnswerCode"/>, and nothing changes. A part whose row an older transaction has reserved fails
    /// with <see cref="AnswerCode.Busy"/>. From <see cref="Since.KeptTtlReports"/> on, Done is followed by the Int32 index of each part
    /// that keeps a time to live.
    /// </summary>
    Run = 1,

    // A cross-partition transaction prepares in each partition except the root, and is decided in the root (transactions.md §2).

    /// <summary>
    /// Prepares in one partition. <see cref="TransactionId"/>; Bool whether to wait for locked rows; then as for Run. Until Finish, the
    /// rows that it read cannot be changed, and the rows that it will change cannot be read. Answer: as for Run. A part that another
    /// transaction has locked fails with <see cref="AnswerCode.Busy"/>.
    /// </summary>
    Prepare = 2,

    /// <summary>
    /// Commits or aborts, from the preparing session. <see cref="TransactionId"/>; Bool commit. Answer: Done, also if it has already
    /// finished; No if another session prepared it, or if it needs more than one log entry, in which case the members finish it.
    /// </summary>
    Finish = 3,

    /// <summary>From the partition's leader: applies the root's decision. The fields are those of Finish.</summary>
    Resolve = 4,

    /// <summary>Registers this root session as a decider. No arguments. Answer: Done, Int64 decider id.</summary>
    Begin = 5,

    /// <summary>
    /// Decides in the root. <see cref="TransactionId"/>; Bool whether its outcome may still be queried after the client has received it;
    /// Int32 count; each prepared Int32 partition; then zero or more parts for the root, as for Run. Answer: Done if it commits everywhere;
    /// No as for Run, with part -1 if it was already aborted or one of the partitions is gone.
    /// </summary>
    Decide = 6,

    /// <summary>
    /// From the deciding session: reports that all partitions have finished and the client knows the outcome. Int32 count; each
    /// <see cref="TransactionId"/>. Answer: Done.
    /// </summary>
    Settle = 7,

    /// <summary>
    /// Queries the outcome in the root. <see cref="TransactionId"/>; optionally Int64 a root version from before the decision. Answer: Done
    /// if it committed; No and Bool false if it never will; No and Bool true if it is too old to tell, which requires that version. After
    /// No, attempts to decide it are refused.
    /// </summary>
    Ask = 8,

    /// <summary>Tells the root that a partition has finished. <see cref="TransactionId"/>; Int32 partition. Answer: Done.</summary>
    Finished = 9,

    /// <summary>
    /// Queues a transaction for rows (transactions.md §6). Parts as for Run, of which only the keys count; Int64 its ticket, or 0 to get
    /// one. Answer: Done, Int64 the ticket: it is the first for all rows. No, Int64 the ticket: it is queued, and the same command with
    /// that ticket waits for its turn. The value of a check may be one byte, its <see cref="ReservationMode"/>.
    /// </summary>
    Reserve = 10,

    /// <summary>Removes this session's reservations. Arguments as for Reserve. Answer: Done.</summary>
    Release = 11,

    /// <summary>
    /// From the preparing session: restarts the time after which the members abort a transaction (transactions.md §4).
    /// <see cref="TransactionId"/>; Int32 milliseconds for which it also stays prepared, or 0. Answer: Done; No if this session has not
    /// prepared it, or it is a reader's and blocks a write.
    /// </summary>
    Renew = 12,
}

/// <summary>
/// One command within a transaction: a <see cref="DataOperation.Change"/>, or a <see cref="QueueOperation.Add"/> on a work queue. A
/// transaction can add one item to each work queue.
/// </summary>
internal readonly ref struct TransactionPart
{
    public PrimitiveKind Kind { get; init; }
    public ReadOnlySpan<byte> Name { get; init; }
    public byte Operation { get; init; }

    /// <summary>Gets the arguments as they would be outside a transaction, starting with the <see cref="FenceMark"/>.</summary>
    public ReadOnlySpan<byte> Arguments { get; init; }

    public void Write(ByteWriter into)
    {
        into.Byte((byte)Kind);
        into.Sized(Name);
        into.Byte(Operation);
        into.Sized(Arguments);
    }

    /// <summary>Returns a reader positioned at the command's count of parts. For a command without parts, the count is 0.</summary>
    public static ByteReader FirstOf(in PrimitiveRequest command)
    {
        var r = new ByteReader(command.Arguments);
        switch ((TransactionOperation)command.Operation)
        {
            case TransactionOperation.Run or TransactionOperation.Reserve or TransactionOperation.Release:
                return r;
            case TransactionOperation.Prepare:
                TransactionId.Read(ref r);
                r.Bool();
                return r;
            case TransactionOperation.Decide:
                TransactionId.Read(ref r);
                r.Bool();
                r.Bytes(r.Count(sizeof(int)) * sizeof(int));
                return r;
            default:
                return new ByteReader("\0\0\0\0"u8);
        }
    }

    public static TransactionPart Read(scoped ref ByteReader r) =>
        new()
        {
            Kind = (PrimitiveKind)r.Byte(),
            Name = r.Sized(),
            Operation = r.Byte(),
            Arguments = r.Sized(),
        };
}

/// <summary>A committed transaction, and one partition that has not finished it.</summary>
internal readonly record struct Decided(TransactionId Id, int Partition);

/// <summary>The primitive in which the root stores the decisions of cross-partition transactions.</summary>
internal static class TransactionLog
{
    public const string Name = "transactions";

    /// <summary>The number of rows that one transaction may reserve in one partition.</summary>
    public const int MaxReservedRows = 1_000;

    /// <summary>The longest time for which one renewal keeps a transaction prepared.</summary>
    public const int MaxRenewalMillis = 10_000;

    /// <summary>
    /// The bit that a member sets in the code of a Prepare, Reserve or Decide whose user may not write what it holds (access.md §5).
    /// Clients cannot set it, because the operation table has no such codes.
    /// </summary>
    public const byte ByReader = 0x80;

    public static ReadOnlySpan<byte> Key => "transactions"u8;

    /// <summary>Determines whether a client's command is a Decide that names partitions other than the root.</summary>
    public static bool DecidesForPartitions(in PrimitiveRequest command)
    {
        if (command is not { Kind: PrimitiveKind.Transaction, Operation: (byte)TransactionOperation.Decide })
            return false;
        var r = new ByteReader(command.Arguments);
        TransactionId.Read(ref r);
        r.Bool();
        return r.Int32() > 0;
    }
}
