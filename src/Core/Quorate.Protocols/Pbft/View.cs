namespace Quorate.Protocols.Pbft;

/// <summary>
/// A view (C99 §4), which determines the primary. Each configuration numbers its views from 0, and votes from an earlier configuration do
/// not count (pbft.md §17 H7).
/// </summary>
internal readonly record struct View(uint Configuration, ulong Number) : IComparable<View>
{
    private const int NumberBits = 44;

    /// <summary>The highest view number that can be encoded.</summary>
    public const ulong MaxNumber = (1UL << NumberBits) - 1;
    public const uint MaxConfiguration = (1U << (63 - NumberBits)) - 1;

    public View Next => this with { Number = Number + 1 };

    /// <summary>The view as one order-preserving number, which is stored as the term of a <see cref="Promise"/>.</summary>
    public ulong Packed => ((ulong)Configuration << NumberBits) | Number;

    public static View Unpack(ulong packed) => new((uint)(packed >> NumberBits), packed & MaxNumber);

    public static View Read(ref ByteReader r) => Unpack(r.UInt64());

    public void Write(ByteWriter w) => w.UInt64(Packed);

    public int CompareTo(View other) => Packed.CompareTo(other.Packed);

    public static bool operator <(View a, View b) => a.Packed < b.Packed;

    public static bool operator >(View a, View b) => a.Packed > b.Packed;

    public static bool operator <=(View a, View b) => a.Packed <= b.Packed;

    public static bool operator >=(View a, View b) => a.Packed >= b.Packed;

    public override string ToString() => Configuration == 0 ? $"{Number}" : $"{Configuration}.{Number}";
}

/// <summary>
/// Specifies which messages a replica may have sent in a view without recording them (docs/internals/decisions/0052). It is stored in
/// <see cref="Promise.Extra"/> before the first such message.
/// </summary>
internal enum Unrecorded : byte
{
    /// <summary>The replica has sent no ordering messages yet.</summary>
    Nothing,

    /// <summary>D2': the replica may have sent PRE-PREPAREs as primary.</summary>
    Orders,

    /// <summary>D3': the replica may also have sent votes.</summary>
    Votes,
}
