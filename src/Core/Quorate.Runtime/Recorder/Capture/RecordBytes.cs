namespace Quorate.Runtime.Recorder.Capture;

/// <summary>Writes variable-length integers, with seven bits per byte and the lowest bits first.</summary>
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
}
