namespace Quorate.Primitives.Tree;

/// <summary>
/// A slot of a <see cref="HashIndex{TRow}"/>: a row number, tagged with the top five bits of the row's hash. A probe then skips most other
/// rows without loading them, which would be a cache miss each. A number that leaves no space for the tag has the sign bit instead.
/// </summary>
internal readonly record struct HashSlot(int Bits)
{
    public const int MaxTaggedRow = (1 << RowBits) - 1;

    private const int RowBits = 26;
    private const int TagBits = 5;
    private const int Untagged = int.MinValue;

    /// <summary>Gets a slot that has no row, but does not end a probe.</summary>
    public static HashSlot Tombstone => new(Untagged);

    public bool IsEmpty => Bits == 0;

    /// <summary>Gets the row, or 0 for an empty slot or a tombstone.</summary>
    public int Row => Bits & (Bits < 0 ? ~Untagged : MaxTaggedRow);

    public static HashSlot Of(int row, ulong hash) => new(row | (row > MaxTaggedRow ? Untagged : TagOf(hash) << RowBits));

    /// <summary>Determines whether a slot that is not empty may hold a row with this hash.</summary>
    public bool MayHave(ulong hash) => Bits >> RowBits == TagOf(hash) || (Bits < 0 && Bits != Untagged);

    private static int TagOf(ulong hash) => (int)(hash >> 64 - TagBits);
}
