using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Quorate;
using Quorate.Jobs;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides an extension method that registers scheduled jobs.</summary>
public static class QuorateJobServiceCollectionExtensions
{
    /// <summary>
    /// Registers a job whose occurrences are enqueued once in the cluster, and run at least once. You must also call <c>AddQuorate</c> or
    /// <c>AddQuorateClient</c>.
    /// </summary>
    /// <remarks>The schedule follows the registered <see cref="TimeProvider"/>, if there is one.</remarks>
    /// <typeparam name="TJob">The job.</typeparam>
    /// <param name="services">The service collection.</param>
    /// <param name="schedule">A cron expression with five fields, or with six if the first is the second, or a macro such as @daily.</param>
    /// <param name="configure">A callback that configures the job.</param>
    /// <returns>The service collection.</returns>
    /// <exception cref="ArgumentException">The schedule or an option is invalid, or another job has the same name.</exception>
    public static IServiceCollection AddQuorateJob<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TJob>(
        this IServiceCollection services,
        string schedule,
        Action<QuorateJobOptions>? configure = null
    )
        where TJob : class, IQuorateJob
    {
        ArgumentNullException.ThrowIfNull(services);
        var options = new QuorateJobOptions { Name = typeof(TJob).Name };
        configure?.Invoke(options);
        var job = new JobDefinition(typeof(TJob), schedule, options);
        if (services.Any(other => !other.IsKeyedService && other.ImplementationInstance is JobDefinition known && known.Name == job.Name))
            throw new ArgumentException($"There is already a job named \"{job.Name}\". Set the option Name to distinguish them.");
        services.TryAddScoped<TJob>();
        services.TryAddSingleton(static provider => new QuorateJobs(
            provider.GetService<QuorateClient>()
                ?? throw new InvalidOperationException("No QuorateClient is registered. Call AddQuorate or AddQuorateClient."),
            provider.GetService<TimeProvider>()
        ));
        return services.AddSingleton(job).AddHostedService<JobService>();
    }
}
