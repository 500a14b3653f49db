using System.Text.Json;
using Quorate.Wire;

namespace Quorate.Client;

/// <summary>Converts the public kinds of primitive to their codes on the wire, and to their names in commands and HTTP.</summary>
internal static class KindNames
{
    public static IReadOnlyList<string> All { get; } = [.. Enum.GetValues<QuoratePrimitiveKind>().Select(Of)];

    /// <summary>Gets the name of a kind, such as <c>work-queue</c>.</summary>
    public static string Of(QuoratePrimitiveKind kind) => JsonNamingPolicy.KebabCaseLower.ConvertName(kind.ToString());

    public static QuoratePrimitiveKind Parse(string name)
    {
        foreach (var kind in Enum.GetValues<QuoratePrimitiveKind>())
            if (Of(kind) == name)
                return kind;
        throw new ArgumentException($"kind: '{name}' is not allowed; it must be one of {string.Join(", ", All)}");
    }

    public static bool HasHolders(QuoratePrimitiveKind kind) => kind is >= QuoratePrimitiveKind.Lock and <= QuoratePrimitiveKind.Election;

    /// <returns>The code, or <see langword="null"/> if such a group has no primitives of this kind.</returns>
    public static PrimitiveKind? CodeOf(QuoratePrimitiveKind kind, bool isGossip) =>
        kind switch
        {
            _ when !Enum.IsDefined(kind) => throw new ArgumentOutOfRangeException(
                nameof(kind),
                kind,
                "There is no such kind of primitive."
            ),
            QuoratePrimitiveKind.Map or QuoratePrimitiveKind.Set or QuoratePrimitiveKind.Counter => (PrimitiveKind)kind,
            QuoratePrimitiveKind.Register => isGossip ? PrimitiveKind.Variable : null,
            QuoratePrimitiveKind.Flag => isGossip ? PrimitiveKind.Barrier : null,
            _ => isGossip ? null : (PrimitiveKind)kind,
        };

    public static QuoratePrimitiveKind KindOf(PrimitiveKind code, bool isGossip) =>
        code switch
        {
            PrimitiveKind.Variable when isGossip => QuoratePrimitiveKind.Register,
            PrimitiveKind.Barrier when isGossip => QuoratePrimitiveKind.Flag,
            _ => (QuoratePrimitiveKind)code,
        };
}
