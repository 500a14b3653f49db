using System.Buffers.Binary;
using Quorate.ZooKeeper;

namespace Quorate.Lab.Bench;

/// <summary>Writes the few ZooKeeper requests that a load needs as complete frames, with the default value for every option.</summary>
internal static class RawRequests
{
    public const int NodeExists = ErrorCode.NodeExists;

    public static void Connect(ByteWriter w, int timeoutMillis) => RequestWriter.ConnectFrame(w, 0, timeoutMillis, 0, new byte[16]);

    public static void CreateNode(ByteWriter w, int xid, ReadOnlySpan<byte> path, ReadOnlySpan<byte> data)
    {
        int frame = RequestWriter.Begin(w, xid, OpCode.Create);
        RequestWriter.Create(w, path, data, WireAcl.Open, flags: 0);
        w.EndFrame(frame);
    }

    public static void Set(ByteWriter w, int xid, ReadOnlySpan<byte> path, ReadOnlySpan<byte> data)
    {
        int frame = RequestWriter.Begin(w, xid, OpCode.SetData);
        RequestWriter.SetData(w, path, data);
        w.EndFrame(frame);
    }

    public static void Get(ByteWriter w, int xid, ReadOnlySpan<byte> path)
    {
        int frame = RequestWriter.Begin(w, xid, OpCode.GetData);
        RequestWriter.Read(w, path);
        w.EndFrame(frame);
    }

    public static void SyncPath(ByteWriter w, int xid, ReadOnlySpan<byte> path)
    {
        int frame = RequestWriter.Begin(w, xid, OpCode.Sync);
        RequestWriter.Sync(w, path);
        w.EndFrame(frame);
    }

    /// <summary>Returns the length of the first frame including its prefix, or 0 if it is incomplete.</summary>
    public static int FrameLength(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < 4)
            return 0;
        int length = BinaryPrimitives.ReadInt32BigEndian(bytes);
        if (length is < 0 or > 64 * 1024 * 1024)
            throw new IOException($"the server sent a frame of {length} bytes");
        return bytes.Length >= 4 + length ? 4 + length : 0;
    }
}

/// <summary>The header of a reply.</summary>
internal readonly record struct ReplyHeader(int Xid, long Zxid, int Error)
{
    /// <summary>Reads the header from a frame that includes its length prefix.</summary>
    public static ReplyHeader Read(ReadOnlySpan<byte> frame) =>
        frame.Length < 20
            ? throw new IOException("the server sent a reply that is too short")
            : new(
                BinaryPrimitives.ReadInt32BigEndian(frame[4..]),
                BinaryPrimitives.ReadInt64BigEndian(frame[8..]),
                BinaryPrimitives.ReadInt32BigEndian(frame[16..])
            );
}
