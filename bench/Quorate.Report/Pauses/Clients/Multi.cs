using Quorate.ZooKeeper;

namespace Quorate.Report.Pauses;

/// <summary>Encodes a multi or a multiRead, and decodes its reply.</summary>
internal static class Multi
{
    private const int StatBytes = 68;

    public static void Write(ByteWriter into, IEnumerable<ZooKeeperOperation> parts)
    {
        foreach (var part in parts)
        {
            RequestWriter.BeginMultiPart(into, part.Code);
            part.Body(into);
        }
        RequestWriter.EndMulti(into);
    }

    /// <summary>Returns the error code of each part, which is 0 for a success.</summary>
    public static List<int> ErrorsOf(ReadOnlySpan<byte> reply)
    {
        var errors = new List<int>();
        var r = new ByteReader(reply);
        while (true)
        {
            var (type, isDone, _) = (Int(ref r), r.Bool(), Int(ref r));
            if (r.Failed)
                throw new InvalidDataException("the reply to a multi is incomplete");
            if (isDone)
                return errors;
            errors.Add(type == OpCode.Error ? Int(ref r) : 0);
            if (type is OpCode.Create or OpCode.GetData)
                r.Bytes(Math.Max(Int(ref r), 0));
            if (type is OpCode.SetData or OpCode.GetData)
                r.Bytes(StatBytes);
        }
    }

    private static int Int(ref ByteReader r) => System.Buffers.Binary.BinaryPrimitives.ReverseEndianness(r.Int32());
}
