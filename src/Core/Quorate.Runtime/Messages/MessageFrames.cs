using System.Buffers.Binary;
using System.Text;
using Quorate.Wire;

namespace Quorate.Runtime.Messages;

/// <summary>The first byte of a frame of kind Messages between members.</summary>
internal enum MessageFrame : byte
{
    /// <summary>
    /// The sender's listeners: Int64 change number (0 if more frames follow); Bool whether it replaces all earlier topics; Int32 count; and
    /// for each topic, Byte role, Text name, Int32 number of listeners.
    /// </summary>
    Topics = 1,

    /// <summary>Confirms the receiver's topic changes up to an Int64 change number.</summary>
    Known = 2,

    /// <summary>
    /// A message to one listener: UInt64 the sender's number for it; UInt64 the recipient (<see cref="MessageOperation"/>); Int32 the reply
    /// timeout in milliseconds; Byte role; Text topic; Int64 wall-clock milliseconds; then the payload.
    /// </summary>
    One = 3,

    /// <summary>The outcome of a message to one listener: UInt64 its number; Byte <see cref="MessageOutcome"/>; then the reply.</summary>
    End = 4,

    /// <summary>To all listeners, by broadcast trees (src/Core/Quorate.Protocols/Broadcast).</summary>
    Tree = 5,

    /// <summary>
    /// Names a published message of the sender that must be delivered before the next <see cref="One"/>: UInt64 incarnation; Int64 number.
    /// Older releases ignore it.
    /// </summary>
    After = 6,
}

/// <summary>
/// A message to all listeners of a topic, as encoded between members: Text topic; Int64 wall-clock milliseconds; Int64 sequence number of
/// its member for this topic; then the payload.
/// </summary>
internal readonly ref struct BroadcastMessage
{
    public string Topic { get; private init; }
    public long Time { get; private init; }
    public long Number { get; private init; }

    /// <summary>Gets the offset of the payload.</summary>
    public int Start { get; private init; }

    /// <summary>Encodes a message. The sequence number is set later, by <see cref="SetNumber"/>.</summary>
    public static byte[] Write(string topic, long time, ReadOnlySpan<byte> value)
    {
        var w = new ByteWriter(sizeof(int) + Encoding.UTF8.GetByteCount(topic) + 2 * sizeof(long) + value.Length); // the exact size
        w.Text(topic);
        w.Int64(time);
        w.Int64(0);
        w.Bytes(value);
        return w.Array;
    }

    public static void SetNumber(byte[] message, int start, long number) =>
        BinaryPrimitives.WriteInt64LittleEndian(message.AsSpan(start - sizeof(long)), number);

    public static bool TryRead(ReadOnlySpan<byte> message, out BroadcastMessage read)
    {
        var r = new ByteReader(message);
        read = new BroadcastMessage
        {
            Topic = r.Text(),
            Time = r.Int64(),
            Number = r.Int64(),
            Start = r.Position,
        };
        return r.Ok;
    }
}
