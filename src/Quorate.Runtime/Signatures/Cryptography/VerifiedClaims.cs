using Quorate.Protocols.Pbft;

namespace Quorate.Runtime.Signatures.Cryptography;

/// <summary>
/// Signatures that were verified, so that each costs once: an envelope comes from its member and again in a batch, a vote again in certificates. A fixed number of places; a newer one takes the place of an older.
/// Any thread reads and writes: an entry never changes, and a place is taken whole. Only what holds is remembered, so that garbage drives nothing out.
/// </summary>
internal sealed class VerifiedClaims
{
    private sealed record Entry(PublicKey Key, Digest Signed, byte[] Signature);

    private readonly Entry?[] _places = new Entry?[Limits.VerifiedClaims];

    public bool Contains(in PublicKey key, in Claim claim) =>
        Volatile.Read(ref _places[PlaceOf(claim)]) is { } e && e.Signed == claim.Signed && e.Signature.AsSpan().SequenceEqual(claim.Signature.Span) && e.Key == key;

    public void Add(in PublicKey key, in Claim claim) => Volatile.Write(ref _places[PlaceOf(claim)], new Entry(key, claim.Signed, claim.Signature.ToArray()));

    /// <summary>By digest and signature: the votes of a slot have one digest and many signers.</summary>
    private static int PlaceOf(in Claim claim) => (int)((claim.Signed.A ^ BitConverter.ToUInt64(claim.Signature.Span)) % Limits.VerifiedClaims);
}
