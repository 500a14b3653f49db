using System.Globalization;
using System.Reflection;

namespace Quorate.Release.Tests.Contracts;

/// <summary>Describes the settings, their environment variables and the properties of the options, each with its default.</summary>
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
