namespace Quorate.Runtime.Sessions;

/// <summary>The types of message that session layers exchange in frames of FrameKind.Session.</summary>
internal enum SessionFrame : byte
{
    /// <summary>Member to leader: numbered requests.</summary>
    Stream = 1,

    /// <summary>Member to leader, in response to a heartbeat: keep-alives and the applied index, split into parts if large.</summary>
    Report = 2,

    /// <summary>Leader to member: how much of the member's stream arrived, echoes, and the connections to close.</summary>
    Beat = 3,

    /// <summary>Between all members if there is no trusted leader: an echo followed by a report (sessions.md §8).</summary>
    Pulse = 4,

    /// <summary>The receiver's key to a session whose password a client presented, so that it can vouch (pbft.md §17 H4).</summary>
    Key = 5,

    /// <summary>Requests descriptions of clients (<see cref="Since.Revocations"/>). UInt64 run; Int64 id; Sized sessions.</summary>
    Describe = 6,

    /// <summary>The response: the run and id of the request; Sized descriptions.</summary>
    Described = 7,
}

/// <summary>A leader's session heartbeat (sessions.md §4.3, §6). It is sent only while the leader's prepare stage is open.</summary>
internal struct SessionHeartbeat
{
    public ulong Term;

    /// <summary>The number of the latest frame that the leader received from this member.</summary>
    public long Echo;

    /// <summary>The latest report that arrived complete and in time.</summary>
    public long ReportEcho;

    /// <summary>The last request of this member that the leader received in order, whether prepared or still queued.</summary>
    public StreamPosition Received;

    public bool LowSpace;

    /// <summary>The leader lacks the disk space even to open a session. The first release reads this as <see cref="LowSpace"/>.</summary>
    public bool RefusesSessions;

    public readonly void Write(ByteWriter w)
    {
        w.Byte((byte)SessionFrame.Beat);
        w.UInt64(Term);
        w.Int64(Echo);
        w.Int64(ReportEcho);
        w.UInt64(Received.Directory);
        w.UInt64(Received.Run);
        w.Int64(Received.Number);
        w.Byte(
            RefusesSessions ? (byte)2
            : LowSpace ? (byte)1
            : (byte)0
        );
    }

    public static SessionHeartbeat Read(ref ByteReader r)
    {
        var heartbeat = new SessionHeartbeat
        {
            Term = r.UInt64(),
            Echo = r.Int64(),
            ReportEcho = r.Int64(),
            Received = new StreamPosition(r.UInt64(), r.UInt64(), r.Int64()),
        };
        byte room = r.Byte();
        return heartbeat with { LowSpace = room != 0, RefusesSessions = room > 1 };
    }
}

/// <summary>The header of a report that is sent to every member. It echoes the receiver's latest complete report.</summary>
internal struct Pulse
{
    /// <summary>The run of the receiver that the echo refers to.</summary>
    public ulong EchoRun;
    public long Echo;

    /// <summary>The fingerprint of the settings that the sender was started with.</summary>
    public ulong Settings;

    public readonly void Write(ByteWriter w)
    {
        w.Byte((byte)SessionFrame.Pulse);
        w.UInt64(EchoRun);
        w.Int64(Echo);
        w.UInt64(Settings);
    }

    public static Pulse Read(ref ByteReader r) =>
        new()
        {
            EchoRun = r.UInt64(),
            Echo = r.Int64(),
            Settings = r.UInt64(),
        };
}

/// <summary>One item of a report: a client was active.</summary>
/// <param name="Session">The client's session.</param>
/// <param name="Connection">The connection on which it was active.</param>
/// <param name="IsGone">Whether the connection has closed since. The keep-alive still counts, but the leader need not ask for a close.
/// This is encoded as a negative connection number.</param>
internal readonly record struct KeepAlive(long Session, long Connection, bool IsGone)
{
    public const int Bytes = 16;

    public void Write(ByteWriter w)
    {
        w.Int64(Session);
        w.Int64(IsGone ? -Connection : Connection);
    }

    public static KeepAlive Read(ref ByteReader r)
    {
        long session = r.Int64();
        long connection = r.Int64();
        return new KeepAlive(session, connection < 0 ? -connection : connection, connection < 0); // Math.Abs could throw
    }
}

/// <summary>
/// The header of one frame of a member's report, followed by <see cref="KeepAlive"/> items. A report of several frames is echoed only when
/// all of them have arrived in order and were processed. A frame to a leader ends with the overdue <see cref="IdleSessions"/>.
/// </summary>
internal struct KeepAliveReport
{
    public long Frame;
    public ulong Term;
    public ulong Run;
    public long Number;
    public long Applied;

    /// <summary>How long the sender serves after its last proof. The largest value sets the <see cref="ExpiryMargin"/>.</summary>
    public long ServeMicros;
    public bool LowSpace;

    /// <summary>The zero-based index of this frame within the report.</summary>
    public int Part;
    public bool Last;

    public readonly void Write(ByteWriter w)
    {
        w.Byte((byte)SessionFrame.Report);
        w.Int64(Frame);
        w.UInt64(Term);
        w.UInt64(Run);
        w.Int64(Number);
        w.Int64(Applied);
        w.Int64(ServeMicros);
        w.Bool(LowSpace);
        w.Int32(Part);
        w.Bool(Last);
    }

    public static KeepAliveReport Read(ref ByteReader r) =>
        new()
        {
            Frame = r.Int64(),
            Term = r.UInt64(),
            Run = r.UInt64(),
            Number = r.Int64(),
            Applied = r.Int64(),
            ServeMicros = r.Int64(),
            LowSpace = r.Bool(),
            Part = r.Int32(),
            Last = r.Bool(),
        };
}
