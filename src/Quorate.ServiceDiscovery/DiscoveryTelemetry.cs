using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;

namespace Quorate.ServiceDiscovery;

/// <summary>Publishes a caller's metrics, and logs its ejections.</summary>
internal sealed class DiscoveryTelemetry
{
    private readonly Counter<long> _attempts;
    private readonly Counter<long> _ejections;
    private readonly Counter<long> _probes;
    private readonly DiscoveryLog _log;

    public DiscoveryTelemetry(IEnumerable<ServiceRoute> routes, IServiceProvider services)
    {
        var meter = services.GetRequiredService<IMeterFactory>().Create(DiscoveryLog.Category);
        _attempts = meter.CreateCounter<long>("quorate.service.attempts", "{attempt}", "Attempts that were sent to instances.");
        _ejections = meter.CreateCounter<long>("quorate.service.ejections", "{ejection}", "Ejections of endpoints that kept failing.");
        _probes = meter.CreateCounter<long>("quorate.service.probes", "{probe}", "TCP probes of endpoints.");
        meter.CreateObservableGauge("quorate.service.endpoints", () => routes.SelectMany(Measure), "{endpoint}", "Endpoints of services.");
        _log = new(services);
    }

    public void CountAttempt(string url, Outcome outcome) =>
        _attempts.Add(
            1,
            UrlTag(url),
            OutcomeTag(
                outcome switch
                {
                    Outcome.Succeeded => "succeeded",
                    Outcome.Failed => "failed",
                    Outcome.Declined => "declined",
                    _ => "canceled",
                }
            )
        );

    public void CountProbe(ProbeResult result) =>
        _probes.Add(
            1,
            OutcomeTag(
                result switch
                {
                    ProbeResult.Responds => "responded",
                    ProbeResult.Refused => "refused",
                    _ => "unreachable",
                }
            )
        );

    public void ReportEjection(string url, Uri address, TimeSpan duration)
    {
        _ejections.Add(1, UrlTag(url));
        _log.Warn(
            $"The instance {address.GetLeftPart(UriPartial.Authority)} of {url} receives no requests for {duration.TotalSeconds:0} s, "
                + "because it fails or times out more often than the others. Check its log."
        );
    }

    private static Measurement<long>[] Measure(ServiceRoute route)
    {
        var (used, ejected, unavailable) = route.Count();
        return [Of(used, "used"), Of(ejected, "ejected"), Of(unavailable, "unavailable")];

        Measurement<long> Of(int count, string state) => new(count, UrlTag(route.Url), new("quorate.service.state", state));
    }

    private static KeyValuePair<string, object?> UrlTag(string url) => new("quorate.service.url", url);

    private static KeyValuePair<string, object?> OutcomeTag(string outcome) => new("quorate.service.outcome", outcome);
}
