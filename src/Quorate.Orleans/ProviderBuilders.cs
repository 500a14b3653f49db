using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Storage;
using Quorate.Orleans;

[assembly: RegisterProvider("Quorate", "Clustering", "Silo", typeof(ClusteringBuilder))]
[assembly: RegisterProvider("Quorate", "Clustering", "Client", typeof(ClusteringBuilder))]
[assembly: RegisterProvider("Quorate", "Reminders", "Silo", typeof(RemindersBuilder))]
[assembly: RegisterProvider("Quorate", "GrainStorage", "Silo", typeof(GrainStorageBuilder))]
[assembly: RegisterProvider("Quorate", "GrainDirectory", "Silo", typeof(GrainDirectoryBuilder))]

namespace Quorate.Orleans;

/// <summary>Reads the options of a provider whose configuration section has the ProviderType "Quorate".</summary>
internal static class ProviderSection
{
    public static void Read(IConfigurationSection section, QuorateProviderOptions options)
    {
        options.ServiceKey = section["ServiceKey"] ?? section["ConnectionName"];
        options.ConnectionString = section["ConnectionString"];
        options.Group = section["Group"] ?? options.Group;
        options.Timeout = TimeOf(section, "Timeout") ?? options.Timeout;
        if (options is QuorateGrainDirectoryOptions directory)
            directory.SeparateByServiceId = section.GetValue("SeparateByServiceId", directory.SeparateByServiceId);
        if (options is not QuorateClusteringOptions clustering)
            return;
        clustering.StartTimeout = TimeOf(section, "StartTimeout") ?? clustering.StartTimeout;
        clustering.SeparateByServiceId = section.GetValue("SeparateByServiceId", clustering.SeparateByServiceId);
        clustering.AllowMixedServiceIds = section.GetValue("AllowMixedServiceIds", clustering.AllowMixedServiceIds);
    }

    /// <summary>Refuses a plain number, which .NET would read as days.</summary>
    private static TimeSpan? TimeOf(IConfigurationSection section, string key) =>
        section[key] is not { } text ? null
        : text.Contains(':', StringComparison.Ordinal) ? section.GetValue<TimeSpan>(key)
        : throw new OrleansConfigurationException($"{section.Path}:{key} is \"{text}\". It must be a time such as 00:00:20.");
}

internal sealed class ClusteringBuilder : IProviderBuilder<ISiloBuilder>, IProviderBuilder<IClientBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseQuorateClustering(options => ProviderSection.Read(configurationSection, options));

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseQuorateClustering(options => ProviderSection.Read(configurationSection, options));
}

internal sealed class RemindersBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseQuorateReminderService(options => ProviderSection.Read(configurationSection, options));
}

internal sealed class GrainStorageBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        builder.AddQuorateGrainStorage(name!, options => ProviderSection.Read(configurationSection, options));
        if (configurationSection["SerializerKey"] is { Length: > 0 } key)
            builder
                .Services.AddOptions<QuorateStorageOptions>(name)
                .Configure<IServiceProvider>(
                    (options, services) => options.GrainStorageSerializer = services.GetRequiredKeyedService<IGrainStorageSerializer>(key)
                );
    }
}

internal sealed class GrainDirectoryBuilder : IProviderBuilder<ISiloBuilder>
{
    /// <summary>Orleans writes "Default" for the default storage provider, but knows its default directory only as "default".</summary>
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.AddQuorateGrainDirectory(
            name is "Default" ? global::Orleans.GrainDirectory.GrainDirectoryAttribute.DEFAULT_GRAIN_DIRECTORY : name!,
            options => ProviderSection.Read(configurationSection, options)
        );
}
