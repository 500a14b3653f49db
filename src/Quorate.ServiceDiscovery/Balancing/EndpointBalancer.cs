namespace Quorate.ServiceDiscovery;

/// <summary>
/// Chooses an address for each attempt, with round robin and with Envoy's outlier detection and panic threshold. It does no I/O, and is not
/// thread-safe.
/// </summary>
internal sealed class EndpointBalancer(TimeProvider time)
{
    private const int ExcessInARow = 3;
    private const int ExcessInHistory = 8;
    private const int MaxEjections = 10;

    private static readonly TimeSpan s_baseEjection = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_minTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan[] s_pauses = Array.ConvertAll<double, TimeSpan>([1, 3, 10, 30, 60], TimeSpan.FromSeconds);

    private readonly long _created = time.GetTimestamp();
    private Dictionary<Uri, EndpointHistory> _known = [];
    private EndpointHistory[] _candidates = [];
    private long _turn;
    private TimeSpan? _lastSuccess;

    public int CandidateCount => _candidates.Length;

    private TimeSpan Now => time.GetElapsedTime(_created);

    private bool IsInPanic => _candidates.Count(static one => one.IsOutlier) > _candidates.Length / 2;

    /// <summary>Sets the addresses to choose from. The other known ones keep their history, because a health check may flap.</summary>
    public void Update(IEnumerable<Uri> known, Uri[] candidates)
    {
        _known = known.ToDictionary(static address => address, address => _known.GetValueOrDefault(address) ?? new(address));
        _candidates = [.. candidates.Select(address => _known[address])];
        ApplyPanicThreshold();
    }

    /// <summary>Returns the candidates that are neither ejected nor on trial.</summary>
    public EndpointHistory[] Usable()
    {
        var now = Now;
        return Array.FindAll(_candidates, one => one.EjectedUntil <= now && one.OnTrialUntil <= now);
    }

    /// <summary>Takes turns. An address that lags pauses between its turns, so one that hangs loses its share before any timeout.</summary>
    /// <param name="tried">The addresses of the request's earlier attempts, in their order.</param>
    public Uri? Choose(Uri[] tried)
    {
        var choices = Usable();
        if (choices.Length == 0)
            return null;
        if (tried is [.., var previous])
            choices = Prefer(Prefer(choices, one => one.Address != previous), one => !tried.Contains(one.Address));
        var (now, lagLimit) = (Now, LagLimit());
        bool IsPaused(EndpointHistory one) => one.Unanswered > lagLimit && one.PausedUntil > now;
        var chosen = Prefer(choices, one => !IsPaused(one)).MinBy(static one => one.LastTurn)!;
        chosen.LastTurn = ++_turn;
        ReserveTrial(chosen); // other requests may choose before this one begins
        if (IsPaused(chosen))
            return chosen.Address; // a retry without another choice must not prolong the pause
        if (chosen.Unanswered > lagLimit)
            chosen.Pauses = Math.Min(chosen.Pauses + 1, s_pauses.Length - 1);
        chosen.PausedUntil = now + s_pauses[chosen.Pauses];
        return chosen.Address;
    }

    /// <summary>Starts an attempt, whose address YARP may have chosen. Returns null if the address is unknown.</summary>
    public Attempt? Begin(Uri address)
    {
        if (!_known.TryGetValue(address, out var endpoint))
            return null;
        ReserveTrial(endpoint);
        return new(endpoint, ++endpoint.Attempts, Now);
    }

    /// <summary>Determines whether a canceled attempt has met a hang. The caller's own timeout looks like any other cancellation.</summary>
    public bool HasTimedOut(Attempt attempt) =>
        Now - attempt.Start >= s_minTimeout && attempt.Number > attempt.Endpoint.LastSuccess && attempt.Endpoint.Unanswered > LagLimit();

    /// <summary>Ends an attempt. Returns the duration of the ejection that it has caused, if any.</summary>
    public TimeSpan? End(Attempt attempt, Outcome outcome)
    {
        var endpoint = attempt.Endpoint;
        if (attempt.Start < endpoint.EjectedUntil || _known.GetValueOrDefault(endpoint.Address) != endpoint)
            return null; // the attempt began before the end of an ejection, or before a removal
        endpoint.OnTrialUntil = TimeSpan.Zero;
        if (outcome == Outcome.Declined)
            endpoint.Pauses = 0; // it responds, so another user's request may soon succeed
        if (outcome is Outcome.Declined or Outcome.Canceled)
            return null;
        if (outcome == Outcome.Succeeded || attempt.Number == endpoint.Attempts)
            (endpoint.Pauses, endpoint.PausedUntil) = (0, TimeSpan.Zero); // it is not hanging, so outlier detection decides
        if (outcome == Outcome.Succeeded)
            (endpoint.LastSuccess, _lastSuccess) = (Math.Max(endpoint.LastSuccess, attempt.Number), Now);
        return DetectOutlier(endpoint, outcome == Outcome.Failed);
    }

    private TimeSpan? DetectOutlier(EndpointHistory endpoint, bool hasFailed)
    {
        var now = Now;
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

    /// <summary>Returns how many attempts may be unanswered before an address lags. With the median, at most half of them can lag.</summary>
    private int LagLimit()
    {
        if (!(Now - _lastSuccess < s_pauses[^1]))
            return int.MaxValue; // no address answers, as with long polls that have no news
        int median = _candidates.Select(static one => one.Unanswered).Order().ElementAtOrDefault((_candidates.Length - 1) / 2);
        return (median * 3 / 2) + 1;
    }

    /// <summary>Keeps further attempts from an outlier. The wait is limited, because the trial may be a long poll, or never begin.</summary>
    private void ReserveTrial(EndpointHistory endpoint)
    {
        if (endpoint.IsOutlier && !IsInPanic)
            endpoint.OnTrialUntil = Now + s_baseEjection;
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
        if (!IsInPanic)
            return;
        foreach (var endpoint in _candidates)
            (endpoint.Ejections, endpoint.EjectedUntil, endpoint.OnTrialUntil) = (0, TimeSpan.Zero, TimeSpan.Zero);
    }

    private static EndpointHistory[] Prefer(EndpointHistory[] all, Predicate<EndpointHistory> isBetter) =>
        Array.FindAll(all, isBetter) is { Length: > 0 } better ? better : all;
}
