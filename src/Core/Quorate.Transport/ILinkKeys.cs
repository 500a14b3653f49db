namespace Quorate.Transport;

/// <summary>
/// The cryptography that the links of a group with keys need. A card is a key for one run of a process, signed with the member's long-term
/// key. A peer authenticates by presenting its card and proving that it holds the card's private key.
/// </summary>
internal interface ILinkKeys
{
    /// <summary>Gets the local card, of at most <see cref="LinkLimits.MaxCardBytes"/>, which every handshake includes.</summary>
    ReadOnlyMemory<byte> Card { get; }

    /// <summary>Starts verifying a card and deriving the secret, off the event loop because it costs as much as two signatures.</summary>
    void BeginVerify(CardQuery query);

    bool TryComplete(out CardQuery answered);
}

/// <summary>A request to verify a card against its claimed member and directory, and to derive the secret shared with its holder.</summary>
internal sealed class CardQuery(ReplicaId id, ulong directory, byte[] card)
{
    public ReplicaId Id { get; } = id;
    public ulong Directory { get; } = directory;
    public ReadOnlyMemory<byte> Card { get; } = card;

    /// <summary>Gets the key that must have signed the card, if the sender is a client.</summary>
    public PublicKey Key { get; init; }

    /// <summary>Gets the completion callback, if the request is not for a link between members.</summary>
    public Action<CardQuery>? Answered { get; init; }

    /// <summary>Gets or sets the shared secret. It is null if the signature is invalid or the member is unknown.</summary>
    public byte[]? Secret { get; set; }

    /// <summary>Gets the link that is waiting for the result.</summary>
    internal object? Link { get; init; }
}
