namespace Quorate.Runtime.Sessions;

/// <summary>
/// The kind of a session-layer log entry. Entries already contain their results, so apply checks only the fence (sessions.md §2.2).
/// </summary>
internal enum CommandKind : byte
{
    /// <summary>Opens a session. Its id is assigned at apply.</summary>
    Open = 1,

    /// <summary>Records the result of a handshake for an existing session. It takes no zxid.</summary>
    Attach = 2,

    /// <summary>A transaction of the state machine.</summary>
    Write = 3,

    /// <summary>Ends a session at its client's request.</summary>
    Close = 4,

    /// <summary>A request from a stale or unknown attachment. It closes that connection and takes no zxid.</summary>
    Stale = 5,

    /// <summary>A request whose connection closed before it was sent. It uses up its number and has no other effect.</summary>
    Empty = 6,

    /// <summary>The leader expires a session.</summary>
    Expire = 7,

    /// <summary>Starts a new epoch because the zxid counter is nearly exhausted (sessions.md §3.3).</summary>
    Epoch = 8,

    /// <summary>A transaction outside any member's stream, such as the removal of container and TTL nodes.</summary>
    Sweep = 9,

    // The remaining kinds are used without a trusted leader, and are validated at apply (sessions.md §8).

    /// <summary>A member's numbered request, not yet prepared.</summary>
    Request = 10,

    /// <summary>A member's vote that a session is silent or, if the second byte of the body is 0, the withdrawal of that vote.</summary>
    Vote = 11,

    /// <summary>Replaces the replicated settings. The body holds the expected settings and the new ones.</summary>
    Settings = 12,

    /// <summary>A <see cref="Sweep"/> that is not yet prepared. In place of a connection, it has its proposer's zxid.</summary>
    SweepRequest = 13,

    /// <summary>Confirms that a client gave the session's password to the member that claims the session (pbft.md §17 H4).</summary>
    Vouch = 14,
}

/// <summary>Identifies the connection that a session is attached to: a member, its run and the connection's number.</summary>
internal readonly record struct Attachment(byte Member, ulong Run, long Connection);

/// <summary>A member's position in its numbered stream (sessions.md §4.1).</summary>
internal readonly record struct StreamPosition(ulong Directory, ulong Run, long Number);

/// <summary>A session-layer log entry: a header of 58 bytes, followed by a body that depends on the kind.</summary>
internal ref struct Command
{
    public const int HeaderBytes = 58;

    public CommandKind Kind;

    /// <summary>The term of the leader that prepared the command, which the fence checks (sessions.md §3.2).</summary>
    public ulong Term;

    /// <summary>The proposer's wall-clock time in milliseconds.</summary>
    public long Stamp;

    /// <summary>The member whose stream carried the request, or 0 if the leader started it (Expire, Epoch, Sweep).</summary>
    public byte Member;

    public StreamPosition Position;
    public long Session;
    public long Connection;
    public ReadOnlySpan<byte> Body;

    /// <summary>
    /// Returns whether the kind takes a zxid. All transactions do, even failed ones, opens and closes (sessions.md §3.3).
    /// </summary>
    public static bool TakesZxid(CommandKind kind) =>
        kind is CommandKind.Open or CommandKind.Write or CommandKind.Close or CommandKind.Expire or CommandKind.Sweep;

    /// <summary>Writes the header; the caller appends the body.</summary>
    public readonly void WriteHeader(ByteWriter w)
    {
        w.Byte((byte)Kind);
        w.Byte(Member);
        w.UInt64(Term);
        w.Int64(Stamp);
        w.UInt64(Position.Directory);
        w.UInt64(Position.Run);
        w.Int64(Position.Number);
        w.Int64(Session);
        w.Int64(Connection);
    }

    /// <summary>Reads a command from a trusted source. A malformed one violates an invariant.</summary>
    public static Command Read(ReadOnlySpan<byte> bytes)
    {
        bool whole = TryRead(bytes, out var command);
        Invariant.That(whole, "CommandReadable", "a committed entry is not a valid session command");
        return command;
    }

    /// <summary>Reads a command that may be malformed, because a Byzantine member can get any bytes ordered.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out Command c)
    {
        var r = new ByteReader(bytes);
        c = new Command
        {
            Kind = (CommandKind)r.Byte(),
            Member = r.Byte(),
            Term = r.UInt64(),
            Stamp = r.Int64(),
            Position = new StreamPosition(r.UInt64(), r.UInt64(), r.Int64()),
            Session = r.Int64(),
            Connection = r.Int64(),
        };
        c.Body = r.Bytes(r.Remaining);
        return r.Ok && c.Kind is >= CommandKind.Open and <= CommandKind.Vouch;
    }
}
