namespace Quorate.Runtime.Sessions;

/// <summary>Asks the state machine for the requests that remove expired items. Each call reuses the returned list.</summary>
internal sealed class SweepCollector(SessionContext context)
{
    public const int MaxDuePerTurn = 1_000;

    private readonly List<byte[]> _requests = [];
    private long _nextSweep;

    public bool IsSweepDue => context.NowMicros >= _nextSweep;

    public void RestartInterval() => _nextSweep = context.NowMicros + context.Options.SweepMicros;

    /// <summary>Collects the periodic sweep of container and TTL nodes.</summary>
    public List<byte[]> CollectSweep()
    {
        RestartInterval();
        _requests.Clear();
        if (context.Machine is ISweepingMachine machine)
            machine.CollectSweep(Math.Max(context.Table.LogTimeMillis, context.WallMillis), context.Options.SweepCount, _requests);
        return _requests;
    }

    /// <summary>Collects the expirations that clients wait for, which cannot be left to the next periodic sweep.</summary>
    public List<byte[]> CollectDue(int max)
    {
        _requests.Clear();
        if (context.Machine is ISweepingMachine machine && machine.HasDue(context.ClockMillis))
            machine.CollectDue(max, _requests);
        return _requests;
    }
}
