namespace Quorate.Client;

/// <summary>The range of rows that a view covers. The last key is exclusive, and null means no upper bound.</summary>
internal sealed record KeyRange(byte[] First, byte[]? Last, bool IsBackwards)
{
    public static readonly KeyRange All = new([], null, false);

    /// <summary>An empty range that can be sent to a member, for which an empty last key would mean the end of all rows.</summary>
    public static readonly KeyRange None = new([0], [0], false);

    public bool IsEmpty => Last is not null && Last.AsSpan().SequenceCompareTo(First) <= 0;

    /// <summary>Gets the upper bound in its wire form, where an empty key means no bound.</summary>
    public byte[] End => Last ?? [];

    public bool Contains(ReadOnlySpan<byte> key) => key.SequenceCompareTo(First) >= 0 && (Last is null || key.SequenceCompareTo(Last) < 0);

    public KeyRange From(byte[] first) => first.AsSpan().SequenceCompareTo(First) > 0 ? this with { First = first } : this;

    public KeyRange Until(byte[] last) => Last is null || last.AsSpan().SequenceCompareTo(Last) < 0 ? this with { Last = last } : this;

    /// <summary>Gets the range that remains to be read after this key.</summary>
    public KeyRange After(ReadOnlySpan<byte> key) => IsBackwards ? this with { Last = key.ToArray() } : this with { First = [.. key, 0] }; // no key lies between the two

    /// <summary>Gets the range that remains to be read if this key is the next one.</summary>
    public KeyRange StartingAt(ReadOnlySpan<byte> key) =>
        IsBackwards ? this with { Last = [.. key, 0] } : this with { First = key.ToArray() };

    /// <summary>Gets the range of all keys with a prefix.</summary>
    public static KeyRange WithPrefix(ReadOnlySpan<byte> prefix)
    {
        int length = prefix.Length;
        while (length > 0 && prefix[length - 1] == byte.MaxValue)
            length--;
        if (length == 0)
            return All with { First = prefix.ToArray() };
        byte[] last = prefix[..length].ToArray();
        last[^1]++;
        return All with { First = prefix.ToArray(), Last = last };
    }
}
