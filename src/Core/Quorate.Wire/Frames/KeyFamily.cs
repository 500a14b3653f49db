namespace Quorate.Wire;

/// <summary>How one element of a key is encoded. The numbers are stored and sent.</summary>
internal enum KeyPart : byte
{
    String = 1,
    Integer = 2,
    Guid = 3,
    Date = 4,
    Time = 5,
}

/// <summary>
/// Describes the encoding of a map's keys: one <see cref="KeyPart"/>, or several for tuples. The code has a tag in its highest byte and a
/// part in each four bits from the lowest on. The default value stands for an unknown encoding.
/// </summary>
internal readonly record struct KeyFamily
{
    public const int MaxParts = 14;
    private const int Tag = 0xCB;
    private const int TagShift = 56;
    private const int PartBits = 4;

    public static KeyFamily String { get; } = Of([KeyPart.String]);

    public long Code { get; private init; }

    public bool IsKnown => Code != 0;

    public IReadOnlyList<KeyPart> Parts
    {
        get
        {
            var parts = new List<KeyPart>();
            for (long rest = Code & ((1L << TagShift) - 1); rest != 0; rest >>= PartBits)
                parts.Add((KeyPart)(rest & 15));
            return parts;
        }
    }

    public static KeyFamily Of(IReadOnlyList<KeyPart> parts)
    {
        long code = 0;
        for (int i = parts.Count - 1; i >= 0; i--)
            code = code << PartBits | (long)parts[i];
        return new() { Code = code | (long)Tag << TagShift };
    }

    /// <summary>Decodes a number, which is the default value unless it has the tag.</summary>
    public static KeyFamily From(long code) => code >>> TagShift == Tag ? new() { Code = code } : default;

    /// <summary>Returns the family as the command line and HTTP name it, such as <c>integer,string</c>.</summary>
    public override string ToString() => string.Join(',', Parts.Select(static part => part.ToString().ToLowerInvariant()));
}

/// <summary>A state machine whose maps record the family of their keys.</summary>
internal interface IMapMachine
{
    /// <summary>Gets the family of a map or counter map, which is unknown if it is empty here or has none.</summary>
    KeyFamily FamilyOf(PrimitiveKind kind, ReadOnlySpan<byte> name);
}
