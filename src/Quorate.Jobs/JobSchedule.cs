using System.Globalization;
using Cronos;

namespace Quorate.Jobs;

/// <summary>Computes the occurrences of a cron expression in a time zone. All times are in UTC.</summary>
internal sealed class JobSchedule
{
    /// <summary>An occurrence that is later than this counts as missed.</summary>
    public static readonly TimeSpan MissedAfter = TimeSpan.FromMinutes(1);

    /// <summary>The number of occurrences that one transaction enqueues.</summary>
    private const int MaxAtOnce = 100;

    public const string Never = "@never";

    /// <summary>The expression, or null for a job that runs only on request.</summary>
    private readonly CronExpression? _expression;
    private readonly TimeZoneInfo _zone;

    public JobSchedule(string job, string text, TimeZoneInfo zone)
    {
        string[] fields = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        (_zone, Text) = (zone, new ScheduleText(string.Join(' ', fields), zone.Id));
        if (Text.Expression.Equals(Never, StringComparison.OrdinalIgnoreCase))
            return;
        if (fields.Length == 7)
            throw new ArgumentException(
                $"The schedule \"{text}\" of the job {job} has seven fields. Remove the last one, because a year is not supported."
            );
        try
        {
            _expression = CronExpression.Parse(Text.Expression, fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard);
        }
        catch (Exception invalid) when (invalid is (FormatException or ArgumentException) and not MissingSeedException)
        {
            throw new ArgumentException(
                $"The schedule \"{text}\" of the job {job} is not a cron expression such as \"0 3 * * *\". {invalid.Message}",
                invalid
            );
        }
        catch (MissingSeedException jitter)
        {
            throw new ArgumentException(
                $"The schedule \"{text}\" of the job {job} contains H, which is not supported. Use a number.",
                jitter
            );
        }
    }

    public ScheduleText Text { get; }

    public DateTimeOffset? NextAfter(DateTimeOffset time) => _expression?.GetNextOccurrence(time, _zone)?.ToUniversalTime();

    public bool HasMissed(DateTimeOffset handled, DateTimeOffset now) => NextAfter(handled) < now - MissedAfter;

    /// <summary>Explains why the expression may be a mistake, with its next occurrences. Returns null for an ordinary one.</summary>
    public string? DescribeAmbiguity(DateTimeOffset now)
    {
        if (_expression is null)
            return null;
        if (NextAfter(now) is null)
            return $"It never occurs. For a job that runs only on request, write {Never}.";
        if (CronDialects.DifferenceOf(Text.Expression.Split(' ')) is not { } difference)
            return null;
        var times = new List<string>();
        for (var next = NextAfter(now); next is { } time && times.Count < 5; next = NextAfter(time))
            times.Add(TimeZoneInfo.ConvertTime(time, _zone).ToString("dddd yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture));
        return $"{difference} The next occurrences ({_zone.Id}) are {string.Join(", ", times)}.";
    }

    /// <summary>Selects the occurrences to enqueue, after the last time that was handled.</summary>
    /// <returns>The occurrences, oldest first, and the time up to which the schedule is then handled.</returns>
    public (List<DateTimeOffset> Due, DateTimeOffset HandledUntil) Select(
        DateTimeOffset handled,
        DateTimeOffset now,
        MissedOccurrences missed
    )
    {
        var due = new List<DateTimeOffset>();
        var recent = now - MissedAfter;
        if (missed != MissedOccurrences.RunAll && handled < recent)
        {
            bool isNewerDue = NextAfter(recent.AddTicks(-1)) <= now;
            if (
                missed == MissedOccurrences.RunLatest
                && !isNewerDue
                && _expression?.GetPreviousOccurrence(recent, _zone) is { } latest
                && latest > handled
            )
                due.Add(latest.ToUniversalTime());
            handled = recent.AddTicks(-1);
        }
        while (due.Count < MaxAtOnce && NextAfter(handled) is { } next && next <= now)
            due.Add(handled = next);
        return (due, handled);
    }
}
