using Quorate.Shell;
using Services = Microsoft.Extensions.DependencyInjection.IServiceCollection;

namespace Quorate.Release.Tests.Contracts.Programs;

/// <summary>Imports AddQuorate from Quorate.Shell, as early programs for release 0.1.0 did.</summary>
internal static class OldUsing
{
    public static Services Add(Services services) => services.AddQuorate(o => o.Id = 7);
}
