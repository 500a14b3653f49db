using Quorate.Protocols.Pbft;
using Quorate.Transport;

namespace Quorate.Runtime.Signatures.Cryptography;

/// <summary>The ephemeral signing key of a direct client, and the members' public keys from the group's keys file.</summary>
internal sealed class ClientKeys : IDisposable
{
    private readonly KnownKeys _known = new();
    private readonly ThreadKeys _keys;
    private readonly SignedLinkKey _card;
    private readonly Digest _domain;

    public ClientKeys(KeyedGroup group)
    {
        var own = MemberKey.CreateEphemeral();
        Public = own.Public;
        foreach (var m in group.Latest.Members)
            _known.Add(new Signer(m.Id, m.Directory), m.Key);
        _keys = new ThreadKeys(own, new Signer(default, Public.Number), _known, new VerifiedClaims());
        _card = new SignedLinkKey(_keys, group.Domain(KeyedGroup.Links));
        _domain = group.Domain(0);
    }

    public PublicKey Public { get; }

    /// <summary>Gets the signed link key that the client presents on every link.</summary>
    public ReadOnlySpan<byte> Card => _card.Encoded.Span;

    public Envelope Sign(Envelope envelope) => SignatureClaims.Sign(envelope, _domain, digest => _keys.Sign(digest));

    /// <summary>Derives the secret shared with a member, or returns <see langword="null"/> if no member signed the link key.</summary>
    public byte[]? SecretWith(CardQuery answerer) => _card.SecretWith(answerer);

    public void Dispose() => _card.Dispose();
}
