namespace Quorate.Protocols.Pbft;

/// <summary>Specifies how an envelope is applied.</summary>
internal enum EnvelopeKind : byte
{
    /// <summary>The body holds the origin's requests for the state machine.</summary>
    Request = 1,

    /// <summary>The envelope has no effect. Its slot gives the origin a linearizable read position.</summary>
    Read = 2,

    /// <summary>A member approves a membership change (<see cref="Approval"/>).</summary>
    Approval = 3,

    /// <summary>
    /// A direct client's operation (<see cref="ClientOperation"/>). It includes the client's key, so any member can verify it regardless of
    /// what it has applied.
    /// </summary>
    Direct = 4,
}

/// <summary>Identifies an envelope. It includes the origin because two origins may send identical bodies.</summary>
internal readonly record struct EnvelopeId(ulong Origin, Digest Digest) : IComparable<EnvelopeId>
{
    public int CompareTo(EnvelopeId other) => (Origin, Digest).CompareTo((other.Origin, other.Digest));
}

/// <summary>
/// The unit that PBFT orders (pbft.md §17 H2): an origin, a digest, an opaque body and the origin's signature. The host verifies it first,
/// so no member can impersonate another. A member puts all writes of a turn in one envelope, which is ordered atomically.
/// The origin is a member's directory or the number of a direct client's key. The signature covers the kind, the origin and the body's
/// SHA-256 digest; if it is empty, the host signs the envelope before sending it.
/// </summary>
internal sealed class Envelope(
    EnvelopeKind kind,
    ulong origin,
    Digest digest,
    ReadOnlyMemory<byte> body,
    ReadOnlyMemory<byte> signature = default
)
{
    /// <summary>The encoded size without the body and the signature.</summary>
    public const int HeadBytes = 1 + 8 + Digest.Bytes + 1 + 4;

    public EnvelopeKind Kind { get; } = kind;
    public ulong Origin { get; } = origin;
    public Digest Digest { get; } = digest;
    public ReadOnlyMemory<byte> Body { get; } = body;
    public ReadOnlyMemory<byte> Signature { get; } = signature;

    public EnvelopeId Id => new(Origin, Digest);
    public bool IsSealed => Signature.Length > 0;
    public int Length => HeadBytes + Signature.Length + Body.Length;

    /// <summary>Computes the digest that the origin signs.</summary>
    public Digest SignedDigest(in Digest domain)
    {
        var w = new ByteWriter(96);
        domain.Write(w);
        w.Byte((byte)StatementTag.Envelope);
        WriteIdentity(w);
        return Digest.Of(w.Written);
    }

    /// <summary>Writes what a batch's digest covers. That excludes the signature, because several may be valid (pbft.md §10).</summary>
    internal void WriteIdentity(ByteWriter w)
    {
        w.Byte((byte)Kind);
        w.UInt64(Origin);
        Digest.Write(w);
    }

    public void Write(ByteWriter w)
    {
        WriteIdentity(w);
        w.Byte((byte)Signature.Length);
        w.Bytes(Signature.Span);
        w.Sized(Body.Span);
    }

    /// <summary>
    /// Decodes an envelope, or returns null if it is malformed. The signature and body are slices of <paramref name="bytes"/>, which must
    /// never change.
    /// </summary>
    public static Envelope? Read(ref ByteReader r, ReadOnlyMemory<byte> bytes)
    {
        var kind = (EnvelopeKind)r.Byte();
        ulong origin = r.UInt64();
        var digest = Digest.Read(ref r);
        int signed = r.Byte();
        int at = r.Position;
        r.Bytes(signed);
        int length = r.Int32();
        int from = r.Position;
        r.Bytes(length);
        if (r.Failed || kind is < EnvelopeKind.Request or > EnvelopeKind.Direct)
            return null;
        return new Envelope(kind, origin, digest, bytes.Slice(from, length), bytes.Slice(at, signed));
    }

    /// <summary>Decodes a counted list of envelopes that ends the input, or returns null if it is malformed.</summary>
    public static Envelope[]? ReadAll(ref ByteReader r, ReadOnlyMemory<byte> bytes)
    {
        var envelopes = new Envelope[r.Count(HeadBytes)];
        for (int i = 0; i < envelopes.Length; i++)
        {
            if (Read(ref r, bytes) is not { } envelope)
                return null;
            envelopes[i] = envelope;
        }
        return r.Ok && r.AtEnd ? envelopes : null;
    }

    /// <summary>Decodes the envelope in a proposal's payload, or returns null if it is malformed.</summary>
    public static Envelope? Read(in Payload payload)
    {
        var r = new ByteReader(payload.Span);
        var envelope = Read(ref r, payload.Chunk.AsMemory(payload.Offset, payload.Length));
        return r.AtEnd ? envelope : null;
    }

    public Payload ToPayload()
    {
        var w = new ByteWriter(Length);
        Write(w);
        return Payload.Of(w.Written.ToArray());
    }
}
