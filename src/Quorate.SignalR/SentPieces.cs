namespace Quorate.SignalR;

/// <summary>Numbers a server's pieces, and keeps the recent ones for servers that have missed them.</summary>
internal sealed class SentPieces(Guid server)
{
    public const int MaxBytes = 16 * 1024 * 1024;
    public const int MaxAgeMillis = 30_000;

    private const int MaxReplyBytes = 240 * 1024;

    /// <summary>The memory of a kept piece, apart from its bytes.</summary>
    private const int Overhead = 64;

    private readonly Queue<(byte[] Bytes, long SentAt)> _recent = new();
    private long _bytes;
    private long _next;

    /// <summary>Cuts a batch into pieces, and returns them encoded.</summary>
    public List<byte[]> Add(ArraySegment<byte> batch)
    {
        var pieces = new List<byte[]>(1);
        lock (_recent)
        {
            Trim(); // before adding, so that a batch of any size can be sent again
            for (int at = 0; at < batch.Count; at += Piece.MaxDataBytes)
            {
                var data = batch.Slice(at, Math.Min(Piece.MaxDataBytes, batch.Count - at));
                pieces.Add(new Piece(server, _next++, at == 0, at + data.Count == batch.Count, data).ToBytes());
                _recent.Enqueue((pieces[^1], Environment.TickCount64));
                _bytes += pieces[^1].Length + Overhead;
            }
        }
        return pieces;
    }

    /// <summary>Returns a piece without data, or null if there is nothing that a receiver could still request.</summary>
    public byte[]? Announce()
    {
        lock (_recent)
        {
            bool hadPieces = _recent.Count > 0;
            Trim();
            return hadPieces ? new Piece(server, _next, false, false, ArraySegment<byte>.Empty).ToBytes() : null;
        }
    }

    /// <summary>Returns as many of the pieces from this number on as fit into one reply.</summary>
    public byte[] Read(long from)
    {
        int bytes = 0;
        lock (_recent)
        {
            var wanted = _recent.Skip((int)Math.Clamp(from - (_next - _recent.Count), 0, _recent.Count)).Select(static sent => sent.Bytes);
            return Piece.Join(wanted.TakeWhile(piece => (bytes += sizeof(int) + piece.Length) <= MaxReplyBytes));
        }
    }

    private void Trim()
    {
        while (_recent.TryPeek(out var oldest) && (_bytes > MaxBytes || Environment.TickCount64 - oldest.SentAt > MaxAgeMillis))
            _bytes -= _recent.Dequeue().Bytes.Length + Overhead;
    }
}
