using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Hosting;
using Quorate;
using Quorate.Client.StateMachines;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds replicated state machines to a host.</summary>
public static class QuorateStateMachineServiceCollectionExtensions
{
    /// <summary>Adds a <see cref="QuorateStateMachine{TState}"/> as a singleton, which opens and closes with the host.</summary>
    /// <remarks>
    /// The start waits up to ten seconds for the copy to load. After that, calls wait for it. Commands raise the machine's version only
    /// once the host has started, so a release that fails to start can be rolled back.
    /// </remarks>
    /// <typeparam name="TState">The class with the state and its commands.</typeparam>
    /// <param name="services">The services, which must include a client or an embedded member.</param>
    /// <param name="name">The name of the state machine.</param>
    /// <param name="group">The partition group.</param>
    /// <exception cref="InvalidOperationException">The class was already added.</exception>
    [RequiresUnreferencedCode(Codec.UsesReflection), RequiresDynamicCode(Codec.UsesReflection)]
    public static IServiceCollection AddQuorateStateMachine<TState>(this IServiceCollection services, string name, string group = "default")
        where TState : class, new()
    {
        if (services.Any(static service => service.ServiceType == typeof(OpenMachine<TState>)))
            throw new InvalidOperationException($"{typeof(TState)} was already added. Open further machines with OpenStateMachineAsync.");
        return services
            .AddSingleton(provider => new OpenMachine<TState>(
                new(provider.GetRequiredService<QuorateClient>().GetGroup(group), name),
                provider.GetService<IHostApplicationLifetime>()?.ApplicationStarted
            ))
            .AddSingleton<QuorateStateMachine<TState>>(static provider => provider.GetRequiredService<OpenMachine<TState>>())
            .AddHostedService<Lifetime<TState>>();
    }

    /// <summary>Leaves the copy open when the host stops, because other services may still use it. The container disposes it.</summary>
    private sealed class Lifetime<TState>(OpenMachine<TState> machine) : IHostedService
        where TState : class, new()
    {
        /// <summary>An outage does not fail the start, because an embedded member's quorum may depend on it.</summary>
        public Task StartAsync(CancellationToken cancellationToken) => machine.TryOpenAsync(TimeSpan.FromSeconds(10), cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => machine.TryStoreSnapshotAsync(cancellationToken);
    }
}
