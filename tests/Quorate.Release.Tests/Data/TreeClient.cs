using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace Quorate.Release.Tests.Data;

/// <summary>A session with a member over its port for ZooKeeper's clients, one request at a time.</summary>
internal sealed class TreeClient : IDisposable
{
    public const int NoAuth = -102;
    private const int Create = 1,
        GetData = 4,
        GetAccessList = 6,
        Sync = 9,
        GetChildren = 12,
        Auth = 100,
        Close = -11;
    private const int AuthXid = -4,
        PersistentSequential = 2,
        All = 31;
    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveTimeout = 60_000 };
    private int _xid;

    private TreeClient() { }

    public long Session { get; private set; }

    public static TreeClient Open(string address)
    {
        var client = new TreeClient();
        try
        {
            client._socket.Connect(IPEndPoint.Parse(address));
            var hello = new JuteWriter().Int(0).Long(0).Int(30_000).Long(0).Buffer(new byte[16]).Bool(false);
            var reply = client.Exchange(hello);
            Assert.Equal(0, reply.Int());
            Assert.True(reply.Int() > 0, "no session was given");
            client.Session = reply.Long();
            return client;
        }
        catch
        {
            client.Dispose();
            throw;
        }
    }

    public void AddDigest(string identity)
    {
        var reply = Exchange(new JuteWriter().Int(AuthXid).Int(Auth).Int(0).Text("digest").Text(identity));
        Assert.Equal((AuthXid, 0L, 0), (reply.Int(), Math.Min(reply.Long(), 0), reply.Int()));
    }

    /// <summary>The error of reading it, 0 for none.</summary>
    public int TryRead(string path) => Ask(GetData, w => w.Text(path).Bool(false)).Error;

    /// <summary>The name that a new sequential node gets, and the transaction that made it.</summary>
    public (string Path, long Zxid) CreateSequential(string prefix)
    {
        var (error, zxid, reply) = Ask(Create, w =>
            w.Text(prefix).Buffer([]).Int(1).Int(All).Text("world").Text("anyone").Int(PersistentSequential)
        );
        Assert.Equal(0, error);
        return (reply.Text(), zxid);
    }

    /// <summary>The whole tree by path, as far as it holds what clients wrote.</summary>
    public SortedDictionary<string, Node> ReadTree()
    {
        Assert.Equal(0, Ask(Sync, w => w.Text("/")).Error);
        var tree = new SortedDictionary<string, Node>(StringComparer.Ordinal);
        var todo = new Stack<string>(["/"]);
        while (todo.TryPop(out string? path))
        {
            tree.Add(path, Read(path));
            var (error, _, reply) = Ask(GetChildren, w => w.Text(path).Bool(false));
            Assert.Equal(0, error);
            for (int i = reply.Int(); i > 0; i--)
            {
                string child = (path == "/" ? "" : path) + "/" + reply.Text();
                if (child != "/zookeeper")
                    todo.Push(child);
            }
        }
        return tree;
    }

    /// <summary>Ends the session, so that nothing of it waits for its time-out.</summary>
    public void Dispose()
    {
        try
        {
            if (Session != 0)
                Ask(Close, _ => { });
        }
        catch (Exception gone) when (gone is SocketException or IOException)
        {
            Session = 0; // the member went first
        }
        _socket.Dispose();
    }

    private Node Read(string path)
    {
        var (error, _, reply) = Ask(GetData, w => w.Text(path).Bool(false));
        Assert.True(error == 0, $"{path} cannot be read: {error}");
        byte[] data = reply.Buffer();
        var access = Ask(GetAccessList, w => w.Text(path));
        Assert.Equal(0, access.Error);
        object[][] list = new object[access.Reply.Int()][];
        for (int i = 0; i < list.Length; i++)
            list[i] = [access.Reply.Int(), access.Reply.Text(), access.Reply.Text()];
        var node = new Node
        {
            DataHash = Convert.ToHexStringLower(SHA256.HashData(data))[..16],
            AccessList = list,
            Czxid = reply.Long(),
            Mzxid = reply.Long(),
            Ctime = reply.Long(),
            Mtime = reply.Long(),
            Version = reply.Int(),
            Cversion = reply.Int(),
            Aversion = reply.Int(),
            EphemeralOwner = reply.Long(),
            DataLength = reply.Int(),
            Pzxid = SkipChildren(reply),
        };
        Assert.Equal(data.Length, node.DataLength);
        return node;
    }

    private static long SkipChildren(JuteReader reply)
    {
        reply.Int();
        return reply.Long();
    }

    private (int Error, long Zxid, JuteReader Reply) Ask(int operation, Action<JuteWriter> body)
    {
        var request = new JuteWriter().Int(++_xid).Int(operation);
        body(request);
        var reply = Exchange(request);
        Assert.Equal(_xid, reply.Int());
        long zxid = reply.Long();
        return (reply.Int(), zxid, reply);
    }

    private JuteReader Exchange(JuteWriter request)
    {
        byte[] frame = request.Framed(),
            length = new byte[4];
        for (int sent = 0; sent < frame.Length; )
            sent += _socket.Send(frame.AsSpan(sent));
        Fill(length);
        byte[] body = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
        Fill(body);
        return new JuteReader(body);
    }

    private void Fill(Span<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            int read = _socket.Receive(bytes);
            if (read == 0)
                throw new IOException("the member closed the connection");
            bytes = bytes[read..];
        }
    }
}
