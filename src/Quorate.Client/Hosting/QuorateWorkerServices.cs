using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Quorate;
using Quorate.Client;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides the extension method that registers the workers of a work queue.</summary>
public static class QuorateWorkerServiceCollectionExtensions
{
    /// <summary>Registers a hosted service that processes the items of a work queue on every instance of the application.</summary>
    /// <remarks>
    /// Each attempt gets a new <typeparamref name="TWorker"/> in its own scope. Failures, outages and stopping are handled as by
    /// <see cref="QuorateWorkQueue{T}.RunAsync"/>.
    /// </remarks>
    /// <typeparam name="TWorker">The class that processes an item.</typeparam>
    /// <typeparam name="T">The type of the items' values.</typeparam>
    /// <param name="services">The service collection.</param>
    /// <param name="queue">The name of the work queue.</param>
    /// <param name="parallelism">The maximum number of items that this instance processes concurrently.</param>
    /// <param name="options">The retry settings, or <see langword="null"/> for the defaults.</param>
    /// <param name="group">The queue's partition group, or <see langword="null"/> for the default group.</param>
    public static IServiceCollection AddQuorateWorker<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TWorker,
        T
    >(this IServiceCollection services, string queue, int parallelism = 1, WorkQueueOptions? options = null, string? group = null)
        where TWorker : class, IQuorateWorker<T>
    {
        ArgumentException.ThrowIfNullOrEmpty(queue);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(parallelism);
        options = Queues.Checked(options);
        services.TryAddScoped<TWorker>();
        return services.AddSingleton<IHostedService>(provider =>
        {
            var client = provider.GetRequiredService<QuorateClient>();
            return new WorkerService<TWorker, T>(
                (group is null ? client : client.GetGroup(group)).GetWorkQueue<T>(queue, options),
                parallelism,
                provider.GetRequiredService<IServiceScopeFactory>()
            );
        });
    }
}
