using System.Security.Cryptography;
using Quorate.Protocols.Pbft;
using Quorate.Transport;

namespace Quorate.Runtime.Signatures.Cryptography;

/// <summary>
/// An ephemeral Diffie-Hellman key, signed with its owner's long-term key and presented when a link opens. It is never stored, which
/// provides forward secrecy.
/// </summary>
internal sealed class SignedLinkKey : IDisposable
{
    private readonly ECDiffieHellman _pair = ECDiffieHellman.Create(ECCurve.NamedCurves.nistP256);
    private readonly ThreadKeys _keys;
    private readonly Digest _domain;

    public SignedLinkKey(ThreadKeys keys, in Digest domain)
    {
        _keys = keys;
        _domain = domain;
        var q = _pair.ExportParameters(includePrivateParameters: false).Q;
        byte[] point = [.. q.X!, .. q.Y!];
        Encoded = (byte[])[.. point, .. keys.Sign(Signed(domain, keys.Own, point)).Span];
    }

    /// <summary>Gets the public key and its signature, as sent to peers.</summary>
    public ReadOnlyMemory<byte> Encoded { get; }

    /// <summary>
    /// Derives the secret shared with a peer, or returns <see langword="null"/> if the named owner did not sign its link key.
    /// </summary>
    public byte[]? SecretWith(CardQuery query)
    {
        var card = query.Card;
        if (card.Length <= PublicKey.Bytes)
            return null;
        var point = card[..PublicKey.Bytes];
        var owner = new Signer(query.Id, query.Directory);
        var claim = new SignatureClaim(owner, Signed(_domain, owner, point.Span), card[PublicKey.Bytes..]);
        if (!(query.Key.IsNone ? _keys.Verify(claim) : _keys.Verify(claim, query.Key)))
            return null;
        try
        {
            using var theirs = ECDiffieHellman.Create(MemberKey.ParametersOf(point.Span));
            using var shown = theirs.PublicKey;
            return _pair.DeriveKeyFromHash(shown, HashAlgorithmName.SHA256);
        }
        catch (CryptographicException)
        {
            return null; // signed, and no point of the curve
        }
    }

    private static Digest Signed(in Digest domain, Signer owner, ReadOnlySpan<byte> point)
    {
        var w = new ByteWriter(128);
        domain.Write(w);
        owner.Write(w);
        w.Bytes(point);
        return Digest.Of(w.Written);
    }

    public void Dispose()
    {
        _pair.Dispose();
        _keys.Dispose();
    }
}
