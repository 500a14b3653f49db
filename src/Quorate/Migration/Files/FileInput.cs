using System.Buffers.Binary;

namespace Quorate.Migration.Files;

/// <summary>Reads Jute values from a stream. A returned span is valid until the next call.</summary>
/// <param name="stream">The uncompressed content.</param>
/// <param name="maxLength">The length of the content, or an upper bound.</param>
/// <param name="reading">Called before each read from the stream, for progress and cancellation.</param>
internal sealed class FileInput(Stream stream, long maxLength, Action reading)
{
    private const int ReadBytes = 1 << 20;

    private byte[] _buffer = new byte[4096];
    private int _start;
    private int _end;
    private int _summed;
    private uint _checksum = Adler32.Initial;

    public long Offset { get; private set; }

    /// <summary>Returns the Adler-32 of all bytes taken so far.</summary>
    public uint Checksum()
    {
        _checksum = Adler32.Update(_checksum, _buffer.AsSpan(_summed.._start));
        _summed = _start;
        return _checksum;
    }

    public int ReadInt() => BinaryPrimitives.ReadInt32BigEndian(Take(4));

    public long ReadLong() => BinaryPrimitives.ReadInt64BigEndian(Take(8));

    public int ReadCount() => ReadInt() is >= 0 and var count ? count : throw new InvalidDataException("a count is negative");

    public ReadOnlySpan<byte> ReadBuffer(out bool isNull)
    {
        int length = ReadInt();
        isNull = length == -1;
        return isNull ? [] : Take(length);
    }

    public ReadOnlySpan<byte> Take(int count)
    {
        if (count < 0 || count > Array.MaxLength)
            throw new InvalidDataException($"the length {count} is invalid");
        if (_end - _start < count && (count > maxLength - Offset || Fill(count) < count))
            throw new InvalidDataException("the file ends unexpectedly");
        _start += count;
        Offset += count;
        return _buffer.AsSpan(_start - count, count);
    }

    /// <summary>Buffers at least this many bytes unless the stream ends, and returns the number of buffered bytes.</summary>
    public int Fill(int count)
    {
        Checksum();
        _buffer.AsSpan(_start.._end).CopyTo(_buffer);
        _end -= _start;
        _start = _summed = 0;
        while (_end < count)
        {
            // The buffer grows with the bytes that arrive, because a damaged length must not determine an allocation.
            if (_end == _buffer.Length || _buffer.Length < Math.Min(Offset, ReadBytes))
                Array.Resize(ref _buffer, (int)Math.Min(2L * _buffer.Length, Array.MaxLength));
            reading();
            var free = _buffer.AsSpan(_end, Math.Min(_buffer.Length - _end, ReadBytes));
            int read = stream.ReadAtLeast(free, free.Length, throwOnEndOfStream: false);
            if (read == 0)
                break;
            _end += read;
        }
        return _end;
    }
}
