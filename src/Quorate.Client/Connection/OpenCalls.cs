namespace Quorate.Client;

/// <summary>A call that can continue, or at least end, after an exception has interrupted its session (hosts.md §2).</summary>
internal interface IOpenCall
{
    /// <summary>Determines whether a caller still depends on this session for the call.</summary>
    bool IsOpenAt(PartitionSession at);

    /// <summary>
    /// Passes the call again to a core that has forgotten it, or ends it. The call may have been interrupted at any point, also in this method.
    /// </summary>
    void Restart(PartitionSession at);
}

/// <summary>Remembers the calls of a session apart from its core, which can lose a call while it throws. Used only on the client's thread.</summary>
internal sealed class OpenCalls(PartitionSession session)
{
    private const int MinSweepCount = 16;
    private const long SweepMicros = 1_000_000;

    private readonly HashSet<IOpenCall> _calls = [];
    private readonly Predicate<IOpenCall> _hasEnded = call => !call.IsOpenAt(session);
    private int _sweepCount = MinSweepCount;
    private long _sweepAt;

    public void Add(IOpenCall call) => _calls.Add(call);

    public void Clear() => _calls.Clear();

    /// <summary>Forgets the calls that have ended, at a constant cost per call.</summary>
    public void Sweep(long now)
    {
        if (now < _sweepAt && _calls.Count < _sweepCount)
            return;
        _calls.RemoveWhere(_hasEnded);
        _sweepCount = 2 * _calls.Count + MinSweepCount;
        _sweepAt = now + SweepMicros;
    }

    public void RestartAll()
    {
        foreach (var call in _calls)
            if (call.IsOpenAt(session))
                call.Restart(session);
    }
}
