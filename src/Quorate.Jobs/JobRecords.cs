using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Jobs;

/// <summary>A stored record. Release 0.3.0 knows only its constructor's parameters, and drops the other properties when it writes.</summary>
internal interface IJobRecord
{
    bool IsValid();
}

/// <summary>A cron expression and the id of its time zone.</summary>
internal sealed record ScheduleText(string Expression, string TimeZone);

/// <summary>A period whose occurrences were missed.</summary>
internal sealed record Gap(DateTimeOffset From, DateTimeOffset To);

/// <summary>The stored schedule of a job.</summary>
/// <param name="HandledUntil">All occurrences up to this time have been enqueued or skipped. Only <see cref="ClockRepair"/> lowers it.</param>
internal sealed record ScheduleRecord(ScheduleText Schedule, DateTimeOffset HandledUntil, DateTimeOffset? NextRun, bool IsPaused)
    : IJobRecord
{
    public JobOwner? Owner { get; init; }

    /// <summary>Gets the scope that continues this unscoped job, and keeps this record up to date.</summary>
    public string? MovedTo { get; init; }

    /// <summary>Gets the last gap, which was an outage or a jump of a clock.</summary>
    public Gap? LastGap { get; init; }

    /// <summary>Gets the value from which <see cref="HandledUntil"/> was lowered, until it reaches that value again.</summary>
    public DateTimeOffset? RewoundFrom { get; init; }

    /// <summary>Gets the cluster's time at the creation of the job, if the creator's clock was behind it.</summary>
    public DateTimeOffset? CreatedAt { get; init; }

    public ScheduleRecord HandledAtLeast(DateTimeOffset time) => time > HandledUntil ? this with { HandledUntil = time } : this;

    public bool IsValid() =>
        Schedule is { Expression: not null, TimeZone: not null }
        && HandledUntil != default
        && Owner?.IsValid() != false
        && (MovedTo is null || JobScope.IsName(MovedTo));
}

/// <summary>The stored history of a job.</summary>
internal sealed record RunRecord(QuorateJobRun? Last, QuorateJobRun? LastFailure) : IJobRecord
{
    private const int MaxRecent = 10;
    private const int MaxEarlierErrorLength = 200;

    /// <summary>Gets the attempts before <see cref="Last"/>, newest first.</summary>
    public QuorateJobRun[]? Earlier { get; init; }

    public bool IsValid() => Recent().All(static run => run?.Machine is not null) && LastFailure is not { Machine: null };

    public QuorateJobRun[] Recent() => Last is null ? [] : [Last, .. Earlier ?? []];

    /// <summary>Adds the start of an attempt, or replaces its start with its end.</summary>
    public RunRecord With(QuorateJobRun run)
    {
        var start = run with { FinishedAt = null, Error = null };
        var earlier = Recent().Where(other => other != start).Take(MaxRecent - 1);
        return new(run, run.Error is null ? LastFailure : run) { Earlier = [.. earlier.Select(Shorten)] };
    }

    private static QuorateJobRun Shorten(QuorateJobRun run) =>
        run.Error?.Length > MaxEarlierErrorLength ? run with { Error = run.Error[..MaxEarlierErrorLength] } : run;
}

/// <summary>An item in a job's queue.</summary>
internal sealed record Occurrence(DateTimeOffset ScheduledAt, bool IsManual) : IJobRecord
{
    /// <summary>Gets the id that the occurrence had before it moved into a scope.</summary>
    public long? Id { get; init; }

    /// <summary>Gets the id of a one-off job.</summary>
    public string? JobId { get; init; }

    /// <summary>Gets the <see cref="JobTicket.Nonce"/> of a one-off job, or the key of an occurrence's <see cref="AttemptRecord"/>.</summary>
    public Guid? Nonce { get; init; }

    public bool IsValid() => ScheduledAt != default;
}

/// <summary>The jobs of a running instance.</summary>
internal sealed record InstanceRecord(Dictionary<string, ScheduleText> Jobs) : IJobRecord
{
    public Dictionary<string, JobOwner>? Owners { get; init; }

    /// <summary>Gets whether the instance keeps an <see cref="AttemptRecord"/> of each occurrence. Release 0.4.0 does not.</summary>
    public bool RecordsAttempts { get; init; }

    public bool IsValid() =>
        Jobs?.Values.All(static text => text is { Expression: not null, TimeZone: not null }) == true
        && Owners?.Values.All(static owner => owner?.IsValid() == true) != false;
}

/// <summary>Serializes the records, so that they do not depend on the serializer of the application's client.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(ScheduleRecord))]
[JsonSerializable(typeof(RunRecord))]
[JsonSerializable(typeof(Occurrence))]
[JsonSerializable(typeof(JobTicket))]
[JsonSerializable(typeof(InstanceRecord))]
internal sealed partial class JobJson : JsonSerializerContext
{
    public static byte[] Write<T>(T record) => JsonSerializer.SerializeToUtf8Bytes(record, TypeOf<T>());

    /// <summary>Returns null if the value is missing or is not such a record.</summary>
    public static T? TryRead<T>(byte[]? value)
        where T : class, IJobRecord
    {
        try
        {
            return value is not null && JsonSerializer.Deserialize(value, TypeOf<T>()) is { } record && record.IsValid() ? record : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static JsonTypeInfo<T> TypeOf<T>() => (JsonTypeInfo<T>)Default.GetTypeInfo(typeof(T))!;
}
