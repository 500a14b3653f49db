namespace Quorate.Runtime.Sessions;

/// <summary>Asks the state machine for the requests that remove expired items. Each call reuses the returned list.</summary>
internal sealed class SweepCollector(SessionContext context)
{
    public const int MaxDuePerTurn = 1_000;

    private readonly List<byte[]> _requests = [];
    private long _nextSweep;

    public bool IsSweepDue => context.NowMicros >= _nextSweep;

    /// <summary>
    /// Gets the log time that the last sweep lacked to delete all expired nodes, or 0. Without a leader, each member checks a deletion
    /// against log time, which pauses after a wall clock was set back (zookeeper.md §2.3).
    /// </summary>
    public long NeededLogTimeMillis { get; private set; }

    /// <summary>Makes the sweep due. If each leader waited for a whole interval, frequent elections would stop all sweeps.</summary>
    public void BeginTerm()
    {
        _nextSweep = 0;
        Mutants.Run(Mutant.SweepPostponedByElection, RestartInterval);
    }

    private void RestartInterval() => _nextSweep = context.NowMicros + context.Options.SweepMicros;

    /// <summary>Collects the periodic sweep of container and TTL nodes.</summary>
    public List<byte[]> CollectSweep()
    {
        RestartInterval();
        _requests.Clear();
        NeededLogTimeMillis = 0;
        context.ObserveAges();
        context.Sweeping?.CollectSweep(HasExpired, context.Options.SweepCount, _requests);
        return _requests;
    }

    private bool HasExpired(long zxid, long timeMillis, long ttlMillis)
    {
        long loggedAge = Math.Max(context.Table.LogTimeMillis, context.WallMillis) - timeMillis;
        long age = context.Ages.AgeOf(zxid);
        Mutants.Swap(Mutant.ZnodeExpiresByLogTime, ref age, loggedAge);
        if (age <= ttlMillis || loggedAge > ttlMillis || !context.Status.OrdersRequests || context.HasDisplayedTimes)
            return age > ttlMillis;
        NeededLogTimeMillis = Math.Max(NeededLogTimeMillis, timeMillis + ttlMillis + 1);
        return false;
    }

    /// <summary>Collects the expirations that clients wait for, which cannot be left to the next periodic sweep.</summary>
    public List<byte[]> CollectDue(int max)
    {
        _requests.Clear();
        if (context.Sweeping is { } machine && machine.HasDue(context.ClockMillis))
            machine.CollectDue(max, _requests);
        return _requests;
    }
}
