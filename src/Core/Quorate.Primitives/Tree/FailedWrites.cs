namespace Quorate.Primitives.Tree;

/// <summary>Reads the transactions of failed writes, which change no node, and copies them to the response if one is needed.</summary>
internal static class FailedWrites
{
    public static void CopyError(ref ByteReader r, ByteWriter? output)
    {
        var op = (TreeOp)r.Byte();
        int error = r.Int32();
        if (output is not null)
            TreeTransactions.Error(output, op, error);
    }

    public static void CopyMulti(ref ByteReader r, ByteWriter? output)
    {
        int count = r.Count(5);
        var entries = r.Bytes(count * 5);
        if (output is null)
            return;
        TreeTransactions.FailedMulti(output, count);
        output.Bytes(entries);
    }
}
