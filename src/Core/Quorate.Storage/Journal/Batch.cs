namespace Quorate.Storage;

/// <summary>
/// A journal batch from its first record until it is durable. Its entry bytes (the region) are in a cached chunk, and its records in an
/// array. Instances are reused.
/// </summary>
internal sealed class Batch
{
    /// <summary>The size of the largest fixed-length record, which is the facts record.</summary>
    public const int OpBytes = 112;

    private BatchOp[] _ops = new BatchOp[16];
    private (PartitionLog Log, Ticket Ticket)[] _touched = new (PartitionLog, Ticket)[4];
    private int _opBytes;

    public ulong Number { get; private set; }

    /// <summary>
    /// Gets the oldest batch that was needed when this one started. Entries that this batch moves do not affect it (storage.md §1.5).
    /// </summary>
    public ulong Needed { get; private set; }
    public Chunk Chunk { get; set; } = null!;

    /// <summary>Gets or sets the offset in the chunk of the front header, which the region follows.</summary>
    public int Start { get; set; }
    public int FrontHeaderBytes { get; set; }

    /// <summary>Gets or sets where the next batch begins in the chunk, or 0 until this one is closed.</summary>
    public int Limit { get; set; }
    public int RegionLength { get; set; }
    public int OpCount { get; private set; }
    public int TouchedCount { get; private set; }

    /// <summary>Gets or sets whether it contains entries that must wait while disk space is low (§3.1).</summary>
    public bool Ordinary { get; set; }

    /// <summary>Gets or sets whether it contains a promise, or a record that lets the log shrink.</summary>
    public bool Urgent { get; set; }
    public bool IsEmptyBatch { get; set; }

    // Set when it is sealed.
    public int Length { get; set; }
    public bool Opening { get; set; }
    public ulong SealedNeeded { get; set; }

    public Span<BatchOp> Ops => _ops.AsSpan(0, OpCount);
    public ReadOnlySpan<(PartitionLog Log, Ticket Ticket)> Touched => _touched.AsSpan(0, TouchedCount);
    public int RegionStart => Start + FrontHeaderBytes;

    /// <summary>Gets the maximum size of its header, excluding an opening's facts.</summary>
    public int HeaderBound => BatchHeader.FixedBytes + _opBytes;

    /// <summary>Gets its maximum size on disk, excluding an opening's facts.</summary>
    public int LengthBound => LengthWith(0, 0);

    /// <summary>Gets that maximum size after adding bytes to the region and the header.</summary>
    public int LengthWith(int regionBytes, int headerBytes) =>
        BatchHeader.RoundUp(Math.Max(FrontHeaderBytes, RoundUp8(HeaderBound + headerBytes)) + RegionLength + regionBytes)
        + BatchHeader.RoundUp(HeaderBound + headerBytes);

    public void Begin(ulong number, ulong needed)
    {
        Array.Clear(_ops, 0, OpCount);
        Array.Clear(_touched, 0, TouchedCount);
        Number = number;
        Needed = needed;
        OpCount = TouchedCount = _opBytes = RegionLength = Length = Limit = 0;
        Ordinary = Urgent = IsEmptyBatch = Opening = false;
    }

    public ref BatchOp Add(int partition, OpKind kind, int variableBytes = 0)
    {
        if (OpCount == _ops.Length)
            Array.Resize(ref _ops, OpCount * 2);
        _opBytes += OpBytes + variableBytes;
        ref var op = ref _ops[OpCount++];
        op.Partition = partition;
        op.Kind = kind;
        return ref op;
    }

    /// <summary>Records that the partition's ticket becomes durable with this batch.</summary>
    public void Touch(PartitionLog log, Ticket ticket)
    {
        if (log.TouchedBatch == Number)
            _touched[log.TouchedSlot].Ticket = ticket.Value > 0 ? ticket : _touched[log.TouchedSlot].Ticket;
        else
        {
            if (TouchedCount == _touched.Length)
                Array.Resize(ref _touched, TouchedCount * 2);
            log.TouchedBatch = Number;
            log.TouchedSlot = TouchedCount;
            _touched[TouchedCount++] = (log, ticket);
        }
    }

    public static int RoundUp8(int bytes) => (bytes + 7) & -8;
}
