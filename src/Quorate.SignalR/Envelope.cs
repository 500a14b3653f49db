using System.Text;
using Microsoft.AspNetCore.SignalR;

namespace Quorate.SignalR;

/// <summary>Specifies what a server sends to the others. Servers of different releases exchange these numbers.</summary>
internal enum EnvelopeKind : byte
{
    // An invocation for these recipients.
    All = 1,
    Groups = 2,
    Users = 3,
    Connections = 4,

    // A request to the server of the connection that is the first target. The second target is the group.
    AddToGroup = 5,
    RemoveFromGroup = 6,
    Invoke = 7,

    // Every server answers a request with one of these.
    Found = 8,
    NotFound = 9,

    /// <summary>The client's completion message, in its own protocol.</summary>
    Result = 10,

    /// <summary>The caller no longer waits for a result.</summary>
    Cancel = 11,
}

/// <summary>One message between servers.</summary>
internal sealed record Envelope(EnvelopeKind Kind, IReadOnlyList<string> Targets)
{
    public IReadOnlyList<string> Excluded { get; init; } = [];

    /// <summary>Gets the id of a request, which is also the id of its invocation.</summary>
    public string Id { get; init; } = "";

    /// <summary>Gets a hub message in each protocol that a recipient may use.</summary>
    public IReadOnlyList<SerializedMessage> Payloads { get; init; } = [];

    /// <summary>Reads the envelopes of a batch.</summary>
    public static IEnumerable<Envelope> ReadAll(ArraySegment<byte> batch)
    {
        using var reader = new BinaryReader(new MemoryStream(batch.Array!, batch.Offset, batch.Count), Encoding.UTF8);
        while (reader.BaseStream.Position < batch.Count)
            yield return new((EnvelopeKind)reader.ReadByte(), ReadList(reader, static r => r.ReadString()))
            {
                Excluded = ReadList(reader, static r => r.ReadString()),
                Id = reader.ReadString(),
                Payloads = ReadList(reader, static r => new SerializedMessage(r.ReadString(), ReadBytes(r))),
            };
    }

    public void Write(BinaryWriter writer)
    {
        writer.Write((byte)Kind);
        WriteList(writer, Targets, static (w, target) => w.Write(target));
        WriteList(writer, Excluded, static (w, excluded) => w.Write(excluded));
        writer.Write(Id);
        WriteList(writer, Payloads, static (w, payload) =>
        {
            w.Write(payload.ProtocolName);
            w.Write7BitEncodedInt(payload.Serialized.Length);
            w.Write(payload.Serialized.Span);
        });
    }

    private static void WriteList<T>(BinaryWriter writer, IReadOnlyList<T> items, Action<BinaryWriter, T> write)
    {
        writer.Write7BitEncodedInt(items.Count);
        for (int i = 0; i < items.Count; i++)
            write(writer, items[i]);
    }

    private static T[] ReadList<T>(BinaryReader reader, Func<BinaryReader, T> read)
    {
        int count = ReadCount(reader);
        T[] items = count == 0 ? [] : new T[count];
        for (int i = 0; i < count; i++)
            items[i] = read(reader);
        return items;
    }

    /// <summary>Copies the bytes, so that a message that waits for a slow connection does not keep its whole batch in memory.</summary>
    private static byte[] ReadBytes(BinaryReader reader) => reader.ReadBytes(ReadCount(reader));

    private static int ReadCount(BinaryReader reader) =>
        reader.Read7BitEncodedInt() is >= 0 and var count && count <= reader.BaseStream.Length - reader.BaseStream.Position
            ? count
            : throw new EndOfStreamException();
}
