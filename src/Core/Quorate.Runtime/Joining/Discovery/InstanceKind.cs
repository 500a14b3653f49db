namespace Quorate.Runtime.Joining;

/// <summary>The settings that all members must share. A card carries them as text, which released instances compare.</summary>
/// <param name="Name">Identifies the protocol. An unknown name fits no cluster.</param>
internal sealed record InstanceKind(string Name, bool HasLargeRequests = false)
{
    private const string LargeRequests = " and large requests";

    public static InstanceKind Of(string protocol, bool hasLargeRequests) => new($"protocol {protocol}", hasLargeRequests);

    public static InstanceKind Parse(string text) =>
        text.EndsWith(LargeRequests, StringComparison.Ordinal) ? new(text[..^LargeRequests.Length], true) : new(text);

    /// <summary>Determines whether a candidate of this kind fits a cluster. Its request limit may be higher (storage.md §6.7).</summary>
    public bool Fits(InstanceKind cluster) => Name == cluster.Name && (HasLargeRequests || !cluster.HasLargeRequests);

    public override string ToString() => HasLargeRequests ? Name + LargeRequests : Name;
}
