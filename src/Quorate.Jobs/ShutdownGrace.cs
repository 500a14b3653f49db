using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Quorate.Jobs;

/// <summary>Determines how long a running attempt may continue after its host has begun to stop.</summary>
internal static class ShutdownGrace
{
    /// <summary>The rest of the host's timeout is for the canceled attempt and the other services.</summary>
    private const double Share = 2.0 / 3;

    private static readonly TimeSpan s_defaultTimeout = TimeSpan.FromSeconds(30);

    public static TimeSpan Of(IServiceProvider services)
    {
        try
        {
            return Share * (ReadTimeout(services) is { Ticks: >= 0 } timeout ? timeout : s_defaultTimeout);
        }
        catch (Exception missing) when (missing is FileNotFoundException or FileLoadException)
        {
            return Share * s_defaultTimeout;
        }
    }

    /// <summary>Loads the assembly of the generic host. The package does not depend on it, so another kind of host may lack it.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static TimeSpan? ReadTimeout(IServiceProvider services) => services.GetService<IOptions<HostOptions>>()?.Value.ShutdownTimeout;
}
