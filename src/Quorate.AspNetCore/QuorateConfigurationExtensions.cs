using Quorate;
using Quorate.AspNetCore;

namespace Microsoft.Extensions.Configuration;

public static class QuorateConfigurationExtensions
{
    /// <summary>
    /// Adds the entries of a map as settings, which are reloaded when they change: "Billing:Rate" with a string, or "Billing" with an
    /// object. It connects to "ConnectionStrings:quorate" of the sources before this one.
    /// </summary>
    /// <param name="configuration">The configuration.</param>
    /// <param name="map">The map in the default group.</param>
    /// <param name="optional">
    /// Whether the application starts without the settings. If so, it waits 1.5 seconds at most, and they are loaded when a member serves.
    /// Otherwise it throws if the map is empty, or if no member answers for the session timeout.
    /// </param>
    public static IConfigurationManager AddQuorate(this IConfigurationManager configuration, string map = "settings", bool optional = false)
    {
        ((IConfigurationBuilder)configuration).AddQuorate(map, optional);
        return configuration;
    }

    /// <summary>Adds the same source to any builder, such as that of ConfigureAppConfiguration.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="map">The map in the default group.</param>
    /// <param name="optional">Whether the application starts without the settings.</param>
    /// <param name="configure">Configures the source's own client, for example with a logger or TLS options.</param>
    public static IConfigurationBuilder AddQuorate(
        this IConfigurationBuilder builder, string map = "settings", bool optional = false, Action<QuorateClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(map);
        var options = new QuorateClientOptions { ConnectionString = FindConnectionString(builder) ?? "", IsHidden = true };
        configure?.Invoke(options);
        if (!string.IsNullOrWhiteSpace(options.ConnectionString)) return builder.Add(new MapConfigurationSource(options, map, optional));
        return optional ? builder : throw new QuorateConfigurationException(
            $"the settings in the map \"{map}\" cannot be read: no source before AddQuorate has \"ConnectionStrings:quorate\". " +
            "Give it the addresses of some members, \"10.0.0.1:2181,10.0.0.2:2181\", in appsettings.json or the environment");
    }

    /// <summary>A plain builder has no values yet, so its sources are built on trial. A stream can be read only once.</summary>
    private static string? FindConnectionString(IConfigurationBuilder builder)
    {
        if (builder is IConfiguration present) return present.GetConnectionString("quorate");
        foreach (var source in builder.Sources.Reverse().Where(static s => s is not (MapConfigurationSource or StreamConfigurationSource)))
        {
            var provider = source.Build(builder);
            using var owned = source is ChainedConfigurationSource ? null : provider as IDisposable;
            provider.Load();
            if (provider.TryGet("ConnectionStrings:quorate", out string? found)) return found;
        }
        return null;
    }
}
