using Quorate.Commands;

namespace Quorate.Cli.Export;

/// <summary>Keeps pages of entries in a private temporary file, so that they need no memory.</summary>
internal sealed class PageFile : IDisposable
{
    private readonly FileStream _file = InputFile.CreateTemporary("the backup's data", Stream.Null);
    private readonly ByteWriter _buffer = new();

    /// <summary>The place of a page in the file.</summary>
    public readonly record struct Extent(long Offset, int Length);

    /// <summary>Appends the bytes of a page.</summary>
    public Extent Append(ReadOnlySpan<byte> page)
    {
        var extent = new Extent(_file.Seek(0, SeekOrigin.End), page.Length);
        _file.Write(page);
        return extent;
    }

    /// <summary>Returns bytes that are valid until the next read.</summary>
    public ReadOnlySpan<byte> Read(Extent extent)
    {
        _buffer.Clear();
        _file.Position = extent.Offset;
        _file.ReadExactly(_buffer.Take(extent.Length));
        return _buffer.Written;
    }

    public void Dispose() => _file.Dispose();
}
