namespace Quorate.Client;

/// <summary>
/// The threads that all clients of a process share (hosts.md §1). The first client starts them, because a process without a free descriptor
/// or memory cannot start one when it is needed.
/// </summary>
internal static class ClientThreads
{
    private static readonly Lock s_starting = new();
    private static volatile bool s_hasStarted;

    /// <summary>Gets the threads for the callbacks of Lost tokens. All but one can block without delaying another token.</summary>
    public static ReservedThreads Losses { get; } = new("quorate-client-lost", 4);

    /// <summary>Gets the threads for loggers and telemetry listeners.</summary>
    public static ReservedThreads Listeners { get; } = new("quorate-client-listeners", 1);

    /// <summary>Gets the threads for name resolution and TLS handshakes.</summary>
    public static ReservedThreads Connects { get; } = new("quorate-client-connects", 1);

    /// <exception cref="OutOfMemoryException">A thread cannot start. The call can be repeated.</exception>
    public static void Start()
    {
        if (s_hasStarted)
            return;
        lock (s_starting)
        {
            Losses.Reserve();
            Listeners.Reserve();
            Connects.Reserve();
            Deadline.Start();
            Watchdog.Start();
            s_hasStarted = true;
        }
    }

    /// <inheritdoc cref="ReservedThreads.Supervise"/>
    public static long Supervise(long now) => Math.Min(Losses.Supervise(now), Math.Min(Listeners.Supervise(now), Connects.Supervise(now)));
}
