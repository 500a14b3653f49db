namespace Quorate.Runtime.Sessions;

/// <summary>Computes by how much a session outlasts its timeout, so that a lock never has two owners (sessions.md §6.1).</summary>
internal static class ExpiryMargin
{
    /// <summary>Returns the time that a client gets to notice that its connection is lost.</summary>
    public static long NoticeFor(long serveMicros) => Math.Min(serveMicros, Limits.ServeWithoutLeaderMicros);

    /// <summary>Returns the margin for a session whose member may be cut off, and may serve for the specified time.</summary>
    public static long For(long serveMicros) => serveMicros + NoticeFor(serveMicros);

    /// <summary>Returns the part of the margin that a session needs. An abandoned one only gets a whole timeout in each term.</summary>
    public static long NeededBy(Session session, long marginMicros, long allRenewedAt) =>
        session is { IsAbandoned: true, IsRevoked: false } ? Math.Clamp(allRenewedAt - session.TouchedAt, 0, marginMicros) : marginMicros;
}
