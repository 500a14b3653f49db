using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Quorate.Orleans;

/// <summary>Finds the client that a provider's options name. It owns those that it has to create.</summary>
internal sealed class QuorateClients(IServiceProvider services) : IDisposable
{
    private readonly Dictionary<string, QuorateClient> _created = [];

    public QuorateGroup GroupOf(QuorateProviderOptions options)
    {
        if (options.Timeout.TotalMilliseconds < 1 || options.Timeout.TotalDays > 1)
            throw new OrleansConfigurationException(
                $"{options.GetType().Name}.Timeout is {options.Timeout}. It must be from 1 ms to 1 day."
            );
        return ClientOf(options).GetGroup(options.Group);
    }

    public void Dispose()
    {
        lock (_created)
            foreach (var client in _created.Values)
                client.Dispose();
    }

    private QuorateClient ClientOf(QuorateProviderOptions options)
    {
        if (!string.IsNullOrEmpty(options.ConnectionString))
            return Create(options.ConnectionString);
        string name = string.IsNullOrEmpty(options.ServiceKey) ? "quorate" : options.ServiceKey;
        if (
            (services.GetKeyedService<QuorateClient>(name) ?? (name == "quorate" ? services.GetService<QuorateClient>() : null)) is
            { } client
        )
            return client;
        return Create(
            services.GetService<IConfiguration>()?.GetConnectionString(name)
                ?? throw new OrleansConfigurationException(
                    $"The Quorate provider has no cluster to connect to. Call AddQuorate or AddQuorateClient, or set \"ConnectionStrings:{name}\"."
                )
        );
    }

    private QuorateClient Create(string connectionString)
    {
        var options = new QuorateClientOptions
        {
            ConnectionString = connectionString,
            LoggerFactory = services.GetService<ILoggerFactory>(),
        };
        foreach (var step in services.GetServices<IPostConfigureOptions<QuorateClientOptions>>())
            step.PostConfigure(typeof(QuorateClients).FullName, options); // UseQuorateInMemory redirects all clients
        lock (_created)
            return _created.TryGetValue(connectionString, out var client)
                ? client
                : _created[connectionString] = QuorateClient.Create(options);
    }
}
