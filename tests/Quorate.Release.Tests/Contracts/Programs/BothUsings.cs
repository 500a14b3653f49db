using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Quorate.Shell;

namespace Quorate.Release.Tests.Contracts.Programs;

/// <summary>Imports both namespaces, as most programs do. The call must not be ambiguous for any type of the collection.</summary>
internal static class BothUsings
{
    public static IServiceCollection Add(IServiceCollection services)
    {
        var section = new ConfigurationBuilder().AddInMemoryCollection([new("id", "7")]).Build();
        return services.AddQuorate(o => o.Id = 1).AddQuorate(section);
    }

    public static IServiceCollection AddToNew()
    {
        var services = new ServiceCollection().AddQuorate(o => o.Id = 7);
        services.AddHealthChecks().AddQuorate();
        return services;
    }
}
