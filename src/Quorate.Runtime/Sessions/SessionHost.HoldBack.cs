namespace Quorate.Runtime.Sessions;

/// <summary>
/// A new cluster that began with what one member of a lost one held lets no client in before every lock that the lost members may have
/// granted has timed out (<see cref="SessionTable.BeginAnew"/>): else a lock would have two owners.
/// </summary>
internal sealed partial class SessionHost
{
    private bool _holdBackNoted;
    private long _waitedWithoutLeader; // microseconds

    /// <summary>Clients may come.</summary>
    private bool LetsIn()
    {
#if MUTANTS
        if (Mutants.On(Mutant.NewClusterLetsInAtOnce)) return true;
#endif
        if (Table.HoldBack is not { } holdBack) return true;
        if (_holdBackNoted) return false;
        _holdBackNoted = true;
        _notes.Note(NoteKind.NotServing, 2, $"what one member held is all that is left: no client is let in for " +
            $"{LongestSilence(holdBack) / 1_000_000} s, until every lock that the lost members may have granted has timed out");
        return false;
    }

    /// <summary>Micros of silence after which a session ends. What holds all clients back ends after all others, and not before the
    /// longest time-out that could have been asked for and twice what a member serves without a leader have passed.</summary>
    private long SilenceOf(Session session)
    {
        var holdBack = Table.HoldBack;
        long waited = holdBack is null ? 0 : _waitedWithoutLeader;
        if (!ReferenceEquals(session, holdBack)) return session.TimeoutMillis * Instant.MicrosPerMilli - waited;
        return Table.Sessions.Count > 1 ? long.MaxValue / 4 : LongestSilence(session) - waited;
    }

    /// <summary>
    /// Credits the first term of a recovered partition with the time since its state was loaded, in which no client can have been served.
    /// A primary-backup partition gets its first leader only after the root's wait, and would otherwise wait a second time.
    /// Call this before the term is opened.
    /// </summary>
    private void CountWaitWithoutLeader(HistoryLoss loss) => _waitedWithoutLeader =
        _mesh.Partition != 0 && Table.OpenedTerm == 0 && loss == HistoryLoss.None && Table.HoldBack is { } holdBack
            ? JudgeMicros - holdBack.TouchedAt : 0;

    private long LongestSilence(Session holdBack) => Math.Max(holdBack.TimeoutMillis,
        _options.LongestTimeoutMillis) * Instant.MicrosPerMilli + 2 * LongestServing;
}
