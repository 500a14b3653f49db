namespace Quorate.Lessons.Runs;

/// <summary>A protocol that a script can run.</summary>
/// <param name="AddParticipants">Creates the protocol's adapter, which adds its participants to the cluster.</param>
/// <param name="Invariants">The invariants that the page always lists. It adds any other one when that is violated.</param>
internal sealed record ProtocolKind(
    string Name,
    [property: System.Text.Json.Serialization.JsonIgnore] Action<Cluster, ScriptHeader> AddParticipants,
    params string[] Invariants
)
{
    public int MinMembers { get; init; } = 2;
    public int MaxMembers { get; init; } = RunLimits.MaxMembers;
    public int DefaultMembers { get; init; } = 3;

    /// <summary>Gets the values of <c>variant=</c>. The first is the default.</summary>
    public string[] Variants { get; init; } = [];

    /// <summary>Gets the names of the planted bugs that <c>bug=</c> can select.</summary>
    public string[] Bugs { get; init; } = [];

    /// <summary>Gets whether the header may have the option <c>client</c>.</summary>
    public bool OffersClient { get; init; }

    /// <summary>Gets whether the reader may act. Otherwise the page only plays the run.</summary>
    public bool IsInteractive { get; init; } = true;
}
