using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quorate.Integrations;

namespace Quorate.ServiceDiscovery;

/// <summary>Writes the log of one component, with at most one warning per minute.</summary>
internal sealed partial class DiscoveryLog(IServiceProvider services)
{
    public const string Category = "Quorate.ServiceDiscovery";

    private const long WarningIntervalMillis = 60_000;

    private readonly ILogger _logger = new GuardedLogger(services.GetRequiredService<ILoggerFactory>().CreateLogger(Category));
    private long _nextWarning;

    public void Warn(string problem, Exception? failure = null)
    {
        if (Environment.TickCount64 < _nextWarning)
            return;
        _nextWarning = Environment.TickCount64 + WarningIntervalMillis;
        Problem(problem, failure);
    }

    [LoggerMessage(1, LogLevel.Information, "This instance of the service {Service} is {State} at {Endpoints}.")]
    public partial void Registered(string service, string state, EndpointRecord[] endpoints);

    [LoggerMessage(2, LogLevel.Information, "The service {Service} has only loopback addresses, so only callers on this machine use it.")]
    public partial void OnlyLoopback(string service);

    [LoggerMessage(3, LogLevel.Information, "The service {Service} is not registered, because its server does not listen on any address.")]
    public partial void NotListening(string service);

    [LoggerMessage(4, LogLevel.Warning, "{Problem}")]
    private partial void Problem(string problem, Exception? failure);
}
