namespace Quorate.Typed.Tests.Fuzz;

/// <summary>Generates the fields of frames from a seed. Most are plausible, so that decoders get far, and many are extreme.</summary>
internal sealed class Fields(ulong seed)
{
    private static readonly long[] s_edges =
    [
        0,
        1,
        -1,
        2,
        255,
        256,
        65_535,
        65_536,
        1 << 24,
        int.MaxValue,
        int.MinValue,
        int.MaxValue / 8,
        long.MaxValue,
        long.MinValue,
    ];

    private static readonly int[] s_lengths = [0, 255, 256, 512, 513, 4_096, 4_097, 70_000, 240_000];
    private Prng _random = new(seed);

    public int Below(int limit) => (int)_random.Below(limit);

    public bool OneIn(int count) => Below(count) == 0;

    public long Number() => OneIn(3) ? s_edges[Below(s_edges.Length)] : Below(4);

    /// <summary>Writes a length-prefixed string of letters, or occasionally of zeros or invalid UTF-8.</summary>
    public void Text(ByteWriter into, bool isPlain = false)
    {
        int length = OneIn(isPlain ? 40 : 6) ? s_lengths[Below(s_lengths.Length)] : 1 + Below(2);
        into.Int32(length);
        into.Take(length).Fill(OneIn(20) ? (byte)(255 * Below(2)) : (byte)('a' + Below(2)));
    }

    /// <summary>
    /// Writes one field per character: b is a byte, i an Int32, l an Int64, t a string, 0 a zero byte and 1 the Int32 value 1.
    /// </summary>
    public void Write(ByteWriter into, string layout)
    {
        foreach (char field in layout)
        {
            switch (OneIn(60) ? "bilt"[Below(4)] : field)
            {
                case 'b':
                    into.Byte((byte)Number());
                    break;
                case 'i':
                    into.Int32((int)Number());
                    break;
                case 'l':
                    into.Int64(Number());
                    break;
                case '0':
                    into.Byte(0);
                    break;
                case '1':
                    into.Int32(1);
                    break;
                default:
                    Text(into);
                    break;
            }
        }
    }

    /// <summary>Returns a layout of up to six arbitrary fields.</summary>
    public string AnyLayout() => string.Concat(Enumerable.Range(0, Below(7)).Select(_ => "bbillt"[Below(6)]));

    /// <summary>Returns a frame with one to three changes: a byte or a number replaced, the end cut off, or a part repeated.</summary>
    public byte[] Damage(byte[] frame)
    {
        byte[] damaged = [.. frame];
        for (int left = 1 + Below(3); left > 0 && damaged.Length > 0; left--)
        {
            int at = Below(damaged.Length),
                how = Below(12);
            if (how < 4)
                damaged[at] = (byte)(OneIn(2) ? Number() : Below(256));
            else if (how < 10)
                Overwrite(damaged.AsSpan(at), how < 7 ? sizeof(int) : sizeof(long));
            else if (how == 10)
                damaged = damaged[..at];
            else
                damaged = [.. damaged, .. damaged[at..]];
        }
        return damaged;
    }

    private void Overwrite(Span<byte> rest, int width) =>
        BitConverter.GetBytes(s_edges[Below(s_edges.Length)]).AsSpan(0, Math.Min(width, rest.Length)).CopyTo(rest);
}
