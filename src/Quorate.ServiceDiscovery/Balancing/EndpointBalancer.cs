using System.Numerics;

namespace Quorate.ServiceDiscovery;

/// <summary>What a caller has observed at one address.</summary>
internal sealed class EndpointHistory(Uri address)
{
    public Uri Address => address;

    /// <summary>Gets or sets the number of attempts that are waiting for a response.</summary>
    public int Pending { get; set; }

    public long LastTurn { get; set; }

    /// <summary>Gets or sets the last 64 outcomes. The lowest bit is the latest, and 1 is a failure.</summary>
    public ulong Outcomes { get; set; }

    public int Failures => BitOperations.PopCount(Outcomes);

    public int FailuresInARow => BitOperations.TrailingZeroCount(~Outcomes);

    /// <summary>Gets or sets whether the address has failed far more often than the others, and has not succeeded since.</summary>
    public bool IsOutlier { get; set; }

    public int Ejections { get; set; }

    public TimeSpan EjectedUntil { get; set; }
}

/// <summary>
/// Chooses an address for each attempt, with Envoy's least-request balancing, outlier detection and panic threshold. It does no I/O, and
/// is not thread-safe.
/// </summary>
internal sealed class EndpointBalancer(TimeProvider time)
{
    private const int ExcessInARow = 3;
    private const int ExcessInHistory = 8;
    private const int MaxEjections = 10;

    private static readonly TimeSpan s_baseEjection = TimeSpan.FromSeconds(30);

    private readonly long _created = time.GetTimestamp();
    private Dictionary<Uri, EndpointHistory> _known = [];
    private EndpointHistory[] _candidates = [];
    private long _turn;

    public int CandidateCount => _candidates.Length;

    private TimeSpan Now => time.GetElapsedTime(_created);

    /// <summary>Sets the addresses to choose from. The other known ones keep their history, because a health check may flap.</summary>
    public void Update(IEnumerable<Uri> known, Uri[] candidates)
    {
        _known = known.ToDictionary(static address => address, address => _known.GetValueOrDefault(address) ?? new(address));
        _candidates = [.. candidates.Select(address => _known[address])];
        ApplyPanicThreshold();
    }

    /// <summary>Returns the candidates that are not ejected.</summary>
    public EndpointHistory[] Usable()
    {
        var now = Now;
        return Array.FindAll(_candidates, one => one.EjectedUntil <= now);
    }

    /// <summary>Takes turns among the least busy addresses. One that hangs thus loses its share long before the first timeout.</summary>
    /// <param name="tried">The addresses of the request's earlier attempts, in their order.</param>
    public Uri? Choose(Uri[] tried)
    {
        var choices = Usable();
        if (choices.Length == 0)
            return null;
        if (tried is [.., var previous])
            choices = Prefer(Prefer(choices, one => one.Address != previous), one => !tried.Contains(one.Address));
        // An address that fails quickly is never busy, so it must not attract the others' share.
        int least = Prefer(choices, static one => one.FailuresInARow < ExcessInARow).Min(static one => one.Pending);
        var chosen = choices.Where(one => one.Pending <= least).MinBy(static one => one.LastTurn)!;
        chosen.LastTurn = ++_turn;
        return chosen.Address;
    }

    /// <summary>Starts an attempt. Returns null if the address is unknown.</summary>
    public EndpointHistory? Begin(Uri address)
    {
        if (_known.TryGetValue(address, out var endpoint))
            endpoint.Pending++;
        return endpoint;
    }

    /// <summary>Ends an attempt. Returns the duration of the ejection that it has caused, if any.</summary>
    public TimeSpan? End(EndpointHistory endpoint, bool hasFailed)
    {
        var now = Now;
        endpoint.Pending--;
        if (endpoint.EjectedUntil > now || _known.GetValueOrDefault(endpoint.Address) != endpoint)
            return null; // the attempt began before the ejection or the removal
        endpoint.Outcomes = (endpoint.Outcomes << 1) | (hasFailed ? 1UL : 0);
        endpoint.IsOutlier = hasFailed && (endpoint.IsOutlier || FailsMoreThanOthers(endpoint));
        if (!endpoint.IsOutlier)
            return null;
        bool hadRecovered = now - endpoint.EjectedUntil > s_baseEjection * MaxEjections;
        endpoint.Ejections = hadRecovered ? 1 : Math.Min(endpoint.Ejections + 1, MaxEjections);
        endpoint.EjectedUntil = now + (s_baseEjection * endpoint.Ejections);
        ApplyPanicThreshold();
        return endpoint.EjectedUntil > now ? endpoint.EjectedUntil - now : null;
    }

    /// <summary>Compares with the other addresses, because a bad request or a shared database causes failures at all of them.</summary>
    private bool FailsMoreThanOthers(EndpointHistory endpoint)
    {
        double usual = _candidates.Where(one => one != endpoint && !one.IsOutlier).Average(static one => (int?)one.Failures) ?? 0;
        return endpoint.FailuresInARow >= usual + ExcessInARow || endpoint.Failures >= (2 * usual) + ExcessInHistory;
    }

    /// <summary>Ends all ejections if most candidates are failing, because the rest may not withstand the whole load.</summary>
    private void ApplyPanicThreshold()
    {
        if (_candidates.Count(static one => one.IsOutlier) <= _candidates.Length / 2)
            return;
        foreach (var endpoint in _candidates)
            (endpoint.Ejections, endpoint.EjectedUntil) = (0, TimeSpan.Zero);
    }

    private static EndpointHistory[] Prefer(EndpointHistory[] all, Predicate<EndpointHistory> isBetter) =>
        Array.FindAll(all, isBetter) is { Length: > 0 } better ? better : all;
}
