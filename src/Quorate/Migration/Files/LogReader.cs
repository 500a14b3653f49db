using static System.Buffers.Binary.BinaryPrimitives;

namespace Quorate.Migration.Files;

/// <summary>The start of every logged transaction.</summary>
internal readonly record struct TransactionHeader(long Session, long Zxid, long Time, int Type)
{
    public const int Size = 32;
    public const int ZxidOffset = 12;

    public static TransactionHeader Read(ReadOnlySpan<byte> record) =>
        new(
            ReadInt64BigEndian(record),
            ReadInt64BigEndian(record[ZxidOffset..]),
            ReadInt64BigEndian(record[20..]),
            ReadInt32BigEndian(record[28..])
        );
}

/// <summary>Reads the records of a transaction log, and distinguishes a torn record from damage (zookeeper-files.md §3).</summary>
internal static class LogReader
{
    private const int FileHeaderBytes = 16;
    private const int RecordHeaderBytes = 12;
    private const byte Terminator = (byte)'B';

    /// <summary>Passes each record and its offset to <paramref name="visit"/>. Returns the offset of a torn last record, if any.</summary>
    public static long? Read(
        string path,
        Action<ReadOnlySpan<byte>, long> visit,
        Action<ReadProgress>? progress,
        CancellationToken cancellation
    )
    {
        long offset = 0;
        try
        {
            using var file = ZooKeeperDirectory.Open(path);
            long end = WrittenLength(file, cancellation);
            var input = new FileInput(file, end, () =>
            {
                progress?.Invoke(new ReadProgress(path, offset, end));
                cancellation.ThrowIfCancellationRequested();
            });
            var header = input.Take((int)Math.Min(end, FileHeaderBytes));
            if (!"ZKLG\0\0\0\u0002"u8.StartsWith(header[..Math.Min(header.Length, 8)]))
                throw new InvalidDataException("the file is not a transaction log of format 2");
            while ((offset = input.Offset) < end)
            {
                if (!TryReadRecord(input, end, out var record))
                    return offset;
                visit(record, offset);
            }
            return null;
        }
        catch (Exception error) when (ZooKeeperFileException.CanWrap(error))
        {
            throw ZooKeeperFileException.Wrap(path, offset, error);
        }
    }

    /// <summary>Finds the start of the padding. ZooKeeper only appends, so the bytes before it are final even while it runs.</summary>
    private static long WrittenLength(FileStream file, CancellationToken cancellation)
    {
        long start = file.Length;
        byte[] block = new byte[Math.Min(start, 64 * 1024)];
        while (start > 0)
        {
            cancellation.ThrowIfCancellationRequested();
            file.Position = start = Math.Max(0, start - block.Length);
            int read = file.ReadAtLeast(block, block.Length, throwOnEndOfStream: false);
            int last = block.AsSpan(0, read).LastIndexOfAnyExcept((byte)0);
            file.Position = 0;
            if (last >= 0)
                return start + last + 1;
        }
        return 0;
    }

    private static bool TryReadRecord(FileInput input, long end, out ReadOnlySpan<byte> record)
    {
        record = [];
        if (end - input.Offset < RecordHeaderBytes)
            return false;
        long checksum = input.ReadLong();
        int length = input.ReadInt();
        if (checksum >> 32 != 0 || length < TransactionHeader.Size)
            throw new InvalidDataException("the header of the record is damaged");
        if (length >= end - input.Offset)
        {
            return ContainsEndOfRecord(input.Take((int)(end - input.Offset)), checksum)
                ? throw new InvalidDataException("the length of the record is damaged")
                : false;
        }
        var terminated = input.Take(length + 1);
        record = terminated[..^1];
        if (Adler32.Update(Adler32.Initial, record) != checksum)
            throw new InvalidDataException("the checksum of the record is wrong");
        return terminated[^1] == Terminator ? true : throw new InvalidDataException("the end of the record is damaged");
    }

    /// <summary>Checks whether a seemingly torn record is complete: a prefix has its checksum, or the next zxid follows.</summary>
    private static bool ContainsEndOfRecord(ReadOnlySpan<byte> rest, long checksum)
    {
        if (rest.Length <= TransactionHeader.Size)
            return false;
        long nextZxid = TransactionHeader.Read(rest).Zxid + 1;
        uint sum = Adler32.Initial;
        for (int at; (at = rest[1..].IndexOf(Terminator) + 1) > 0; rest = rest[at..])
        {
            sum = Adler32.Update(sum, rest[..at]);
            if (sum == checksum)
                return true;
            var next = rest[(at + 1)..];
            if (
                next.Length >= RecordHeaderBytes + TransactionHeader.Size
                && ReadInt32BigEndian(next) == 0
                && TransactionHeader.Read(next[RecordHeaderBytes..]).Zxid == nextZxid
            )
                return true;
        }
        return false;
    }
}
