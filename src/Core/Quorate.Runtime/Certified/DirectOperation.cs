namespace Quorate.Runtime.Certified;

/// <summary>The operations of a direct client. The first must be <see cref="Open"/>, which binds the session to the signing key.</summary>
internal enum DirectKind : byte
{
    /// <summary>Opens a session. It carries a recently decided slot and the session timeout in milliseconds.</summary>
    Open = 1,

    /// <summary>A write in the state machine's format, without the caller's identity.</summary>
    Write = 2,

    /// <summary>A query to the state machine.</summary>
    Read = 3,

    /// <summary>Keeps the session alive.</summary>
    Touch = 4,
    Close = 5,

    /// <summary>Lists children. It changes the state as a <see cref="Touch"/> does, and earlier releases answer it like one.</summary>
    List = 6,
}

/// <summary>Encodes the operations of direct clients.</summary>
internal static class DirectOperation
{
    /// <summary>Encodes an open. <paramref name="near"/> is the <see cref="DirectAnswer.Number"/> of the last refusal, or 0.</summary>
    public static byte[] Open(int timeoutMillis, long near)
    {
        var w = new ByteWriter(16);
        w.Byte((byte)DirectKind.Open);
        w.Int64(near);
        w.Int32(timeoutMillis);
        return w.Written.ToArray();
    }

    public static byte[] Of(DirectKind kind, ReadOnlySpan<byte> what = default) => [(byte)kind, .. what];
}

/// <summary>
/// A member's reply to a direct client: whether the session exists, the session or transaction number, and the state machine's result.
/// Without a session, the number is the slot that the next open must name.
/// </summary>
internal readonly record struct DirectAnswer(bool HasSession, long Number, ReadOnlyMemory<byte> Rest)
{
    private const int HeadBytes = 1 + 8;

    public static DirectAnswer? Read(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes.Span);
        bool session = r.Bool();
        long number = r.Int64();
        return r.Ok ? new DirectAnswer(session, number, bytes[HeadBytes..]) : null;
    }

    /// <summary>Reserves the header, which <see cref="End"/> fills in.</summary>
    internal static ByteWriter Begin()
    {
        var w = new ByteWriter(128);
        w.Take(HeadBytes).Clear();
        return w;
    }

    internal static byte[] End(ByteWriter w, bool session, long number)
    {
        byte[] bytes = w.Written.ToArray();
        bytes[0] = session ? (byte)1 : (byte)0;
        BitConverter.TryWriteBytes(bytes.AsSpan(1), number);
        return bytes;
    }
}
