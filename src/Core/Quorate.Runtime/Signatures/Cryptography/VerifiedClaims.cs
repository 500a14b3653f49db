using Quorate.Protocols.Pbft;

namespace Quorate.Runtime.Signatures.Cryptography;

/// <summary>
/// A fixed-size cache of verified signatures, because envelopes recur in batches and votes recur in certificates. It is thread-safe, since
/// entries are immutable and replaced atomically. Only valid signatures are cached, so invalid ones cannot evict anything.
/// </summary>
internal sealed class VerifiedClaims
{
    private sealed record Entry(PublicKey Key, Digest Signed, byte[] Signature);

    private readonly Entry?[] _slots = new Entry?[Limits.VerifiedClaims];

    public bool Contains(in PublicKey key, in SignatureClaim claim) =>
        Volatile.Read(ref _slots[SlotOf(claim)]) is { } e
        && e.Signed == claim.Signed
        && e.Signature.AsSpan().SequenceEqual(claim.Signature.Span)
        && e.Key == key;

    public void Add(in PublicKey key, in SignatureClaim claim) =>
        Volatile.Write(ref _slots[SlotOf(claim)], new Entry(key, claim.Signed, claim.Signature.ToArray()));

    /// <summary>Hashes the signature too, because the votes of a slot have one digest and many signers.</summary>
    private static int SlotOf(in SignatureClaim claim) =>
        (int)((claim.Signed.A ^ BitConverter.ToUInt64(claim.Signature.Span)) % Limits.VerifiedClaims);
}
