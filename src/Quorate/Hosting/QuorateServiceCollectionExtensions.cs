using Microsoft.Extensions.Configuration;
using Quorate;
using Quorate.Custom;
using Quorate.Shell;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods that add an embedded member and its health checks to an application.</summary>
/// <remarks>
/// <see cref="QuorateServices"/> has equivalent methods. The methods in this class are generic, which prevents ambiguous calls when the
/// namespaces of both classes are imported.
/// </remarks>
public static class QuorateServiceCollectionExtensions
{
    /// <summary>Adds a member that starts and stops with the host, and its client. Further calls configure the same member.</summary>
    /// <remarks>
    /// This method does not read the configuration section <c>Quorate</c>. Prefer <c>builder.AddQuorate</c>, which does.
    /// With <see cref="QuorateOptions.Join"/>, it also adds the member's health checks.
    /// </remarks>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">Sets the member's options.</param>
    /// <returns>The service collection.</returns>
    public static TServices AddQuorate<TServices>(this TServices services, Action<QuorateOptions> configure)
        where TServices : IServiceCollection
    {
        QuorateServices.AddQuorate(services, configure);
        return services;
    }

    /// <summary>Adds a member that starts and stops with the host, with options from configuration.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="section">
    /// The <c>Quorate</c> configuration section, or the configuration that contains it. The section's keys are the setting names in
    /// <see cref="Settings"/>. An unknown key is an error.
    /// </param>
    /// <returns>The service collection.</returns>
    public static TServices AddQuorate<TServices>(this TServices services, IConfiguration section)
        where TServices : IServiceCollection
    {
        QuorateServices.AddQuorate(services, section);
        return services;
    }

    /// <summary>
    /// Adds an existing member to the host. The host starts the member if the member is not running yet, and later stops and disposes it.
    /// </summary>
    /// <remarks>
    /// Use this overload to start the member before the host is built, for example to read the application's configuration from the
    /// cluster.
    /// </remarks>
    public static IServiceCollection AddQuorate(this IServiceCollection services, QuorateMember member)
    {
        ArgumentNullException.ThrowIfNull(member);
        services.AddSingleton(provider =>
            !provider.GetServices<CustomKind>().Any()
                ? member
                : throw new InvalidOperationException(
                    "AddQuoratePrimitive has no effect on a member that the application has created. Call AddPrimitive on that member instead."
                )
        );
        return QuorateServices.AddHosting(services);
    }

    /// <summary>
    /// Registers a custom primitive, which clients get with <c>GetCustom(kind, name)</c>. Register the primitive at every member, because
    /// any member can become the leader.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="kind">The name by which clients refer to this kind of primitive. It must not contain a slash.</param>
    /// <param name="primitive">The implementation.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddQuoratePrimitive<TRequest, TAnswer>(
        this IServiceCollection services,
        string kind,
        CustomPrimitive<TRequest, TAnswer> primitive
    ) => services.AddSingleton(CustomKind.Of(kind, primitive));

    /// <summary>Adds the health checks <c>quorate-live</c> and <c>quorate-ready</c>, tagged <c>live</c> and <c>ready</c>.</summary>
    public static TBuilder AddQuorate<TBuilder>(this TBuilder builder)
        where TBuilder : IHealthChecksBuilder
    {
        QuorateServices.AddQuorate(builder);
        return builder;
    }
}
