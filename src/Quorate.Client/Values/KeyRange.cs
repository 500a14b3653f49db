namespace Quorate.Client;

/// <summary>The part of a primitive's rows that a view has. No last key: up to the end.</summary>
internal sealed record KeyRange(byte[] First, byte[]? Last, bool IsBackwards)
{
    public static readonly KeyRange All = new([], null, false);

    /// <summary>An empty range that can be sent to a member, for which an empty last key would mean the end of all rows.</summary>
    public static readonly KeyRange None = new([0], [0], false);

    public bool IsEmpty => Last is not null && Last.AsSpan().SequenceCompareTo(First) <= 0;

    /// <summary>As members read it.</summary>
    public byte[] End => Last ?? [];

    public bool Has(ReadOnlySpan<byte> key) => key.SequenceCompareTo(First) >= 0 && (Last is null || key.SequenceCompareTo(Last) < 0);

    public KeyRange From(byte[] first) => first.AsSpan().SequenceCompareTo(First) > 0 ? this with { First = first } : this;

    public KeyRange Until(byte[] last) => Last is null || last.AsSpan().SequenceCompareTo(Last) < 0 ? this with { Last = last } : this;

    /// <summary>What is left to read when this row was the last that came.</summary>
    public KeyRange Behind(ReadOnlySpan<byte> key) =>
        IsBackwards ? this with { Last = key.ToArray() } : this with { First = [.. key, 0] }; // no key lies between the two

    /// <summary>All keys that begin so.</summary>
    public static KeyRange Under(ReadOnlySpan<byte> prefix)
    {
        int length = prefix.Length;
        while (length > 0 && prefix[length - 1] == byte.MaxValue) length--;
        if (length == 0) return All with { First = prefix.ToArray() };
        byte[] last = prefix[..length].ToArray();
        last[^1]++;
        return All with { First = prefix.ToArray(), Last = last };
    }
}
