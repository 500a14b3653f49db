using System.Text;

namespace Quorate.Cli.Export;

/// <summary>Reads the lines of a seekable UTF-8 or UTF-16 stream as UTF-8, without the blanks around them.</summary>
internal sealed class LineReader : IDisposable
{
    /// <summary>The size limit of a line. It allows the largest value with every byte escaped.</summary>
    public const int MaxBytes = 32 * 1024 * 1024;

    private readonly Stream _input;
    private readonly Stream? _transcoder;
    private byte[] _buffer = new byte[256 * 1024];
    private int _start;
    private int _end;

    public LineReader(Stream file)
    {
        Span<byte> first = stackalloc byte[2];
        file.Position = 0;
        first = first[..file.ReadAtLeast(first, first.Length, throwOnEndOfStream: false)];
        file.Position = 0;
        bool isBigEndian = first is [0xFE, 0xFF] or [0, not 0];
        if (isBigEndian || first is [0xFF, 0xFE] or [not 0, 0])
            _transcoder = Encoding.CreateTranscodingStream(file, new UnicodeEncoding(isBigEndian, false, true), Encoding.UTF8, true);
        _input = _transcoder ?? file;
    }

    /// <summary>Gets the number of the last line that was read, starting at 1.</summary>
    public long Number { get; private set; }

    /// <summary>Reads the next line that is not blank. It is valid until the next call, and empty at the end of the file.</summary>
    public ReadOnlyMemory<byte> Read()
    {
        while (_start < _end || Fill())
        {
            Number++;
            int length = FindLineEnd();
            ReadOnlyMemory<byte> line = _buffer.AsMemory(_start, length);
            _start += length;
            if (_start < _end && _buffer[_start++] == '\r' && _start < _end && _buffer[_start] == '\n')
                _start++;
            while (line.Span.StartsWith(Encoding.UTF8.Preamble))
                line = line[Encoding.UTF8.Preamble.Length..];
            line = line.Trim(" \t"u8);
            if (!line.IsEmpty)
                return line;
        }
        return default;
    }

    public void Dispose() => _transcoder?.Dispose();

    /// <summary>Gets the length of the next line. It also buffers the byte after a line break, which may be the rest of a CRLF.</summary>
    private int FindLineEnd()
    {
        for (int length = 0; ; )
        {
            int found = _buffer.AsSpan((_start + length).._end).IndexOfAny((byte)'\n', (byte)'\r');
            length = found < 0 ? _end - _start : length + found;
            if (length > MaxBytes)
                throw new FormatException($"the line is longer than {MaxBytes} bytes");
            if (_start + length + 1 < _end || !Fill())
                return length;
        }
    }

    private bool Fill()
    {
        _buffer.AsSpan(_start.._end).CopyTo(_buffer);
        (_start, _end) = (0, _end - _start);
        if (_end == _buffer.Length)
            Array.Resize(ref _buffer, Math.Min(2 * _end, MaxBytes + 2));
        try
        {
            int count = _input.Read(_buffer.AsSpan(_end));
            _end += count;
            return count > 0;
        }
        catch (DecoderFallbackException invalid)
        {
            throw new FormatException("the file is truncated or is not valid UTF-16, in or after this line", invalid);
        }
    }
}
