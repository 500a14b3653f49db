using System.Diagnostics.CodeAnalysis;
using Quorate.Primitives.Tree;

namespace Quorate.Typed;

/// <summary>Compares byte arrays by content, and lets a dictionary look them up by span without allocating.</summary>
internal sealed class ByteKeyComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
{
    public static readonly ByteKeyComparer Instance = new();

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public int GetHashCode([DisallowNull] byte[] obj) => GetHashCode(obj.AsSpan());

    public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

    public int GetHashCode(ReadOnlySpan<byte> alternate) => (int)Hash64.Of(alternate, 0);

    public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
}
