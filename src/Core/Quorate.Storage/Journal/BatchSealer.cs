namespace Quorate.Storage;

/// <summary>
/// Seals batches: encodes a batch's header, chains it to the previous header, and copies it before and after the entries (storage.md §1.3).
/// </summary>
internal sealed class BatchSealer(StorageOptions options, byte[] key, BatchCache cache)
{
    private readonly bool _isInMemory = options.Level == StorageLevel.Memory;
    private readonly BatchHeader _header = new();
    private readonly ByteWriter _encoded = new(4096);
    private uint _lastChecksum;

    /// <summary>Gets the number of the batch that the next header names as its predecessor.</summary>
    public ulong LastNumber { get; private set; }

    /// <summary>Continues the chain of headers after a batch.</summary>
    public void ContinueAfter(ulong number, uint checksum)
    {
        LastNumber = number;
        _lastChecksum = checksum;
    }

    /// <summary>
    /// Seals a batch for the next offset of a segment, sets its length, and applies its records to <see cref="PartitionLog.Written"/>.
    /// </summary>
    /// <param name="partitions">All logs of the journal, by number.</param>
    /// <returns>The offset of the batch's region in the segment.</returns>
    public long Seal(Batch batch, Segment segment, List<PartitionLog> partitions)
    {
        var h = _header;
        h.Flags = (batch.Opening ? BatchFlags.Opening : 0) | (batch.IsEmptyBatch ? BatchFlags.Empty : 0);
        h.Segment = segment.Number;
        h.Offset = segment.Used;
        h.Number = batch.Number;
        h.Previous = LastNumber;
        h.PreviousChecksum = _lastChecksum;
        h.Needed = batch.SealedNeeded;
        h.RegionLength = batch.RegionLength;
        h.WriteFixed(_encoded, key);
        int records = batch.Opening ? WriteFacts(partitions) : 0;
        var region = batch.Chunk.Bytes.AsSpan(batch.RegionStart, batch.RegionLength);
        foreach (ref var op in batch.Ops)
        {
            if (op.HasBytes && !_isInMemory)
                op.Checksum = Crc32C.Of(region.Slice(op.Offset, op.Length));
            op.Write(_encoded);
            LogOf(op.Partition, partitions).Written.Apply(op);
        }
        records += batch.OpCount;
        if (_isInMemory)
            batch.Length = batch.FrontHeaderBytes + batch.RegionLength;
        else
            Frame(batch, segment, records);
        ContinueAfter(batch.Number, h.Checksum);
        return h.Offset + h.RegionOffset;
    }

    /// <summary>Seals the opening of recovery, which consists of two copies of its header, for the next offset of a segment.</summary>
    /// <returns>The bytes to write.</returns>
    public byte[] Seal(RecoveryOpening opening, Segment segment, ulong needed)
    {
        var h = opening.CreateHeader();
        h.Needed = needed;
        h.Segment = segment.Number;
        h.Offset = segment.Used;
        h.WriteFixed(_encoded, key);
        _encoded.Bytes(opening.Records);
        h.Seal(_encoded, opening.RecordCount);
        var bytes = new byte[h.Length];
        _encoded.Written.CopyTo(bytes);
        _encoded.Written.CopyTo(bytes.AsSpan(h.Length / 2));
        ContinueAfter(h.Number, h.Checksum);
        return bytes;
    }

    /// <summary>Copies the header before and after the region, in one contiguous buffer.</summary>
    private void Frame(Batch batch, Segment segment, int records)
    {
        int front = Batch.RoundUp8(_encoded.Length);
        int regionAt = Math.Max(batch.FrontHeaderBytes, front);
        int backAt = BatchHeader.RoundUp(regionAt + batch.RegionLength);
        batch.Length = backAt + BatchHeader.RoundUp(_encoded.Length);
        if (front > batch.FrontHeaderBytes || batch.Start + batch.Length > (batch.Limit > 0 ? batch.Limit : batch.Chunk.Bytes.Length))
            cache.MoveToLarger(batch, regionAt, batch.Length);
        Invariant.That(_header.Offset + batch.Length <= segment.Length, "ABatchFitsItsSegment");
        _header.RegionOffset = batch.FrontHeaderBytes;
        _header.Length = batch.Length;
        _header.Seal(_encoded, records);
        var bytes = batch.Chunk.Bytes.AsSpan(batch.Start, batch.Length);
        _encoded.Written.CopyTo(bytes);
        bytes[_encoded.Length..batch.FrontHeaderBytes].Clear();
        bytes[(batch.FrontHeaderBytes + batch.RegionLength)..].Clear();
        Mutants.Swap(Mutant.HeaderBehindLeftOut, ref backAt, 0);
        _encoded.Written.CopyTo(bytes[backAt..]);
        batch.Chunk.Used = Math.Max(batch.Chunk.Used, batch.Start + batch.Length);
    }

    /// <summary>
    /// Writes each partition's facts as of the previous batch, without the changes of batches that are still being gathered.
    /// </summary>
    private int WriteFacts(List<PartitionLog> partitions)
    {
        Mutants.Swap(Mutant.PromiseLeavesWithSegment, ref partitions, []);
        int records = 0;
        foreach (var p in partitions)
        {
            var facts = p.Written;
            Mutants.Swap(Mutant.FactsFromWhatGathers, ref facts, p.Facts);
            records += facts.WriteTo(_encoded);
        }
        return records;
    }

    private static PartitionLog LogOf(int partition, List<PartitionLog> partitions)
    {
        int low = 0;
        int high = partitions.Count - 1;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (partitions[middle].Number < partition)
                low = middle + 1;
            else
                high = middle;
        }
        return partitions[low];
    }
}
