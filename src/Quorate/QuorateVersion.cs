using System.Reflection;

namespace Quorate;

/// <summary>Provides the version of the Quorate library.</summary>
public static class QuorateVersion
{
    /// <summary>Gets the version without build metadata, such as 0.1.0.</summary>
    public static string Text { get; } =
        (
            typeof(QuorateVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "0.0.0"
        ).Split('+')[0];
}
