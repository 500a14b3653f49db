using Quorate.Runtime.Frontends;

namespace Quorate.Runtime.Memory;

/// <summary>
/// Admits a fixed number of sessions to one partition while the memory reserve is used up, so that data can still be deleted
/// (sessions.md §4.6).
/// </summary>
internal sealed class SpareSessions(ISessions sessions)
{
    // The number of sessions for any client, and the number with those that only operators get.
    public const int ForAnyClient = 16;
    public const int ForOperators = 32;

    private readonly List<(SessionConnection Connection, long Until)> _admitted = [];

    /// <summary>Takes a place for the session that a connection is about to open. The place is free again when the session ends.</summary>
    public bool TryTake(SessionConnection connection, int timeoutMillis, bool isOperator)
    {
        long now = sessions.Now.Micros;
        // A connection that closed during its handshake never learned its session. That session expires unused.
        _admitted.RemoveAll(a => a.Connection.Session != 0 ? !sessions.Knows(a.Connection.Session) : now >= a.Until);
        if (_admitted.Count >= (isOperator ? ForOperators : ForAnyClient))
            return false;
        _admitted.Add((connection, now + 2L * timeoutMillis * Instant.MicrosPerMilli));
        return true;
    }
}
