using System.Security.Cryptography;

namespace Quorate.Transport.Tests.World;

/// <summary>The cards of a world: who holds which, and what only its holder can find.</summary>
internal sealed class CardBook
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

/// <summary>One process's keys: an answer takes its time, and wakes the member.</summary>
internal sealed class MemoryKeys : ILinkKeys
{
    private readonly MemoryWorld _world;
    private readonly CardBook _book;
    private readonly Action _bell;
    private readonly byte[] _own = new byte[32];
    private readonly Queue<CardQuery> _answered = [];

    /// <param name="world">Its time and chance.</param>
    /// <param name="book">The group's; another one is another group's.</param>
    /// <param name="identity">Whose card it is.</param>
    /// <param name="bell">Wakes the member.</param>
    /// <param name="stolen">Shown instead of a card of its own: it was seen somewhere, and what goes with it was not.</param>
    public MemoryKeys(MemoryWorld world, CardBook book, MeshIdentity identity, Action bell, ReadOnlyMemory<byte>? stolen = null)
    {
        (_world, _book, _bell) = (world, book, bell);
        for (int i = 0; i < _own.Length; i++)
            _own[i] = (byte)world.Prng.Next();
        Card = stolen ?? book.Sign(identity.Self, identity.Directory, _own);
    }

    public ReadOnlyMemory<byte> Card { get; }
    public int Asked { get; private set; }

    public void BeginVerify(CardQuery query)
    {
        Asked++;
        query.Secret = _book.SecretOf(query, _own);
        _world.At(100, () =>
        {
            _answered.Enqueue(query);
            _bell();
        });
    }

    public bool TryComplete(out CardQuery answered) => _answered.TryDequeue(out answered!);
}
