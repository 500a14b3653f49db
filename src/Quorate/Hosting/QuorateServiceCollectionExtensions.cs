using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Quorate;
using Quorate.Custom;
using Quorate.Shell;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>
/// AddQuorate where it is found by typing. Programs with `using Quorate.Shell;` have <see cref="QuorateServices"/> too, with the same
/// arguments.
/// These methods are generic so that the compiler chooses those then: of two that fit alike it prefers the one without type parameters.
/// </summary>
public static class QuorateServiceCollectionExtensions
{
    /// <summary>Adds a member that starts and stops with the host. Calling it again only configures further.</summary>
    public static TServices AddQuorate<TServices>(this TServices services, Action<QuorateOptions> configure)
        where TServices : IServiceCollection
    {
        QuorateServices.AddQuorate(services, configure);
        return services;
    }

    /// <summary>The same from a section whose keys are the settings' names (<see cref="Settings"/>); an unknown key is an error.</summary>
    public static TServices AddQuorate<TServices>(this TServices services, IConfiguration section)
        where TServices : IServiceCollection
    {
        QuorateServices.AddQuorate(services, section);
        return services;
    }

    /// <summary>
    /// Adds a member that the application has created, and may have started already so that its configuration can be read from the
    /// cluster. The host starts it if necessary, stops it and disposes it.
    /// </summary>
    public static IServiceCollection AddQuorate(this IServiceCollection services, QuorateMember member)
    {
        ArgumentNullException.ThrowIfNull(member);
        services.AddSingleton(provider => !provider.GetServices<OwnKind>().Any() ? member : throw new InvalidOperationException(
            "AddQuoratePrimitive has no effect on a member that the application has created. Call AddPrimitive of that member instead."));
        return QuorateServices.AddHosting(services);
    }

    /// <summary>
    /// Adds a primitive of your own to the member: clients reach it by GetCustom(kind, name). All members need it, since any of them may
    /// lead.
    /// </summary>
    [Experimental("QUORATE001")]
    public static IServiceCollection AddQuoratePrimitive<TRequest, TAnswer>(
        this IServiceCollection services, string kind, CustomPrimitive<TRequest, TAnswer> primitive) =>
        services.AddSingleton(OwnKind.Of(kind, primitive));

    /// <summary>Checks with the tags live and ready.</summary>
    public static TBuilder AddQuorate<TBuilder>(this TBuilder builder)
        where TBuilder : IHealthChecksBuilder
    {
        QuorateServices.AddQuorate(builder);
        return builder;
    }
}
