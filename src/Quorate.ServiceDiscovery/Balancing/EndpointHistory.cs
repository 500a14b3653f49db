using System.Numerics;

namespace Quorate.ServiceDiscovery;

/// <summary>How an attempt has ended.</summary>
internal enum Outcome
{
    Succeeded,
    Failed,

    /// <summary>The instance has responded with 408 or 429, which the caller may have caused.</summary>
    Declined,

    /// <summary>The caller has stopped waiting.</summary>
    Canceled,
}

/// <summary>An attempt at an address. The attempts at each address are numbered from 1.</summary>
internal readonly record struct Attempt(EndpointHistory Endpoint, long Number, TimeSpan Start);

/// <summary>What a caller has observed at one address.</summary>
internal sealed class EndpointHistory(Uri address)
{
    /// <summary>Lets a new address catch up with the others when no attempt ever ends, as with endless streams.</summary>
    private const int MaxUnanswered = 256;

    public Uri Address => address;

    public long LastTurn { get; set; }

    public long Attempts { get; set; }

    /// <summary>Gets or sets the highest number of an attempt that has succeeded.</summary>
    public long LastSuccess { get; set; }

    /// <summary>Gets the number of attempts since <see cref="LastSuccess"/>. An older one, such as a long poll, does not count.</summary>
    public int Unanswered => (int)Math.Min(Attempts - LastSuccess, MaxUnanswered);

    /// <summary>Gets or sets how many pauses in a row have ended while the address still lagged.</summary>
    public int Pauses { get; set; }

    /// <summary>Gets or sets the time until which the address misses its turns if it lags.</summary>
    public TimeSpan PausedUntil { get; set; }

    /// <summary>Gets or sets the last 64 successes and failures. The lowest bit is the latest, and 1 is a failure.</summary>
    public ulong Outcomes { get; set; }

    public int Failures => BitOperations.PopCount(Outcomes);

    public int FailuresInARow => BitOperations.TrailingZeroCount(~Outcomes);

    /// <summary>Gets or sets whether the address has failed far more often than the others, and has not succeeded since.</summary>
    public bool IsOutlier { get; set; }

    public int Ejections { get; set; }

    public TimeSpan EjectedUntil { get; set; }

    /// <summary>Gets or sets the time until which an outlier waits for the outcome of its one trial.</summary>
    public TimeSpan OnTrialUntil { get; set; }
}
