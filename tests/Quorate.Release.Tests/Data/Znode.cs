using System.Text.Json.Serialization;

namespace Quorate.Release.Tests.Data;

/// <summary>A znode as a client sees it: its stat, its access list, and the length and hash of its data.</summary>
internal sealed record Znode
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

    /// <summary>Gets the permissions, scheme and identity of each entry.</summary>
    [JsonPropertyName("acl")]
    public required object[][] AccessList { get; init; }

    /// <summary>Returns all fields in one line, so that only equal znodes have equal strings.</summary>
    public override string ToString() =>
        $"data {DataLength} {DataHash}, czxid {Czxid}, mzxid {Mzxid}, pzxid {Pzxid}, ctime {Ctime}, mtime {Mtime}, "
        + $"version {Version}, cversion {Cversion}, aversion {Aversion}, owner {EphemeralOwner}, "
        + $"access {string.Join(' ', AccessList.Select(static entry => string.Join(':', entry)))}";
}
