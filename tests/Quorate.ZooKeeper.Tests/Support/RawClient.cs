using System.Buffers.Binary;
using System.Text;
using Quorate.Simulation.ZooKeeperClients;

namespace Quorate.ZooKeeper.Tests.Support;

/// <summary>A reply or an event that a client has received.</summary>
internal sealed record Frame(int Xid, long Zxid, int Error, byte[] Body)
{
    public WireStat Stat => WireStat.Read(Body.AsSpan(Body.Length - WireStat.Size));

    public string Text
    {
        get
        {
            var r = new JuteReader(Body);
            return Encoding.UTF8.GetString(r.Buffer(out _));
        }
    }

    public string[] Names => new ClientReply { Body = Body }.Names();

    /// <summary>Formats an event as <c>3(/v)</c>, and a reply as its xid and error code.</summary>
    public override string ToString()
    {
        if (Xid != -1)
            return $"{Xid}:{Error}";
        var r = new JuteReader(Body);
        int type = r.Int();
        Assert.Equal(3, r.Int());
        return $"{type}({Encoding.UTF8.GetString(r.Buffer(out _))})";
    }
}

internal sealed class RawClient(TestServer server, FakeConnection connection)
{
    private int _xid;

    public FakeConnection Connection { get; } = connection;
    public long Session { get; private set; }
    public byte[] Password { get; private set; } = new byte[16];
    public int Timeout { get; private set; }
    public bool IsClosed => Connection.IsClosed;

    public static byte[] ConnectFrame(
        int timeout = 10_000,
        long session = 0,
        byte[]? password = null,
        bool readOnlyByte = true,
        long seen = 0,
        int version = 0,
        bool nullPassword = false,
        bool allowsReadOnly = false
    )
    {
        var w = new ByteWriter();
        int frame = w.BeginFrame();
        w.JuteInt(version);
        w.JuteLong(seen);
        w.JuteInt(timeout);
        w.JuteLong(session);
        w.JuteBuffer(password ?? new byte[16], nullPassword);
        if (readOnlyByte)
            w.JuteBool(allowsReadOnly);
        w.EndFrame(frame);
        return w.Written.ToArray();
    }

    public static byte[] RequestFrame(int xid, int op, byte[] body)
    {
        var w = new ByteWriter();
        w.JuteInt(8 + body.Length);
        w.JuteInt(xid);
        w.JuteInt(op);
        w.Bytes(body);
        return w.Written.ToArray();
    }

    public static byte[] Body(Action<ByteWriter> write)
    {
        var w = new ByteWriter();
        write(w);
        return w.Written.ToArray();
    }

    /// <summary>Delivers bytes and runs one turn.</summary>
    public void Send(ReadOnlySpan<byte> bytes)
    {
        Connection.Arrive(bytes);
        Turn();
    }

    public void Turn() => server.Turn();

    /// <summary>Takes the bytes that have arrived since the last call.</summary>
    public byte[] TakeBytes() => Connection.TakeOutput();

    public List<Frame> TakeFrames()
    {
        byte[] bytes = TakeBytes();
        var frames = new List<Frame>();
        int at = 0;
        while (at < bytes.Length)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(at));
            var r = new JuteReader(bytes.AsSpan(at + 4, length));
            frames.Add(new Frame(r.Int(), r.Long(), r.Int(), r.Rest.ToArray()));
            Assert.True(r.Ok);
            at += 4 + length;
        }
        return frames;
    }

    /// <summary>Takes the frames that have arrived, and formats them as one line.</summary>
    public string TakeSummary() => string.Join(' ', TakeFrames());

    public byte[] TakeHandshake()
    {
        byte[] bytes = TakeBytes();
        if (bytes.Length == 0)
            return bytes;
        var r = new JuteReader(bytes.AsSpan(4));
        Assert.Equal(bytes.Length - 4, BinaryPrimitives.ReadInt32BigEndian(bytes));
        r.Int();
        Timeout = r.Int();
        Session = r.Long();
        Password = r.Buffer(out _).ToArray();
        return bytes[4..];
    }

    public int Post(int op, Action<ByteWriter> body)
    {
        Connection.Arrive(RequestFrame(++_xid, op, Body(body)));
        return _xid;
    }

    /// <summary>Sends one request and returns its reply. Fails if any other frame arrives.</summary>
    public Frame Ask(int op, Action<ByteWriter> body)
    {
        int xid = Post(op, body);
        Turn();
        var frames = TakeFrames();
        Assert.Single(frames);
        if (op != OpCode.Ping)
            Assert.Equal(xid, frames[0].Xid);
        return frames[0];
    }

    public int PostCreate(
        string path,
        string? data = "",
        int flags = 0,
        int op = OpCode.Create,
        long? ttl = null,
        IReadOnlyList<WireAcl>? acls = null
    ) => Post(op, CreateBody(path, data, flags, ttl, acls));

    public Frame Create(
        string path,
        string? data = "",
        int flags = 0,
        int op = OpCode.Create,
        long? ttl = null,
        IReadOnlyList<WireAcl>? acls = null
    ) => Ask(op, CreateBody(path, data, flags, ttl, acls));

    public static Action<ByteWriter> CreateBody(
        string path,
        string? data = "",
        int flags = 0,
        long? ttl = null,
        IReadOnlyList<WireAcl>? acls = null
    ) =>
        w =>
        {
            w.JuteString(path);
            w.JuteString(data);
            RequestWriter.Acl(w, acls ?? WireAcl.Open);
            w.JuteInt(flags);
            if (ttl is { } t)
                w.JuteLong(t);
        };

    public static Action<ByteWriter> Path(string? path) => w => w.JuteString(path);

    public static Action<ByteWriter> PathFlag(string? path, bool watch = false) =>
        w =>
        {
            w.JuteString(path);
            w.JuteBool(watch);
        };

    public static Action<ByteWriter> PathInt(string? path, int number) =>
        w =>
        {
            w.JuteString(path);
            w.JuteInt(number);
        };

    public static Action<ByteWriter> Set(string path, string? data, int version = -1) =>
        w =>
        {
            w.JuteString(path);
            w.JuteString(data);
            w.JuteInt(version);
        };

    public Frame GetData(string? path, bool watch = false) => Ask(OpCode.GetData, PathFlag(path, watch));

    public Frame Exists(string? path, bool watch = false) => Ask(OpCode.Exists, PathFlag(path, watch));

    public Frame GetChildren(string? path, bool watch = false) => Ask(OpCode.GetChildren, PathFlag(path, watch));

    public Frame SetData(string path, string? data, int version = -1) => Ask(OpCode.SetData, Set(path, data, version));

    public Frame Delete(string path, int version = -1) => Ask(OpCode.Delete, PathInt(path, version));
}
