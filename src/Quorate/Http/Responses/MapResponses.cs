using System.Text.Json;
using System.Text.Json.Serialization;

namespace Quorate.Http.Responses;

/// <summary>An object with a stored value.</summary>
internal abstract record ValueJson : ResponseJson
{
    protected ValueJson(byte[]? stored, bool isBase64 = false) => (Value, Bytes) = isBase64 ? (null, stored) : RawJson.Split(stored);

    /// <summary>The value, if it is JSON.</summary>
    [JsonPropertyOrder(1)]
    public RawJson? Value { get; }

    /// <summary>The value in Base64, if it is not JSON.</summary>
    [JsonPropertyOrder(1)]
    public byte[]? Bytes { get; }
}

/// <summary>An entry of a map.</summary>
internal sealed record EntryJson : ValueJson
{
    public EntryJson(Entry<string, byte[]> entry)
        : base(entry.Value) => (Key, Version) = (entry.Key, JsonLine.VersionOf(entry.Version));

    public string Key { get; }

    /// <summary>A 64-bit number.</summary>
    public string Version { get; }
}

/// <summary>A page of a map's entries.</summary>
/// <param name="Next">The parameter 'from' for the next page. The last page has none.</param>
/// <param name="UnreadableKeys">The number of entries that were left out because their keys have another type.</param>
internal sealed record PageJson(IReadOnlyList<EntryJson> Entries, string? Next, int? UnreadableKeys) : ResponseJson;

/// <summary>The new version of an entry.</summary>
internal sealed record VersionJson(string Version) : ResponseJson;

/// <summary>The data of the events put, remove and whole in the stream of a map.</summary>
internal sealed record MapEventJson : ValueJson
{
    public MapEventJson(long version, byte[]? value)
        : base(value) => Version = JsonLine.VersionOf(version);

    public string? Key { get; init; }

    /// <summary>The key in hexadecimal, if it does not have the map's key type.</summary>
    public string? KeyBytes { get; init; }

    public string Version { get; }
}

/// <summary>The data of the events synchronized, progress and gap.</summary>
/// <param name="Reason">The reason for a gap: historyUnavailable or dataReplaced.</param>
internal sealed record WatchStateJson(string? Reason) : ResponseJson
{
    public static WatchStateJson Of(WatchGapReason reason) =>
        new(reason == WatchGapReason.None ? null : JsonNamingPolicy.CamelCase.ConvertName(reason.ToString()));

    /// <summary>Gets the name of an event that is not a change.</summary>
    public static string NameOf(WatchEventKind kind) => kind.ToString().ToLowerInvariant();
}

/// <summary>The data of the event unavailable, which ends a stream that cannot start.</summary>
internal sealed record StreamErrorJson(string Error) : ResponseJson;

/// <summary>The data of the event message in the stream of a topic.</summary>
internal sealed record MessageJson : ValueJson
{
    public MessageJson(Message<byte[]> message)
        : base(message.Value) => Missed = message.Missed;

    /// <summary>The number of messages that this subscriber missed just before this one.</summary>
    public long Missed { get; }
}

/// <summary>Describes an entry of a map.</summary>
internal sealed record EntryDetailsJson(string Key, string KeyType) : ResponseJson
{
    public const int MaxPreviewBytes = 128;

    public string? Version { get; init; }
    public bool? Ephemeral { get; init; }
    public long? TtlMs { get; init; }
    public long? RemainingMs { get; init; }

    /// <summary>In a gossip map, which has no versions, the number of concurrent values.</summary>
    public int? Siblings { get; init; }

    /// <summary>For a single entry, the stored key.</summary>
    public byte[]? KeyBase64 { get; init; }

    public int Size { get; init; }

    /// <summary>In a page, the first 128 bytes of the value.</summary>
    public byte[]? Preview { get; init; }

    /// <summary>For a single entry, the value.</summary>
    public byte[]? Base64 { get; init; }

    public static byte[] PreviewOf(ReadOnlySpan<byte> value) => value[..Math.Min(value.Length, MaxPreviewBytes)].ToArray();
}

/// <summary>A page of a search in a map.</summary>
/// <param name="BytesRead">Unless this is a replicated map, the amount of data that the request read.</param>
internal sealed record EntryPageJson(
    string? KeyType,
    int? Partitions,
    int? BytesRead,
    IReadOnlyList<EntryDetailsJson> Entries,
    string? Next
) : ResponseJson
{
    /// <summary>With partial=true, the partitions whose entries are missing.</summary>
    public IReadOnlyList<UnavailablePartitionJson>? Unavailable { get; init; }
}

/// <summary>The value of a counter.</summary>
internal sealed record CounterJson(long Value) : ResponseJson
{
    /// <summary>The value as a string, if its magnitude is 2^53 or more, because JavaScript rounds such numbers.</summary>
    public string? Exact => Value is >= 1L << 53 or <= -(1L << 53) ? JsonLine.VersionOf(Value) : null;
}
