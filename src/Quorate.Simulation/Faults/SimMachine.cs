using Quorate.Simulation.Time;
using Quorate.Storage;

namespace Quorate.Simulation.Faults;

/// <summary>
/// A simulated machine with one process. It manages the clock, the disk, turns, crashes and restarts; a subclass supplies the process.
/// </summary>
internal abstract class SimMachine(Schedule schedule, int number, SimClock clock, SimDisk disk) : INotes
{
    private Alarm? _turn, _disk;
    private long _freeAt, _ownWake = Instant.Never;

    /// <summary>1 and up.</summary>
    public int Number { get; } = number;
    public SimClock Clock { get; } = clock;
    public SimDisk Disk { get; set; } = disk;

    /// <summary>Its process runs.</summary>
    public abstract bool Alive { get; }

    /// <summary>Grows with each start and end of a process: what was arranged for an earlier life finds another number.</summary>
    public int Life { get; private set; }
    public long PausedUntil { get; set; }

    /// <summary>It writes, publishes or takes over a snapshot.</summary>
    public abstract bool SnapshotUnderWay { get; }

    /// <summary>The newest position that its state machine has; 0 while it is down.</summary>
    public abstract long AppliedIndex { get; }

    /// <summary>What the farthest had applied when it was last started: until it is there as well it recovers.</summary>
    public long RecoversUpTo { get; set; }

    /// <summary>What was done to its disk and is not mended yet.</summary>
    public virtual Harm Harm { get; set; }

    /// <summary>Its process's storage; null while it is down.</summary>
    public abstract MemberStore? Store { get; }

    /// <summary>Its process's core; null while it is down or not formed.</summary>
    public abstract IProtocolCore? Core { get; }

    /// <summary>Damaged entries that are left in its mark.</summary>
    public virtual int Marked => 0;

    /// <summary>It runs and nothing of its log is known to be lost.</summary>
    public virtual bool IsUnmarked => Core is not null && Marked == 0;

    /// <summary>What a picture is made of, when one is wanted.</summary>
    protected virtual Picture.Story? Story => null;

    /// <summary>The directory id that it has, or had when it was last seen running.</summary>
    public ulong Directory { get; private set; }

    public Instant Now => Clock.At(schedule.NowMicros);

    /// <summary>Told when the machine stops in the middle of a disk operation while its process runs; it must be ended then. Null: nobody sets such traps here.</summary>
    public Action? Stopped { get; set; }

    /// <summary>Who is gone and who is back is the scenario's own doing: its transcript has that already.</summary>
    void INotes.Note(NoteKind kind, int level, string text)
    {
        if (kind is not (NoteKind.MemberGone or NoteKind.MemberLinked)) Note(level, text);
    }

    public abstract void Note(int level, string text);

    /// <summary>Starts the process on what the disk holds; throws what its opening throws, <see cref="SimCrash"/> too.</summary>
    public void Start()
    {
        BeginLife();
        Disk.RunDue(schedule.NowMicros);
        Boot();
        SeeDirectory();
    }

    /// <summary>The process ends here and now, whatever it was doing, and the page cache keeps what it wrote.</summary>
    public void Kill()
    {
        End(silent: false);
        Disk.Kill();
    }

    /// <summary>The machine loses its power: nobody is told, and what was not synced may be gone.</summary>
    public void LosePower()
    {
        End(silent: true);
        Disk.Crash();
    }

    /// <summary>Dead for good: a start that was arranged finds another life.</summary>
    public void StayDown() => Life++;

    public void WakeAt(long micros)
    {
        if (Alive) (_turn ??= new Alarm(schedule, Wake)).SetEarlier(micros);
    }

    public void WakeAfter(long delay) => WakeAt(schedule.NowMicros + delay);

    /// <summary>Microseconds that a turn takes at least: what comes meanwhile waits for the next one.</summary>
    protected virtual long TurnMicros => 1;

    /// <summary>Something came by an event of its own: the turn is taken in that event, unless the last one is not over.</summary>
    protected void Hear()
    {
        if (schedule.NowMicros >= _freeAt) TakeTurn();
        else WakeAt(_freeAt);
    }

    /// <summary>By its own monotone clock, and no sooner than a few microseconds from now, also when there is more to do at once. Asked for turn by turn, so it is worked out only when it is earlier than what was asked for last.</summary>
    protected void WakeAtOwn(long micros, long leastPause)
    {
        if (micros >= _ownWake) return;
        _ownWake = micros;
        WakeAt(Math.Max(schedule.NowMicros + leastPause, Clock.WorldOf(micros)));
    }

    /// <summary>The disk works by world time, whatever its process does; what it finished rings the process's bell.</summary>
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
            Disk.RunDue(schedule.NowMicros); // what is asked of it now takes its time from now
            Turn();
        }
        catch (SimCrash) when (Stopped is not null)
        {
            Stopped();
        }
    }

    private void RunDisk()
    {
        if (!Alive) return;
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
        if (Disk.HasCompleted) Hear();
    }

    protected void BeginLife()
    {
        Life++;
        if (Story is not { } story) return;
        story.Ends("n" + Number, Picture.Stretch.Down, schedule.NowMicros);
        Disk.Submitted = (queue, from, due) => story.Lasts("n" + Number, Picture.Stretch.Disk, from, due, queue == DiskQueue.Journal ? "a batch of the journal" : queue == DiskQueue.Reads ? "a read" : "background (segments, snapshots)");
    }

    protected void SeeDirectory() => Directory = Store!.Identity.Directory;

    /// <summary>Opens, recovers, begins.</summary>
    protected abstract void Boot();

    protected abstract void Turn();

    /// <summary>Everything that lived in the process's memory is gone; its connections are reset, or fall silent.</summary>
    protected abstract void Forget(bool silent);

    private void End(bool silent)
    {
        Life++;
        PausedUntil = 0;
        _turn?.Clear();
        _disk?.Clear();
        _ownWake = Instant.Never;
        Story?.Ends("n" + Number, Picture.Stretch.Role, schedule.NowMicros);
        Story?.Begins("n" + Number, Picture.Stretch.Down, schedule.NowMicros, silent ? "without power" : "process down");
        Forget(silent);
    }
}
