using System.Text;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Support;

/// <summary>Holds the kind and the fields of a received frame.</summary>
internal sealed record ReceivedFrame(MemberFrame Kind, byte[] Fields)
{
    public ByteReader Read() => new(Fields);

    /// <summary>Gets the command number or request id, which is the first field of all frames except Welcome and Refused.</summary>
    public long Id => Read().Int64();
}

/// <summary>Encodes its frames by hand from the description of the protocol, without the product's client.</summary>
internal sealed class RawClient : IConnectionOwner
{
    private readonly InMemoryNetwork _network;
    private readonly byte _member;
    private readonly Connection _connection;
    private readonly ByteWriter _unread = new();

    internal RawClient(InMemoryNetwork network, NetworkEndpoint endpoint, TypedMember at)
    {
        _network = network;
        _member = at.Member.Options.Self.Value;
        Endpoint = endpoint;
        _connection = endpoint.Connect(at.Address, this);
        network.Until(() => IsConnected || Ended is not null);
    }

    internal NetworkEndpoint Endpoint { get; }
    public bool IsConnected { get; private set; }

    /// <summary>Gets the reason for which the connection ended, or null while it is open.</summary>
    public string? Ended { get; private set; }

    public List<ReceivedFrame> Received { get; } = [];

    /// <summary>Gets the received bytes as text, for a connection that does not use the typed protocol.</summary>
    public string Text => Encoding.ASCII.GetString(_unread.Written);
    public long Session { get; private set; }
    public byte[] Password { get; private set; } = new byte[16];
    public int TimeoutMillis { get; private set; }
    public long Zxid { get; private set; }

    /// <summary>Gets the number of the last command that took effect, as reported by the last Welcome.</summary>
    public long LastNumber { get; private set; }
    public Dictionary<long, byte[]> Unconfirmed { get; } = [];
    public string Reason { get; private set; } = "";
    public string Addresses { get; private set; } = "";
    public int IdlePauseMillis { get; private set; }

    public void OnConnected(Connection connection) => IsConnected = true;

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        _unread.Bytes(bytes);
        while (IsTyped && TypedFrames.Next(_unread.Written, out bool broken) is { IsEmpty: false } frame)
        {
            Assert.False(broken);
            Received.Add(new ReceivedFrame((MemberFrame)frame[0], frame[1..].ToArray()));
            _unread.Consume(4 + frame.Length);
        }
        return bytes.Length;
    }

    public void OnClosed(Connection connection, CloseReason reason) => Ended = reason.Text;

    private bool IsTyped { get; set; }

    public void Send(ReadOnlySpan<byte> bytes)
    {
        _connection.Output.Bytes(bytes);
        _connection.Flush();
    }

    public void Send(ClientFrame kind, Action<ByteWriter> fields)
    {
        int start = TypedFrames.Begin(_connection.Output, (byte)kind);
        fields(_connection.Output);
        TypedFrames.End(_connection.Output, start);
        _connection.Flush();
    }

    /// <summary>Opens a new session, or resumes the session of <paramref name="previous"/>.</summary>
    public void Hello(RawClient? previous = null, int timeoutMillis = 10_000, ushort version = TypedFrames.Version, long confirmed = 0)
    {
        IsTyped = true;
        Send(TypedFrames.Magic);
        Send(ClientFrame.Hello, w =>
        {
            w.UInt16(version);
            w.Int64(previous?.Session ?? 0);
            w.Bytes(previous?.Password ?? new byte[16]);
            w.Int32(timeoutMillis);
            w.Int64(confirmed);
            w.Text("test");
        });
    }

    public HandshakeResult AwaitWelcome()
    {
        var r = Await(MemberFrame.Welcome).Read();
        var verdict = (HandshakeResult)r.Byte();
        Reason = r.Text();
        if (verdict != HandshakeResult.Welcome)
        {
            Assert.Equal(16, r.Text().Length); // the cluster's id
            Assert.True(r.AtEnd);
            return verdict;
        }
        Session = r.Int64();
        Password = r.Bytes(16).ToArray();
        TimeoutMillis = r.Int32();
        Zxid = r.Int64();
        LastNumber = r.Int64();
        for (int left = r.Int32(); left > 0; left--)
        {
            long number = r.Int64();
            Assert.True(r.Int64() > 0);
            Unconfirmed.Add(number, r.Sized().ToArray());
        }
        Addresses = r.Text();
        Assert.NotEqual(0UL, ClusterIds.Read(ref r));
        Assert.Equal(
            (_member, TypedFeatures.FollowOrigins | TypedFeatures.Pacing | TypedFeatures.Processes),
            (r.Byte(), (TypedFeatures)r.Byte())
        );
        IdlePauseMillis = r.Int32();
        Assert.True(r.Ok && r.AtEnd);
        return verdict;
    }

    // Commands, reads and watches.

    public void Command(long number, long confirmed, PrimitiveKind kind, string name, byte operation, Action<ByteWriter> arguments) =>
        Send(ClientFrame.Command, w =>
        {
            w.Int64(number);
            w.Int64(confirmed);
            w.Byte((byte)kind);
            w.Text(name);
            w.Byte(operation);
            arguments(w);
        });

    public void Join(long number, string name = "L", bool waits = true, long confirmed = 0) =>
        Command(number, confirmed, PrimitiveKind.Lock, name, (byte)WaitQueueOperation.Join, w =>
        {
            w.Int32(1);
            w.Int32(1);
            w.Bool(false);
            w.Bool(waits);
            w.Text("test");
        });

    public void Leave(long number, long joined, string name = "L", long confirmed = 0) =>
        Command(number, confirmed, PrimitiveKind.Lock, name, (byte)WaitQueueOperation.Leave, w => w.Int64(joined));

    public void Ask(long id, string name = "L", bool newest = true, long zxid = 0) => Send(ClientFrame.Ask, w =>
        {
            w.Int64(id);
            w.Int64(zxid);
            w.Bool(newest);
            w.Byte((byte)PrimitiveKind.Lock);
            w.Text(name);
            w.Byte((byte)WaitQueueOperation.Holders);
        });

    public void Watch(long id, ReadOnlySpan<byte> key, string name = "L", long zxid = 0)
    {
        byte[] kept = key.ToArray();
        Send(ClientFrame.Watch, w =>
        {
            w.Int64(id);
            w.Int64(zxid);
            w.Byte((byte)PrimitiveKind.Lock);
            w.Text(name);
            w.Sized(kept);
        });
    }

    public void Follow(long id, string from = "", string to = "", long version = 0, string name = "M", long zxid = 0) =>
        Send(ClientFrame.Follow, w =>
        {
            w.Int64(id);
            w.Int64(zxid);
            w.Int64(version);
            w.Byte((byte)PrimitiveKind.Map);
            w.Text(name);
            w.Text(from);
            w.Text(to);
        });

    /// <summary>
    /// Sends changes as one transaction. A null value removes the row, and a value that starts with ~ makes the session own it.
    /// </summary>
    public void Change(long number, string name, params (string Key, string? Value)[] changes) =>
        Command(number, number - 1, PrimitiveKind.Map, name, (byte)DataOperation.Change, w =>
        {
            default(FenceMark).Write(w);
            w.Int32(changes.Length);
            foreach (var (key, value) in changes)
            {
                new DataChange
                {
                    Action = value is null ? DataAction.Remove : DataAction.Set,
                    Key = Encoding.UTF8.GetBytes(key),
                    Value = Encoding.UTF8.GetBytes(value ?? ""),
                    IsOwned = value?.StartsWith('~') == true,
                }.Write(w);
            }
        });

    /// <summary>Sends changes like <see cref="Change"/>, waits for the answer, and returns their version.</summary>
    public long Changed(long number, string name, params (string Key, string? Value)[] changes)
    {
        Change(number, name, changes);
        var r = Await(MemberFrame.Answer, number).Read();
        r.Int64();
        long version = r.Int64();
        Assert.Equal(AnswerCode.Done, (AnswerCode)r.Byte());
        return version;
    }

    public (long Version, bool Resumes) AwaitFollowing(long id)
    {
        var r = Await(MemberFrame.Following, id).Read();
        r.Int64();
        return (r.Int64(), r.Bool());
    }

    /// <summary>
    /// Waits for the next event of a follow. Returns "3 a=1", or "3 a" for a removal, with a period after the last event of a version.
    /// </summary>
    public string AwaitEvent(long id)
    {
        var r = Await(MemberFrame.Event, id).Read();
        r.Int64();
        long version = r.Int64();
        bool isLast = r.Bool();
        string key = r.Text();
        bool isThere = r.Bool();
        string value = r.Text();
        Assert.True(r.Ok && r.AtEnd);
        return $"{version} {key}{(isThere ? "=" + value : "")}{(isLast ? "." : "")}";
    }

    public void Ping(long id) => Send(ClientFrame.Ping, w => w.Int64(id));

    public void Bye() => Send(ClientFrame.Bye, _ => { });

    /// <summary>Waits for the first frame with this kind and id, and removes it from the received frames.</summary>
    public ReceivedFrame Await(MemberFrame kind, long id = -1)
    {
        bool Fits(ReceivedFrame frame) => frame.Kind == kind && (id < 0 || frame.Id == id);
        _network.Until(() => Received.Exists(Fits));
        var found = Received.Find(Fits)!;
        Received.Remove(found);
        return found;
    }

    /// <summary>Waits for the answer to a Join. Returns the token, which is 0 for a waiter, and the key of the entry.</summary>
    public (long Token, byte[] Key) AwaitJoined(long number)
    {
        var r = Await(MemberFrame.Answer, number).Read();
        r.Int64();
        Zxid = Math.Max(Zxid, r.Int64());
        Assert.Equal(AnswerCode.Done, (AnswerCode)r.Byte());
        long token = r.Int64();
        return (token, r.Sized().ToArray());
    }

    public AnswerCode AwaitAnswer(long number)
    {
        var r = Await(MemberFrame.Answer, number).Read();
        r.Int64();
        r.Int64();
        return (AnswerCode)r.Byte();
    }

    public (ClientFrame Frame, long Id, AnswerCode Code, string Reason) AwaitRefused()
    {
        var r = Await(MemberFrame.Refused).Read();
        return ((ClientFrame)r.Byte(), r.Int64(), (AnswerCode)r.Byte(), r.Text());
    }

    /// <summary>Waits for the next state of a watched entry. Returns its token, or -1 if the row does not exist.</summary>
    public long AwaitToken(long watch)
    {
        var r = Await(MemberFrame.Change, watch).Read();
        r.Int64();
        r.Int64();
        bool isThere = r.Bool();
        r.Int64();
        var value = new ByteReader(r.Sized());
        return isThere ? WaiterEntry.Read(ref value).Token : -1;
    }

    /// <summary>Breaks the connection, and notifies the member.</summary>
    public void Break() => ((InMemoryConnection)_connection).Break();
}
