using System.Buffers.Text;
using System.Runtime.CompilerServices;

namespace Quorate.Primitives.Tree;

/// <summary>An IPv4 or IPv6 network as an <c>ip</c> entry of an access list names it. An address is a network with all its bits.</summary>
/// <param name="Prefix">The leading bits of the address, as a number.</param>
/// <param name="Bits">The length of the prefix.</param>
/// <param name="Bytes">The length of an address.</param>
internal readonly record struct IpNetwork(UInt128 Prefix, int Bits, int Bytes)
{
    public ulong Hash
    {
        [MethodImpl(MethodImplOptions.AggressiveOptimization)] // arithmetic of 128 bits is not precompiled, and slow until it is optimized
        get => Hash64.Mix(Hash64.Mix(Hash64.Mix((ulong)Bytes, (ulong)Bits), (ulong)Prefix), (ulong)(Prefix >> 64));
    }

    /// <summary>Returns the enclosing network that has a shorter prefix.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public IpNetwork WithPrefix(int bits) => new(bits == 0 ? 0 : Prefix >> (Bits - bits), bits, Bytes);

    public bool Contains(in IpNetwork address) => address.Bytes == Bytes && address.WithPrefix(Bits) == this;

    /// <summary>Parses ADDRESS or ADDRESS/BITS.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out IpNetwork network)
    {
        int slash = text.IndexOf((byte)'/');
        if (!TryParseAddress(slash < 0 ? text : text[..slash], out network))
            return false;
        if (slash < 0)
            return true;
        var suffix = text[(slash + 1)..];
        if (!Utf8Parser.TryParse(suffix, out int bits, out int used) || used != suffix.Length || bits < 0 || bits > network.Bits)
            return false;
        network = network.WithPrefix(bits);
        return true;
    }

    public static bool TryParseAddress(ReadOnlySpan<byte> text, out IpNetwork address)
    {
        bool isV4 = TryV4(text, out uint v4);
        UInt128 number = v4;
        bool isValid = isV4 || (text.Contains((byte)':') && TryV6(text, out number));
        address = isV4 ? new(number, 32, 4) : new(number, 128, 16);
        return isValid;
    }

    private static bool TryV4(ReadOnlySpan<byte> text, out uint address)
    {
        address = 0;
        for (int i = 0; i < 4; i++)
        {
            int dot = i < 3 ? text.IndexOf((byte)'.') : text.Length;
            if (dot is < 1 or > 9)
                return false;
            int value = 0;
            foreach (byte b in text[..dot])
            {
                if (b is < (byte)'0' or > (byte)'9')
                    return false;
                value = value * 10 + b - '0';
            }
            if (value > 255)
                return false;
            address = address << 8 | (uint)value;
            text = i < 3 ? text[(dot + 1)..] : default;
        }
        return true;
    }

    /// <summary>Parses groups of up to four hexadecimal digits, with at most one "::" and an optional dotted address at the end.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool TryV6(ReadOnlySpan<byte> text, out UInt128 address)
    {
        address = 0;
        UInt128 head = 0;
        int groups = 0;
        int gap = -1;
        if (text.StartsWith("::"u8))
        {
            gap = 0;
            text = text[2..];
        }
        while (!text.IsEmpty)
        {
            int colon = text.IndexOf((byte)':');
            var group = colon < 0 ? text : text[..colon];
            if (colon < 0 && group.IndexOf((byte)'.') >= 0)
            {
                if (!TryV4(group, out var tail))
                    return false;
                head = head << 32 | tail;
                groups += 2;
                break;
            }
            if (group.Length is 0 or > 4 || !Utf8Parser.TryParse(group, out uint value, out int used, 'x') || used != group.Length)
                return false;
            head = head << 16 | value;
            if (++groups > 8)
                return false;
            if (colon < 0)
                break;
            text = text[(colon + 1)..];
            if (text.IsEmpty)
                return false;
            if (text[0] != ':')
                continue;
            if (gap >= 0)
                return false;
            gap = groups;
            text = text[1..];
        }
        if (gap < 0 ? groups != 8 : groups >= 8)
            return false;
        if (gap < 0)
        {
            address = head;
            return true;
        }
        int behind = (groups - gap) * 16;
        var low = behind == 0 ? 0 : head & (UInt128.One << behind) - 1;
        address = (behind == 128 ? 0 : head >> behind << 16 * (8 - gap) % 128) | low;
        if (gap == 0)
            address = low;
        return true;
    }
}
