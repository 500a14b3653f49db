namespace Quorate.Transport;

// The handshake of a group with keys. See README.md, "A sealed link".
internal sealed partial class Mesh
{
    private const int ProofBytes = 32;
    private readonly ByteWriter _opened = new();
    private long _answers;

    private void SendSealedHello(ILinkKeys keys, OutgoingLink link, ByteWriter output)
    {
        int start = Frame.Begin(output, FrameKind.SealedHello);
        int from = output.Length;
        WriteSealed(output, LocalHandshake(link.Peer.Id, link.Number), keys);
        link.Hello = output.Written[from..].ToArray();
        Frame.End(output, start);
    }

    private static void WriteSealed(ByteWriter into, in HandshakeMessage mine, ILinkKeys keys)
    {
        int at = into.Length;
        into.Int32(0);
        mine.Write(into);
        into.PatchInt32(at, into.Length - at - 4);
        into.Sized(keys.Card.Span);
    }

    /// <summary>Reads a handshake and its card, and returns their size. Both are empty if the bytes are malformed.</summary>
    private static int ReadSealed(ReadOnlySpan<byte> body, out ReadOnlySpan<byte> handshake, out ReadOnlySpan<byte> card)
    {
        var r = new ByteReader(body);
        handshake = r.Sized();
        card = r.Sized();
        if (r.Ok && card.Length <= LinkLimits.MaxCardBytes)
            return r.Position;
        handshake = card = default;
        return 0;
    }

    /// <summary>Verifies a card. A known card is accepted at once, so a broken link recovers within a round trip.</summary>
    private void VerifyCard(ILinkKeys keys, in HandshakeMessage theirs, ReadOnlySpan<byte> card, object link)
    {
        if (_byId[theirs.Id.Value]?.Card is { } known && known.Directory == theirs.Directory && known.Card.Span.SequenceEqual(card))
            OnCardVerified(keys, known, link);
        else
            keys.BeginVerify(new CardQuery(theirs.Id, theirs.Directory, card.ToArray()) { Link = link });
    }

    private void TakeCards(ILinkKeys keys)
    {
        while (keys.TryComplete(out var answered))
            if (answered.Answered is { } told)
                told(answered);
            else
                OnCardVerified(keys, answered, answered.Link!);
    }

    private void OnCardVerified(ILinkKeys keys, CardQuery card, object link)
    {
        string? wrong =
            card.Secret is null ? $"its key does not match the key that this cluster lists for {NameOf(card.Id)}"
            : _handler.Admits(card.Id, card.Directory) ? null
            : $"this cluster lists a different data directory for {NameOf(card.Id)}";
        switch (link)
        {
            case IncomingLink { Stage: LinkStage.Handshaking } incoming when wrong is null:
                SendSealedWelcome(keys, incoming, card);
                break;
            case IncomingLink { Stage: LinkStage.Handshaking } incoming:
                Refuse(incoming, RefusalReason.WrongKey, wrong);
                break;
            case OutgoingLink { Stage: LinkStage.Handshaking } outgoing when wrong is null:
                EstablishSealed(outgoing, card);
                break;
            case OutgoingLink { Stage: LinkStage.Handshaking } outgoing:
                RefuseAnswer(outgoing.Peer, "was refused: " + wrong);
                break;
        }
    }

    /// <summary>Sends the response that authenticates this member. The dialer's first valid frame then authenticates the dialer.</summary>
    private void SendSealedWelcome(ILinkKeys keys, IncomingLink link, CardQuery card)
    {
        GetOrAddPeer(card.Id).Card = card;
        var output = link.Connection.Output;
        int start = Frame.Begin(output, FrameKind.SealedWelcome);
        int from = output.Length;
        WriteSealed(output, LocalHandshake(card.Id, ++_answers), keys);
        link.Seal = new LinkSeal(card.Secret!, link.Hello, output.Written[from..]);
        output.Bytes(link.Seal.Proof);
        Frame.End(output, start);
        link.Connection.Flush();
    }

    internal void OnSealedWelcome(OutgoingLink link, ReadOnlySpan<byte> body)
    {
        int read = ReadSealed(body, out var handshake, out var card);
        if (
            _keys is null
            || read != body.Length - ProofBytes
            || !HandshakeMessage.TryRead(handshake, _identity.FormatNumber, out var theirs)
        )
            Reject(link, "sent an invalid handshake response");
        else if (IsExpected(link.Peer, theirs))
        {
            link.Answer = body.ToArray();
            VerifyCard(_keys, theirs, card, link);
        }
    }

    private void EstablishSealed(OutgoingLink link, CardQuery card)
    {
        var answer = link.Answer.AsSpan();
        ReadSealed(answer, out var handshake, out _);
        HandshakeMessage.TryRead(handshake, _identity.FormatNumber, out var theirs);
        link.Seal = new LinkSeal(card.Secret!, link.Hello, answer[..^ProofBytes]);
        if (!link.Seal.IsProof(answer[^ProofBytes..]))
        {
            RefuseAnswer(link.Peer, $"was refused: it claims to be {NameOf(card.Id)} but cannot prove that it holds the key");
            return;
        }
        link.Peer.Card = card;
        Establish(link, theirs);
        Ping(link.Peer); // the first sealed frame authenticates this member
    }

    /// <summary>Decrypts a frame, and admits the link on the first one. Returns false if the link is now closed.</summary>
    internal bool TryOpen(IncomingLink link, FrameKind kind, ref ReadOnlySpan<byte> body)
    {
        _opened.Clear();
        if (!link.Seal!.TryOpen(kind, body, _opened))
        {
            Reject(link, "sent a frame that failed authentication; the link is closed");
            return false;
        }
        body = _opened.Written;
        if (link.Stage != LinkStage.Established)
            Admit(link);
        return link.Stage == LinkStage.Established;
    }
}
