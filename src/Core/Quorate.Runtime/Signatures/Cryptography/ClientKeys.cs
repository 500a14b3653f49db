using Quorate.Protocols.Pbft;
using Quorate.Transport;

namespace Quorate.Runtime.Signatures.Cryptography;

/// <summary>The signing key of a direct client, and the members' public keys from the group's keys file.</summary>
internal sealed class ClientKeys : IDisposable
{
    private readonly KnownKeys _known = new();
    private readonly ThreadKeys _keys;
    private readonly SignedLinkKey _card;
    private readonly Digest _domain;
    private (Envelope Plain, Envelope Signed)? _latest;

    /// <param name="own">The client's key, or null to generate one.</param>
    public ClientKeys(KeyedGroup group, MemberKey? own = null)
    {
        own ??= MemberKey.CreateEphemeral();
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

    /// <summary>Signs an ordered request, once for all members and retries. Other messages need no signature.</summary>
    public PbftMessage Sign(PbftMessage message)
    {
        if (message is not ClientRequest request)
            return message;
        if (_latest?.Plain != request.Envelope)
            _latest = (request.Envelope, SignatureClaims.Sign(request.Envelope, _domain, digest => _keys.Sign(digest)));
        return new ClientRequest(_latest!.Value.Signed, request.InFull);
    }

    /// <summary>Derives the secret shared with a member, or returns <see langword="null"/> if no member signed the link key.</summary>
    public byte[]? SecretWith(CardQuery answerer) => _card.SecretWith(answerer);

    public void Dispose() => _card.Dispose();
}
