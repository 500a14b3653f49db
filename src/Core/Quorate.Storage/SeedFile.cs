namespace Quorate.Storage;

/// <summary>
/// Carries restored data that members keep only in memory to the first start (backup-format.md §4). All calls block.
/// <code>
/// record: Int32 length; UInt32 CRC-32C of the length and the content; content. An empty record ends the file.
/// </code>
/// </summary>
internal sealed class SeedFile(IDisk disk, string path, bool create) : IDisposable
{
    private const int HeadBytes = 8;

    private readonly IDiskFile _file = disk.Open(path, create);
    private readonly ByteWriter _head = new(HeadBytes),
        _content = new();
    private long _offset;

    public void Append(ReadOnlySpan<byte> content)
    {
        _head.Clear();
        _head.Int32(content.Length);
        _head.UInt32(ChecksumOf(content));
        _file.Write(_offset, _head.Written);
        if (!content.IsEmpty)
            _file.Write(_offset + HeadBytes, content);
        _offset += HeadBytes + content.Length;
    }

    public void Finish() => Append([]);

    /// <summary>Reads the next record, which is valid until the next call. It is empty at the end of the file.</summary>
    /// <exception cref="StorageRefusal">The file is damaged.</exception>
    public ReadOnlySpan<byte> Read()
    {
        _head.Clear();
        _content.Clear();
        if (_file.Read(_offset, _head.Take(HeadBytes)) < HeadBytes)
            throw Damaged();
        var head = new ByteReader(_head.Written);
        int length = head.Int32();
        if (length < 0 || length > _file.Length - _offset - HeadBytes)
            throw Damaged();
        if (length > 0)
            _file.Read(_offset + HeadBytes, _content.Take(length));
        if (head.UInt32() != ChecksumOf(_content.Written))
            throw Damaged();
        _offset += HeadBytes + length;
        return _content.Written;
    }

    public StorageRefusal Damaged() =>
        new($"{path}: the restored data is damaged near offset {_offset}. Empty the data directory, and run `quorate restore` again");

    public void Dispose() => _file.Dispose();

    private uint ChecksumOf(ReadOnlySpan<byte> content) => ~Crc32C.Continue(Crc32C.Continue(~0u, _head.Written[..sizeof(int)]), content);
}
