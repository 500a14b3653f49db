using System.Buffers.Binary;

namespace Quorate.ZooKeeper;

/// <summary>
/// Holds the requests that arrived while their client was not reading (sessions.md §7.2), in chunks of whole frames. The transport's own
/// buffer is contiguous, so consuming a long backlog from there would move all of it in every turn.
/// </summary>
internal sealed class ReadAheadQueue
{
    /// <summary>The input that may stay in the transport's buffer.</summary>
    public const int MinBytes = 64 * 1024;

    private const int HeaderBytes = 12;
    private const int ChunkBytes = 256 * 1024;

    private readonly Queue<byte[]> _chunks = new();
    private int _consumed;

    /// <summary>Gets the memory that the chunks occupy.</summary>
    public int Bytes { get; private set; }

    /// <summary>Gets the oldest frames. The queue must not be empty.</summary>
    public ReadOnlySpan<byte> Head => _chunks.Peek().AsSpan(_consumed);

    /// <summary>Copies the leading whole frames, and returns their size.</summary>
    public int Add(ReadOnlySpan<byte> input)
    {
        int taken = 0;
        while (MeasureChunk(input[taken..]) is > 0 and var length)
        {
            _chunks.Enqueue(input.Slice(taken, length).ToArray());
            taken += length;
        }
        Bytes += taken;
        return taken;
    }

    public void Consume(int bytes)
    {
        _consumed += bytes;
        if (!Head.IsEmpty)
            return;
        Bytes -= _chunks.Dequeue().Length;
        _consumed = 0;
    }

    /// <summary>Stops before credentials, because the flight recorder masks them only in the transport's buffer.</summary>
    private static int MeasureChunk(ReadOnlySpan<byte> input)
    {
        int at = 0;
        while (at < ChunkBytes && input.Length - at >= HeaderBytes)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(input[at..]);
            int op = BinaryPrimitives.ReadInt32BigEndian(input[(at + 8)..]);
            if (length < 8 || length > input.Length - at - 4 || op is OpCode.Auth or OpCode.Sasl)
                break;
            at += 4 + length;
        }
        return at;
    }
}
