using Quorate;
using Quorate.AspNetCore;
using Quorate.Client;

namespace Microsoft.Extensions.Configuration;

/// <summary>Provides extension methods that add a Quorate map as a configuration source.</summary>
public static class QuorateConfigurationExtensions
{
    /// <summary>Adds the entries of a map as settings, and reloads them when they change.</summary>
    /// <remarks>
    /// This configuration source reads its connection string from <c>ConnectionStrings:quorate</c>, so call this method after you add the
    /// source that provides the connection string. A map entry can hold one setting: for example, the key <c>Billing:Rate</c> with a string
    /// value. It can also hold a whole section: for example, the key <c>Billing</c> with a JSON object.
    /// Also call <c>Services.AddQuorateClient</c>, which lets the source reject a change that the application's options cannot bind or
    /// validate. The last valid settings then stay in use, and a starting host waits for valid ones.
    /// </remarks>
    /// <param name="configuration">The configuration.</param>
    /// <param name="map">The name of the map in the default group.</param>
    /// <param name="optional">
    /// Whether the application can start without the settings. If <see langword="true"/>, loading waits at most 1.5 seconds, and the
    /// settings arrive when the cluster is available. If <see langword="false"/>, loading throws an exception when the map is empty or no
    /// member answers in time.
    /// </param>
    public static IConfigurationManager AddQuorate(this IConfigurationManager configuration, string map = "settings", bool optional = false)
    {
        ((IConfigurationBuilder)configuration).AddQuorate(map, optional);
        return configuration;
    }

    /// <summary>
    /// Adds the entries of a map to any configuration builder as settings, and reloads the settings when the map changes.
    /// </summary>
    /// <param name="builder">The configuration builder.</param>
    /// <param name="map">The name of the map in the default group.</param>
    /// <param name="optional">
    /// Whether the application can start without the settings. If <see langword="true"/>, loading waits at most 1.5 seconds, and the
    /// settings arrive when the cluster is available. If <see langword="false"/>, loading throws an exception when the map is empty or no
    /// member answers in time.
    /// </param>
    /// <param name="configure">
    /// A callback that configures the client that loads the settings, for example with a logger or TLS options.
    /// </param>
    /// <exception cref="QuorateConfigurationException">The settings are required, but there is no connection string.</exception>
    public static IConfigurationBuilder AddQuorate(
        this IConfigurationBuilder builder,
        string map = "settings",
        bool optional = false,
        Action<QuorateClientOptions>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(map);
        var options = new QuorateClientOptions { ConnectionString = FindConnectionString(builder) ?? "", IsHidden = true };
        configure?.Invoke(options);
        if (!string.IsNullOrWhiteSpace(options.ConnectionString))
            return builder.Add(new MapConfigurationSource(options, map, optional));
        string error =
            $"Cannot load the settings from the map \"{map}\": \"ConnectionStrings:quorate\" is not set. Set it to member addresses, "
            + "such as \"10.0.0.1:2181,10.0.0.2:2181\", in a configuration source that is added before AddQuorate.";
        if (!optional)
            throw new QuorateConfigurationException(error);
        new ClientLog(options.LoggerFactory).Log(LogEvent.ClientWork, Severity.Error, error);
        return builder.Add(new MapSettings(map));
    }

    /// <summary>A plain builder has no values yet, so its sources are built on trial. A stream can be read only once.</summary>
    private static string? FindConnectionString(IConfigurationBuilder builder)
    {
        if (builder is IConfiguration present)
            return present.GetConnectionString("quorate");
        foreach (var source in builder.Sources.Reverse().Where(static s => s is not (MapConfigurationSource or StreamConfigurationSource)))
        {
            var provider = source.Build(builder);
            using var owned = source is ChainedConfigurationSource ? null : provider as IDisposable;
            provider.Load();
            if (provider.TryGet("ConnectionStrings:quorate", out string? found))
                return found;
        }
        return null;
    }
}
