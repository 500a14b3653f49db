using System.Globalization;
using System.Reflection;

namespace Quorate.Release.Tests.Offered;

/// <summary>
/// The settings by their names in files and in the environment, and the options of a program, each with what holds when nobody says
/// anything.
/// </summary>
internal static class SettingLines
{
    public static IEnumerable<string> OfThisBuild()
    {
        var defaults = new QuorateOptions();
        foreach (var setting in Settings.All)
        {
            yield return $"setting {setting.Name} = {setting.Get(defaults)}";
            yield return $"environment {setting.EnvironmentName} is {setting.Name}";
        }
        foreach (var property in typeof(QuorateOptions).GetProperties(BindingFlags.Public | BindingFlags.Instance))
            yield return $"option {property.Name} = {Convert.ToString(property.GetValue(defaults), CultureInfo.InvariantCulture)}";
        foreach (string protocol in QuorateOptions.Protocols)
            yield return "protocol " + protocol;
    }
}
