namespace Quorate.ZooKeeper.Tests.Support;

/// <summary>Encodes the operations of a multi request.</summary>
internal static class MultiParts
{
    public static void MultiCreate(
        ByteWriter w,
        ReadOnlySpan<byte> path,
        ReadOnlySpan<byte> data,
        int flags = 0,
        IReadOnlyList<WireAcl>? acls = null
    )
    {
        w.MultiHeader(OpCode.Create, false, -1);
        RequestWriter.Create(w, path, data, acls ?? WireAcl.Open, flags);
    }

    public static void MultiDelete(ByteWriter w, ReadOnlySpan<byte> path, int version = -1)
    {
        w.MultiHeader(OpCode.Delete, false, -1);
        w.JuteBuffer(path);
        w.JuteInt(version);
    }

    public static void MultiSetData(ByteWriter w, ReadOnlySpan<byte> path, ReadOnlySpan<byte> data, int version = -1)
    {
        w.MultiHeader(OpCode.SetData, false, -1);
        w.JuteBuffer(path);
        w.JuteBuffer(data);
        w.JuteInt(version);
    }

    public static void MultiCheck(ByteWriter w, ReadOnlySpan<byte> path, int version)
    {
        w.MultiHeader(OpCode.Check, false, -1);
        w.JuteBuffer(path);
        w.JuteInt(version);
    }

    public static void MultiEnd(ByteWriter w) => w.MultiHeader(-1, true, -1);
}
