using System.Globalization;
using System.Text.RegularExpressions;

namespace Quorate.Kernel;

/// <summary>
/// Parses the one syntax of durations that settings, flags, connection strings and URLs share: a number with a unit, or hours, minutes and
/// seconds. What a number without a unit means is left to the caller.
/// </summary>
internal static partial class Durations
{
    public const string Examples = "500ms, 10s, 5m or 00:00:10";

    /// <returns>The duration, or <see langword="null"/> if the text is none.</returns>
    public static TimeSpan? Parse(string text)
    {
        text = text.Trim();
        if (Clock().IsMatch(text))
            return TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var span) ? span : null;
        var match = WithUnit().Match(text);
        if (!match.Success || MillisOf(match.Groups["unit"].Value) is not { } unit)
            return null;
        decimal millis = unit * decimal.Parse(match.Groups["number"].Value, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture);
        return millis <= TimeSpan.MaxValue.Ticks / TimeSpan.TicksPerMillisecond
            ? TimeSpan.FromTicks((long)(millis * TimeSpan.TicksPerMillisecond))
            : null;
    }

    /// <summary>Parses a duration, or a number of seconds.</summary>
    public static double? ParseSeconds(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double seconds) ? seconds : Parse(text)?.TotalSeconds;

    /// <summary>Gets the milliseconds of a unit, or <see langword="null"/> if there is no such unit.</summary>
    public static long? MillisOf(string unit) =>
        unit.ToLowerInvariant() switch
        {
            "ms" or "msec" or "millis" or "milliseconds" => 1,
            "s" or "sec" or "second" or "seconds" => 1_000,
            "m" or "min" or "minute" or "minutes" => 60_000,
            "h" or "hour" or "hours" => 3_600_000,
            "d" or "day" or "days" => 86_400_000,
            _ => null,
        };

    [GeneratedRegex(@"^(?<number>[0-9]{1,15}(\.[0-9]{0,9})?|\.[0-9]{1,9})\s*(?<unit>[A-Za-z]+)$")]
    private static partial Regex WithUnit();

    /// <summary>Hours, minutes and seconds. .NET reads 24:00:00 as 24 days, so it does not match.</summary>
    [GeneratedRegex(@"^([0-9]+\.)?([01]?[0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]+)?$")]
    private static partial Regex Clock();
}
