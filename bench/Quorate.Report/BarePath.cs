using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Quorate.Report;

/// <summary>
/// Performs only the I/O of a replicated write, without elections, sessions or a state machine. In each turn, the leader sends all new
/// ZooKeeper requests to two followers, syncs them, and replies once one follower has synced them too.
/// </summary>
internal sealed class BarePath(BareJournal journal, Socket listener, Socket[] followers)
{
    public const string Verb = "serve-bare-path";
    private const int StatBytes = 68,
        PasswordBytes = 16;
    private readonly Dictionary<Socket, Connection> _clients = [];
    private readonly List<Socket> _ready = [],
        _acknowledging = [];
    private readonly ByteWriter _batch = new(1 << 20);
    private readonly byte[] _buffer = new byte[1 << 16];
    private long _sent,
        _acknowledged,
        _zxid;

    /// <summary>Runs a follower if given only the leader's peer port, or the leader if also given a client port.</summary>
    public static void Serve(string file, int[] ports)
    {
        using var journal = new BareJournal(file);
        if (ports.Length == 1)
        {
            Follow(journal, ports[0]);
            return;
        }
        using TcpListener peers = new(IPAddress.Loopback, ports[0]),
            clients = new(IPAddress.Loopback, ports[1]);
        peers.Start();
        clients.Start();
        var leader = new BarePath(journal, clients.Server, [Accept(peers.Server), Accept(peers.Server)]);
        while (true)
            leader.Turn();
    }

    /// <summary>Syncs the bytes that arrive, and acknowledges their total number.</summary>
    private static void Follow(BareJournal journal, int port)
    {
        using var leader = new TcpClient("127.0.0.1", port) { NoDelay = true };
        byte[] buffer = new byte[4 << 20];
        long total = 0;
        for (int count; (count = leader.Client.Receive(buffer)) > 0; )
        {
            journal.Append(buffer.AsSpan(0, count));
            BinaryPrimitives.WriteInt64LittleEndian(buffer, total += count);
            leader.Client.Send(buffer.AsSpan(0, sizeof(long)));
        }
    }

    private static Socket Accept(Socket listener)
    {
        var socket = listener.Accept();
        socket.NoDelay = true;
        return socket;
    }

    private void Turn()
    {
        _ready.Clear();
        _ready.Add(listener);
        _ready.AddRange(_clients.Keys);
        Socket.Select(_ready, null, null, -1);
        if (_ready.Remove(listener))
            _clients.Add(Accept(listener), new Connection());
        foreach (var socket in _ready)
            Read(socket, _clients[socket]);
        if (_batch.Length > 0)
            Replicate();
        foreach (var socket in _ready)
        {
            if (!_clients.TryGetValue(socket, out var client))
                continue;
            socket.Send(client.Output.Written, SocketFlags.None, out var error);
            client.Output.Clear();
            if (error != SocketError.Success)
                Close(socket);
        }
    }

    private void Read(Socket socket, Connection client)
    {
        int count = socket.Receive(_buffer, SocketFlags.None, out _),
            at = 0;
        if (count == 0)
            Close(socket);
        client.Input.Bytes(_buffer.AsSpan(0, count));
        for (int length; (length = RawRequests.FrameLength(client.Input.Written[at..])) > 0; at += length)
            client.Reply(client.Input.Written.Slice(at, length), ++_zxid);
        _batch.Bytes(client.Input.Written[..at]);
        client.Input.Consume(at);
    }

    private void Replicate()
    {
        foreach (var follower in followers)
            follower.Send(_batch.Written);
        journal.Append(_batch.Written);
        _sent += _batch.Length;
        _batch.Clear();
        while (_acknowledged < _sent)
        {
            _acknowledging.Clear();
            _acknowledging.AddRange(followers);
            Socket.Select(_acknowledging, null, null, -1);
            foreach (var follower in _acknowledging)
                _acknowledged = Math.Max(_acknowledged, LatestAcknowledgment(follower));
        }
    }

    private long LatestAcknowledgment(Socket follower)
    {
        int count = 0;
        while (count == 0 || count % sizeof(long) != 0)
            count += follower.Receive(_buffer.AsSpan(count)) is > 0 and var more ? more : throw new IOException("a follower disconnected");
        return BinaryPrimitives.ReadInt64LittleEndian(_buffer.AsSpan(count - sizeof(long)));
    }

    private void Close(Socket socket)
    {
        _clients.Remove(socket);
        socket.Dispose();
    }

    private sealed class Connection
    {
        public readonly ByteWriter Input = new(4096),
            Output = new(4096);
        private bool _hasSession;

        /// <summary>Buffers a connect response for the first request, and a setData response for every other request.</summary>
        public void Reply(ReadOnlySpan<byte> request, long zxid)
        {
            int start = Output.Length;
            Output.Int32Big(0);
            Output.Bytes(request[4..8]); // the xid, or the protocol version
            if (!_hasSession)
                Output.Bytes(request[16..20]); // the session timeout
            Output.Int64Big(zxid); // also serves as the session ID
            Output.Int32Big(_hasSession ? 0 : PasswordBytes);
            Output.Take(_hasSession ? StatBytes : PasswordBytes).Clear();
            Output.PatchInt32Big(start, Output.Length - start - sizeof(int));
            _hasSession = true;
        }
    }
}
