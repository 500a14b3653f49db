namespace Quorate.Wire;

/// <summary>
/// What happens together to several primitives. A transaction is a command of the kind <see cref="PrimitiveKind.Transaction"/> whose name
/// is that of one of them, or <see cref="TransactionLog"/>.
/// </summary>
internal enum TransactionOperation : byte
{
    /// <summary>
    /// Int32 a count, and so often a <see cref="TransactionPart"/>. Each part sees what those before it have changed: so whoever says what
    /// it has read says that first. Answer: Done: all of them. No: Int32 the first part that could not be done, Byte its answer's
    /// <see cref="AnswerCode"/>; then nothing was. A transaction that has reserved rows appends Int64 its ticket. A part whose row an older
    /// transaction has reserved ends with <see cref="AnswerCode.Busy"/>.
    /// </summary>
    Run = 1,

    // One that spans partitions has an id, prepares in each of them but the root, and is decided in the root (transactions.md §2).

    /// <summary>
    /// In a partition. <see cref="TransactionId"/>; Bool whether it waits for others that have its rows; then as for Run. Nothing happens
    /// yet, and until Finish nobody changes what it has read, nor reads what it will change. Answer: as for Run; a part that another
    /// transaction has in hand ends with <see cref="AnswerCode.Busy"/>.
    /// </summary>
    Prepare = 2,

    /// <summary>
    /// Of the session that prepared it. <see cref="TransactionId"/>; Bool whether it happens. Answer: Done, also when it is over already;
    /// No when another session prepared it, or when it needs more than one log entry: then the members will finish it.
    /// </summary>
    Finish = 3,

    /// <summary>Of whoever leads the partition, with what the root has decided. As for Finish.</summary>
    Resolve = 4,

    /// <summary>In the root: this session will decide transactions. No arguments. Answer: Done, Int64 its decider.</summary>
    Begin = 5,

    /// <summary>
    /// In the root. <see cref="TransactionId"/>; Bool whether somebody may ask for its outcome although it was heard; Int32 a count, and so
    /// often Int32 a partition that has prepared; then as for Run, with no part at least: what happens in the root. Answer: Done: it
    /// happens, everywhere. No: as for Run; the part is -1 when it was aborted before, or when one of the partitions is gone.
    /// </summary>
    Decide = 6,

    /// <summary>
    /// In the root, of the session that decided. Int32 a count, and so often <see cref="TransactionId"/>: all their partitions have
    /// finished, and their client has heard it. Answer: Done.
    /// </summary>
    Settle = 7,

    /// <summary>
    /// In the root. <see cref="TransactionId"/>; maybe Int64 a version of the root from before its decision. Answer: Done: it happens. No,
    /// Bool false: it never does. No, Bool true: it is too long ago to tell; said only where that version stands. After a No whoever wants
    /// to decide it is refused.
    /// </summary>
    Ask = 8,

    /// <summary>
    /// In the root, of whoever leads a partition: it has finished. <see cref="TransactionId"/>; Int32 partition. Answer: Done.
    /// </summary>
    Finished = 9,

    /// <summary>
    /// Queues a transaction for rows (transactions.md §6). Parts as for Run, of which only the keys count; Int64 its ticket, or 0 to get
    /// one. Answer: Done, Int64 the ticket: it is the first for all rows. No, Int64 the ticket: it is queued, and the same command with
    /// that ticket waits for its turn.
    /// </summary>
    Reserve = 10,

    /// <summary>Removes this session's reservations. Arguments as for Reserve. Answer: Done.</summary>
    Release = 11,
}

/// <summary>
/// A command to one primitive: <see cref="DataOperation.Change"/> of whatever has it, or <see cref="QueueOperation.Add"/> of a work queue,
/// which takes one item a transaction.
/// </summary>
internal readonly ref struct TransactionPart
{
    public PrimitiveKind Kind { get; init; }
    public ReadOnlySpan<byte> Name { get; init; }
    public byte Operation { get; init; }

    /// <summary>As the operation has them alone, the <see cref="FenceMark"/> first.</summary>
    public ReadOnlySpan<byte> Arguments { get; init; }

    public void Write(ByteWriter into)
    {
        into.Byte((byte)Kind);
        into.Sized(Name);
        into.Byte(Operation);
        into.Sized(Arguments);
    }

    /// <summary>Of a command that has parts: what reads their count, and then them. Of another one: a count of 0.</summary>
    public static ByteReader FirstOf(in SpaceRequest command)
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

    public static TransactionPart Read(scoped ref ByteReader r) => new()
    {
        Kind = (PrimitiveKind)r.Byte(), Name = r.Sized(), Operation = r.Byte(), Arguments = r.Sized(),
    };
}

/// <summary>A transaction that happens, and a partition that has not finished it.</summary>
internal readonly record struct Decided(TransactionId Id, int Partition);

/// <summary>Where the root keeps what was decided of transactions that span partitions.</summary>
internal static class TransactionLog
{
    public const string Name = "transactions";

    /// <summary>The number of rows that one transaction may reserve in one partition.</summary>
    public const int MostReservedRows = 1_000;

    /// <summary>
    /// The bit that a member sets in the code of a Prepare, Reserve or Decide whose user may not write what it holds (access.md §5).
    /// Clients cannot set it, because the operation table has no such codes.
    /// </summary>
    public const byte ByReader = 0x80;

    public static ReadOnlySpan<byte> Key => "transactions"u8;
}
