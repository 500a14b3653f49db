namespace Quorate.Runtime.Recorder.Capture;

/// <summary>Reads and writes variable-length integers, with seven bits per byte and the lowest bits first.</summary>
internal static class RecordBytes
{
    public static void Var(this ByteWriter w, long value)
    {
        ulong rest = (ulong)value;
        while (rest >= 0x80)
        {
            w.Byte((byte)(rest | 0x80));
            rest >>= 7;
        }
        w.Byte((byte)rest);
    }

    public static void VarSized(this ByteWriter w, ReadOnlySpan<byte> bytes)
    {
        w.Var(bytes.Length);
        w.Bytes(bytes);
    }

    public static long Var(this ref ByteReader r)
    {
        ulong value = 0;
        for (int shift = 0; shift < 64; shift += 7)
        {
            byte b = r.Byte();
            value |= (ulong)(b & 0x7f) << shift;
            if (b < 0x80) return (long)value;
        }
        r.Fail();
        return 0;
    }
}
