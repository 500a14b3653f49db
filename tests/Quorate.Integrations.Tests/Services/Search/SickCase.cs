namespace Quorate.Integrations.Tests.Services.Search;

/// <summary>The handlers of a client, from the outermost to the innermost.</summary>
public enum Handlers
{
    /// <summary>The code of the guide.</summary>
    Resilience,
    DiscoveryThenResilience,

    /// <summary>Resilience and then discovery, as defaults of all clients.</summary>
    AspireDefaults,
    Hedging,
    DiscoveryThenHedging,
    HedgingThenDiscovery,
    None,

    /// <summary>The handler that YARP gets from <c>AddServiceDiscoveryForwarderFactory</c>.</summary>
    Forwarder,
}

public enum Sickness
{
    Errors,
    SomeErrors,
    Hangs,
    Slowness,
    Crash,

    /// <summary>The health check changes its result every five seconds, while the instance serves.</summary>
    FlappingCheck,

    /// <summary>The health check fails, while the instance serves.</summary>
    FailedCheck,

    /// <summary>One request in a hundred fails at every instance.</summary>
    BadRequests,

    /// <summary>The status is 200, and then the body breaks off.</summary>
    CutBody,
    StalledBody,

    /// <summary>Every five seconds, a user starts several slow requests and cancels them. A proxy pins them to one instance.</summary>
    ImpatientUser,

    /// <summary>The same user receives the status 429 instead.</summary>
    ThrottledUser,
}

public enum Load
{
    Steady,

    /// <summary>The requests of five seconds start at once.</summary>
    Bursts,

    /// <summary>The load is steady, and some instances hold long polls from before the others joined. A healthy service gets further ones.</summary>
    LongPolls,
}

/// <summary>A service, of which the first <paramref name="Sick"/> instances become sick, and its caller.</summary>
internal sealed record SickCase(int Seed, Handlers Handlers, Sickness Sickness, int Instances, int Sick)
{
    public Load Load { get; init; }

    public bool IsPost { get; init; }

    /// <summary>Gets the share of the responses that are event streams, which stay open.</summary>
    public double StreamShare { get; init; }

    public int LatencyMillis { get; init; } = 25;

    /// <summary>Gets how long the service works first. A circuit breaker that has seen few requests opens sooner.</summary>
    public int HealthySeconds { get; init; } = 5;

    public int Status { get; init; } = 500;

    /// <summary>Gets the share of the requests that fail with <see cref="Sickness.SomeErrors"/>.</summary>
    public double ErrorRate { get; init; } = 0.5;

    public bool Retries => Handlers is not (Handlers.None or Handlers.Forwarder);

    /// <summary>Gets whether a retry can hide the sickness. A stalled body looks like a slow stream.</summary>
    public bool IsHidden => Retries && Sickness != Sickness.StalledBody && !(Sickness == Sickness.CutBody && IsPost);

    public bool AllAreHealthy => Sickness is Sickness.BadRequests or Sickness.ImpatientUser or Sickness.ThrottledUser;

    /// <summary>Gets whether the client has the guide's circuit breaker. The other cases must also pass with the default one.</summary>
    public bool HasTolerantBreaker => Load == Load.Bursts || Status == 429 || Sickness == Sickness.ThrottledUser;

    /// <summary>Draws a case. Any 96 consecutive seeds combine each order of the handlers with each sickness.</summary>
    public static SickCase Draw(int seed)
    {
        var random = new Random(seed);
        T OneOf<T>(params T[] values) => values[random.Next(values.Length)];
        int instances = OneOf(2, 3, 3, 3, 5);
        var sickness = (Sickness)(seed / 8 % 12);
        return new(seed, (Handlers)(seed % 8), sickness, instances, OneOf(1, 1, 1, (instances / 2) + 1, instances))
        {
            LatencyMillis = OneOf(25, 25, 100, 500),
            HealthySeconds = OneOf(0, 5),
            Status = OneOf(500, 503, 429),
            ErrorRate = OneOf(0.2, 0.35, 0.5, 0.9),
            Load = OneOf(Load.Steady, Load.Steady, Load.Bursts, Load.LongPolls),
            IsPost = OneOf(false, true),
            StreamShare = sickness is Sickness.CutBody or Sickness.StalledBody ? 0 : OneOf(0, 0, 0, 0, 0.7, 1),
        };
    }
}
