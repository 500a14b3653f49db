using Quorate.Protocols.Pbft;
using Quorate.Runtime.Signatures.Cryptography;
using Quorate.Transport;

namespace Quorate.Direct;

/// <summary>
/// Converts between the bytes and the messages of a direct client's connection to a member, and authenticates the member. It performs no
/// I/O, and throws <see cref="IOException"/> for any invalid input. One thread may send while another receives.
/// </summary>
internal sealed class DirectChannel : IDisposable
{
    public const string OutdatedKeys = "The membership has changed. Replace the keys file with the output of `quorate members keys`.";

    private static readonly PbftCodec s_codec = new();
    private readonly PayloadChunks _chunks = new();
    private readonly ClientLink _link = new();
    private readonly ClientKeys _keys;
    private byte[] _input = new byte[16 * 1024];
    private int _start;
    private int _end;

    /// <summary>Starts the handshake.</summary>
    /// <param name="number">A number that no other connection with these keys has.</param>
    public DirectChannel(ClientKeys keys, long number)
    {
        _keys = keys;
        _link.SendHello(Output, keys.Public, keys.Card, number);
    }

    /// <summary>Gets the bytes that the owner must send and then clear.</summary>
    public ByteWriter Output { get; } = new();

    /// <summary>Gets the member that has proven its identity, or null during the handshake.</summary>
    public Signer? Member { get; private set; }

    public void Send(PbftMessage request)
    {
        int start = ClientLink.Begin(Output);
        s_codec.Encode(request, Output);
        _link.End(Output, start);
    }

    /// <summary>Returns the buffer for the next read. It is bounded, because the link refuses a frame that is too long.</summary>
    public Memory<byte> FreeSpace()
    {
        if (_start > 0)
            _input.AsSpan(_start.._end).CopyTo(_input);
        (_start, _end) = (0, _end - _start);
        if (_end == _input.Length)
            Array.Resize(ref _input, 2 * _input.Length);
        return _input.AsMemory(_end);
    }

    /// <summary>Records that a read has filled this much of <see cref="FreeSpace"/>. A count of 0 means the end of the stream.</summary>
    public void Advance(int count)
    {
        if (count == 0)
        {
            throw new IOException(
                Member is null
                    ? "the server closed the connection during the handshake; check that it is a pbft member with this keys file"
                    : "the member closed the connection"
            );
        }
        _end += count;
        if (Member is null && TryReadFrame(out var welcome))
            Member = Authenticate(welcome);
    }

    /// <summary>Returns the next reply that has arrived completely, or null.</summary>
    public Reply? NextReply()
    {
        if (!TryReadFrame(out var body))
            return null;
        return s_codec.Decode(body, _chunks, default) as Reply ?? throw new IOException("the member sent a message that is not a reply");
    }

    public void Dispose() => _link.Dispose();

    private bool TryReadFrame(out ReadOnlySpan<byte> body)
    {
        int size = _link.Read(_input.AsSpan(_start.._end), out body);
        if (size < 0)
            throw new IOException("the server sent data that failed its integrity check");
        _start += size;
        return size > 0;
    }

    private Signer Authenticate(ReadOnlySpan<byte> welcome) =>
        ClientLink.ReadWelcome(welcome) is { Id.IsNone: false } card
        && _keys.SecretWith(card) is { } secret
        && _link.VerifyProof(secret, welcome)
            ? new Signer(card.Id, card.Directory)
            : throw new IOException("the server failed to authenticate as a member that the keys file lists");
}
