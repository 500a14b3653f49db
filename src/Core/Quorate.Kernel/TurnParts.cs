namespace Quorate.Kernel;

/// <summary>The phases of one turn of the event loop.</summary>
internal enum TurnPart : byte
{
    Other,

    /// <summary>Reading and answering the requests of clients.</summary>
    Clients,

    /// <summary>Reading the messages of other members.</summary>
    Members,

    /// <summary>Running queries from operators.</summary>
    Queries,

    /// <summary>Proposing and deciding.</summary>
    Protocol,

    /// <summary>Building the journal's next batch and submitting or writing it.</summary>
    Journal,
    Applying,
    Snapshot,
    Sending,
}

/// <summary>Measures the time spent in each phase of a turn.</summary>
internal interface ITurnWatch
{
    /// <summary>Enters a phase, and returns the previous one.</summary>
    TurnPart Enter(TurnPart part);

    /// <summary>Records that an operation, which began in the turn at the specified monotonic time, completes in this turn.</summary>
    void Complete(TimedOperation operation, long sinceMicros);
}

/// <summary>
/// Lets deterministic code report its current phase, so that a slow turn can be explained, and the operations that it completes, for the
/// latency metrics. Each thread has its own watch. Simulations and replays install none, so the calls have no effect there.
/// </summary>
internal static class TurnParts
{
    [ThreadStatic]
    private static ITurnWatch? t_watch;

    public static void WatchedBy(ITurnWatch? watch) => t_watch = watch;

    public static TurnPart Enter(TurnPart part) => t_watch?.Enter(part) ?? TurnPart.Other;

    public static void Complete(TimedOperation operation, long sinceMicros) => t_watch?.Complete(operation, sinceMicros);
}
