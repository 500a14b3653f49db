using System.Globalization;

namespace Quorate.Storage;

/// <summary>
/// Reads entries from the cache at once, and others through an <see cref="EntryFetch"/>. Only recovery waits for the disk.
/// </summary>
internal sealed partial class PartitionLog
{
    private const int MaxLoggedDamage = 64;
    private readonly List<Position> _loggedDamage = []; // damaged records that were already logged

    public EntryRead Read(long index, out EntryView entry)
    {
        entry = default;
        return TryLocate(index, staged: false, out var position, out ulong term) ? Read(position, index, term, out entry) : EntryRead.Gone;
    }

    /// <summary>Determines whether the range can be read without the disk.</summary>
    public bool HasInMemory(long first, long last)
    {
        for (long i = first; i <= last; i++)
        {
            if (!TryLocate(i, staged: false, out var position, out _) || position.IsDamaged)
                continue;
            if (LocationOf(position) is { Chunk: null, Segment: not null })
                return false;
        }
        return true;
    }

    /// <summary>Reads a staged entry (storage.md §1.4).</summary>
    public EntryRead ReadStaged(long index, out EntryView entry)
    {
        entry = default;
        return TryLocate(index, staged: true, out var position, out ulong term) ? Read(position, index, term, out entry) : EntryRead.Gone;
    }

    /// <summary>Reads an entry with a blocking call, for recovery and offline tools.</summary>
    internal bool TryReadNow(long index, out EntryView entry, bool staged = false)
    {
        entry = default;
        if (!TryLocate(index, staged, out var position, out ulong term))
            return false;
        var read = Read(position, index, term, out entry);
        if (read != EntryRead.Later)
            return read == EntryRead.Here;
        ref var place = ref LocationOf(position);
        var record = new byte[EntryRecord.BytesOf(PayloadBytesOf(index, staged))];
        return position.Offset + record.Length <= place.RegionLength
            && JournalScan.TryRead(place.Segment!.File, place.RegionAt + position.Offset, record)
            && TryView(record, Number, index, term, out entry);
    }

    internal ref BatchLocation LocationOf(Position position) => ref _journal.Table[_journal.Table.NumberOf(position.Batch)];

    internal void Submit(ReadEntriesWork work) => _journal.Submit(work);

    /// <summary>Finds the position and term of an entry, or returns false if the log does not have it.</summary>
    internal bool TryLocate(long index, bool staged, out Position position, out ulong term)
    {
        (position, term) = (default, 0);
        if (!staged)
        {
            if (index <= Map.BeginIndex || !Map.TryTermOf(index, out term))
                return false;
            position = _positions[index];
            return true;
        }
        if (StagedWith(index) is not { } run)
            return false;
        (position, term) = (run.Positions[(int)(index - run.First)], run.Term);
        return true;
    }

    /// <summary>Gets the payload size of an entry that <see cref="TryLocate"/> finds.</summary>
    internal int PayloadBytesOf(long index, bool staged) =>
        staged && StagedWith(index) is { } run ? run.Lengths[(int)(index - run.First)] : (int)Map.BytesOf(index, index);

    private StagedRun? StagedWith(long index)
    {
        foreach (var run in _staged)
            if (index >= run.First && index < run.First + run.Positions.Count)
                return run;
        return null;
    }

    /// <summary>Parses and verifies a record. Returns false if it is damaged or belongs to another entry.</summary>
    internal static bool TryView(ReadOnlySpan<byte> record, int partition, long index, ulong term, out EntryView entry)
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
    internal void LogDamagedEntry(long index, Position position)
    {
        if (_loggedDamage.Contains(position))
            return;
        if (_loggedDamage.Count == MaxLoggedDamage)
            _loggedDamage.RemoveAt(0);
        _loggedDamage.Add(position);
        ref var place = ref LocationOf(position);
        _journal.LogDamage(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{NameOf(Number)}: entry {index} was damaged after it was written: "
                    + $"file {place.Segment?.Path}, offset {place.RegionAt + position.Offset}, batch {_journal.Table.NumberOf(position.Batch)}"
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
        if (!EntryRecord.TryReadHead(record, Number, index, out int length, out uint checksum, out var kind))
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
