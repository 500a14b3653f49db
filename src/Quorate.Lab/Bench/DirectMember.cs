using System.Net.Sockets;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Signatures;
using Quorate.Runtime.Signatures.Cryptography;
using Quorate.Transport;

namespace Quorate.Lab.Bench;

/// <summary>The authenticated connection from direct clients to one pbft member.</summary>
internal sealed class DirectMember : IDisposable
{
    private static readonly PbftCodec s_codec = new();
    private readonly PayloadChunks _chunks = new();
    private readonly ClientLink _link = new();
    private readonly ByteWriter _out = new(64 * 1024);
    private byte[] _in = new byte[256 * 1024];
    private int _buffered;

    /// <summary>Connects and authenticates. Throws <see cref="SocketException"/> or <see cref="IOException"/> on failure.</summary>
    public DirectMember(Address server, ClientKeys keys, KeyedGroup group, long number)
    {
        Socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveTimeout = 10_000 };
        Socket.Connect(server.Host, server.Port);
        _link.SendHello(_out, keys.Public, keys.Card, number);
        Flush();
        ReadOnlySpan<byte> answer;
        int took;
        while ((took = _link.Read(_in.AsSpan(0, _buffered), out answer)) == 0)
            Receive();
        if (
            took < 0
            || ClientLink.ReadWelcome(answer) is not { } answerer
            || keys.SecretWith(answerer) is not { } secret
            || !_link.VerifyProof(secret, answer)
        )
            throw new IOException($"{server} failed to authenticate as a member of this cluster");
        Identity = Array.Find(group.Latest.Members, m => m.Id == answerer.Id && m.Directory == answerer.Directory) is { } m
            ? new Signer(m.Id, m.Directory)
            : throw new IOException($"{server} is not a member of the group that the keys file describes");
        Drop(took);
    }

    public Socket Socket { get; }
    public Signer Identity { get; }

    public void Send(PbftMessage request)
    {
        int start = ClientLink.Begin(_out);
        s_codec.Encode(request, _out);
        _link.End(_out, start);
    }

    public void Flush()
    {
        for (int sent = 0; sent < _out.Length; )
            sent += Socket.Send(_out.Written[sent..]);
        _out.Clear();
    }

    /// <summary>Reads the available bytes. Blocks if there are none.</summary>
    public void Receive()
    {
        if (_buffered == _in.Length)
            Array.Resize(ref _in, 2 * _in.Length);
        int n = Socket.Receive(_in.AsSpan(_buffered));
        if (n == 0)
            throw new IOException("a member closed the connection");
        _buffered += n;
    }

    /// <summary>Decodes and returns the replies that have arrived completely.</summary>
    public List<Reply> Replies()
    {
        var replies = new List<Reply>();
        int at = 0;
        for (int took; (took = _link.Read(_in.AsSpan(at, _buffered - at), out var body)) != 0; at += took)
        {
            if (took < 0)
                throw new IOException($"a reply from {Identity.Id} failed its integrity check");
            if (s_codec.Decode(body, _chunks, default) is Reply reply)
                replies.Add(reply);
        }
        Drop(at);
        return replies;
    }

    private void Drop(int count)
    {
        _buffered -= count;
        if (_buffered > 0)
            Buffer.BlockCopy(_in, count, _in, 0, _buffered);
    }

    public void Dispose()
    {
        _link.Dispose();
        Socket.Dispose();
    }
}
