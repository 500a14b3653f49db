using Quorate.Protocols.Pbft;
using Quorate.Transport;

namespace Quorate.Runtime.Signatures.Cryptography;

/// <summary>
/// Verifies link keys (<see cref="SignedLinkKey"/>) on a dedicated thread, so that a flood of connections cannot delay the verification of
/// votes.
/// </summary>
internal sealed class LinkThread : ILinkKeys, IDisposable
{
    private readonly OrderedWorkerPool<CardQuery, SignedLinkKey> _works;

    /// <summary>Starts the thread.</summary>
    /// <param name="signatures">The member's signature service, whose known keys are shared.</param>
    /// <param name="group">The group. Link keys of other groups are rejected.</param>
    /// <param name="wakeup">Wakes the event loop when a result is ready.</param>
    public LinkThread(SignatureThreads signatures, MemberKey own, Signer self, KeyedGroup group, Action wakeup)
    {
        var card = new SignedLinkKey(new ThreadKeys(own, self, signatures.Known, new VerifiedClaims()), group.Domain(KeyedGroup.Links)); // the thread's from here on
        Card = card.Encoded;
        _works = new OrderedWorkerPool<CardQuery, SignedLinkKey>(
            "quorate-links",
            1,
            () => card,
            static (query, card) => query.Secret = card.SecretWith(query),
            wakeup
        );
    }

    public ReadOnlyMemory<byte> Card { get; }

    public void BeginVerify(CardQuery query) => _works.Submit(query);

    public bool TryComplete(out CardQuery answered) => _works.TryComplete(out answered);

    public void Dispose() => _works.Dispose();
}
