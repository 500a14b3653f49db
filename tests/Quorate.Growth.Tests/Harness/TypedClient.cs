namespace Quorate.Growth.Tests.Harness;

/// <summary>A session of the typed protocol. Commands have positive numbers, and all other requests negative ones.</summary>
internal sealed class TypedClient : WireClient
{
    private const long Handshake = 0;

    private readonly Queue<(long Number, object[] Fields)> _unsent = new();
    private readonly int _timeoutMillis;
    private (long Low, long High) _password;
    private long _lastNumber;
    private long _confirmed;
    private long _lastId;

    public TypedClient(GrowthCluster cluster, GrowthMember member, int timeoutMillis = LongTimeoutMillis)
        : base(cluster, isBigEndian: false)
    {
        _timeoutMillis = timeoutMillis;
        Connect(member);
        KeepAlive(timeoutMillis, () => Send(ClientFrame.Ping, 1L));
    }

    public long Session { get; private set; }

    /// <summary>Gets or sets the number of commands that it sends ahead of their responses.</summary>
    public int MaxUnconfirmed { get; set; } = 1_000;

    /// <summary>Gets the name by which an administrator's requests address the session.</summary>
    public string SessionName => new SessionId(Session, 0).ToString();

    /// <summary>Opens or resumes the session.</summary>
    public Call Connect(GrowthMember member)
    {
        Dial(member, TypedFrames.Magic);
        object[] version = [(byte)TypedFrames.Version, (byte)0];
        Send(ClientFrame.Hello, version, Session, _password.Low, _password.High, _timeoutMillis, _confirmed, "");
        return Open(Handshake, "hello");
    }

    public Call Command(PrimitiveKind kind, string name, Enum operation, params object[] arguments)
    {
        var call = Open(++_lastNumber, Operations.NameOf(RequestPath.Command, kind, operation));
        _unsent.Enqueue((call.Number, [kind, name, operation, arguments]));
        SendCommands();
        return call;
    }

    public Call Confirm() => Command(PrimitiveKind.Session, "", default(DataOperation));

    public Call Ask(PrimitiveKind kind, string name, Enum operation, params object[] arguments)
    {
        Send(ClientFrame.Ask, --_lastId, 0L, false, kind, name, operation, arguments);
        return Open(_lastId, Operations.NameOf(RequestPath.Ask, kind, operation));
    }

    /// <summary>Watches a row. The call ends with the row's current state, and later states count as events.</summary>
    public Call Watch(PrimitiveKind kind, string name, object key)
    {
        Send(ClientFrame.Watch, --_lastId, 0L, kind, name, key);
        return Open(_lastId, OperationTable.NameOf(kind) + " watch");
    }

    /// <summary>Follows a range. The call's zxid is the version after which events arrive, and a resumed follow must continue.</summary>
    public Call Follow(PrimitiveKind kind, string name, string from = "", string to = "", long version = 0, params object[] origin)
    {
        Send(ClientFrame.Follow, --_lastId, 0L, version, kind, name, from, to, origin);
        var call = Open(_lastId, OperationTable.NameOf(kind) + " follow");
        return version == 0 ? call : call.Then(static resumed => Assert.True(resumed.Reader.Bool(), "A follow has lost changes."));
    }

    public void Unwatch(Call watch) => Send(ClientFrame.Unwatch, watch.Number);

    /// <summary>Ends the session. The member closes the connection when it has ended.</summary>
    public void Bye() => Send(ClientFrame.Bye);

    protected override void OnFrame(ReadOnlySpan<byte> frame)
    {
        var r = new ByteReader(frame);
        var kind = (MemberFrame)r.Byte();
        if (kind == MemberFrame.Welcome)
            OnWelcome(ref r);
        else if (kind == MemberFrame.Refused)
            OnRefused(ref r);
        else if (kind is MemberFrame.Answer or MemberFrame.Reply or MemberFrame.Change or MemberFrame.Following or MemberFrame.Event)
            OnNumbered(kind, r.Int64(), r.Int64(), r.Bytes(r.Remaining));
        SendCommands();
    }

    private void OnWelcome(ref ByteReader r)
    {
        byte result = r.Byte();
        var reason = r.Sized();
        (Session, _password) = (r.Int64(), (r.Int64(), r.Int64()));
        Complete(Handshake, result, 0, reason);
    }

    private void OnRefused(ref ByteReader r)
    {
        r.Byte();
        Complete(r.Int64(), r.Byte(), 0, r.Sized());
    }

    private void OnNumbered(MemberFrame kind, long number, long zxid, ReadOnlySpan<byte> rest)
    {
        if (kind is MemberFrame.Answer or MemberFrame.Reply)
            Complete(number, rest[0], zxid, rest[1..]);
        else if (kind == MemberFrame.Following || IsOpen(number))
            Complete(number, 0, zxid, rest);
        else
            Events++;
    }

    private void SendCommands()
    {
        while (_confirmed < _lastNumber && !IsOpen(_confirmed + 1))
            _confirmed++;
        while (_unsent.TryPeek(out var next) && next.Number - _confirmed <= MaxUnconfirmed)
            Send(ClientFrame.Command, next.Number, _confirmed, _unsent.Dequeue().Fields);
    }
}
