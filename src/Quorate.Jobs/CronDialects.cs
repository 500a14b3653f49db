namespace Quorate.Jobs;

/// <summary>Recognizes valid expressions that other schedulers read differently from Cronos.</summary>
internal static class CronDialects
{
    /// <returns>The difference and how to avoid it, or null if there is none.</returns>
    public static string? DifferenceOf(string[] fields)
    {
        if (fields is not [.. var time, var day, var month, var weekday])
            return null;
        if (month == "?" || time.Contains("?"))
            return "Amazon EventBridge reads six fields as minute to year, but here they are second to weekday. Remove the year.";
        if (day == "?" && weekday.Split(',').Any(static part => part.Split('/', '#')[0].Any(char.IsAsciiDigit)))
            return "In Quartz, the weekday 1 is Sunday, but here it is Monday. Use names such as MON-FRI.";
        if (day[0] is not ('*' or '?') && weekday[0] is not ('*' or '?'))
            return "Unix cron runs if the day of the month or the weekday matches, but here both must. Use two jobs, or a weekday such as MON#1.";
        return null;
    }
}
