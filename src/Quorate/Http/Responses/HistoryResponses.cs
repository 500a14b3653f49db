using System.ComponentModel.DataAnnotations;
using static Quorate.Http.Responses.JsonLine;

namespace Quorate.Http.Responses;

/// <summary>A value before or after a change.</summary>
internal sealed record RecordedValueJson : ValueJson
{
    private RecordedValueJson(Versioned<byte[]> stored, bool isBase64)
        : base(stored.Value, isBase64) => Version = VersionOf(stored.Version);

    public string Version { get; }

    public static RecordedValueJson? Of(Versioned<byte[]>? stored, bool isBase64) => stored is null ? null : new(stored, isBase64);
}

/// <summary>A change in the history of a map.</summary>
/// <param name="Before">The earlier value. It is missing if the key was added, or the value was not kept.</param>
/// <param name="After">The written value. It is missing if the key was removed, or the value was not kept.</param>
internal sealed record RecordedChangeJson(
    string Key,
    [property: AllowedValues("added", "updated", "removed", "ttl")] string Change,
    string Version,
    string Time,
    string? User,
    string? Client,
    string? Application,
    int? Process,
    RecordedValueJson? Before,
    RecordedValueJson? After
) : ResponseJson
{
    /// <param name="isBase64">Whether to send JSON values as bytes too, which keeps their white space and large numbers.</param>
    public static RecordedChangeJson Of(RecordedChange<string, byte[]> change, bool isBase64 = false) =>
        new(
            change.Key,
            GroupJson.NameOf(change.Kind),
            VersionOf(change.Version),
            TimeOf(change.Time),
            IfAny(change.User),
            IfAny(HttpClientNames.AsAuthor(change.ClientName)),
            IfAny(change.Application),
            IfAny(change.ProcessId),
            RecordedValueJson.Of(change.Before, isBase64),
            RecordedValueJson.Of(change.After, isBase64)
        );
}

/// <summary>The limits of an enabled history.</summary>
/// <param name="LastUnrecorded">The time of the last change that could not be recorded, if there was one.</param>
internal sealed record HistoryStatusJson(int ChangesPerKey, double MaxAgeSeconds, string? LastUnrecorded) : ResponseJson
{
    public static HistoryStatusJson Of(MapHistoryStatus status) =>
        new(status.Limits.ChangesPerKey, status.Limits.MaxAge.TotalSeconds, status.LastUnrecorded is { } time ? TimeOf(time) : null);
}

/// <summary>A page of a map's history, the newest change first.</summary>
/// <param name="Status">The limits. They are missing if the history is not enabled.</param>
/// <param name="UnreadableKeys">The number of changes that were left out because their keys have another type.</param>
internal sealed record HistoryPageJson(
    HistoryStatusJson? Status,
    IReadOnlyList<RecordedChangeJson> Changes,
    string? Next,
    int? UnreadableKeys
) : ResponseJson;
