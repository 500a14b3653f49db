using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Primitives;

namespace Quorate.ServiceDiscovery;

/// <summary>A caller's copy of the registry, with the entries that have disappeared and the addresses that do not respond.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and its tokens outlive it.")]
internal sealed class ServiceDirectory
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, ServiceRecord> _records = [];

    /// <summary>The keys that disappeared without a withdrawal, each with the start of its grace period.</summary>
    private readonly Dictionary<string, long> _missing = [];

    private readonly HashSet<Uri> _suspected = [];
    private readonly HashSet<Uri> _unreachable = [];
    private volatile CancellationTokenSource _changed = new();

    /// <summary>Gets a token for the next change. Get it before reading the directory.</summary>
    public IChangeToken ChangeToken => new CancellationChangeToken(_changed.Token);

    public bool HasMissing
    {
        get
        {
            lock (_gate)
                return _missing.Count > 0;
        }
    }

    public ServiceRecord[] ReadyInstancesOf(string service)
    {
        lock (_gate)
            return
            [
                .. _records.Values.Where(one =>
                    one.State == ServiceRecord.Ready && one.Service.Equals(service, StringComparison.OrdinalIgnoreCase)
                ),
            ];
    }

    /// <summary>Leaves out the addresses that do not respond, unless none does.</summary>
    public Uri[] PreferReachable(Uri[] addresses)
    {
        lock (_gate)
            return addresses.All(_unreachable.Contains) ? addresses : [.. addresses.Except(_unreachable)];
    }

    /// <summary>Applies entries, where null is a removal. If they are the complete registry, all other keys count as removed.</summary>
    public void Apply(Dictionary<string, ServiceRecord?> entries, bool isComplete)
    {
        lock (_gate)
        {
            foreach (string key in isComplete ? [.. entries.Keys.Union(_records.Keys)] : entries.Keys.ToArray())
                Apply(key, entries.GetValueOrDefault(key));
            if (_missing.Count > 0)
                RemoveReplaced();
            Notify();
        }
    }

    public void RestartGracePeriods()
    {
        lock (_gate)
            foreach (string key in _missing.Keys.ToArray())
                _missing[key] = Stopwatch.GetTimestamp();
    }

    public void RemoveExpired(TimeSpan gracePeriod)
    {
        lock (_gate)
            Remove(_missing.Keys.Where(key => Stopwatch.GetElapsedTime(_missing[key]) > gracePeriod));
    }

    /// <summary>Requests a probe of an address. Returns false if it is not in the registry.</summary>
    public bool Suspect(Uri address)
    {
        lock (_gate)
        {
            if (!_records.Values.SelectMany(AddressesOf).Contains(address))
                return false;
            _suspected.Add(address);
            return true;
        }
    }

    public Uri[] TakeAddressesToProbe()
    {
        lock (_gate)
        {
            _unreachable.IntersectWith(_records.Values.SelectMany(AddressesOf));
            Uri[] addresses = [.. _missing.Keys.SelectMany(key => AddressesOf(_records[key])).Union(_suspected).Union(_unreachable)];
            _suspected.Clear();
            return addresses;
        }
    }

    public void SetReachable(Uri address, bool isReachable)
    {
        lock (_gate)
            if (isReachable ? _unreachable.Remove(address) : _unreachable.Add(address))
                Notify();
    }

    private static IEnumerable<Uri> AddressesOf(ServiceRecord record) => EndpointChoice.VisibleIn(record).Select(static one => one.Url);

    private void Apply(string key, ServiceRecord? record)
    {
        if (record is not null)
        {
            _records[key] = record;
            _missing.Remove(key);
        }
        else if (_records.GetValueOrDefault(key)?.State == ServiceRecord.Ready)
            _missing[key] = Stopwatch.GetTimestamp();
        else
            _records.Remove(key);
    }

    /// <summary>Removes missing entries whose address another application has registered, because it would answer their probes.</summary>
    private void RemoveReplaced()
    {
        var owners = _records
            .Where(one => !_missing.ContainsKey(one.Key))
            .SelectMany(static one => AddressesOf(one.Value), static (one, url) => (Url: url, one.Value.Instance))
            .ToLookup(static one => one.Url, static one => one.Instance);
        Remove(
            _missing.Keys.Where(key => AddressesOf(_records[key]).SelectMany(url => owners[url]).Any(id => id != _records[key].Instance))
        );
    }

    private void Remove(IEnumerable<string> keys)
    {
        foreach (string key in keys.ToArray())
        {
            _records.Remove(key);
            _missing.Remove(key);
            Notify();
        }
    }

    /// <summary>Fires the token. Its callbacks run on other threads, outside the lock.</summary>
    private void Notify()
    {
        var previous = _changed;
        _changed = new();
        _ = previous.CancelAsync();
    }
}
