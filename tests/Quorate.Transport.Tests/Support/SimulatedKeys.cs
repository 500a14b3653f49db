using System.Security.Cryptography;

namespace Quorate.Transport.Tests.Support;

/// <summary>Simulates the cryptography of one group: it issues cards, and derives the secret that two holders share.</summary>
internal sealed class CardRegistry
{
    private readonly Dictionary<string, (ReplicaId Id, ulong Directory, byte[] Private)> _cards = [];

    public byte[] Sign(ReplicaId id, ulong directory, byte[] own)
    {
        byte[] card = SHA256.HashData(own);
        _cards[Convert.ToHexString(card)] = (id, directory, own);
        return card;
    }

    public byte[]? SecretOf(CardQuery question, byte[] own)
    {
        if (
            !_cards.TryGetValue(Convert.ToHexString(question.Card.Span), out var card)
            || card.Id != question.Id
            || card.Directory != question.Directory
        )
            return null;
        return SHA256.HashData([.. own.Zip(card.Private, (a, b) => (byte)(a ^ b))]);
    }
}

/// <summary>The keys of one process. A verification completes after a simulated delay, and then wakes the member.</summary>
internal sealed class SimulatedKeys : ILinkKeys
{
    private readonly SimulatedNetwork _network;
    private readonly CardRegistry _registry;
    private readonly Action _wake;
    private readonly byte[] _own = new byte[32];
    private readonly Queue<CardQuery> _answered = [];

    /// <param name="network">Supplies time and randomness.</param>
    /// <param name="registry">The registry of the member's group.</param>
    /// <param name="identity">The owner of the card.</param>
    /// <param name="wake">Wakes the member.</param>
    /// <param name="stolen">Another member's card to present, without its private key.</param>
    public SimulatedKeys(
        SimulatedNetwork network,
        CardRegistry registry,
        MeshIdentity identity,
        Action wake,
        ReadOnlyMemory<byte>? stolen = null
    )
    {
        _network = network;
        _registry = registry;
        _wake = wake;
        for (int i = 0; i < _own.Length; i++)
            _own[i] = (byte)network.Prng.Next();
        Card = stolen ?? registry.Sign(identity.Self, identity.Directory, _own);
    }

    public ReadOnlyMemory<byte> Card { get; }
    public int Verifications { get; private set; }

    public void BeginVerify(CardQuery query)
    {
        Verifications++;
        query.Secret = _registry.SecretOf(query, _own);
        _network.At(100, () =>
        {
            _answered.Enqueue(query);
            _wake();
        });
    }

    public bool TryComplete(out CardQuery answered) => _answered.TryDequeue(out answered!);
}
