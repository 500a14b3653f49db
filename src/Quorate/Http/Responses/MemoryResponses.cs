using Quorate.Wire;

namespace Quorate.Http.Responses;

/// <summary>What uses the memory budget of one member, in bytes.</summary>
/// <param name="Used">The sum of the parts.</param>
internal sealed record MemoryUsageJson(int Member, long Budget, long Used, IReadOnlyList<MemoryPartJson> Parts) : ResponseJson
{
    public static MemoryUsageJson Of(MemoryListing listing) =>
        new(
            listing.Member,
            listing.Budget,
            listing.Used,
            [.. listing.Parts.Select(static part => new MemoryPartJson(part.Name, part.Bytes))]
        );
}

/// <summary>One part of the usage, such as primitives or fence-marks.</summary>
internal sealed record MemoryPartJson(string Name, long Bytes);
