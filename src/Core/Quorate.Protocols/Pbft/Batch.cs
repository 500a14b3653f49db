namespace Quorate.Protocols.Pbft;

/// <summary>
/// The content of one slot (C99 §5.1): envelopes and the primary's timestamp (§4.6; pbft.md §17 H10). The digest excludes the view and
/// slot, so that a later view can order the same batch again (pbft.md §5 N3).
/// </summary>
internal sealed class Batch
{
    /// <summary>The batch that fills a gap in a new view. It has no envelopes and no timestamp.</summary>
    public static Batch Null { get; } = new();

    private const int HeadBytes = 8 + 4;

    private Batch()
    {
        Envelopes = [];
        Bytes = default;
    }

    public Batch(long stampMillis, Envelope[] envelopes)
    {
        StampMillis = stampMillis;
        Envelopes = envelopes;
        int length = HeadBytes;
        foreach (var e in envelopes)
            length += e.Length;
        var w = new ByteWriter(length);
        w.Int64(stampMillis);
        w.Int32(envelopes.Length);
        foreach (var e in envelopes)
            e.Write(w);
        Bytes = w.Array.AsMemory(0, w.Length);
        Digest = DigestOf(stampMillis, envelopes);
    }

    private Batch(long stampMillis, Envelope[] envelopes, ReadOnlyMemory<byte> bytes)
    {
        StampMillis = stampMillis;
        Envelopes = envelopes;
        Bytes = bytes;
        Digest = DigestOf(stampMillis, envelopes);
    }

    /// <summary>The primary's wall-clock time. The state machine uses the largest timestamp applied so far.</summary>
    public long StampMillis { get; }

    public Envelope[] Envelopes { get; }

    public Digest Digest { get; }

    /// <summary>The encoding used on the wire and on disk. It is empty for the null batch.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    public bool IsNull => Bytes.Length == 0;

    /// <summary>Decodes a batch, or returns null if it is malformed. The caller must not modify the bytes afterward.</summary>
    public static Batch? Read(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length == 0)
            return Null;
        var r = new ByteReader(bytes.Span);
        long stamp = r.Int64();
        return Envelope.ReadAll(ref r, bytes) is { } envelopes ? new Batch(stamp, envelopes, bytes) : null;
    }

    private static Digest DigestOf(long stampMillis, Envelope[] envelopes)
    {
        var w = new ByteWriter(HeadBytes + envelopes.Length * Envelope.HeadBytes);
        w.Int64(stampMillis);
        w.Int32(envelopes.Length);
        foreach (var e in envelopes)
            e.WriteIdentity(w);
        return Digest.Of(w.Written);
    }
}
