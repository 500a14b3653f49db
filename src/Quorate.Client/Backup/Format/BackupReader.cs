using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;

namespace Quorate.Client;

/// <summary>
/// Reads a backup record by record from a stream, which need not be seekable and stays open (backup-format.md §1). It throws
/// <see cref="InvalidDataException"/> if the stream is not an intact backup that this release can read.
/// </summary>
internal sealed class BackupReader
{
    private const int FirstPieceBytes = 64 * 1024;
    private readonly Stream _input;
    private readonly ByteWriter _stored = new(256);
    private readonly ByteWriter _expanded = new();
    private uint _checksum = ~0u;

    /// <summary>Reads the header.</summary>
    public BackupReader(Stream input)
    {
        _input = input;
        ReadPreamble();
        Read();
        var r = new ByteReader(Content.Span);
        var rules = (RulesLevel)r.Byte();
        if (rules > RulesLevel.Latest)
            throw Newer("rules level", (int)rules, (int)RulesLevel.Latest);
        ulong cluster = r.UInt64();
        long time = r.Int64();
        string protocol = r.Text();
        string name = r.AtEnd ? "" : r.Text();
        int[] missing = new int[r.AtEnd ? 0 : r.Count(sizeof(int))];
        for (int i = 0; i < missing.Length; i++)
            missing[i] = r.Int32();
        if (r.Failed || time < 0 || time > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
            throw Corrupted("the header is malformed");
        Header = new BackupHeader(cluster, protocol, DateTimeOffset.FromUnixTimeMilliseconds(time), rules)
        {
            ClusterName = name,
            MissingPartitions = missing,
        };
    }

    public BackupHeader Header { get; }

    public long BytesRead { get; private set; }

    /// <summary>Gets the kind of the current record.</summary>
    public BackupRecord Kind { get; private set; }

    /// <summary>Gets the number of the partition that was begun last.</summary>
    public int Partition { get; private set; }

    /// <summary>Gets the position of the partition that was begun last.</summary>
    public SnapshotIdentity Snapshot { get; private set; }

    /// <summary>Gets the group of the current gossip chunk.</summary>
    public string Group { get; private set; } = "";

    /// <summary>Gets the current slice or chunk. It is valid until the next read.</summary>
    public ReadOnlyMemory<byte> Content { get; private set; }

    /// <summary>Moves to the next record. Returns false at the trailer, when the whole file is known to be intact.</summary>
    public bool Read()
    {
        var head = new ByteReader(ReadChecked(BackupFormat.RecordHeadBytes).Span);
        var kind = (BackupRecord)head.Byte();
        int length = head.Int32();
        int stored = head.Int32();
        if (!BackupFormat.MayFollow(Kind, kind))
            throw Corrupted($"a record of kind {kind} follows one of kind {Kind}");
        if (stored < 0 || stored > length || length > BackupFormat.MaxContentBytes)
            throw Corrupted("a record has an invalid length");
        Kind = kind;
        Content = stored == length ? ReadChecked(stored) : Expand(ReadChecked(stored).Span, length);
        var r = new ByteReader(Content.Span);
        if (kind == BackupRecord.BeginPartition)
        {
            Partition = r.Int32();
            Snapshot = new(r.Int64(), r.UInt64(), r.UInt64());
        }
        if (kind == BackupRecord.GossipChunk)
            Group = r.Text();
        if (r.Failed)
            throw Corrupted("a record is malformed");
        Content = Content[r.Position..];
        if (kind == BackupRecord.Trailer && _input.ReadByte() >= 0)
            throw Corrupted("more data follows the end of the backup");
        return kind != BackupRecord.Trailer;
    }

    private void ReadPreamble()
    {
        Span<byte> magic = stackalloc byte[BackupFormat.Magic.Length];
        int read = _input.ReadAtLeast(magic, magic.Length, throwOnEndOfStream: false);
        if (!BackupFormat.Magic.StartsWith(magic[..read]))
            throw new InvalidDataException("the file is not a Quorate backup. Use a file that `quorate backup` wrote");
        BytesRead = read;
        _checksum = Crc32C.Continue(_checksum, magic);
        int version = BinaryPrimitives.ReadUInt16LittleEndian(ReadChecked(BackupFormat.PreambleBytes - magic.Length).Span);
        if (version > BackupFormat.Version)
            throw Newer("format", version, BackupFormat.Version);
    }

    private ReadOnlyMemory<byte> ReadChecked(int count)
    {
        _stored.Clear();
        for (int length = count + BackupFormat.ChecksumBytes; _stored.Length < length; )
        {
            var piece = NextPiece(_stored, length);
            int read = _input.ReadAtLeast(piece, piece.Length, throwOnEndOfStream: false);
            BytesRead += read;
            if (read < piece.Length)
                throw new InvalidDataException(
                    $"the backup is truncated after {BytesRead} bytes. Copy the file again, or use another backup"
                );
        }
        var bytes = _stored.Written;
        _checksum = Crc32C.Continue(_checksum, bytes[..count]);
        if (BinaryPrimitives.ReadUInt32LittleEndian(bytes[count..]) != ~_checksum)
            throw Corrupted("a checksum does not match");
        return _stored.Array.AsMemory(0, count);
    }

    private ReadOnlyMemory<byte> Expand(ReadOnlySpan<byte> stored, int length)
    {
        _expanded.Clear();
        using var decoder = new BrotliDecoder();
        var status = OperationStatus.DestinationTooSmall;
        while (status == OperationStatus.DestinationTooSmall && _expanded.Length < length)
        {
            var piece = NextPiece(_expanded, length);
            status = decoder.Decompress(stored, piece, out int consumed, out int written);
            stored = stored[consumed..];
            _expanded.Length -= piece.Length - written;
        }
        if (status != OperationStatus.Done || _expanded.Length != length)
            throw Corrupted("a record cannot be decompressed");
        return _expanded.Array.AsMemory(0, length);
    }

    /// <summary>Extends a buffer only in proportion to the bytes that have arrived, because the length in a file can be wrong.</summary>
    private static Span<byte> NextPiece(ByteWriter buffer, int length) =>
        buffer.Take(Math.Min(length - buffer.Length, Math.Max(FirstPieceBytes, buffer.Length)));

    private InvalidDataException Corrupted(string reason) =>
        new($"the backup is corrupted near byte {BytesRead}: {reason}. Copy the file again, or use another backup");

    private static InvalidDataException Newer(string what, int found, int supported) =>
        new($"the backup was written by a newer version ({what} {found}, this version reads up to {supported}). Use that version");
}
