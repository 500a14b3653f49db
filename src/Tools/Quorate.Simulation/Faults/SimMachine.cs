using Quorate.Simulation.Time;
using Quorate.Storage;

namespace Quorate.Simulation.Faults;

/// <summary>
/// A simulated machine with one process. It manages the clock, the disk, turns, crashes and restarts; a subclass supplies the process.
/// </summary>
internal abstract class SimMachine(Schedule schedule, int number, SimClock clock, SimDisk disk) : IEventLog
{
    private Alarm? _turn,
        _disk;
    private long _freeAt,
        _ownWake = Instant.Never;

    /// <summary>The machine's number, starting at 1.</summary>
    public int Number { get; } = number;
    public SimClock Clock { get; } = clock;
    public SimDisk Disk { get; set; } = disk;

    /// <summary>Whether the process is running.</summary>
    public abstract bool Alive { get; }

    /// <summary>Increases whenever the process starts or ends, so that events scheduled for an earlier process can be ignored.</summary>
    public int Incarnation { get; private set; }
    public long PausedUntil { get; set; }

    /// <summary>Whether the process is writing, publishing or installing a snapshot.</summary>
    public abstract bool SnapshotUnderWay { get; }

    /// <summary>The last position that the state machine has applied, or 0 while the process is down.</summary>
    public abstract long AppliedIndex { get; }

    /// <summary>The highest position that any member had applied when this one started. It is recovering until it gets there.</summary>
    public long RecoversUpTo { get; set; }

    /// <summary>The disk damage that has not been repaired yet.</summary>
    public virtual Harm DamageLevel { get; set; }

    /// <summary>The process's storage, or null while it is down.</summary>
    public abstract MemberStore? Store { get; }

    /// <summary>The process's core, or null while it is down or not bootstrapped.</summary>
    public abstract IProtocolCore? Core { get; }

    /// <summary>The number of damaged entries that remain in the loss mark.</summary>
    public virtual int Marked => 0;

    /// <summary>Whether the process is running and no part of its log is known to be lost.</summary>
    public virtual bool IsUnmarked => Core is not null && Marked == 0;

    /// <summary>The timeline, if one is being recorded.</summary>
    protected virtual Picture.RunTimeline? Timeline => null;

    /// <summary>The directory id with which the process is running or last ran.</summary>
    public ulong Directory { get; private set; }

    public Instant Now => Clock.At(schedule.NowMicros);

    /// <summary>
    /// Called when the machine crashes during a disk operation; the handler must end the process. It is null if the simulation injects no
    /// such crashes.
    /// </summary>
    public Action? Stopped { get; set; }

    /// <summary>Logs an event. Peer disconnects and reconnects are caused by the scenario, whose transcript already shows them.</summary>
    void IEventLog.Log(LogEvent kind, Severity level, string text)
    {
        if (kind is not (LogEvent.MemberGone or LogEvent.MemberLinked))
            Note(level, text);
    }

    public abstract void Note(Severity level, string text);

    /// <summary>Starts the process from its disk. Exceptions from startup, including <see cref="SimCrash"/>, propagate.</summary>
    public void Start()
    {
        BeginIncarnation();
        Disk.RunDue(schedule.NowMicros);
        Boot();
        SeeDirectory();
    }

    /// <summary>Kills the process immediately. Its writes remain in the page cache.</summary>
    public void Kill()
    {
        End(silent: false);
        Disk.Kill();
    }

    /// <summary>Cuts the power. Peers are not notified, and unsynced writes may be lost.</summary>
    public void LosePower()
    {
        End(silent: true);
        Disk.Crash();
    }

    /// <summary>Keeps the machine down by invalidating any scheduled start.</summary>
    public void StayDown() => Incarnation++;

    public void WakeAt(long micros)
    {
        if (Alive)
            (_turn ??= new Alarm(schedule, Wake)).SetEarlier(micros);
    }

    public void WakeAfter(long delay) => WakeAt(schedule.NowMicros + delay);

    /// <summary>The minimum duration of a turn in microseconds. Input that arrives meanwhile waits for the next turn.</summary>
    protected virtual long TurnMicros => 1;

    /// <summary>Runs a turn in the event that delivered the input, unless the previous turn is still in progress.</summary>
    protected void Hear()
    {
        if (schedule.NowMicros >= _freeAt)
            TakeTurn();
        else
            WakeAt(_freeAt);
    }

    /// <summary>
    /// Schedules a turn by the machine's monotonic clock, at least a few microseconds from now. It is called on every turn, so the time is
    /// converted only if it is earlier than the previous request.
    /// </summary>
    protected void WakeAtOwn(long micros, long minPause)
    {
        if (micros >= _ownWake)
            return;
        _ownWake = micros;
        WakeAt(Math.Max(schedule.NowMicros + minPause, Clock.WorldOf(micros)));
    }

    /// <summary>Runs the disk in true simulated time, independently of the process, and wakes the process when work completes.</summary>
    public void WatchDisk() => (_disk ??= new Alarm(schedule, RunDisk)).SetEarlier(Disk.NextDue);

    private void Wake()
    {
        _ownWake = Instant.Never;
        TakeTurn();
    }

    private void TakeTurn()
    {
        if (schedule.NowMicros < PausedUntil)
        {
            WakeAt(PausedUntil);
            return;
        }
        _freeAt = schedule.NowMicros + TurnMicros;
        try
        {
            Disk.RunDue(schedule.NowMicros); // advances the disk's clock, so that new work starts now
            Turn();
        }
        catch (SimCrash) when (Stopped is not null)
        {
            Stopped();
        }
    }

    private void RunDisk()
    {
        if (!Alive)
            return;
        try
        {
            Disk.RunDue(schedule.NowMicros);
            WatchDisk();
        }
        catch (SimCrash) when (Stopped is not null)
        {
            Stopped();
            return;
        }
        if (Disk.HasCompleted)
            Hear();
    }

    protected void BeginIncarnation()
    {
        Incarnation++;
        if (Timeline is not { } timeline)
            return;
        timeline.Ends("n" + Number, Picture.TimelineSpanKind.Down, schedule.NowMicros);
        Disk.Submitted = (queue, from, due) =>
            timeline.Lasts(
                "n" + Number,
                Picture.TimelineSpanKind.Disk,
                from,
                due,
                queue == DiskQueue.Journal ? "a batch of the journal"
                    : queue == DiskQueue.Reads ? "a read"
                    : "background (segments, snapshots)"
            );
    }

    protected void SeeDirectory() => Directory = Store?.Identity.Directory ?? 0;

    /// <summary>Opens the storage, recovers and starts the process.</summary>
    protected abstract void Boot();

    protected abstract void Turn();

    /// <summary>Discards the process's memory. Its connections are reset or go silent.</summary>
    protected abstract void Forget(bool silent);

    private void End(bool silent)
    {
        Incarnation++;
        PausedUntil = 0;
        _turn?.Clear();
        _disk?.Clear();
        _ownWake = Instant.Never;
        Timeline?.Ends("n" + Number, Picture.TimelineSpanKind.Role, schedule.NowMicros);
        Timeline?.Begins("n" + Number, Picture.TimelineSpanKind.Down, schedule.NowMicros, silent ? "without power" : "process down");
        Forget(silent);
    }
}
