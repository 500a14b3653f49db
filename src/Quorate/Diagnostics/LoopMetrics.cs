using Quorate.Transport.Sockets;

namespace Quorate.Hosting;

/// <summary>An immutable snapshot of metrics for any thread. The event loop publishes up to ten per second.</summary>
internal record LoopMetrics
{
    public static LoopMetrics None { get; } = new();

    /// <summary>The monotonic time of the turn that published the snapshot, in microseconds.</summary>
    public long AtMicros { get; init; }

    public bool Serving { get; init; }

    /// <summary>Gets a value indicating whether the member has caught up since it started.</summary>
    public bool CaughtUp { get; init; }

    /// <summary>Gets <see cref="MemberStatus.Level"/>, which is at most one second old; empty before the first turn.</summary>
    public string Level { get; init; } = "";

    public MemberLinks Links { get; init; } = MemberLinks.None;

    /// <summary>The number of event loop turns longer than 50 ms since startup.</summary>
    public long SlowTurns { get; init; }

    /// <summary>The longest turn of the last 30 to 60 seconds.</summary>
    public long LongestTurnMicros { get; init; }

    /// <summary>The processor time of the event loop's thread, or -1 if the system does not report it.</summary>
    public long CpuMicros { get; init; }

    /// <summary>The recent turns that used more processor time than all later ones.</summary>
    public TurnCost[] BusiestTurns { get; init; } = [];

    /// <summary>The total bytes allocated by the event loop's thread. Differences give the cost per request.</summary>
    public long AllocatedBytes { get; init; }
}

/// <summary>Collects the metrics of one kind of member on the event loop.</summary>
internal interface IMetricsSource
{
    /// <summary>Called on every turn, to count events that could be missed between snapshots.</summary>
    void Observe()
    {
        // Optional.
    }

    /// <summary>Takes a snapshot. The caller fills in the properties that all kinds of member share.</summary>
    LoopMetrics Collect(Instant now);
}
