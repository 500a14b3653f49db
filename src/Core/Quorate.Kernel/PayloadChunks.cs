namespace Quorate.Kernel;

/// <summary>Allocates payloads as slices of 64 KiB chunks, so that a command needs no object of its own. Chunks are never reused.</summary>
internal sealed class PayloadChunks
{
    private const int ChunkBytes = 64 * 1024;
    private byte[] _chunk = [];
    private int _used;

    public Payload Copy(ReadOnlySpan<byte> bytes) => Copy(bytes, Crc32C.Of(bytes));

    public Payload Copy(ReadOnlySpan<byte> bytes, uint checksum)
    {
        if (bytes.Length > ChunkBytes / 4)
            return new Payload(bytes.ToArray(), 0, bytes.Length, checksum);
        if (_chunk.Length - _used < bytes.Length)
        {
            _chunk = new byte[ChunkBytes];
            _used = 0;
        }
        bytes.CopyTo(_chunk.AsSpan(_used));
        var payload = new Payload(_chunk, _used, bytes.Length, checksum);
        _used += bytes.Length;
        return payload;
    }
}
