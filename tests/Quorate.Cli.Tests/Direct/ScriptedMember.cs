using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Quorate.Protocols.Pbft;
using Quorate.Runtime.Certified;
using Quorate.Runtime.Signatures;
using Quorate.Runtime.Signatures.Cryptography;
using Quorate.Transport;

namespace Quorate.Cli.Tests.Direct;

/// <summary>A client port that has the private key of a real member, and runs a script for each connection.</summary>
internal sealed class ScriptedMember : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentBag<(Socket Socket, Thread Thread)> _connections = [];
    private readonly Task _accepting;

    public ScriptedMember(KeyedGroup group, ClusterMember real, Action<ScriptedConnection> script)
    {
        _listener.Start();
        _accepting = AcceptAsync(socket => new ScriptedConnection(socket, group, real), script);
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    /// <summary>Gets the first exception of a script that was not caused by a closed connection.</summary>
    private Exception? Failure { get; set; }

    public void Dispose()
    {
        _listener.Dispose();
        Assert.NotNull(Record.Exception(_accepting.Wait));
        foreach (var (socket, thread) in _connections)
        {
            socket.Dispose();
            thread.Join();
        }
        Assert.Null(Failure);
    }

    private async Task AcceptAsync(Func<Socket, ScriptedConnection> open, Action<ScriptedConnection> script)
    {
        while (true)
        {
            var socket = await _listener.AcceptSocketAsync().ConfigureAwait(false);
            socket.NoDelay = true;
            var thread = new Thread(() =>
            {
                using var connection = open(socket);
                if (
                    Record.Exception(() => script(connection))
                    is { } error
                        and not (IOException or SocketException or ObjectDisposedException)
                )
                    Failure ??= error;
            });
            _connections.Add((socket, thread));
            thread.Start();
        }
    }
}

/// <summary>The member's end of a direct client's connection, with a connection to the real member for the true replies.</summary>
internal sealed class ScriptedConnection(Socket socket, KeyedGroup group, ClusterMember real) : IDisposable
{
    private static readonly PbftCodec s_codec = new();
    private readonly ClientLink _link = new();
    private readonly ClientKeys _upstreamKeys = new(group);
    private readonly ByteWriter _input = new();
    private Lab.Bench.DirectMember? _upstream;

    public Socket Socket => socket;

    /// <summary>Creates a reply that has the correct digest of its result.</summary>
    public static Reply ReplyTo(PbftMessage request, byte[] result) =>
        request is ClientRead read
            ? new Reply(read.Number, Digest.Of(result), result, read.Client)
            : new Reply(OperationOf(request).Sequence, Digest.Of(result), result, ((ClientRequest)request).Envelope.Origin);

    public static DirectKind KindOf(PbftMessage request) =>
        request is ClientRead ? DirectKind.Read : (DirectKind)OperationOf(request).Operation.Span[0];

    /// <summary>Completes the handshake with the real member's key, in its name or in that of another member.</summary>
    public void Welcome(int? claimedId = null)
    {
        var claimed = group.Latest.Find(new ReplicaId((byte)(claimedId ?? real.Id)))!;
        var signer = new Signer(claimed.Id, claimed.Directory);
        using var keys = new ThreadKeys(MemberKey.Read(real.Data), signer, new KnownKeys(), new VerifiedClaims());
        using var card = new SignedLinkKey(keys, group.Domain(KeyedGroup.Links));
        while (_input.Length < ClientLink.Magic.Length)
            Fill();
        _input.Consume(ClientLink.Magic.Length);
        byte[] secret = card.SecretWith(_link.OnHello(ReadFrame(), static _ => { })!)!;
        var output = new ByteWriter();
        _link.SendWelcome(output, secret, signer.Id, signer.Directory, card.Encoded.Span, 1);
        socket.Send(output.Written);
    }

    /// <summary>Completes the handshake, and passes each request to a handler until the connection closes.</summary>
    public void Serve(Action<PbftMessage> handle, int? claimedId = null)
    {
        Welcome(claimedId);
        while (true)
            handle(Receive());
    }

    public PbftMessage Receive() => (PbftMessage)s_codec.Decode(ReadFrame(), new PayloadChunks(), default)!;

    public void Send(Reply reply)
    {
        var body = new ByteWriter();
        s_codec.Encode(reply, body);
        SendSealed(body.Written);
    }

    public void SendSealed(ReadOnlySpan<byte> body)
    {
        var output = new ByteWriter();
        int start = ClientLink.Begin(output);
        output.Bytes(body);
        _link.End(output, start);
        socket.Send(output.Written);
    }

    /// <summary>Passes a request to the real member, and returns its reply.</summary>
    public Reply Forward(PbftMessage request)
    {
        _upstream ??= new Lab.Bench.DirectMember(new Address("127.0.0.1", real.Port), _upstreamKeys, 1);
        _upstream.Socket.ReceiveTimeout = 1000; // a member does not answer a request that a later one has overtaken
        _upstream.Send(request);
        _upstream.Flush();
        long sequence = ReplyTo(request, []).Sequence;
        while (true)
        {
            _upstream.Receive();
            if (_upstream.Replies().Find(reply => reply.Sequence == sequence) is { } reply)
                return reply;
        }
    }

    /// <summary>Reads and discards all input.</summary>
    public void Ignore()
    {
        while (true)
            Fill();
    }

    public void Dispose()
    {
        socket.Dispose();
        _upstream?.Dispose();
        _upstreamKeys.Dispose();
        _link.Dispose();
    }

    private static ClientOperation OperationOf(PbftMessage request) => ClientOperation.Read(((ClientRequest)request).Envelope.Body)!.Value;

    private byte[] ReadFrame()
    {
        int size;
        ReadOnlySpan<byte> body;
        while ((size = _link.Read(_input.Written, out body)) == 0)
            Fill();
        byte[] copy = body.ToArray();
        _input.Consume(size);
        return copy;
    }

    private void Fill()
    {
        byte[] buffer = new byte[16 * 1024];
        int count = socket.Receive(buffer);
        _input.Bytes(count > 0 ? buffer.AsSpan(0, count) : throw new IOException("the client has disconnected"));
    }
}
