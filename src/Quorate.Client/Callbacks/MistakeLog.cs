using System.Collections.Concurrent;
using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>A use of the client that compiles and runs, but probably does not do what the application intends.</summary>
internal enum Mistake
{
    KeptTimeToLive,
    OverwrittenRegistration,
    RepeatedRegistration,
    DirectCall,
    NestedTransaction,
    NestedAcquisition,
    ProducerOptions,
    CrossedNames,
    MissingProperty,
    DroppedProperty,
    PositionPastEnd,
    OlderItems,
}

/// <summary>Warns of each mistake once per primitive, and of contention once per minute.</summary>
internal sealed class MistakeLog(ClientLog log, QuorateStrictLevel strict)
{
    /// <summary>The number of warnings for each mistake. It bounds the log and the memory of an application that generates names.</summary>
    public const int MaxWarnings = 100;

    private const long RepeatMicros = 60_000_000;

    private readonly ConcurrentDictionary<(Mistake, string Group, string Name), bool> _reported = new();
    private readonly int[] _counts = new int[Enum.GetValues<Mistake>().Length];
    private long _contentionDueAt;

    /// <summary>Gets whether the mistakes that would lose data or exclusion are errors.</summary>
    public bool IsStrict => strict >= QuorateStrictLevel.V0_5;

    /// <summary>Determines whether the caller should now <see cref="Warn"/>. A repeated mistake allocates nothing.</summary>
    public bool IsFirst(Mistake mistake, string group, string name) =>
        Volatile.Read(ref _counts[(int)mistake]) < MaxWarnings
        && !_reported.ContainsKey((mistake, group, name))
        && _reported.TryAdd((mistake, group, name), true)
        && Interlocked.Increment(ref _counts[(int)mistake]) <= MaxWarnings;

    public void Warn(string text) => log.Log(LogEvent.ClientMisuse, Severity.Warning, text);

    public void WarnOnce(Mistake mistake, DataRows rows, Func<DataRows, string> describe)
    {
        if (IsFirst(mistake, rows.Client.Group.Name, rows.Name))
            Warn(describe(rows));
    }

    /// <summary>Reports a mistake that would lose data or exclusion. Call it before the harm.</summary>
    /// <exception cref="QuorateStrictException">The application has chosen the strict level.</exception>
    public void WarnOrRefuse(Mistake mistake, DataRows rows, Func<DataRows, string> describe)
    {
        if (IsStrict)
            throw new QuorateStrictException(describe(rows));
        WarnOnce(mistake, rows, describe);
    }

    /// <summary>Determines whether <see cref="WarnOrRefuse"/> would do anything, so that a costly check can be skipped.</summary>
    public bool WouldReport(Mistake mistake, DataRows rows) =>
        IsStrict
        || (Volatile.Read(ref _counts[(int)mistake]) < MaxWarnings && !_reported.ContainsKey((mistake, rows.Client.Group.Name, rows.Name)));

    public void WarnOfContention(string text)
    {
        long now = BootClock.Micros();
        long dueAt = Volatile.Read(ref _contentionDueAt);
        if (now >= dueAt && Interlocked.CompareExchange(ref _contentionDueAt, now + RepeatMicros, dueAt) == dueAt)
            log.Log(LogEvent.ClientContention, Severity.Warning, text);
    }
}
