using System.Diagnostics;
using Microsoft.Extensions.Primitives;

namespace Quorate.ServiceDiscovery;

/// <summary>A caller's copy of the registry, with the entries that have disappeared and the addresses that do not respond.</summary>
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

    private readonly HashSet<Uri> _suspected = [];
    private readonly HashSet<Uri> _unreachable = [];
    private readonly HashSet<Uri> _closed = [];
    private readonly ChangeSignal _changed = new();
    private HashSet<Uri> _inUse = [];

    /// <summary>The entries that are in the registry, by address. It is built when it is needed.</summary>
    private ILookup<Uri, ServiceRecord>? _owners;

    /// <summary>Gets a token for the next change. Get it before reading the directory.</summary>
    public IChangeToken ChangeToken => _changed.Token;

    /// <inheritdoc cref="ChangeSignal.Count"/>
    public long Changes => _changed.Count;

    public bool HasMissing
    {
        get
        {
            lock (_gate)
                return _missing.Count > 0;
        }
    }

    /// <summary>
    /// Returns the instances in the order of preference: the ready ones, the stopping ones, which still serve while a successor registers,
    /// and the unhealthy ones, because a check of a shared dependency fails everywhere at once.
    /// </summary>
    public ServiceRecord[][] TiersOf(string service)
    {
        lock (_gate)
        {
            var byState = _records
                .Values.Where(one => one.Service.Equals(service, StringComparison.OrdinalIgnoreCase))
                .Where(one => !RivalsOf(one).Any(rival => rival.BoundAt > one.BoundAt)) // it has crashed, but its session remains
                .ToLookup(static one => one.State);
            return
            [
                [.. byState[ServiceRecord.Ready]],
                [.. byState[ServiceRecord.Stopping]],
                [.. byState[ServiceRecord.Unhealthy].Where(Serves)],
            ];
        }
    }

    public Uri[] Responding(Uri[] addresses)
    {
        lock (_gate)
            return Array.FindAll(addresses, address => !_unreachable.Contains(address));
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
            _changed.Notify();
        }
    }

    public void RestartGracePeriods()
    {
        lock (_gate)
            foreach (string key in _missing.Keys.ToArray())
                _missing[key] = Stopwatch.GetTimestamp();
    }

    /// <summary>Ends grace periods, except that a service in use keeps its responding instances until a registered one is ready.</summary>
    public void RemoveExpired(TimeSpan gracePeriod, HashSet<Uri> inUse)
    {
        lock (_gate)
        {
            var replaced = _records
                .Where(one => one.Value.State == ServiceRecord.Ready && !_missing.ContainsKey(one.Key))
                .Select(static one => one.Value.Service)
                .ToHashSet(StringComparer.OrdinalIgnoreCase);
            bool IsNeeded(ServiceRecord record) =>
                !replaced.Contains(record.Service) && AddressesOf(record).Any(one => inUse.Contains(one) && !_unreachable.Contains(one));
            Remove(_missing.Keys.Where(key => Stopwatch.GetElapsedTime(_missing[key]) > gracePeriod && !IsNeeded(_records[key])));
        }
    }

    /// <summary>Requests a probe of an address.</summary>
    public void Suspect(Uri address)
    {
        lock (_gate)
            _suspected.Add(address);
    }

    /// <summary>Returns the addresses for the next round of probes. One that is not in use keeps its last result until it is.</summary>
    public Uri[] TakeAddressesToProbe(HashSet<Uri> inUse, bool isContinuous)
    {
        lock (_gate)
        {
            _inUse = inUse;
            _unreachable.IntersectWith(_records.Values.SelectMany(AddressesOf));
            _closed.IntersectWith(_unreachable);
            var missing = _missing.Keys.SelectMany(key => AddressesOf(_records[key]));
            Uri[] addresses = [.. missing.Union(_suspected).Union(isContinuous ? inUse : inUse.Intersect(_unreachable))];
            _suspected.Clear();
            return addresses;
        }
    }

    public void Report(Uri address, ProbeResult result)
    {
        lock (_gate)
        {
            if (result == ProbeResult.Responds ? _unreachable.Remove(address) : _unreachable.Add(address))
                _changed.Notify();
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
        && (_inUse.Contains(refused) ? AddressesOf(record).Where(_inUse.Contains) : AddressesOf(record)).All(_unreachable.Contains);

    private static IEnumerable<Uri> AddressesOf(ServiceRecord record) => EndpointChoice.VisibleIn(record).Select(static one => one.Url);

    private static bool Serves(ServiceRecord? record) =>
        record is { State: ServiceRecord.Ready } or { State: ServiceRecord.Unhealthy, IsFallback: true };

    private void Apply(string key, ServiceRecord? record)
    {
        bool hasServed = Serves(_records.GetValueOrDefault(key));
        if (record is not null)
        {
            _records[key] = record with { IsFallback = record.IsFallback ?? hasServed };
            _missing.Remove(key);
            _exited.Remove(key);
        }
        else if (hasServed)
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
            _changed.Notify();
        }
    }
}
