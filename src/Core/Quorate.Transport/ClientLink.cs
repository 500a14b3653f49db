namespace Quorate.Transport;

/// <summary>
/// Either end of the link between a direct client and an untrusted member (pbft.md §7, §17 H11). Requests are signed and sent as they are,
/// while responses are sealed so that they cannot be forged in transit. As between members, the handshake exchanges cards, and the member
/// proves that it holds its card's key.
/// </summary>
internal sealed class ClientLink : IDisposable
{
    /// <summary>Gets the first four bytes that a direct client sends to the client port.</summary>
    public static ReadOnlySpan<byte> Magic => "pbft"u8;

    private const int ProofBytes = 32;
    private const int MaxHandshakeBytes = 1024;
    private readonly ByteWriter _opened = new();
    private byte[] _hello = [];
    private LinkSeal? _seal;
    private bool _opens;

    /// <summary>Gets whether the handshake is complete.</summary>
    public bool IsEstablished => _seal is not null;

    /// <summary>Reads the first frame. Returns its size, 0 if it is incomplete, or -1 if it is invalid.</summary>
    public int Read(ReadOnlySpan<byte> bytes, out ReadOnlySpan<byte> body)
    {
        var result = Frame.Read(bytes, IsEstablished ? Limits.UsualFrameBytes : MaxHandshakeBytes, out var kind, out body, out int size);
        if (result != FrameReadResult.Complete)
            return result == FrameReadResult.Incomplete ? 0 : -1;
        if (kind != (IsEstablished ? FrameKind.Protocol : FrameKind.SealedHello))
            return -1;
        if (!_opens)
            return size;
        _opened.Clear();
        if (!_seal!.TryOpen(kind, body, _opened))
            return -1;
        body = _opened.Written;
        return size;
    }

    /// <summary>Begins a message; <see cref="End"/> closes it.</summary>
    public static int Begin(ByteWriter output) => Frame.Begin(output, FrameKind.Protocol);

    public void End(ByteWriter output, int start)
    {
        if (!_opens)
            _seal?.Seal(output, start);
        Frame.End(output, start);
    }

    // ---- The client's end

    /// <summary>Starts the handshake with this run's card, the key that signed it, and the connection's number within the run.</summary>
    public void SendHello(ByteWriter output, in PublicKey key, ReadOnlySpan<byte> card, long number)
    {
        output.Bytes(Magic);
        var handshake = new ByteWriter(256);
        handshake.Bytes(key.ToBytes());
        handshake.Int64(number);
        handshake.Sized(card);
        _hello = handshake.Written.ToArray();
        SendHandshake(output, _hello);
    }

    /// <summary>Parses the member's response: its claimed identity, and the card that its key must have signed.</summary>
    public static CardQuery? ReadWelcome(ReadOnlySpan<byte> answer)
    {
        var r = new ByteReader(answer);
        var id = new ReplicaId(r.Byte());
        ulong directory = r.UInt64();
        r.Int64();
        byte[] card = r.Sized().ToArray();
        return r.Ok && r.Remaining == ProofBytes ? new CardQuery(id, directory, card) : null;
    }

    /// <summary>Verifies that the member holds the key of its card.</summary>
    public bool VerifyProof(byte[] secret, ReadOnlySpan<byte> answer)
    {
        _seal = new LinkSeal(secret, _hello, answer[..^ProofBytes]);
        _opens = true;
        return _seal.IsProof(answer[^ProofBytes..]);
    }

    // ---- The member's end

    /// <summary>Parses the client's hello into a card to verify, or returns null if it is malformed.</summary>
    public CardQuery? OnHello(ReadOnlySpan<byte> handshake, Action<CardQuery> answered)
    {
        if (handshake.Length < PublicKey.Bytes)
            return null;
        var key = PublicKey.Of(handshake[..PublicKey.Bytes]);
        var r = new ByteReader(handshake[PublicKey.Bytes..]);
        r.Int64();
        byte[] card = r.Sized().ToArray();
        _hello = handshake.ToArray();
        return r.Ok && r.AtEnd && !key.IsNone ? new CardQuery(default, key.Number, card) { Key = key, Answered = answered } : null;
    }

    /// <summary>Sends the member's identity and proof.</summary>
    public void SendWelcome(ByteWriter output, byte[] secret, ReplicaId self, ulong directory, ReadOnlySpan<byte> card, long number)
    {
        var answer = new ByteWriter(256);
        answer.Byte(self.Value);
        answer.UInt64(directory);
        answer.Int64(number);
        answer.Sized(card);
        var seal = new LinkSeal(secret, _hello, answer.Written);
        answer.Bytes(seal.Proof);
        SendHandshake(output, answer.Written);
        _seal = seal;
    }

    private static void SendHandshake(ByteWriter output, ReadOnlySpan<byte> handshake)
    {
        int start = Frame.Begin(output, FrameKind.SealedHello);
        output.Bytes(handshake);
        Frame.End(output, start);
    }

    public void Dispose() => _seal?.Dispose();
}
