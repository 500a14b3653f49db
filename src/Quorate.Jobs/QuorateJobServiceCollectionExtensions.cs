using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quorate;
using Quorate.Jobs;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides extension methods that register scheduled and one-off jobs.</summary>
public static class QuorateJobServiceCollectionExtensions
{
    /// <summary>
    /// Registers a job whose occurrences are enqueued once in the cluster, and run at least once. You must also call <c>AddQuorate</c> or
    /// <c>AddQuorateClient</c>.
    /// </summary>
    /// <remarks>The schedule follows the registered <see cref="TimeProvider"/>, if there is one.</remarks>
    /// <typeparam name="TJob">The job.</typeparam>
    /// <param name="services">The service collection.</param>
    /// <param name="schedule">
    /// A cron expression with five fields, or with six if the first is the second, or a macro such as @daily. With @never, the job runs only
    /// on request.
    /// </param>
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
        Add(services, new JobDefinition(typeof(TJob), schedule, options), "Set the option Name").TryAddScoped<TJob>();
        return services;
    }

    /// <summary>
    /// Registers the handler of a one-off job, so that this instance runs the jobs that <see cref="QuorateJobs"/> enqueues with these
    /// arguments. You must also call <c>AddQuorate</c> or <c>AddQuorateClient</c>.
    /// </summary>
    /// <typeparam name="TJob">The handler.</typeparam>
    /// <typeparam name="TArguments">The arguments, whose type identifies the job.</typeparam>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">A callback that configures the job.</param>
    /// <returns>The service collection.</returns>
    /// <exception cref="ArgumentException">An option is invalid, or another job has the same name.</exception>
    public static IServiceCollection AddQuorateJob<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TJob,
        TArguments
    >(this IServiceCollection services, Action<QuorateOneOffJobOptions>? configure = null)
        where TJob : class, IQuorateJob<TArguments>
        where TArguments : IQuorateJobArguments
    {
        ArgumentNullException.ThrowIfNull(services);
        var options = new QuorateOneOffJobOptions { Common = { Name = OneOffHandler.NameOf(typeof(TArguments)) } };
        configure?.Invoke(options);
        var job = new JobDefinition(typeof(TJob), JobSchedule.Never, options.Common)
        {
            OneOff = OneOffHandler.Of<TArguments>(options.Parallelism),
        };
        Add(services, job, "A job has one handler. If two types of arguments share the name, use [QuorateJobName]").TryAddScoped<TJob>();
        return services;
    }

    /// <summary>Registers <see cref="QuorateJobs"/> and the jobs' health check, for an application that enqueues jobs but runs none.</summary>
    /// <remarks>The application needs the same <see cref="AddQuorateJobScope"/> as the one that runs them.</remarks>
    /// <param name="services">The service collection.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddQuorateJobs(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddSingleton(CreateJobs);
        services.TryAddSingleton<JobProblems>();
        return services.AddHostedService<JobService>().PostConfigure<HealthCheckServiceOptions>(AddHealthCheck);
    }

    /// <summary>Puts all jobs of this application into a scope, which separates them from other applications' jobs of the same name.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="scope">The name of the scope, which has 1 to 64 ASCII letters, digits, dots, hyphens or underscores.</param>
    /// <param name="continuesUnscopedJobs">
    /// Whether unscoped jobs with the same names are this application's, so that the scope takes them over when their instances have stopped.
    /// By default, they are if they name this application, or if they name none and have the same schedule.
    /// </param>
    /// <returns>The service collection.</returns>
    /// <exception cref="ArgumentException">The name is invalid, or the application already has another scope.</exception>
    public static IServiceCollection AddQuorateJobScope(this IServiceCollection services, string scope, bool? continuesUnscopedJobs = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        var added = new JobScope(JobScope.Check(scope), continuesUnscopedJobs);
        if (services.Any(other => !other.IsKeyedService && other.ImplementationInstance is JobScope known && known != added))
            throw new ArgumentException(
                $"Cannot add the job scope \"{scope}\": the application already has a scope. Call AddQuorateJobScope once."
            );
        services.TryAddSingleton(CreateJobs);
        return services.AddSingleton(added);
    }

    private static IServiceCollection Add(IServiceCollection services, JobDefinition job, string remedy) =>
        services.Any(other => !other.IsKeyedService && other.ImplementationInstance is JobDefinition known && known.Name == job.Name)
            ? throw new ArgumentException($"There is already a job named \"{job.Name}\". {remedy} to distinguish them.")
            : services.AddSingleton(job).AddQuorateJobs();

    private static QuorateJobs CreateJobs(IServiceProvider provider)
    {
        var client = provider.GetService<QuorateClient>()
            ?? throw new InvalidOperationException("No QuorateClient is registered. Call AddQuorate or AddQuorateClient.");
        return new QuorateJobs(client, provider.GetService<TimeProvider>()).InScope(provider.GetService<JobScope>()?.Name);
    }

    private static void AddHealthCheck(HealthCheckServiceOptions checks)
    {
        if (!checks.Registrations.Any(static check => check.Name == JobProblems.CheckName))
            checks.Registrations.Add(
                new(JobProblems.CheckName, static provider => provider.GetRequiredService<JobProblems>(), HealthStatus.Degraded, tags: null)
            );
    }
}
