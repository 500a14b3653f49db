using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.GrainDirectory;
using Orleans.Messaging;
using Orleans.Providers;
using Orleans.Runtime.Hosting;
using Orleans.Serialization;
using Orleans.Storage;
using Quorate.Orleans;

namespace Orleans.Hosting;

/// <summary>Provides extension methods that store the data of an Orleans cluster in Quorate.</summary>
public static class QuorateBuilderExtensions
{
    /// <summary>Stores the silos' membership table in Quorate.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="configure">A callback that configures the provider.</param>
    /// <returns>The builder.</returns>
    public static ISiloBuilder UseQuorateClustering(this ISiloBuilder builder, Action<QuorateClusteringOptions>? configure = null) =>
        builder.ConfigureServices(services =>
            AddClustering(services, configure)
                .AddSingleton<RunningServices>()
                .AddSingleton<QuorateMembershipTable>()
                .AddSingleton<IMembershipTable>(static provider => provider.GetRequiredService<QuorateMembershipTable>())
                .PostConfigure<HealthCheckServiceOptions>(AddHealthCheck)
        );

    /// <summary>Finds the gateways in the membership table that the silos store in Quorate.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="configure">A callback that configures the provider.</param>
    /// <returns>The builder.</returns>
    public static IClientBuilder UseQuorateClustering(this IClientBuilder builder, Action<QuorateClusteringOptions>? configure = null) =>
        builder.ConfigureServices(services =>
            AddClustering(services, configure).AddSingleton<IGatewayListProvider, QuorateGatewayListProvider>()
        );

    /// <summary>Enables reminders, and stores them in Quorate.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="configure">A callback that configures the provider.</param>
    /// <returns>The builder.</returns>
    public static ISiloBuilder UseQuorateReminderService(
        this ISiloBuilder builder,
        Action<QuorateReminderTableOptions>? configure = null
    ) =>
        builder
            .AddReminders()
            .ConfigureServices(services =>
                AddProvider(services, Options.DefaultName, configure).AddSingleton<IReminderTable, QuorateReminderTable>()
            );

    /// <summary>Stores grain state in Quorate, unless a grain names another provider.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="configure">A callback that configures the provider.</param>
    /// <returns>The builder.</returns>
    public static ISiloBuilder AddQuorateGrainStorageAsDefault(
        this ISiloBuilder builder,
        Action<QuorateStorageOptions>? configure = null
    ) => builder.AddQuorateGrainStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, configure);

    /// <summary>Adds a named provider that stores grain state in Quorate.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="name">The name of the provider.</param>
    /// <param name="configure">A callback that configures the provider.</param>
    /// <returns>The builder.</returns>
    public static ISiloBuilder AddQuorateGrainStorage(
        this ISiloBuilder builder,
        string name,
        Action<QuorateStorageOptions>? configure = null
    ) =>
        builder.ConfigureServices(services =>
            AddProvider(services, name, configure)
                .AddTransient<
                    IPostConfigureOptions<QuorateStorageOptions>,
                    DefaultStorageProviderSerializerOptionsConfigurator<QuorateStorageOptions>
                >()
                .AddGrainStorage(name, CreateStorage)
        );

    /// <summary>Records the location of each grain in Quorate, unless the grain names another directory.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="configure">A callback that configures the provider.</param>
    /// <returns>The builder.</returns>
    public static ISiloBuilder UseQuorateGrainDirectoryAsDefault(
        this ISiloBuilder builder,
        Action<QuorateGrainDirectoryOptions>? configure = null
    ) => builder.AddQuorateGrainDirectory(GrainDirectoryAttribute.DEFAULT_GRAIN_DIRECTORY, configure);

    /// <summary>Adds a named grain directory that is stored in Quorate.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="name">The name of the provider.</param>
    /// <param name="configure">A callback that configures the provider.</param>
    /// <returns>The builder.</returns>
    public static ISiloBuilder AddQuorateGrainDirectory(
        this ISiloBuilder builder,
        string name,
        Action<QuorateGrainDirectoryOptions>? configure = null
    ) => builder.ConfigureServices(services => AddProvider(services, name, configure).AddGrainDirectory(name, CreateDirectory));

    private static void AddHealthCheck(HealthCheckServiceOptions checks)
    {
        if (!checks.Registrations.Any(static check => check.Name == RunningServices.CheckName))
            checks.Registrations.Add(
                new(
                    RunningServices.CheckName,
                    static provider => provider.GetRequiredService<RunningServices>(),
                    HealthStatus.Degraded,
                    tags: null
                )
            );
    }

    private static IServiceCollection AddClustering(IServiceCollection services, Action<QuorateClusteringOptions>? configure)
    {
        services.TryAddSingleton<MembershipStore>();
        return AddProvider(services, Options.DefaultName, configure);
    }

    private static IServiceCollection AddProvider<TOptions>(IServiceCollection services, string name, Action<TOptions>? configure)
        where TOptions : QuorateProviderOptions, new()
    {
        services.TryAddSingleton<QuorateClients>();
        services.AddOptions<TOptions>(name).Configure(configure ?? (static _ => { }));
        services.AddTransient<IConfigurationValidator>(provider => new OptionsCheck(provider, () =>
            provider.GetOptionsByName<TOptions>(name)
        ));

        // Otherwise, a grain's caller would get a serialization error instead of the reason why the grain's storage failed.
        return services.Configure<ExceptionSerializationOptions>(static o => o.SupportedNamespacePrefixes.Add(nameof(Quorate)));
    }

    private static QuorateGrainStorage CreateStorage(IServiceProvider services, string name) =>
        ActivatorUtilities.CreateInstance<QuorateGrainStorage>(services, name, services.GetOptionsByName<QuorateStorageOptions>(name));

    private static QuorateGrainDirectory CreateDirectory(IServiceProvider services, string name) =>
        ActivatorUtilities.CreateInstance<QuorateGrainDirectory>(services, services.GetOptionsByName<QuorateGrainDirectoryOptions>(name));

    /// <summary>Reports invalid options at the start, instead of at the first grain call.</summary>
    private sealed class OptionsCheck(IServiceProvider services, Func<QuorateProviderOptions> options) : IConfigurationValidator
    {
        public void ValidateConfiguration() => services.GetRequiredService<QuorateClients>().GroupOf(options());
    }
}
