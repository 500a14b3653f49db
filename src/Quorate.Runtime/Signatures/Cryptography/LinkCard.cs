using System.Security.Cryptography;
using Quorate.Protocols.Pbft;
using Quorate.Transport;

namespace Quorate.Runtime.Signatures.Cryptography;

/// <summary>
/// A Diffie-Hellman key of this run, signed with the owner's own: what whoever opens a link shows. It is never written down: who takes an owner's key later cannot read what was said before.
/// </summary>
internal sealed class LinkCard : IDisposable
{
    private readonly ECDiffieHellman _pair = ECDiffieHellman.Create(ECCurve.NamedCurves.nistP256);
    private readonly ThreadKeys _keys;
    private readonly Digest _domain;

    public LinkCard(ThreadKeys keys, in Digest domain)
    {
        (_keys, _domain) = (keys, domain);
        var q = _pair.ExportParameters(includePrivateParameters: false).Q;
        byte[] point = [.. q.X!, .. q.Y!];
        Shown = (byte[])[.. point, .. keys.Sign(Signed(domain, keys.Own, point)).Span];
    }

    /// <summary>As others get it.</summary>
    public ReadOnlyMemory<byte> Shown { get; }

    /// <summary>Shared with the owner of a card; null when the key of whom it names did not sign it.</summary>
    public byte[]? SecretWith(CardQuestion question)
    {
        var card = question.Card;
        if (card.Length <= PublicKey.Bytes) return null;
        var (point, owner) = (card[..PublicKey.Bytes], new Signer(question.Id, question.Directory));
        var claim = new Claim(owner, Signed(_domain, owner, point.Span), card[PublicKey.Bytes..]);
        if (!(question.Key.IsNone ? _keys.Holds(claim) : _keys.Holds(claim, question.Key))) return null;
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
