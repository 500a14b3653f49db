using System.Diagnostics.Metrics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quorate.Client;
using Quorate.Custom;
using Quorate.Hosting;

namespace Quorate.Shell;

/// <summary>Extension methods that add an embedded member and its health checks to an application.</summary>
public static class QuorateServices
{
    /// <summary>Adds a member that starts and stops with the host, and its client. Further calls configure the same member.</summary>
    /// <remarks>
    /// This method does not read the configuration section <c>Quorate</c>. Prefer <c>builder.AddQuorate</c>, which does.
    /// </remarks>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">Sets the member's options.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddQuorate(this IServiceCollection services, Action<QuorateOptions> configure)
    {
        services.AddOptions<QuorateOptions>().Configure(configure).PostConfigure(SecretSettings.ReadEnvironment).ValidateOnStart();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<QuorateOptions>, QuorateOptionsCheck>());
        services.TryAddSingleton(provider => new QuorateMember(
            provider.GetRequiredService<IOptions<QuorateOptions>>().Value,
            provider.GetRequiredService<ILogger<QuorateMember>>()
        )
        {
            CustomKinds = [.. provider.GetServices<CustomKind>()],
            IsHosted = true,
        });
        return AddHosting(services);
    }

    /// <summary>Registers the services that start and stop the member, its metrics, its client and its health checks.</summary>
    internal static IServiceCollection AddHosting(IServiceCollection services)
    {
        Testing.TestApplication.ThrowIfRegistered(services);
        services.AddMetrics();
        services.TryAddSingleton<LoneMemberCheck>();
        services.TryAddSingleton(provider => new QuorateMetrics(
            provider.GetRequiredService<QuorateMember>(),
            provider.GetService<IMeterFactory>()
        ));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, HostedMember>());
        if (!services.Any(static service => service.ServiceType == typeof(QuorateClient) && !service.IsKeyedService))
            QuorateClientServiceCollectionExtensions.AddDefaultClient(services, configure: null);
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IPostConfigureOptions<QuorateClientOptions>, OwnClient>());
        services.AddHealthChecks();
        services
            .AddOptions<HealthCheckServiceOptions>()
            .PostConfigure<QuorateMember, LoneMemberCheck>(
                static (checks, member, loneMember) =>
                {
                    if (member.Options.Join.Length > 0) // an application without it may have a health endpoint that must not change
                        AddChecks(checks);
                    if (loneMember.Error is not null)
                        checks.TryAdd(new("quorate-configuration", loneMember, null, ["ready"]));
                }
            );
        return services;
    }

    /// <summary>Adds a member that starts and stops with the host, with options from configuration.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="section">
    /// The <c>Quorate</c> configuration section, or the configuration that contains it. The section's keys are the setting names in
    /// <see cref="Settings"/> or the properties of <see cref="QuorateOptions"/>. An unknown key is an error.
    /// </param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddQuorate(this IServiceCollection services, IConfiguration section) =>
        services.AddQuorate(options =>
        {
            var own = section.GetSection("Quorate") is { } inner && inner.Exists() ? inner : section;
            string place = own is IConfigurationSection named
                ? "configuration, " + named.Path
                : "configuration, which has no section 'Quorate'";
            GivenSetting[] given =
            [
                .. own.AsEnumerable(makePathsRelative: true)
                    .Where(pair => pair.Value is not null || IsPlainGroup(own, pair.Key))
                    .Select(pair => new GivenSetting(pair.Key.Replace(':', '.'), pair.Value ?? "", place)),
            ];
            var reader = new SettingsReader(options, embedded: true);
            // The root configuration includes environment variables, so it may contain no Quorate settings at all.
            if (own is IConfigurationSection || given.Any(g => Settings.Find(g.Name) is not null))
                reader.Apply(given);
            else
                reader.Add("the application's configuration has no section 'Quorate': this member has the default settings");
            // Only security settings are reported: the whole configuration also has the environment, with names such as ID and DATA.
            if (own != section)
            {
                reader.Ignore(
                    section
                        .GetChildren()
                        .Where(static c => c.Value is not null && Settings.Find(c.Key) is { } setting && SecuritySettings.Has(setting))
                        .Select(static c => new GivenSetting(c.Key, c.Value!, "configuration"))
                );
            }
            reader.Finish();
            options.MayRunAlone |= !options.IsAlone; // only the application's code can still remove the cluster
        });

    /// <summary>Detects a group declared as an empty object, as in "Groups": { "orders": {} }.</summary>
    private static bool IsPlainGroup(IConfiguration own, string key) =>
        key.StartsWith("Groups:", StringComparison.OrdinalIgnoreCase) && !own.GetSection(key).GetChildren().Any();

    /// <summary>Adds the health checks <c>quorate-live</c> and <c>quorate-ready</c>, tagged <c>live</c> and <c>ready</c>.</summary>
    public static IHealthChecksBuilder AddQuorate(this IHealthChecksBuilder builder)
    {
        builder.Services.Configure<HealthCheckServiceOptions>(AddChecks);
        return builder;
    }

    private static void AddChecks(HealthCheckServiceOptions checks)
    {
        foreach (string tag in (string[])["live", "ready"])
            checks.TryAdd(
                new(
                    "quorate-" + tag,
                    p => new QuorateHealthCheck(
                        p.GetRequiredService<QuorateMember>(),
                        p.GetService<HostedClients>(),
                        ready: tag == "ready"
                    ),
                    null,
                    [tag]
                )
            );
    }
}
