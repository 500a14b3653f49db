using System.Globalization;
using Quorate.Runtime.Membership;

namespace Quorate;

/// <summary>Reads the length of the rollback window. Earlier releases ignore an unknown name only in the environment.</summary>
internal static class RollbackSetting
{
    public const string Name = "rollbackWindow";
    private const string Hold = "hold";
    private const int MaxDays = 3650;

    public static Setting Setting { get; } =
        new(
            Name,
            "TIME|hold",
            "how long the cluster can be rolled back after an upgrade, such as 72h; hold: until `quorate upgrade finish`; default: 24h. "
                + "Only the environment can set it",
            Put,
            Get
        )
        {
            IsEnvironmentOnly = true,
        };

    public static string? Check(QuorateOptions options) =>
        options.RollbackWindow is { } window && window != Timeout.InfiniteTimeSpan && window.TotalDays is < 0 or > MaxDays
            ? $"{Name}: must be from 0 to {MaxDays} days, or {Hold} (Timeout.InfiniteTimeSpan), but it is {window:c}"
            : null;

    public static RollbackOptions Of(QuorateOptions options) =>
        new(
            options.RollbackWindow == Timeout.InfiniteTimeSpan
                ? RollbackOptions.Hold
                : (long)(options.RollbackWindow ?? TimeSpan.FromHours(24)).TotalMicroseconds
        );

    private static string? Put(QuorateOptions options, string text)
    {
        string plain = SettingValues.Unquote(text);
        if (plain.Length == 0 || plain.Equals(Hold, StringComparison.OrdinalIgnoreCase))
        {
            options.RollbackWindow = plain.Length == 0 ? null : Timeout.InfiniteTimeSpan;
            return null;
        }
        long max = (long)TimeSpan.FromDays(MaxDays).TotalMilliseconds;
        if (SettingValues.Number(plain, SettingUnit.Millis, 0, max, out long millis) is not null || (millis > 0 && plain.All(char.IsDigit)))
            return $"is neither '{Hold}' nor a time with a unit, such as 72h, of at most {MaxDays} days";
        options.RollbackWindow = TimeSpan.FromMilliseconds(millis);
        return null;
    }

    private static string Get(QuorateOptions options) =>
        options.RollbackWindow is not { } window ? ""
        : window == Timeout.InfiniteTimeSpan ? Hold
        : window.ToString("c", CultureInfo.InvariantCulture);
}
