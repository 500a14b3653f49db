namespace Quorate.Runtime.Sessions;

/// <summary>
/// Keeps clients out of a cluster that was recovered from one surviving member, until every lock that the lost members may have granted
/// has timed out (<see cref="SessionTable.BeginRecovery"/>). Otherwise a lock could have two owners.
/// </summary>
internal sealed class RecoveryHoldBack(SessionContext context, MemberStreams streams)
{
    private bool _logged;
    private long _waitedWithoutLeader; // microseconds

    public bool AdmitsClients()
    {
#if MUTANTS
        if (Mutants.On(Mutant.NewClusterLetsInAtOnce))
            return true;
#endif
        if (context.Table.HoldBack is not { } holdBack)
            return true;
        long seconds = (Duration(holdBack) - _waitedWithoutLeader) / 1_000_000;
        if (_logged || seconds <= 0)
            return false;
        _logged = true;
        context.Log.Log(
            LogEvent.NotServing,
            Severity.Warning,
            $"the cluster was restored or recovered: clients are refused for "
                + $"{seconds} s, until every lock that the lost members may have granted has timed out"
        );
        return false;
    }

    /// <summary>
    /// Returns the microseconds of silence after which a session expires. The hold-back session expires after all others, and not before
    /// the longest possible timeout plus twice ServeWithoutLeader has passed.
    /// </summary>
    public long TimeoutOf(Session session)
    {
        var holdBack = context.Table.HoldBack;
        long waited = holdBack is null ? 0 : _waitedWithoutLeader;
        if (!ReferenceEquals(session, holdBack))
            return session.TimeoutMillis * Instant.MicrosPerMilli - waited;
        return context.Table.Sessions.Count > 1 ? long.MaxValue / 4 : Duration(session) - waited;
    }

    /// <summary>
    /// Credits the first term of a recovered partition with the time since its state was loaded, in which no client can have been served.
    /// A primary-backup partition gets its first leader only after the root's wait, and would otherwise wait a second time.
    /// Call this before the term is opened.
    /// </summary>
    public void CountWaitWithoutLeader(HistoryLoss loss) =>
        _waitedWithoutLeader =
            context.Mesh.Partition != 0
            && context.Table.OpenedTerm == 0
            && loss == HistoryLoss.None
            && context.Table.HoldBack is { } holdBack
                ? context.ExpiryMicros - holdBack.TouchedAt
                : 0;

    /// <summary>Starts the hold-back again if it has not ended, because another cluster may have granted locks until now.</summary>
    public void Restart()
    {
        context.Table.HoldBack?.TouchedAt = context.ExpiryMicros;
        _waitedWithoutLeader = 0;
    }

    private long Duration(Session holdBack) =>
        Math.Max(holdBack.TimeoutMillis, context.Options.MaxTimeoutMillis) * Instant.MicrosPerMilli + 2 * streams.LongestServing;
}
