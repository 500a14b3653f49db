using Quorate.Kernel.Typed;
using Quorate.Primitives.Convergent;
using Quorate.Primitives.Space;
using Quorate.Runtime;

namespace Quorate.Typed.Gossip;

/// <summary>
/// One client of a group of protocol `gossip`: each request is answered at once, from what this member has. Only who watches waits.
/// </summary>
internal sealed class GossipConnection(Member member, IUsers? users, GossipPort port, Connection own) : IConnectionOwner
{
    private const int MostUnsent = 1 << 20, MostInTurn = 256;

    /// <summary>Of the largest value: a change of it must fit into a frame between members.</summary>
    private const int MostBytes = 1 << 20;

    private const int MostWaitMillis = 60_000, MostWatches = 4_096;

    private readonly ByteWriter _key = new(256);
    private string _group = "", _user = "";
    private bool _isLoggingIn, _isGreeted;
    private int _watches;

    public void OnConnected(Connection connection)
    {
        // It came from there.
    }

    public void OnClosed(Connection connection, string reason) => port.Forget(this);

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        int used = 0;
        for (int left = MostInTurn; !_isLoggingIn; left--)
        {
            if (left == 0 || connection.Unsent > MostUnsent)
            {
                connection.Again();
                break;
            }
            var frame = TypedFrames.Next(bytes[used..], out bool broken);
            if (frame.IsEmpty && !broken) break;
            used += 4 + frame.Length;
            if (!broken && Take(connection, frame)) continue;
            port.Forget(this);
            connection.Close();
            return bytes.Length;
        }
        connection.Flush();
        return used;
    }

    /// <summary>Answers one frame. Returns false if the connection must be closed.</summary>
    private bool Take(Connection connection, ReadOnlySpan<byte> frame)
    {
        var r = new ByteReader(frame);
        var kind = (GossipFrame)r.Byte();
        long id = r.Int64();
        if (kind == GossipFrame.Hello != !_isGreeted) return false;
        if (kind == GossipFrame.Hello) return Greet(connection, id, ref r);
        int start = Begin(connection.Output, kind, id), code = connection.Output.Length;
        if (WhyNot(kind, ref r) is var (refused, why))
        {
            connection.Output.Byte((byte)refused);
            connection.Output.Text(why);
        }
        else if (kind == GossipFrame.Watch)
        {
            connection.Output.Length = start;
            return Watch(id, ref r);
        }
        else if (!Groups!.Execute(_group, new GossipRequest { Kind = kind, Key = _key.Written, ScopeBytes = Scope }, ref r,
            connection.Output))
        {
            connection.Output.Length = start;
            return false;
        }
        TypedFrames.End(connection.Output, start);
        return connection.Output.Written[code] != (byte)AnswerCode.Busy; // disconnecting makes the client try another member
    }

    private bool Watch(long id, ref ByteReader r)
    {
        long position = r.Int64();
        int millis = r.Int32();
        if (r.Failed) return false;
        _watches++;
        port.Begin(new GossipWatch(this, id, _key.Written[..Scope].ToArray(), position,
            Groups!.Now.Micros + Math.Clamp(millis, 0, MostWaitMillis) * 1_000L));
        return true;
    }

    /// <summary>It reads slower than it is told: what it watches waits.</summary>
    internal bool IsBehind => own.Unsent > MostUnsent;

    /// <summary>Of a watch.</summary>
    internal void Answer(long id, Action<ByteWriter> write)
    {
        _watches--;
        int start = Begin(own.Output, GossipFrame.Watch, id);
        own.Output.Byte((byte)AnswerCode.Done);
        write(own.Output);
        TypedFrames.End(own.Output, start);
        own.Flush();
    }

    /// <summary>Ends a watch whose group was deleted or closed meanwhile.</summary>
    internal void Refuse(long id)
    {
        _watches--;
        int start = Begin(own.Output, GossipFrame.Watch, id);
        string? unavailable = Groups?.WhyUnavailable(_group);
        own.Output.Byte((byte)(unavailable is null ? AnswerCode.No : AnswerCode.Busy));
        own.Output.Text(unavailable ?? Deleted);
        TypedFrames.End(own.Output, start);
        own.Flush();
    }

    private string Deleted => $"the group \"{_group}\" was deleted";

    private static int Begin(ByteWriter into, GossipFrame kind, long id)
    {
        int start = TypedFrames.Begin(into, (byte)kind);
        into.Int64(id);
        return start;
    }

    private bool Greet(Connection connection, long id, ref ByteReader r)
    {
        _group = r.Text();
        (_user, string password) = (r.Text(), r.Text());
        if (r.Failed) return false;
        _isGreeted = true;
        if (users is null || _user.Length == 0)
        {
            if (users is not null) _user = connection.Certificate.Length > 0 ? connection.Certificate : IUsers.Anyone;
            Welcome(connection, id, users is null || users.RightsOf(_user) is not null);
            return true;
        }
        _isLoggingIn = true;
        users.LogIn(_user, password, isRight =>
        {
            _isLoggingIn = false;
            Welcome(connection, id, isRight);
            connection.Again();
        });
        return true;
    }

    private void Welcome(Connection connection, long id, bool isUser)
    {
        var (code, why) = !isUser ? (AnswerCode.NotAllowed, $"there is no user {_user} with this password")
            : Groups?.WhyUnavailable(_group) is { } unavailable ? (AnswerCode.Busy, unavailable)
            : Core is not null ? (AnswerCode.Done, "")
            : member.Sessions.Serving
                ? (AnswerCode.No, $"this member knows no group \"{_group}\" of protocol {GroupRow.Gossip}: \"quorate groups\" lists all")
                : (AnswerCode.Busy, $"a member that has just started does not know yet whether there is a group \"{_group}\"");
        int start = Begin(connection.Output, GossipFrame.Hello, id);
        connection.Output.Byte((byte)code);
        connection.Output.Text(why);
        TypedFrames.End(connection.Output, start);
        connection.Flush();
        if (code != AnswerCode.Done) connection.Close();
    }

    internal ConvergentCore? Core => Groups?.Find(_group);

    private GossipGroups? Groups => member.Groups?.Gossip as GossipGroups;

    /// <summary>Reads what all requests begin with.</summary>
    private (AnswerCode Code, string Reason)? WhyNot(GossipFrame frame, ref ByteReader r)
    {
        var kind = (PrimitiveKind)r.Byte();
        var name = r.Sized();
        if (!SpaceKeys.IsName(name) || kind == default)
            return (AnswerCode.Invalid, $"a name has 1 to {SpaceRequest.MaxNameBytes} bytes, and no zero among them");
        _key.Clear();
        SpaceKeys.WriteScope(_key, kind, name);
        Scope = _key.Length;
        _key.Bytes(r.Sized());
        if (_key.Length > ConvergentState.MaxKeyBytes || r.Remaining > MostBytes)
            return (AnswerCode.Invalid, $"a key has at most {ConvergentState.MaxKeyBytes - Scope} bytes, and a value {MostBytes}");
        if (Groups?.WhyUnavailable(_group) is { } unavailable) return (AnswerCode.Busy, unavailable);
        if (Core is null) return (AnswerCode.No, Deleted);
        if (frame == GossipFrame.Watch && _watches >= MostWatches)
            return (AnswerCode.Invalid, $"a client watches at most {MostWatches} names of a group at once");
        if (users is null) return null;
        bool changes = frame is not (GossipFrame.Read or GossipFrame.List or GossipFrame.Watch);
        var rights = users.RightsOf(_user);
        return rights is not null && (changes ? rights.MayChange(kind, name) : rights.MayRead(kind, name)) ? null
            : (AnswerCode.NotAllowed, $"user {_user} lacks the right to {(changes ? "write" : "read")} there");
    }

    private int Scope { get; set; }
}
