namespace Quorate.Storage;

/// <summary>Compares the values of <see cref="IDisk.BootId"/>.</summary>
internal static class BootIds
{
    /// <summary>
    /// Returns an ID that has the boot's time and its unique name. Setting the clock changes the time, which is included because release
    /// 0.2.0 recorded only that.
    /// </summary>
    public static string Of(string time, string name) => $"{time}|{name}";

    public static bool AreSame(string first, string second) =>
        (first.Split('|'), second.Split('|')) switch
        {
            ([_, var firstName], [_, var secondName]) => firstName == secondName,
            var (firstParts, secondParts) => firstParts[0] == secondParts[0],
        };
}
