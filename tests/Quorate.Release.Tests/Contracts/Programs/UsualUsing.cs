using Microsoft.Extensions.DependencyInjection;

namespace Quorate.Release.Tests.Contracts.Programs;

/// <summary>Imports AddQuorate from the conventional namespace for such extension methods.</summary>
internal static class UsualUsing
{
    public static IServiceCollection Add(IServiceCollection services) => services.AddQuorate(o => o.Id = 7);
}
