using System.Text;

namespace Quorate.Transport;

/// <summary>Why a handshake failed.</summary>
internal enum RefusalReason : byte
{
    /// <summary>The members belong to different clusters.</summary>
    OtherCluster = 1,

    /// <summary>The remote member has this member's id, or the id of another connected member.</summary>
    DuplicateId = 2,

    /// <summary>The other end speaks a newer format.</summary>
    NewerFormat = 3,

    /// <summary>The dialing member expected a different member at this address.</summary>
    WrongTarget = 4,

    /// <summary>Only one end has keys, or a key does not belong to the claimed member.</summary>
    WrongKey = 5,
}

/// <summary>The first message in each direction of a link. The fields before Cluster keep their position in all formats.</summary>
internal readonly record struct HandshakeMessage(
    ushort Format,
    ulong Cluster,
    ReplicaId Id,
    ReplicaId Target,
    ulong Directory,
    ulong Run,
    long Link,
    string Address,
    string Http
)
{
    /// <summary>"QRM1", which distinguishes members from other clients of the port.</summary>
    public const uint Magic = 0x314D5251;

    /// <summary>
    /// Gets a value indicating whether the target has been a member of the caller's cluster, and still is in its configuration. Older
    /// releases reject this field, so it is sent only after a refusal that shows a newer one.
    /// </summary>
    public bool CountsOnTarget { get; init; }

    public void Write(ByteWriter into, FrameKind kind)
    {
        int start = Frame.Begin(into, kind);
        Write(into);
        Frame.End(into, start);
    }

    public void Write(ByteWriter into)
    {
        into.UInt32(Magic);
        into.UInt16(Format);
        into.UInt64(Cluster);
        into.Byte(Id.Value);
        into.Byte(Target.Value);
        into.UInt64(Directory);
        into.UInt64(Run);
        into.Int64(Link);
        WriteText(into, Address);
        WriteText(into, Http);
        if (CountsOnTarget)
            into.Bool(true);
    }

    /// <summary>Parses a handshake, or returns false if it is malformed. For a newer format, only <see cref="Format"/> is read.</summary>
    public static bool TryRead(ReadOnlySpan<byte> body, ushort newest, out HandshakeMessage message)
    {
        message = default;
        var reader = new ByteReader(body);
        uint magic = reader.UInt32();
        ushort format = reader.UInt16();
        if (reader.Failed || magic != Magic || format == 0)
            return false;
        if (format > newest)
        {
            message = new HandshakeMessage(format, 0, default, default, 0, 0, 0, "", "");
            return true;
        }
        ulong cluster = reader.UInt64();
        var id = new ReplicaId(reader.Byte());
        var target = new ReplicaId(reader.Byte());
        ulong directory = reader.UInt64();
        ulong run = reader.UInt64();
        long link = reader.Int64();
        string address = ReadText(ref reader);
        string http = ReadText(ref reader);
        message = new HandshakeMessage(format, cluster, id, target, directory, run, link, address, http)
        {
            CountsOnTarget = !reader.AtEnd && reader.Bool(),
        };
        return reader.Ok && reader.AtEnd && id.Value is > 0 and < 255;
    }

    public static void WriteText(ByteWriter into, string text)
    {
        Span<byte> utf8 = stackalloc byte[LinkLimits.MaxTextBytes];
        Encoding.UTF8.TryGetBytes(text, utf8, out int length);
        into.Sized(utf8[..length]);
    }

    /// <summary>Reads untrusted text that may be logged. Text with control characters is dropped.</summary>
    public static string ReadText(ref ByteReader reader)
    {
        var bytes = reader.Sized();
        if (bytes.Length > LinkLimits.MaxTextBytes)
        {
            reader.Fail();
            return "";
        }
        string text = Encoding.UTF8.GetString(bytes);
        foreach (char c in text)
            if (char.IsControl(c))
                return "";
        return text;
    }
}
