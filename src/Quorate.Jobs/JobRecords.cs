using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Jobs;

/// <summary>A cron expression and the id of its time zone.</summary>
internal sealed record ScheduleText(string Expression, string TimeZone);

/// <summary>The stored schedule of a job.</summary>
/// <param name="HandledUntil">All occurrences up to this time have been enqueued or skipped. It never decreases.</param>
internal sealed record ScheduleRecord(ScheduleText Schedule, DateTimeOffset HandledUntil, DateTimeOffset? NextRun, bool IsPaused);

/// <summary>The stored history of a job.</summary>
internal sealed record RunRecord(QuorateJobRun? Last, QuorateJobRun? LastFailure);

/// <summary>An item in a job's queue.</summary>
internal sealed record Occurrence(DateTimeOffset ScheduledAt, bool IsManual);

/// <summary>The jobs of a running instance.</summary>
internal sealed record InstanceRecord(Dictionary<string, ScheduleText> Jobs);

/// <summary>Serializes the records, so that they do not depend on the serializer of the application's client.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ScheduleRecord))]
[JsonSerializable(typeof(RunRecord))]
[JsonSerializable(typeof(Occurrence))]
[JsonSerializable(typeof(InstanceRecord))]
internal sealed partial class JobJson : JsonSerializerContext
{
    public static byte[] Write<T>(T record) => JsonSerializer.SerializeToUtf8Bytes(record, TypeOf<T>());

    /// <exception cref="QuorateException">The value is not such a record.</exception>
    public static T Read<T>(byte[] value)
    {
        try
        {
            return JsonSerializer.Deserialize(value, TypeOf<T>()) ?? throw new JsonException("The value is null.");
        }
        catch (JsonException invalid)
        {
            throw new QuorateException($"Cannot read a job's data, which another program may have changed: {invalid.Message}", invalid);
        }
    }

    private static JsonTypeInfo<T> TypeOf<T>() => (JsonTypeInfo<T>)Default.GetTypeInfo(typeof(T))!;
}
