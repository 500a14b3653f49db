using System.Text.Json.Serialization;

namespace Quorate.Release.Tests.Data;

/// <summary>A node as a client sees it: everything of its stat, its access list, and its data by length and hash.</summary>
internal sealed record Node
{
    [JsonPropertyName("sha")]
    public required string DataHash { get; init; }

    [JsonPropertyName("length")]
    public required int DataLength { get; init; }

    [JsonPropertyName("czxid")]
    public required long Czxid { get; init; }

    [JsonPropertyName("mzxid")]
    public required long Mzxid { get; init; }

    [JsonPropertyName("pzxid")]
    public required long Pzxid { get; init; }

    [JsonPropertyName("ctime")]
    public required long Ctime { get; init; }

    [JsonPropertyName("mtime")]
    public required long Mtime { get; init; }

    [JsonPropertyName("version")]
    public required int Version { get; init; }

    [JsonPropertyName("cversion")]
    public required int Cversion { get; init; }

    [JsonPropertyName("aversion")]
    public required int Aversion { get; init; }

    [JsonPropertyName("owner")]
    public required long EphemeralOwner { get; init; }

    /// <summary>Of each entry: permissions, scheme, identity.</summary>
    [JsonPropertyName("acl")]
    public required object[][] AccessList { get; init; }

    /// <summary>One line; equal for equal nodes only.</summary>
    public override string ToString() =>
        string.Create(
            System.Globalization.CultureInfo.InvariantCulture,
            $"data {DataLength} {DataHash}, czxid {Czxid}, mzxid {Mzxid}, pzxid {Pzxid}, ctime {Ctime}, mtime {Mtime}, {Rest()}"
        );

    private string Rest() =>
        string.Create(
            System.Globalization.CultureInfo.InvariantCulture,
            $"version {Version}, cversion {Cversion}, aversion {Aversion}, owner {EphemeralOwner}, access {Access()}"
        );

    private string Access() => string.Join(' ', AccessList.Select(e => string.Join(':', e)));
}
