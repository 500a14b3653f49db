using Snappier;

namespace Quorate.Migration.Files;

/// <summary>Decompresses the stream format of snappy-java: a header, and then Snappy blocks that each follow their length.</summary>
internal sealed class SnappyJavaStream(Stream file) : Stream
{
    /// <summary>A bound for damaged lengths. ZooKeeper writes blocks of 32 KiB.</summary>
    private const int MaxBlockBytes = 1 << 20;

    private readonly FileInput _input = new(file, file.Length, () => { });
    private byte[] _block = [];
    private ReadOnlyMemory<byte> _unread;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        if (_input.Offset == 0 && !(_input.Take(16) is [0x82, .. var name] && name.StartsWith("SNAPPY\0"u8)))
            throw new InvalidDataException("the file is not a snappy-java stream");
        while (_unread.IsEmpty && _input.Offset < file.Length)
            Decompress(_input.Take(_input.ReadInt()));
        int count = Math.Min(buffer.Length, _unread.Length);
        _unread.Span[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private void Decompress(ReadOnlySpan<byte> compressed)
    {
        int length = Snappy.GetUncompressedLength(compressed);
        if (length is <= 0 or > MaxBlockBytes)
            throw new InvalidDataException("the length of a compressed block is damaged");
        if (length > _block.Length)
            _block = new byte[length];
        _unread = _block.AsMemory(0, Snappy.Decompress(compressed, _block));
    }
}
