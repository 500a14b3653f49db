namespace Quorate.Storage;

/// <summary>A batch of which at least one header was found.</summary>
internal sealed class FoundBatch(BatchHeader header, Segment segment)
{
    public BatchHeader Header { get; } = header;
    public Segment Segment { get; } = segment;
    public bool FrontIntact { get; set; }
    public bool BackIntact { get; set; }

    /// <summary>Gets or sets the entry offsets of each run in the header, or null for a damaged run.</summary>
    public RunBytes?[] Runs { get; set; } = [];
    public bool RegionIntact { get; set; }
    public bool IsVerified { get; set; }

    /// <summary>Gets or sets a value indicating whether the header's records were dropped to save memory, and must be read again.</summary>
    public bool IsUnloaded { get; set; }

    public void Unload() => (Header.Ops, Runs, IsUnloaded) = ([], [], true);
}

/// <summary>The offsets and payload lengths of the entries of an intact run.</summary>
internal sealed record RunBytes(uint[] Offsets, int[] Lengths);

/// <summary>
/// Searches every block of every segment for headers, including spare and freed segments, because the log ends only where no higher batch
/// exists (storage.md §1.3). An unreadable block counts as damaged.
/// </summary>
/// <param name="key">The journal's key.</param>
/// <param name="maxRecords">The number of header records to keep. <see cref="Verify"/> reads the others again.</param>
internal sealed class JournalScan(byte[] key, long maxRecords = long.MaxValue)
{
    private const int PieceBytes = 1024 * 1024;
    private byte[] _piece = [];
    private byte[] _header = [];
    private long _records;

    /// <summary>Gets the batches by number.</summary>
    public SortedDictionary<ulong, FoundBatch> Found { get; } = [];

    public void Read(Segment segment)
    {
        long length = Math.Min(segment.File.Length, segment.Length);
        if (_piece.Length < Math.Min(PieceBytes, length))
            _piece = new byte[Math.Min(PieceBytes, length)];
        for (long at = 0; at < length; at += PieceBytes)
        {
            int want = (int)Math.Min(PieceBytes, length - at);
            int got = ReadPiece(segment, at, want);
            for (int block = 0; block + BatchHeader.FixedBytes <= got; block += Limits.BlockBytes)
                TryHeader(segment, at, block, got);
        }
    }

#if MUTANTS
    /// <summary>Mutant: treats a segment that does not begin with a header as a spare.</summary>
    public bool LooksSpare(Segment segment)
    {
        var first = new byte[Limits.BlockBytes];
        if (!TryRead(segment.File, 0, first))
            return true;
        int length = BatchHeader.Probe(first, key);
        return length == 0 || length > first.Length || BatchHeader.Parse(first.AsSpan(0, length), segment.Number, 0) is null;
    }

    /// <summary>Mutant: ends the log at the first missing batch number.</summary>
    public void StopAtGap()
    {
        ulong last = 0,
            needed = 1;
        foreach (var f in Found.Values)
            needed = Math.Max(needed, f.Header.Needed);
        var above = new List<ulong>();
        foreach (var f in Found.Values)
        {
            if (f.Header.Number < needed)
                continue;
            if (above.Count > 0 || (last != 0 && f.Header.Number != last + 1))
                above.Add(f.Header.Number);
            else
                last = f.Header.Number;
        }
        foreach (ulong n in above)
            Found.Remove(n);
    }
#endif

    /// <summary>Verifies the runs of a batch, and locates their entries.</summary>
    public void Verify(FoundBatch batch)
    {
        if (batch.IsUnloaded)
            Reload(batch);
        var h = batch.Header;
        batch.IsVerified = true;
        batch.Runs = new RunBytes?[h.Ops.Length];
        batch.RegionIntact = true;
        if (h.RegionLength == 0)
            return;
        if (_piece.Length < h.RegionLength)
            _piece = new byte[h.RegionLength];
        var region = _piece.AsSpan(0, h.RegionLength);
        bool readable = TryRead(batch.Segment.File, h.Offset + h.RegionOffset, region);
        for (int i = 0; i < h.Ops.Length; i++)
        {
            ref readonly var op = ref h.Ops[i];
            if (!op.HasBytes)
                continue;
            batch.Runs[i] = ReadRun(op, readable ? region : ReadBlocks(batch, op, region));
            if (batch.Runs[i] is null)
                batch.RegionIntact = false;
        }
    }

    private static void Reload(FoundBatch batch)
    {
        var h = batch.Header;
        var bytes = new byte[h.HeaderLength];
        foreach (long at in (ReadOnlySpan<long>)[h.Offset, h.Offset + h.BackOffset])
        {
            if (!TryRead(batch.Segment.File, at, bytes) || BatchHeader.Parse(bytes, h.Segment, at) is not { } again)
                continue;
            if (again.Checksum != h.Checksum)
                continue;
            h.Ops = again.Ops;
            batch.IsUnloaded = false;
            return;
        }
        throw new StorageRefusal(
            FormattableString.Invariant(
                $"{batch.Segment.Path}: the header at offset {h.Offset} became unreadable during recovery. Check the disk, and start again"
            )
        );
    }

    /// <summary>Fills the span, or returns false if any part is unreadable.</summary>
    public static bool TryRead(IDiskFile file, long offset, Span<byte> into)
    {
        try
        {
            return file.Read(offset, into) == into.Length;
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Broken)
        {
            return false;
        }
    }

    /// <summary>Reads one run separately, so that a bad block affects only the runs in it.</summary>
    private static Span<byte> ReadBlocks(FoundBatch batch, scoped in BatchOp op, Span<byte> region)
    {
        var h = batch.Header;
        if (!TryRead(batch.Segment.File, h.Offset + h.RegionOffset + op.Offset, region.Slice(op.Offset, op.Length)))
            region.Slice(op.Offset, op.Length).Clear();
        return region;
    }

    private static RunBytes? ReadRun(in BatchOp op, ReadOnlySpan<byte> region)
    {
        var bytes = region.Slice(op.Offset, op.Length);
        if (Crc32C.Of(bytes) != op.Checksum)
            return null;
        int count = (int)(op.Last - op.First + 1),
            at = 0;
        var offsets = new uint[count];
        var lengths = new int[count];
        for (int i = 0; i < count; i++)
        {
            if (!EntryRecord.TryReadHead(bytes[at..], op.Partition, op.First + i, out int length, out _, out _))
                return null;
            offsets[i] = (uint)(op.Offset + at);
            lengths[i] = length;
            at += EntryRecord.BytesOf(length);
            if (at > bytes.Length)
                return null;
        }
        return new RunBytes(offsets, lengths);
    }

    private int ReadPiece(Segment segment, long at, int want)
    {
        try
        {
            return segment.File.Read(at, _piece.AsSpan(0, want));
        }
        catch (DiskException e) when (e.Failure == DiskFailure.Broken)
        {
            _piece.AsSpan(0, want).Clear();
        }
        for (int block = 0; block < want; block += Limits.BlockBytes)
        {
            var into = _piece.AsSpan(block, Math.Min(Limits.BlockBytes, want - block));
            if (!TryRead(segment.File, at + block, into))
                into.Clear();
        }
        return want;
    }

    private void TryHeader(Segment segment, long pieceAt, int block, int got)
    {
        int length = BatchHeader.Probe(_piece.AsSpan(block, got - block), key);
        if (length == 0 || pieceAt + block + length > segment.Length)
            return;
        if (_header.Length < length)
            _header = new byte[length];
        var bytes = _header.AsSpan(0, length);
        if (block + length <= got)
            _piece.AsSpan(block, length).CopyTo(bytes);
        else if (!TryRead(segment.File, pieceAt + block, bytes))
            return;
        if (BatchHeader.Parse(bytes, segment.Number, pieceAt + block) is not { } header)
            return;
#if MUTANTS
        if (Mutants.On(Mutant.SecondHeaderIgnored) && pieceAt + block != header.Offset)
            return;
#endif
        if (!Found.TryGetValue(header.Number, out var found))
        {
            found = new FoundBatch(header, segment);
            Found.Add(header.Number, found);
            if ((_records += header.Ops.Length) > maxRecords)
                found.Unload();
        }
        else if (found.Segment != segment || found.Header.Offset != header.Offset || found.Header.Checksum != header.Checksum)
            return;
        if (pieceAt + block == header.Offset)
            found.FrontIntact = true;
        else
            found.BackIntact = true;
    }
}
