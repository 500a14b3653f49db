using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>A range of keys in one primitive. The end is exclusive, or empty for no end.</summary>
internal class ChangeRange(byte[] scope, byte[] from, byte[] to)
{
    /// <summary>The kind and name of the primitive.</summary>
    public readonly byte[] Scope = scope;
    public readonly byte[] From = from;
    public readonly byte[] To = to;

    /// <summary>Gets a value indicating whether the range is a single key.</summary>
    public bool IsKey { get; } = to.Length == from.Length + 1 && to[^1] == 0 && to.AsSpan().StartsWith(from);

    public PrimitiveKind Kind => (PrimitiveKind)Scope[0];

    public ulong PrimitiveId => PrimitiveHistory.IdOf(Kind, Scope.AsSpan(1));

    /// <summary>Gets the hash under which <see cref="RecentChanges"/> records the last change of a single key.</summary>
    public ulong Hash => Hash64.Of(From, PrimitiveId);

    public bool Contains(ReadOnlySpan<byte> key) => key.SequenceCompareTo(From) >= 0 && (To.Length == 0 || key.SequenceCompareTo(To) < 0);
}
