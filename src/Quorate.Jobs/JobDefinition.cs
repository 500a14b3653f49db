using System.Text;

namespace Quorate.Jobs;

/// <summary>A job as this instance has registered it.</summary>
internal sealed class JobDefinition
{
    private const int MaxNameBytes = 200;

    public static readonly string NameRule = $"must have 1 to {MaxNameBytes} bytes, and no control characters";

    public JobDefinition(Type type, string schedule, QuorateJobOptions options)
    {
        ArgumentNullException.ThrowIfNull(schedule);
        (Type, Options, Name) = (type, options, options.Name);
        if (ProblemOf(options) is { } problem)
            throw new ArgumentException($"The job {type.Name} has an invalid option: {problem}.");
        Schedule = new JobSchedule(Name, schedule, options.TimeZone);
    }

    public Type Type { get; }
    public string Name { get; }
    public QuorateJobOptions Options { get; }
    public JobSchedule Schedule { get; }

    /// <summary>Gets the handler of a one-off job, or null for a scheduled job.</summary>
    public OneOffHandler? OneOff { get; init; }

    public static bool IsName(string? name) =>
        !string.IsNullOrWhiteSpace(name) && Encoding.UTF8.GetByteCount(name) <= MaxNameBytes && !name.Any(char.IsControl);

    private static string? ProblemOf(QuorateJobOptions options) =>
        !IsName(options.Name) ? $"Name {NameRule}"
        : options.TimeZone is null ? "TimeZone must not be null"
        : !Enum.IsDefined(options.Missed) || !Enum.IsDefined(options.Overlap) ? "Missed and Overlap must be named values"
        : options.MaxAttempts < 1 ? "MaxAttempts must be at least 1"
        : options.RetryDelay < TimeSpan.Zero || options.RetryDelay.TotalDays > 30 ? "RetryDelay must be from zero to 30 days"
        : options.Timeout != Timeout.InfiniteTimeSpan && (options.Timeout <= TimeSpan.Zero || options.Timeout.TotalDays > 30)
            ? "Timeout must be positive and at most 30 days, or infinite"
        : null;
}
