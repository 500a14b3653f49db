namespace Quorate.SignalR;

/// <summary>Numbers a server's pieces, and keeps the recent ones for servers that have missed them.</summary>
internal sealed class SentPieces(Guid server)
{
    public const int MaxBytes = 16 * 1024 * 1024;
    public const int MaxAgeMillis = 30_000;

    private const int IdleAnnounceMillis = 15_000;
    private const int MaxReplyBytes = 240 * 1024;

    /// <summary>The memory of a kept piece, apart from its bytes.</summary>
    private const int Overhead = 64;

    private readonly Queue<(byte[] Bytes, long SentAt)> _recent = new();
    private long _bytes;
    private long _next;
    private long _announcedAt = Environment.TickCount64;

    /// <summary>When the newest piece that is no longer kept was sent.</summary>
    private long _droppedSentAt = long.MinValue;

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
                pieces.Add(new Piece(server, _next, at == 0, at + data.Count == batch.Count, data).ToBytes());
                _recent.Enqueue((pieces[^1], Environment.TickCount64));
                _next++; // only after the allocations, which can fail
                _bytes += pieces[^1].Length + Overhead;
            }
        }
        return pieces;
    }

    /// <summary>Returns a piece that introduces this server, so that the others notice if they miss its first envelopes.</summary>
    public byte[] Introduce() => Piece.Announcement(server, Volatile.Read(ref _next));

    /// <summary>Returns a piece without data, or null if none is due. An idle server still sends some, which reveal an earlier loss.</summary>
    public byte[]? Announce()
    {
        lock (_recent)
        {
            bool hadPieces = _recent.Count > 0;
            Trim();
            if (!hadPieces && Environment.TickCount64 - _announcedAt < IdleAnnounceMillis)
                return null;
            _announcedAt = Environment.TickCount64;
            return Piece.Announcement(server, _next);
        }
    }

    public byte[] Answer(PieceRequest request) =>
        request.AgeMillis is { } age
            ? Piece.Join([Piece.Announcement(server, FirstSince(Environment.TickCount64 - age))])
            : Read(request.From);

    /// <summary>Returns the number of the first piece since a time. If that was dropped, the receiver gets a gap to report.</summary>
    private long FirstSince(long time)
    {
        lock (_recent)
            return _next - _recent.Count(sent => sent.SentAt > time) - (_droppedSentAt > time ? 1 : 0);
    }

    /// <summary>Returns as many of the pieces from this number on as fit into one reply.</summary>
    private byte[] Read(long from)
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
        {
            _bytes -= _recent.Dequeue().Bytes.Length + Overhead;
            _droppedSentAt = oldest.SentAt;
        }
    }
}
