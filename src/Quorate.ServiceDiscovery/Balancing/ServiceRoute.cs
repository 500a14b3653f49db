using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.ServiceDiscovery;

namespace Quorate.ServiceDiscovery;

/// <summary>Connects the balancer of one URL, such as <c>http://orders</c>, to the directory and to concurrent requests.</summary>
internal sealed class ServiceRoute(ServiceEndpointQuery query, Func<Uri, ServiceEndpoint> createEndpoint, ServiceRoutes owner)
{
    private readonly Lock _gate = new();
    private readonly EndpointBalancer _balancer = new(owner.Time);
    private readonly ChangeSignal _changed = new();
    private volatile HashSet<Uri> _addresses = [];
    private EndpointHistory[] _published = [];
    private long? _directoryChanges;
    private long _lastUse = owner.Time.GetTimestamp();

    public string Url { get; } = $"{query}";

    /// <summary>Gets the addresses that are in use, or that may come into use without a change in the registry.</summary>
    public IReadOnlySet<Uri> Addresses => _addresses;

    public TimeSpan IdleTime => owner.Time.GetElapsedTime(Volatile.Read(ref _lastUse));

    public string? HostNameOf(Uri address) => createEndpoint(address).Features.Get<IHostNameFeature>()?.HostName;

    /// <summary>Returns the usable addresses, and a token that fires at an ejection, at its end, and at the end of this route.</summary>
    public (Uri[] Usable, IChangeToken Changed) List()
    {
        lock (_gate)
        {
            Refresh();
            return ([.. _published.Select(static one => one.Address)], _changed.Token);
        }
    }

    public (int Used, int Ejected, int Unavailable) Count()
    {
        lock (_gate)
            return (_published.Length, _balancer.CandidateCount - _published.Length, _addresses.Count - _balancer.CandidateCount);
    }

    /// <summary>Applies the changes of the directory and the passing of time.</summary>
    public void Update()
    {
        lock (_gate)
            Refresh();
    }

    public void MarkAsUsed() => Volatile.Write(ref _lastUse, owner.Time.GetTimestamp());

    public void Close() => _changed.Notify();

    public Uri? Choose(Uri[] tried)
    {
        lock (_gate)
        {
            Refresh();
            return _balancer.Choose(tried);
        }
    }

    public Attempt? Begin(Uri address)
    {
        MarkAsUsed();
        lock (_gate)
        {
            var attempt = _balancer.Begin(address);
            Refresh(); // a trial removes the address from YARP's list
            return attempt;
        }
    }

    public void End(Attempt attempt, Outcome outcome)
    {
        TimeSpan? ejection;
        lock (_gate)
        {
            if (outcome == Outcome.Canceled && _balancer.HasTimedOut(attempt))
                outcome = Outcome.Failed;
            ejection = _balancer.End(attempt, outcome);
            Refresh();
        }
        owner.Telemetry.CountAttempt(Url, outcome);
        if (ejection is { } duration)
            owner.Telemetry.ReportEjection(Url, attempt.Endpoint.Address, duration);
    }

    private void Refresh()
    {
        if (_directoryChanges != owner.Directory.Changes)
            ReadDirectory();
        var usable = _balancer.Usable();
        if (usable.SequenceEqual(_published))
            return;
        _published = usable;
        _changed.Notify();
    }

    /// <summary>Selects the first tier that responds. An address that does not loses its history, so a restart ends its ejection.</summary>
    private void ReadDirectory()
    {
        var directory = owner.Directory;
        _directoryChanges = directory.Changes;
        var tiers = Array.ConvertAll(directory.TiersOf(query.ServiceName), tier => EndpointChoice.Select(tier, query, owner.Options));
        var responding = Array.ConvertAll(tiers, directory.Responding);
        var candidates = responding.Concat(tiers).FirstOrDefault(static tier => tier.Length > 0, []);
        _addresses = [.. tiers.SelectMany(static tier => tier)];
        _balancer.Update(responding.SelectMany(static tier => tier).Union(candidates), candidates);
    }
}
