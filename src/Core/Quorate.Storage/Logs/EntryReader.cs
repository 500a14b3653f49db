using System.Globalization;

namespace Quorate.Storage;

/// <summary>
/// Reads the entries of one log: cached ones at once, and others through an <see cref="EntryFetch"/>. Only recovery waits for the disk.
/// </summary>
internal sealed class EntryReader(
    int partition,
    int readAheadBytes,
    BatchTable table,
    JournalReads reads,
    EntryIndex log,
    StagedEntries stagedEntries
)
{
    private const int MaxLoggedDamage = 64;

    private readonly List<Position> _loggedDamage = []; // damaged records that were already logged

    public int ReadAheadBytes => readAheadBytes;

    /// <summary>Reads an entry of the log, or a staged entry (storage.md §1.4), from the cache.</summary>
    public EntryRead Read(long index, bool staged, out EntryView entry)
    {
        entry = default;
        return TryLocate(index, staged, out var position, out ulong term) ? Read(position, index, term, out entry) : EntryRead.Gone;
    }

    /// <summary>Determines whether the range can be read without the disk.</summary>
    public bool HasInMemory(long first, long last)
    {
        for (long i = first; i <= last; i++)
        {
            if (!log.TryLocate(i, out var position, out _) || position.IsDamaged)
                continue;
            if (LocationOf(position) is { Chunk: null, Segment: not null })
                return false;
        }
        return true;
    }

    /// <summary>Reads an entry with a blocking call, for recovery and offline tools.</summary>
    public bool TryReadNow(long index, bool staged, out EntryView entry)
    {
        entry = default;
        if (!TryLocate(index, staged, out var position, out ulong term))
            return false;
        var read = Read(position, index, term, out entry);
        if (read != EntryRead.Later)
            return read == EntryRead.Here;
        ref var place = ref LocationOf(position);
        var record = new byte[RecordBytesOf(index, staged)];
        return position.Offset + record.Length <= place.RegionLength
            && JournalScan.TryRead(place.Segment!.File, place.RegionAt + position.Offset, record)
            && TryView(record, index, term, out entry);
    }

    /// <summary>Finds the position and term of an entry, or returns false if the log does not have it.</summary>
    public bool TryLocate(long index, bool staged, out Position position, out ulong term) =>
        staged ? stagedEntries.TryLocate(index, out position, out term) : log.TryLocate(index, out position, out term);

    public ref BatchLocation LocationOf(Position position) => ref table.LocationOf(position);

    /// <summary>Gets the stored size of an entry that <see cref="TryLocate"/> finds.</summary>
    public int RecordBytesOf(long index, bool staged) =>
        EntryRecord.BytesOf(
            staged && stagedEntries.RunWith(index) is { } run ? run.Lengths[(int)(index - run.First)] : (int)log.Map.BytesOf(index, index)
        );

    public void Submit(ReadEntriesWork work) => reads.Submit(work);

    /// <summary>Parses and verifies a record. Returns false if it is damaged or belongs to another entry.</summary>
    public bool TryView(ReadOnlySpan<byte> record, long index, ulong term, out EntryView entry)
    {
        entry = default;
        if (
            !EntryRecord.TryReadHead(record, partition, index, out int length, out uint checksum, out var kind)
            || EntryRecord.HeadBytes + length > record.Length
        )
            return false;
        var payload = record.Slice(EntryRecord.HeadBytes, length);
        if (Crc32C.Of(payload) != checksum)
            return false; // damaged since it was written
        entry = new EntryView
        {
            Index = index,
            Term = term,
            Kind = kind,
            Checksum = checksum,
            Payload = payload,
        };
        return true;
    }

    /// <summary>Logs the file and offset of a damaged record, once (storage.md §2.1).</summary>
    public void LogDamagedEntry(long index, Position position)
    {
        if (_loggedDamage.Contains(position))
            return;
        if (_loggedDamage.Count == MaxLoggedDamage)
            _loggedDamage.RemoveAt(0);
        _loggedDamage.Add(position);
        ref var place = ref LocationOf(position);
        reads.LogDamage(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{PartitionLog.NameOf(partition)}: entry {index} was damaged after it was written: "
                    + $"file {place.Segment?.Path}, offset {place.RegionAt + position.Offset}, batch {table.NumberOf(position.Batch)}"
            )
        );
    }

    private EntryRead Read(Position position, long index, ulong term, out EntryView entry)
    {
        entry = default;
        if (position.IsDamaged)
            return EntryRead.Gone;
        ref var place = ref LocationOf(position);
        if (place.Chunk is not { } chunk)
            return place.Segment is null ? EntryRead.Gone : EntryRead.Later;
        var record = chunk.Bytes.AsSpan(place.ChunkAt + (int)position.Offset);
        if (!EntryRecord.TryReadHead(record, partition, index, out int length, out uint checksum, out var kind))
            return EntryRead.Gone;
        entry = new EntryView
        {
            Index = index,
            Term = term,
            Kind = kind,
            Checksum = checksum,
            Payload = record.Slice(EntryRecord.HeadBytes, length),
        };
        return EntryRead.Here;
    }
}
