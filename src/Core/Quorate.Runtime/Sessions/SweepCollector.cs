namespace Quorate.Runtime.Sessions;

/// <summary>Asks the state machine for the requests that remove expired items. Each call reuses the returned list.</summary>
internal sealed class SweepCollector(SessionContext context)
{
    private readonly List<byte[]> _requests = [];
    private long _nextSweep;

    /// <summary>The number of nodes that the sweep in progress may still remove, or 0 if there is none.</summary>
    private int _sweepLeft;

    public bool IsSweepDue => _sweepLeft > 0 || context.NowMicros >= _nextSweep;

    /// <summary>
    /// Gets the log time that the last sweep lacked to delete all expired nodes, or 0. Without a leader, each member checks a deletion
    /// against log time, which pauses after a wall clock was set back (zookeeper.md §2.3).
    /// </summary>
    public long NeededLogTimeMillis { get; private set; }

    /// <summary>Makes the sweep due. If each leader waited for a whole interval, frequent elections would stop all sweeps.</summary>
    public void BeginTerm()
    {
        _nextSweep = _sweepLeft = 0;
        Mutants.Run(Mutant.SweepPostponedByElection, RestartInterval);
    }

    private void RestartInterval() => _nextSweep = context.NowMicros + context.Options.SweepMicros;

    /// <summary>Collects the next slice of the periodic sweep of container and TTL nodes.</summary>
    public List<byte[]> CollectSweep()
    {
        bool begins = _sweepLeft == 0;
        if (begins)
        {
            RestartInterval();
            (_sweepLeft, NeededLogTimeMillis) = (context.Options.SweepCount, 0);
        }
        _requests.Clear();
        context.ObserveAges();
        bool hasMore = context.Sweeping?.CollectSweep(HasExpired, _sweepLeft, _requests, continues: !begins) == true;
        _sweepLeft = hasMore ? _sweepLeft - _requests.Count : 0;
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

    /// <summary>Checks for expirations that clients wait for, which cannot be left to the next periodic sweep.</summary>
    public bool HasDue() => context.Sweeping?.HasDue(context.ClockMillis) == true;

    /// <summary>Collects those expirations, right after <see cref="HasDue"/> has returned true.</summary>
    public List<byte[]> CollectDue(int max)
    {
        _requests.Clear();
        context.Sweeping!.CollectDue(max, _requests);
        return _requests;
    }
}
