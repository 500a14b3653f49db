using System.Globalization;
using Quorate.Runtime;
using Quorate.Runtime.Health;

namespace Quorate;

/// <summary>Describes whether a cluster can be rolled back to the previous release.</summary>
public sealed record RollbackStatus
{
    /// <summary>Gets a value indicating whether the rollback window is open.</summary>
    public required bool IsPossible { get; init; }

    /// <summary>Gets the release to which the cluster can be rolled back, or <see langword="null"/> if there is none.</summary>
    public string? Release { get; init; }

    /// <summary>Gets when the window ends, or <see langword="null"/> if it is held, has ended, or waits for a member's upgrade.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Gets a value indicating whether a member holds the window open until an operator finishes the upgrade.</summary>
    public bool IsHeld { get; init; }

    /// <summary>Gets the same information as text.</summary>
    public required string Summary { get; init; }

    internal static RollbackStatus Of(Member member, Instant now)
    {
        var window = member.Rules.Window!;
        if (!window.IsOpen)
            return new()
            {
                IsPossible = false,
                Summary = $"not possible: the cluster uses the rules of {Releases.Describe(member.Rules.InUse)}",
            };
        ReplicaId[] holders = [.. window.Holders];
        DateTimeOffset? until =
            window.EndsAt is var end && end == Instant.Never
                ? null
                : DateTimeOffset.FromUnixTimeSeconds((now.WallMillis + (end - now.Micros) / Instant.MicrosPerMilli) / 1000);
        string limit =
            holders.Length > 0 ? $" until `quorate upgrade finish`; held by {ListFormat.Members(holders)}"
            : end <= now.Micros ? " until all members are connected"
            : until is { } time ? string.Create(CultureInfo.InvariantCulture, $" until {time:yyyy-MM-dd HH:mm} UTC")
            : "; the window begins when all members are upgraded and connected";
        return new()
        {
            IsPossible = true,
            Release = window.Release,
            Until = until,
            IsHeld = holders.Length > 0,
            Summary = $"possible to release {window.Release}{limit}",
        };
    }
}
