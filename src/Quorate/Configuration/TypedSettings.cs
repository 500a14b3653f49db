using System.Runtime.CompilerServices;
using Quorate.Client;

namespace Quorate;

/// <summary>Converts the typed properties of <see cref="QuorateOptions"/>, and makes their names valid as names of settings.</summary>
internal static class TypedSettings
{
    private static readonly Dictionary<string, string> s_storedAs = new(StringComparer.OrdinalIgnoreCase)
    {
        [nameof(QuorateOptions.StorageLevel)] = nameof(QuorateOptions.Storage),
        [nameof(QuorateOptions.ReplicationProtocol)] = nameof(QuorateOptions.Protocol),
        [nameof(QuorateOptions.HttpWriters)] = nameof(QuorateOptions.HttpChanges),
        [nameof(QuorateOptions.ClientCertificates)] = nameof(QuorateOptions.TlsClients),
        [nameof(QuorateOptions.ZabElection)] = nameof(QuorateOptions.Election),
        [nameof(QuorateOptions.TotemMode)] = nameof(QuorateOptions.Totem),
        [nameof(QuorateOptions.BackupInterval)] = nameof(QuorateOptions.BackupIntervalMs),
        [nameof(QuorateOptions.ElectionTimeout)] = nameof(QuorateOptions.ElectionTimeoutMs),
        [nameof(QuorateOptions.ElectionWait)] = nameof(QuorateOptions.ElectionWaitMs),
        [nameof(QuorateOptions.FormingDelay)] = nameof(QuorateOptions.FormingDelayMs),
        [nameof(QuorateOptions.ReplaceAfter)] = nameof(QuorateOptions.ReplaceAfterMs),
        [nameof(QuorateOptions.LeaveTimeout)] = nameof(QuorateOptions.LeaveTimeoutMs),
        [nameof(QuorateOptions.ContainerCheckInterval)] = nameof(QuorateOptions.ContainerCheckIntervalMs),
        [nameof(QuorateOptions.TickInterval)] = nameof(QuorateOptions.TickTime),
        [nameof(QuorateOptions.ShortestSessionTimeout)] = nameof(QuorateOptions.MinSessionTimeout),
        [nameof(QuorateOptions.LongestSessionTimeout)] = nameof(QuorateOptions.MaxSessionTimeout),
    };

    public static EnumSetting<QuorateProtocol> Protocol { get; } = new("raft", "multi-paxos", "zab", "totem", "pbft", "caspaxos");

    public static EnumSetting<QuorateHttpWriters> HttpWriters { get; } = new("operator", "users", "anyone");

    public static EnumSetting<QuorateClientCertificates> ClientCertificates { get; } = new("", "none", "want", "need");

    public static EnumSetting<QuorateZabElection> Election { get; } = new("fast", "leader", "auth");

    public static EnumSetting<QuorateTotemMode> Totem { get; } = new("log", "agreed", "safe");

    /// <summary>Returns the name of the property that stores a typed one, and any other name unchanged.</summary>
    public static string StoredNameOf(string name) => s_storedAs.GetValueOrDefault(SettingValues.Normalize(name), name);

    /// <summary>Rounds up to whole milliseconds. The validation of the options checks the range of each setting.</summary>
    public static int ToMilliseconds(TimeSpan value, [CallerMemberName] string option = "") =>
        Math.Ceiling(value.TotalMilliseconds) is >= int.MinValue and <= int.MaxValue and var milliseconds
            ? (int)milliseconds
            : throw new ArgumentOutOfRangeException(nameof(value), value, $"{option} must be at most {int.MaxValue} ms, or about 24 days.");
}
