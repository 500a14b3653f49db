using System.Runtime.InteropServices;

namespace Quorate.Storage;

/// <summary>A contiguous range of a segment that is read in one call: one or more records, and the small gaps between them.</summary>
internal readonly record struct ReadPiece(Segment Segment, long At, int Into, int Length, int FirstRecord, int Records);

/// <summary>
/// Reads records of old batches into one buffer. If a range fails, its records are read one by one, so that a bad block affects only the
/// records in it (storage.md §1.3).
/// </summary>
/// <param name="owner">Receives the records.</param>
/// <param name="maxGaps">The maximum total size of the gaps that are read along with the records.</param>
internal sealed class ReadEntriesWork(EntryFetch owner, int maxGaps) : DiskWork
{
    /// <summary>The largest gap between two records that is read along with them. It covers the headers between small batches.</summary>
    private const int GapBytes = 16 * 1024;

    private readonly List<ReadPiece> _pieces = [];
    private readonly List<(int Into, int Length)> _records = [];
    private int _gaps;

    public EntryFetch Owner { get; } = owner;
    public byte[] Bytes { get; private set; } = [];
    public int Length { get; private set; }

    public ReadOnlySpan<ReadPiece> Pieces => CollectionsMarshal.AsSpan(_pieces);

    public void Clear()
    {
        _pieces.Clear();
        _records.Clear();
        Length = _gaps = 0;
    }

    /// <summary>Appends space to the buffer, and returns its offset.</summary>
    public int Take(int bytes)
    {
        if (Length + bytes > Bytes.Length)
        {
            var larger = new byte[Math.Max(Length + bytes, Math.Max(Bytes.Length * 2, 64 * 1024))];
            Bytes.AsSpan(0, Length).CopyTo(larger);
            Bytes = larger;
        }
        int at = Length;
        Length += bytes;
        return at;
    }

    /// <summary>Adds a record to read, and returns its offset in the buffer.</summary>
    public int Add(Segment segment, long at, int length)
    {
        if (
            _pieces.Count > 0
            && _pieces[^1] is var last
            && last.Segment == segment
            && last.Into + last.Length == Length
            && at - (last.At + last.Length) is >= 0 and <= GapBytes and var gap
            && _gaps + gap <= maxGaps
        )
        {
            _gaps += (int)gap;
            int into = Take((int)gap + length) + (int)gap;
            _pieces[^1] = last with { Length = last.Length + (int)gap + length, Records = last.Records + 1 };
            _records.Add((into, length));
            return into;
        }
        int start = Take(length);
        _pieces.Add(new ReadPiece(segment, at, start, length, _records.Count, 1));
        _records.Add((start, length));
        return start;
    }

    public override void Run(IDisk disk)
    {
        foreach (var piece in _pieces)
        {
            if (JournalScan.TryRead(piece.Segment.File, piece.At, Bytes.AsSpan(piece.Into, piece.Length)))
                continue;
            for (int i = piece.FirstRecord; i < piece.FirstRecord + piece.Records; i++)
            {
                var (into, length) = _records[i];
                if (!JournalScan.TryRead(piece.Segment.File, piece.At + (into - piece.Into), Bytes.AsSpan(into, length)))
                    Bytes.AsSpan(into, length).Clear();
            }
        }
    }
}
