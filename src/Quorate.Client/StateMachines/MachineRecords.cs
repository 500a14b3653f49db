using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Quorate.Client.StateMachines;

/// <summary>A record of the log: a line with these properties, and a line for each command. A checkpoint has no commands.</summary>
/// <param name="TestTime">The time of a test's fake clock, which replaces that of the cluster.</param>
/// <param name="Build">The build that sent the commands, and returned their results.</param>
internal sealed record MachineRecord(Guid Id, int Version, DateTimeOffset? TestTime, int? Build = null)
{
    public const int MaxCommandBytes = 1 << 20;

    /// <summary>Gets whether an in-memory cluster's client sent the commands, so that all copies encode and decode a small state after each.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsTest { get; init; }

    [JsonIgnore]
    public List<ReadOnlyMemory<byte>> Commands { get; } = [];

    public static MachineRecord Parse(ReadOnlyMemory<byte> bytes)
    {
        var record = JsonSerializer.Deserialize(TakeLine(ref bytes).Span, MachineJson.Default.MachineRecord);
        if (record is not { Version: > 0 })
            throw new JsonException("The record was not written by a state machine.");
        while (!bytes.IsEmpty)
            record.Commands.Add(TakeLine(ref bytes));
        return record;
    }

    public byte[] ToBytes()
    {
        byte[] bytes = JsonSerializer.SerializeToUtf8Bytes(this, MachineJson.Default.MachineRecord);
        int end = bytes.Length;
        Array.Resize(ref bytes, end + Commands.Sum(static command => command.Length + 1));
        foreach (var command in Commands)
        {
            bytes[end++] = (byte)'\n';
            command.CopyTo(bytes.AsMemory(end));
            end += command.Length;
        }
        return bytes;
    }

    private static ReadOnlyMemory<byte> TakeLine(ref ReadOnlyMemory<byte> rest)
    {
        int end = rest.Span.IndexOf((byte)'\n');
        (var line, rest) = end < 0 ? (rest, default) : (rest[..end], rest[(end + 1)..]);
        return line;
    }
}

/// <summary>The encoded state at a position.</summary>
internal sealed record Checkpoint(StateMachineSnapshot Info, ReadOnlyMemory<byte> Bytes)
{
    public static string HashOf(ReadOnlyMemory<byte> bytes) => Convert.ToHexString(SHA256.HashData(bytes.Span));
}

/// <summary>Lists the complete snapshots, oldest first.</summary>
/// <param name="RepairedAt">The position of the last repair's snapshot. States that began before it are void.</param>
/// <param name="CopyToKeep">The copy that should repair the machine.</param>
internal sealed record Catalog(StateMachineSnapshot[] Snapshots, long RepairedAt = 0, string? Mismatch = null, string? CopyToKeep = null)
{
    [JsonIgnore]
    public long Position => Snapshots is [.., var newest] ? newest.Position : 0;
}

/// <summary>The registration of an open copy, with the names of the fields and types that it can read.</summary>
internal sealed record CopyEntry(StateMachineCopy Copy, string StateNames, string CommandNames, int Build);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(MachineRecord))]
[JsonSerializable(typeof(Catalog))]
[JsonSerializable(typeof(CopyEntry))]
internal sealed partial class MachineJson : JsonSerializerContext;
