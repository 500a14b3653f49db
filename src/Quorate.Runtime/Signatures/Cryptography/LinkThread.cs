using Quorate.Protocols.Pbft;
using Quorate.Transport;

namespace Quorate.Runtime.Signatures.Cryptography;

/// <summary>The real door of a group's link keys (<see cref="LinkCard"/>). Links and statements have a thread each, so that a flood of strangers delays no vote.</summary>
internal sealed class LinkThread : ILinkKeys, IDisposable
{
    private readonly OrderedWorks<CardQuestion, LinkCard> _works;

    /// <param name="signatures">The member's door of signatures: whom it knows is known here.</param>
    /// <param name="own">The member's key pair.</param>
    /// <param name="self">As the group names it.</param>
    /// <param name="group">Cards of another group count for nothing.</param>
    /// <param name="bell">Called from the thread when an answer waits; it wakes the strand.</param>
    public LinkThread(SignatureThreads signatures, MemberKey own, Signer self, KeyedGroup group, Action bell)
    {
        var card = new LinkCard(new ThreadKeys(own, self, signatures.Known, new VerifiedClaims()), group.Domain(KeyedGroup.Links)); // the thread's from here on
        Card = card.Shown;
        _works = new OrderedWorks<CardQuestion, LinkCard>("quorate-links", 1, () => card, static (question, card) => question.Secret = card.SecretWith(question), bell);
    }

    public ReadOnlyMemory<byte> Card { get; }

    public void Ask(CardQuestion question) => _works.Submit(question);

    public bool TryComplete(out CardQuestion answered) => _works.TryComplete(out answered);

    public void Dispose() => _works.Dispose();
}
