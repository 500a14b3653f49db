using System.Globalization;
using Microsoft.Extensions.Configuration;

namespace Quorate.ServiceDiscovery;

/// <summary>Reads the configuration section <c>ServiceRegistration</c>, in which a service's subsection takes precedence.</summary>
internal sealed class RegistrySettings(IConfiguration configuration, string? service)
{
    private readonly IConfiguration _section = configuration.GetSection("ServiceRegistration");

    public void ApplyToRegistry(QuorateServiceRegistryOptions options)
    {
        options.Scope = Read(nameof(options.Scope)) ?? options.Scope;
        options.Group = Read(nameof(options.Group)) ?? options.Group;
    }

    public void ApplyToInstance(QuorateServiceRegistrationOptions options)
    {
        ApplyToRegistry(options);
        options.Address ??= Read(nameof(options.Address));
        options.HealthCheckPeriod = ReadDuration(nameof(options.HealthCheckPeriod)) ?? options.HealthCheckPeriod;
        options.HealthCheckTimeout = ReadDuration(nameof(options.HealthCheckTimeout)) ?? options.HealthCheckTimeout;
        options.DrainDelay = ReadDuration(nameof(options.DrainDelay)) ?? options.DrainDelay;
    }

    private string? Read(string key) => (service is null ? null : _section[$"{service}:{key}"]) ?? _section[key];

    /// <summary>Requires all three parts, because the framework reads "1" as a day and "00:05" as five minutes.</summary>
    private TimeSpan? ReadDuration(string key) =>
        Read(key) is not { } text ? null
        : text.AsSpan().Count(':') == 2 && TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var duration) ? duration
        : throw new QuorateConfigurationException($"\"{text}\" cannot be the {key} of the service {service}. Use the format 00:00:05.");
}
