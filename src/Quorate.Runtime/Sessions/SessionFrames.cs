namespace Quorate.Runtime.Sessions;

/// <summary>What members' session layers say to each other, in frames of FrameKind.Session.</summary>
internal enum SessionFrame : byte
{
    /// <summary>Member to leader: numbered requests.</summary>
    Stream = 1,

    /// <summary>Member to leader, the answer to a beat: touches, applied position; in parts when they are many.</summary>
    Report = 2,

    /// <summary>Leader to member: what it received of the member's stream, echoes, verdicts.</summary>
    Beat = 3,

    /// <summary>Where nobody leads: a report to every member, with the echo of theirs in front (sessions.md §8).</summary>
    Pulse = 4,

    /// <summary>A client came with its session's password: the receiver's key to that session, so that it can vouch (pbft.md §17 H4).</summary>
    Key = 5,
}

/// <summary>A leader's beat (sessions.md §4.3, §6). Sent only while its prepare is open.</summary>
internal struct Beat
{
    public ulong Term;

    /// <summary>The newest frame of the receiver's own channel that the leader had received, by the receiver's count.</summary>
    public long Echo;

    /// <summary>The newest report received and not old.</summary>
    public long ReportEcho;

    /// <summary>The receiver's stream as the leader received it in order, taken or queued.</summary>
    public StreamPosition Received;

    public bool LowSpace;

    /// <summary>Not even a session can be opened. The first release reads it as <see cref="LowSpace"/>.</summary>
    public bool Closed;

    public readonly void Write(ByteWriter w)
    {
        w.Byte((byte)SessionFrame.Beat);
        w.UInt64(Term);
        w.Int64(Echo);
        w.Int64(ReportEcho);
        w.UInt64(Received.Directory);
        w.UInt64(Received.Run);
        w.Int64(Received.Number);
        w.Byte(Closed ? (byte)2 : LowSpace ? (byte)1 : (byte)0);
    }

    public static Beat Read(ref ByteReader r)
    {
        var beat = new Beat { Term = r.UInt64(), Echo = r.Int64(), ReportEcho = r.Int64(),
            Received = new StreamPosition(r.UInt64(), r.UInt64(), r.Int64()) };
        byte room = r.Byte();
        return beat with { LowSpace = room != 0, Closed = room > 1 };
    }
}

/// <summary>What stands in front of a report that goes to every member: the newest of the receiver's that was taken whole, and what this member was started to judge by.</summary>
internal struct Pulse
{
    /// <summary>The receiver's run that the echo is of.</summary>
    public ulong EchoRun;
    public long Echo;

    /// <summary>A print of this member's own settings.</summary>
    public ulong Settings;

    public readonly void Write(ByteWriter w)
    {
        w.Byte((byte)SessionFrame.Pulse);
        w.UInt64(EchoRun);
        w.Int64(Echo);
        w.UInt64(Settings);
    }

    public static Pulse Read(ref ByteReader r) => new() { EchoRun = r.UInt64(), Echo = r.Int64(), Settings = r.UInt64() };
}

/// <summary>A client was heard: one line of a report.</summary>
/// <param name="Session">Its session.</param>
/// <param name="Connection">The connection on which it was heard.</param>
/// <param name="IsGone">That connection is closed since: the keep-alive counts, and nobody needs to be told to close it. On the wire the
/// connection's number is negative then.</param>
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
        long session = r.Int64(), connection = r.Int64();
        return new KeepAlive(session, connection < 0 ? -connection : connection, connection < 0); // Math.Abs could throw
    }
}

/// <summary>
/// The head of a part of a member's report: <see cref="KeepAlive"/>s follow.
/// A report of many touches is several frames; it is echoed as one, when all its parts came in order and were judged.
/// </summary>
internal struct Report
{
    public long Frame;
    public ulong Term;
    public ulong Run;
    public long Number;
    public long Applied;

    /// <summary>How long this member serves after its last proof: the leader waits twice the largest before it expires (sessions.md §6.1).</summary>
    public long ServeMicros;
    public bool LowSpace;

    /// <summary>From 0.</summary>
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

    public static Report Read(ref ByteReader r) => new()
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
