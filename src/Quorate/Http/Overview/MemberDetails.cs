using System.ComponentModel.DataAnnotations;
using Quorate.Runtime;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Memory;

namespace Quorate.Http.Overview;

/// <summary>What a member has reported about its scheduled backups. Times are Unix milliseconds.</summary>
/// <param name="State">unknown, off (no schedule), starting (it has not listed its files yet), ok or failed.</param>
/// <param name="Newest">The start of its newest backup, or null if none is known.</param>
internal sealed record BackupReport(string State, long? Newest = null, long? IntervalMs = null)
{
    public const string Ok = "ok";
    public const string Failed = "failed";

    /// <summary>The end of the year 9999, which bounds what a faulty peer can report.</summary>
    private const long MaxMillis = 253_402_300_799_999;

    public static BackupReport Unknown { get; } = new("unknown");

    public static BackupReport Of(in MeasuredLoad load) =>
        load.BackupIntervalMillis switch
        {
            0 or > MaxMillis => Unknown,
            < 0 => new("off"),
            _ => new(
                load.HasBackupFailed ? Failed
                    : load.BackupMillis < 0 ? "starting"
                    : Ok,
                load.BackupMillis is > 0 and <= MaxMillis ? load.BackupMillis : null,
                load.BackupIntervalMillis
            ),
        };
}

/// <summary>What the console shows about a member besides its <see cref="MemberView"/>. Unknown values are null.</summary>
internal sealed record MemberDetails(int Id)
{
    public const string NormalMemory = "normal";
    public const string HighMemory = "high";
    public const string FullMemory = "full";

    public string? Version { get; init; }

    /// <summary>Gets the URL of the member's console, if it has announced a valid HTTP address.</summary>
    public string? Console { get; init; }

    /// <summary>Gets the Unix time in milliseconds at which the member was first seen to be missing.</summary>
    public long? MissingSince { get; init; }

    public long? MemoryBytes { get; init; }
    public long? MemoryBudget { get; init; }

    [AllowedValues(NormalMemory, HighMemory, FullMemory)]
    public string MemoryLevel { get; init; } = NormalMemory;

    /// <summary>Gets the last report, which is kept while the member is missing. It is null if the protocol has no backups.</summary>
    public BackupReport? Backup { get; init; }

    /// <summary>Collects the details that every kind of member knows.</summary>
    public static MemberDetails Of(MemberStatus status, MemberView view, MemberDetails? before, Instant now) =>
        new(view.Id)
        {
            Version = view.Id == status.Id ? status.Version : before?.Version,
            Console = HttpEndpoint.Parse(view.Http, out _) is { } http ? $"{(http.Tls ? "" : "http://")}{http}/" : null,
            MissingSince = view.Linked ? null : before?.MissingSince ?? now.WallMillis,
        };

    /// <summary>Adds what members with a client port report to each other. Runs on the event loop.</summary>
    public MemberDetails WithReports(Member member, MemberDetails? before)
    {
        var id = new ReplicaId((byte)Id);
        var load = member.Loads.Of(id)?.Measured;
        bool hasBudget = load?.MemoryBudget > 0;
        var backup = load is { } known ? BackupReport.Of(known) : before?.Backup ?? BackupReport.Unknown;
        return this with
        {
            Version = member.Peers?.VersionOf(id) is { Length: > 0 } version ? version : Version,
            MemoryBytes = hasBudget ? load?.MemoryBytes : null,
            MemoryBudget = hasBudget ? load?.MemoryBudget : null,
            MemoryLevel = NameOf(member.Memory.LevelOf(id)),
            Backup = load?.BackupMillis < 0 ? backup with { Newest = before?.Backup?.Newest } : backup,
        };
    }

    private static string NameOf(MemoryLevel level) =>
        level switch
        {
            Runtime.Memory.MemoryLevel.Normal => NormalMemory,
            Runtime.Memory.MemoryLevel.High => HighMemory,
            _ => FullMemory,
        };
}
