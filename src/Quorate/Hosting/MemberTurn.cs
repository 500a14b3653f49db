using Quorate.Http.Overview;
using Quorate.Runtime;
using Quorate.Runtime.Recorder;
using Quorate.Runtime.Recorder.Capture;
using Quorate.Transport.Sockets;

namespace Quorate.Hosting;

/// <summary>Drives a member on the production event loop, publishes its metrics, and performs the steps of its lifecycle.</summary>
internal sealed class MemberTurn(
    Member member,
    MemberLifecycle lifecycle,
    TurnClock clock,
    IMetricsSource source,
    Func<Member, MemberStatus> describe
) : IPollable
{
    private const long MetricsIntervalMicros = 100_000;
    private const long LevelMicros = 1_000_000;
    private LoopMetrics _metrics = LoopMetrics.None;
    private long _nextMetrics;
    private long _nextLevel;

    public Member Member => member;

    public long MeteredWork => member.Meter.Spent;

    public EventLoop? EventLoop
    {
        get;
        set
        {
            field = value;
            if (value is not null)
                value.IsStarting = true; // until the member serves
        }
    }

    /// <summary>Sets the pace of other threads. It is null if the member has no real disk.</summary>
    public WorkPacer? Pacer { get; init; }

    /// <summary>Gets the report for the application's client. It is null if the member has no client port.</summary>
    public ServedPartitions? Partitions { get; init; }

#if MUTANTS
    /// <summary>Whether the member behaves as a Byzantine one.</summary>
    public bool IsByzantine { get; set; }
#endif

    /// <summary>The flight recorder; null for none.</summary>
    public Recording? Recording { get; init; }

    /// <summary>Raised on the main loop, once, when the member serves for the first time.</summary>
    public Action? Served { get; set; }

    /// <summary>Raised on the main loop, once, when the member serves and has caught up.</summary>
    public Action? BecameReady { get; set; }

    /// <summary>Receives each status that is built for the level.</summary>
    public MemberHistory? History { get; set; }

    public bool Ended { get; private set; }

    public LoopMetrics Metrics => Volatile.Read(ref _metrics);

    public void BeginTurn(Instant now)
    {
        clock.Now = now;
        if (Ended)
            return;
#if MUTANTS
        Mutants.IsByzantine = IsByzantine;
#endif
        Recording?.Turn(now);
        member.BeginTurn(now);
    }

    public long Poll(Instant now)
    {
        if (Ended)
            return Instant.Never;
        clock.Now = now;
        RetireIfDue(now);
        Pacer?.Update();
        Recording?.Poll();
        long wake = member.Poll(now);
        Publish(now);
        if (RetireIfDue(now))
            wake = now.Micros;
        switch (lifecycle.AfterTurn(member, now.Micros))
        {
            case LifecycleStep.Close:
                Recording?.Ask(RecordAsk.BeginClose);
                member.BeginClose();
                return now.Micros;
            case LifecycleStep.End:
                End();
                return Instant.Never;
            default:
                return Math.Min(wake, lifecycle.Deadline);
        }
    }

    private bool RetireIfDue(Instant now)
    {
        if (!lifecycle.TryRetire(member, now.Micros))
            return false;
        Recording?.Ask(RecordAsk.Retire);
        member.Retire();
        return true;
    }

    private void End()
    {
        Ended = true;
        Recording?.End(member.ForcedStop?.Message ?? "asked to"); // the shutdown that follows is not recorded
        member.Dispose();
        Volatile.Write(ref _metrics, _metrics with { Serving = false });
        EventLoop!.Stop();
    }

    private void Publish(Instant now)
    {
        source.Observe();
        var serving = member.Serving;
        var caughtUp = member.HasCaughtUp;
        bool hasChanged = serving != _metrics.Serving || caughtUp != _metrics.CaughtUp;
        if (now.Micros < _nextMetrics && !hasChanged)
            return;
        _nextMetrics = now.Micros + MetricsIntervalMicros;
        Partitions?.Update(now);
        var watch = EventLoop!.Watch;
        var collected = source.Collect(now);
        Volatile.Write(
            ref _metrics,
            collected with
            {
                AtMicros = now.Micros,
                Serving = serving,
                SlowTurns = watch.SlowTurns,
                LongestTurnMicros = watch.LongestMicros,
                CpuMicros = watch.CpuMicros,
                BusiestTurns = watch.Busiest.Copy(),
                AllocatedBytes = GC.GetAllocatedBytesForCurrentThread(),
                CaughtUp = caughtUp,
                Level = LevelAt(now, hasChanged, collected),
            }
        );
        if (!serving)
            return;
        if (Served is { } served)
        {
            Served = null;
            EventLoop.IsStarting = false;
            served();
        }
        if (!caughtUp || BecameReady is not { } becameReady)
            return;
        BecameReady = null;
        becameReady();
    }

    /// <summary>Describing the member allocates, so the level is refreshed only once per second, or when serving changes.</summary>
    private string LevelAt(Instant now, bool hasChanged, LoopMetrics collected)
    {
        if (now.Micros < _nextLevel && !hasChanged)
            return _metrics.Level;
        _nextLevel = now.Micros + LevelMicros;
        var status = describe(member);
        History?.Observe(now, member, status, collected, EventLoop!.Watch.Latencies);
        return status.Level;
    }
}
