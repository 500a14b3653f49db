using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Primitives;

namespace Quorate.ServiceDiscovery;

/// <summary>A caller's copy of the registry, with the entries that have disappeared and the addresses that do not respond.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and its tokens outlive it.")]
internal sealed class ServiceDirectory(TimeProvider time)
{
    /// <summary>The entry of a crashed instance ends sooner. One that lasts longer had its port closed by a firewall or a proxy.</summary>
    private static readonly TimeSpan s_maxSessionAfterExit = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, ServiceRecord> _records = [];

    /// <summary>The keys that disappeared without a withdrawal, each with the start of its grace period.</summary>
    private readonly Dictionary<string, long> _missing = [];

    /// <summary>When each key's port closed. Such a key gets no grace period, because any program may have opened it since.</summary>
    private readonly Dictionary<string, long> _exited = [];

    private readonly HashSet<Uri> _monitored = [];
    private readonly HashSet<Uri> _suspected = [];
    private readonly HashSet<Uri> _unreachable = [];
    private readonly HashSet<Uri> _closed = [];
    private volatile CancellationTokenSource _changed = new();

    /// <summary>The entries that are in the registry, by address. It is built when it is needed.</summary>
    private ILookup<Uri, ServiceRecord>? _owners;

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

    /// <summary>Returns the ready instances, or otherwise the stopping ones, which still serve while a successor registers.</summary>
    public ServiceRecord[] UsableInstancesOf(string service)
    {
        lock (_gate)
        {
            var byState = _records
                .Values.Where(one => one.Service.Equals(service, StringComparison.OrdinalIgnoreCase))
                .Where(one => !RivalsOf(one).Any(rival => rival.BoundAt > one.BoundAt)) // it has crashed, but its session remains
                .ToLookup(static one => one.State);
            return [.. byState[byState.Contains(ServiceRecord.Ready) ? ServiceRecord.Ready : ServiceRecord.Stopping]];
        }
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
            _owners = null;
            if (isComplete)
                _exited.Clear(); // an instance that was restarted during an outage has not yet been able to register
            foreach (string key in isComplete ? [.. entries.Keys.Union(_records.Keys)] : entries.Keys.ToArray())
                Apply(key, entries.GetValueOrDefault(key));
            RemoveEnded();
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

    /// <summary>Requests probes of addresses for as long as they are in the registry. YARP does not report its failures.</summary>
    public void Monitor(Uri[] addresses)
    {
        lock (_gate)
            _monitored.UnionWith(addresses);
    }

    public Uri[] TakeAddressesToProbe()
    {
        lock (_gate)
        {
            var known = _records.Values.SelectMany(AddressesOf).ToHashSet();
            _unreachable.IntersectWith(known);
            _closed.IntersectWith(_unreachable);
            _monitored.IntersectWith(known);
            var missing = _missing.Keys.SelectMany(key => AddressesOf(_records[key]));
            Uri[] addresses = [.. missing.Union(_suspected).Union(_unreachable).Union(_monitored)];
            _suspected.Clear();
            return addresses;
        }
    }

    public void Report(Uri address, ProbeResult result)
    {
        lock (_gate)
        {
            if (result == ProbeResult.Responds ? _unreachable.Remove(address) : _unreachable.Add(address))
                Notify();
            if (result != ProbeResult.Refused || !_closed.Add(address))
                return;
            foreach (var (key, _) in _records.Where(one => HasExited(one.Value, address)))
                _exited[key] = time.GetTimestamp();
            RemoveEnded();
        }
    }

    /// <summary>Ignores a refusal while another address in use responds, because a firewall may close only one port.</summary>
    private bool HasExited(ServiceRecord record, Uri refused) =>
        AddressesOf(record).Contains(refused)
        && (_monitored.Contains(refused) ? AddressesOf(record).Where(_monitored.Contains) : AddressesOf(record)).All(_unreachable.Contains);

    private static IEnumerable<Uri> AddressesOf(ServiceRecord record) => EndpointChoice.VisibleIn(record).Select(static one => one.Url);

    private void Apply(string key, ServiceRecord? record)
    {
        if (record is not null)
        {
            _records[key] = record;
            _missing.Remove(key);
            _exited.Remove(key);
        }
        else if (_records.GetValueOrDefault(key)?.State == ServiceRecord.Ready)
            _missing[key] = Stopwatch.GetTimestamp();
        else
            Remove([key]);
    }

    /// <summary>Removes the missing entries of processes that have ended, because another program could answer their probes.</summary>
    private void RemoveEnded() => Remove(_missing.Keys.Where(key => HasJustExited(key) || RivalsOf(_records[key]).Any()));

    private bool HasJustExited(string key) => _exited.TryGetValue(key, out long at) && time.GetElapsedTime(at) < s_maxSessionAfterExit;

    /// <summary>Returns the entries of other applications that have one of the same addresses.</summary>
    private IEnumerable<ServiceRecord> RivalsOf(ServiceRecord record)
    {
        var owners = _owners ??= _records
            .Where(one => !_missing.ContainsKey(one.Key))
            .SelectMany(static one => AddressesOf(one.Value), static (one, url) => (Url: url, Record: one.Value))
            .ToLookup(static one => one.Url, static one => one.Record);
        return AddressesOf(record).SelectMany(url => owners[url]).Where(other => other.Instance != record.Instance);
    }

    private void Remove(IEnumerable<string> keys)
    {
        foreach (string key in keys.ToArray())
        {
            _records.Remove(key);
            _missing.Remove(key);
            _exited.Remove(key);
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
