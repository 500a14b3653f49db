using System.Buffers.Binary;
using System.Globalization;
using Quorate.Protocols.MultiPaxos;
using Quorate.Protocols.Raft;
using Quorate.Simulation.Core;
using Quorate.Transport;

namespace Quorate.Simulation.Picture;

/// <summary>
/// Labels network data in a timeline: member frames by kind, Raft and Multi-Paxos messages by content, and anything else by length. It
/// relies only on checksums, so client data and partial frames are not mistaken for frames.
/// </summary>
internal static class FrameNames
{
    private const int HeaderBytes = 8,
        MaxNamed = 3;

    public static string Of(ReadOnlySpan<byte> bytes, string protocol)
    {
        var names = new List<string>();
        var rest = bytes;
        while (
            rest.Length > HeaderBytes
            && BinaryPrimitives.ReadUInt32LittleEndian(rest) is var length
            && length > 0
            && length <= rest.Length - HeaderBytes
        )
        {
            var content = rest.Slice(HeaderBytes, (int)length);
            if (Crc32C.Of(content) != BinaryPrimitives.ReadUInt32LittleEndian(rest[4..]))
                break;
            names.Add(NameOf((FrameKind)content[0], content[1..], protocol));
            rest = rest[(HeaderBytes + (int)length)..];
        }
        string size = string.Create(CultureInfo.InvariantCulture, $"{bytes.Length} bytes");
        if (names.Count == 0)
            return size;
        string more = names.Count > MaxNamed ? string.Create(CultureInfo.InvariantCulture, $" and {names.Count - MaxNamed} more") : "";
        return $"{string.Join("; ", names.Take(MaxNamed))}{more} ({size})";
    }

    private static string NameOf(FrameKind kind, ReadOnlySpan<byte> body, string protocol)
    {
        if (kind != FrameKind.Protocol || protocol is not ("raft" or "multi-paxos"))
            return kind.ToString();
        bool isPaxos = protocol == "multi-paxos";
        IProtocolCodec codec = isPaxos ? new MultiPaxosCodec() : new RaftCodec();
        if (codec.Decode(body, new PayloadChunks(), default) is not { } message)
            return kind.ToString();
        return isPaxos ? MultiPaxosMessageClassifier.Format(message) : RaftUnderTest.Format(message);
    }
}
