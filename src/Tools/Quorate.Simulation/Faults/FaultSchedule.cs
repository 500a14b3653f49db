using Quorate.Simulation.Checkers;
using Quorate.Simulation.Time;
using Quorate.Storage;

namespace Quorate.Simulation.Faults;

/// <summary>
/// Injects and heals the faults common to all simulations, and restarts the machines that they stop. A subclass supplies the network,
/// decides which members may lose a disk, and adds faults in <see cref="ArrangeMore"/>.
/// </summary>
internal abstract class FaultSchedule<TMachine> : FaultScheduler
    where TMachine : SimMachine
{
    private readonly DiskFaults<TMachine> _disks;
    private bool _attending;
    private int _phases;
    private long _phasesSeen = -1;

    protected FaultSchedule(FaultPlan plan, Schedule schedule, Trace trace, List<TMachine> machines, ulong seed)
        : base(plan, schedule, trace, seed)
    {
        Machines = machines;
        _disks = new DiskFaults<TMachine>(this, seed);
    }

    /// <summary>The faults injected so far, by kind and phase.</summary>
    public FaultTally Tally { get; } = new();

    public List<TMachine> Machines { get; }

    /// <summary>The number of network endpoints, including the members, numbered from <see cref="FirstEndpoint"/>.</summary>
    public abstract int Endpoints { get; }
    public abstract int FirstEndpoint { get; }

    public void Arrange()
    {
        Every(Plan.Crash, FaultKind.PowerCut, () => EndFor(AnyMachine(), power: true, 1_000 + Random.Below(Plan.Pace * 400_000)));
        Every(Plan.Kill, FaultKind.Kill, () => EndFor(AnyMachine(), power: false, 1_000 + Random.Below(Plan.Pace * 220_000)));
        Every(Plan.Pause, FaultKind.Pause, () => PauseFor(AnyMachine(), 20_000 + Random.Below(Plan.Pace * 1_300_000)));
        Every(Plan.Partition, FaultKind.Partition, Partition);
        Every(Plan.OneWay, FaultKind.OneWay, () => BlockForAWhile(AnyEndpoint(), AnyEndpoint()));
        Every(Plan.DiskStall, FaultKind.DiskStalled, _disks.StallDisk);
        Every(Plan.WallJump, FaultKind.ClockJump, JumpWall);
        Every(Plan.AllWallJump, FaultKind.ClocksJump, JumpAllWalls);
        Every(Plan.Transfer, FaultKind.Transfer, Transfer);
        AtOnce(Plan.AllCrash, FaultKind.PowerCutOfAll, () =>
        {
            bool any = false;
            foreach (var machine in Machines)
                any |= EndFor(machine, power: true, 1_000 + Random.Below(Plan.Pace * 250_000));
            return any;
        });
        Every(Plan.DiskFull, FaultKind.DiskFull, _disks.FillDisk);
        Every(Plan.DiskFails, FaultKind.DiskError, _disks.FailDisk);
        Every(Plan.Damage, FaultKind.BitFlipped, () => WhenOthersAreHealthy(AnyMachine(), Damage), "damage");
        Every(Plan.Wipe, FaultKind.DiskLost, () => WhenOthersAreHealthy(AnyMachine(), Wipe));
        new LinkFaults<TMachine>(this).Arrange();
        _disks.ArrangeCrashes();
        ArrangeMore();
        ValidateScript();
    }

    /// <summary>Starts counting the faults of the machines' disks and clocks.</summary>
    public void Attend()
    {
        foreach (var machine in Machines)
        {
            machine.Disk.Struck = Count;
            machine.Stopped = () => _disks.StopInTheMiddle(machine);
            if (Plan.SlowDisk)
                Count(FaultKind.DiskSlow);
            Count(FaultKind.ClockSkew);
            if (machine.Clock.DriftPerMillion != 0)
                Count(FaultKind.ClockDrift);
        }
        _attending = true;
    }

    public override void Count(FaultKind kind) => Tally.Struck(kind, Phases);

    /// <summary>Ends the fault phase and starts stopped members, except for a minority that may stay down permanently.</summary>
    public void Heal()
    {
        Healed = true;
        Random = new Prng(Seed ^ 0x4EA1);
        Log("healed");
        RepairNetwork();
        bool leaveOne = MayLeaveOneDown && Machines.TrueForAll(m => m.DamageLevel == Harm.None) && Random.Chance(0.3);
        foreach (var machine in Machines)
        {
            machine.PausedUntil = 0;
            machine.Disk.Repair();
            if (machine.Alive)
                machine.WakeAfter(1);
            else if (leaveOne)
            {
                leaveOne = false;
                machine.StayDown();
            }
            else
                Restart(machine);
        }
        // Faults that break no quorum continue, and all outstanding requests must complete despite them.
        WhileLingering(Plan.WallJump, FaultKind.ClockJump, JumpWall);
        WhileLingering(Plan.AllWallJump, FaultKind.ClocksJump, JumpAllWalls);
        WhileLingering(Plan.Pause, FaultKind.Pause, PauseOne, "pause of a minority");
        LingerMore();
    }

    /// <summary>Stops all remaining faults so that the simulation can become quiescent.</summary>
    public void Calm()
    {
        if (IsCalm)
            return;
        IsCalm = true;
        Quiesce();
        foreach (var machine in Machines)
        {
            machine.PausedUntil = 0;
            if (machine.Alive)
                machine.WakeAfter(1);
        }
    }

    /// <summary>Restarts a member that stopped itself (storage.md §2.5).</summary>
    public void OnStopped(TMachine machine) =>
        With(Seed ^ (ulong)(machine.Number * 1_000_003 + machine.Incarnation), () =>
            EndFor(machine, power: false, 50_000 + Random.Below(200_000))
        );

    protected abstract void ArrangeMore();

    /// <summary>Schedules additional faults that break no quorum and continue after healing.</summary>
    protected virtual void LingerMore() { }

    /// <summary>Undoes the effects of <see cref="LingerMore"/>.</summary>
    protected abstract void Quiesce();

    /// <summary>Whether no configuration change is in progress on any member.</summary>
    protected virtual bool Settled => true;

    public abstract void Block(int from, int to);

    public abstract void Unblock(int from, int to);

    protected abstract void RepairNetwork();

    /// <summary>Requests a leadership transfer. Returns false if no member was asked.</summary>
    protected abstract bool Transfer();

    /// <summary>Whether a configuration change is undecided or a member is waiting to become a voter.</summary>
    protected abstract bool ChangesMembership { get; }

    /// <summary>Returns whether the member has been repaired and participates with its current directory.</summary>
    protected abstract bool TakesPart(TMachine machine);

    protected abstract SimDisk NewDisk();

    /// <summary>Whether all members have their votes, so that a minority may stay down permanently.</summary>
    protected abstract bool MayLeaveOneDown { get; }

    /// <summary>Whether any majority can make progress without the other members.</summary>
    protected virtual bool MajoritiesDecide => true;

    protected virtual void Ended(TMachine machine, bool power) { }

    protected virtual void Started(TMachine machine) { }

    public TMachine AnyMachine() => Machines[Aimed('n', 1 + (int)Random.Below(Machines.Count), n => n >= 1 && n <= Machines.Count) - 1];

    public virtual int AnyEndpoint() => EndpointOf(AnyMachine());

    public virtual int EndpointOf(TMachine machine) => machine.Number;

    /// <summary>Returns the name of a network endpoint in scripts and timelines.</summary>
    protected virtual string EndpointName(int place) => string.Create(System.Globalization.CultureInfo.InvariantCulture, $"n{place}");

    /// <summary>Ends a process and schedules its restart. Returns false if it is not running.</summary>
    public bool EndFor(TMachine machine, bool power, long micros)
    {
        if (!machine.Alive)
            return false;
        Trace.Add(Schedule.NowMicros, 4, machine.Number, power ? 1 : 0);
        machine.Note(Severity.Info, power ? "loses power" : "is killed");
        if (power)
            machine.LosePower();
        else
            machine.Kill();
        Ended(machine, power);
        RestartAfter(machine, micros);
        return true;
    }

    protected bool BlockForAWhile(int from, int to)
    {
        if (from == to)
            return false;
        Block(from, to);
        long micros = 20_000 + Random.Below(Plan.Pace * 700_000);
        Trace.Timeline?.Lasts(
            "faults",
            Picture.TimelineSpanKind.Fault,
            Schedule.NowMicros,
            Schedule.NowMicros + micros,
            $"{EndpointName(from)} -> {EndpointName(to)} blocked"
        );
        Later(micros, () => Unblock(from, to));
        return true;
    }

    // One bit per active FaultPhase. Every message fault reads this, so it is computed at most once per millisecond.
    private int Phases
    {
        get
        {
            long now = Schedule.NowMicros / 1_000;
            if (now == _phasesSeen)
                return _phases;
            _phasesSeen = now;
            int phases = 0;
            foreach (var machine in Machines)
            {
                if (!machine.Alive)
                    continue;
                if (machine.SnapshotUnderWay)
                    phases |= 1 << (int)FaultPhase.Snapshot;
                if (machine.AppliedIndex < machine.RecoversUpTo || machine.Marked > 0)
                    phases |= 1 << (int)FaultPhase.Recovery;
            }
            if (Forming)
                phases = 1 << (int)FaultPhase.Forming;
            else if (ChangesMembership)
                phases |= 1 << (int)FaultPhase.Membership;
            if (Healed)
                phases |= 1 << (int)FaultPhase.Healing;
            return _phases = phases == 0 ? 1 << (int)FaultPhase.Load : phases;
        }
    }

    private void RestartAfter(TMachine machine, long micros)
    {
        int life = machine.Incarnation;
        Later(micros, () =>
        {
            if (machine.Incarnation == life && !machine.Alive)
                Restart(machine);
        });
    }

    /// <summary>Restarts all processes or all machines at once, including those that were left down.</summary>
    public void RestartAll(bool power)
    {
        foreach (var machine in Machines)
        {
            if (!machine.Alive)
                continue;
            if (power)
                machine.LosePower();
            else
                machine.Kill();
        }
        foreach (var machine in Machines)
            Restart(machine);
    }

    // A crash may interrupt the recovery at any disk operation.
    private void Restart(TMachine machine)
    {
        machine.Clock.Restart(Random.Below(1L << 40));
        bool cutShort = !Healed && Random.Chance(Plan.CrashInRecovery);
        if (cutShort)
            machine.Disk.CrashAfter(Random.Below(150));
        bool full = machine.Disk.Capacity != long.MaxValue;
        foreach (var other in Machines)
            machine.RecoversUpTo = Math.Max(machine.RecoversUpTo, other.AppliedIndex);
        try
        {
            machine.Start();
        }
        catch (SimCrash)
        {
            Count(FaultKind.CrashInRecovery);
            EndStart(machine, "stops in the middle of a disk operation of its start", power: Random.Chance(0.6));
            return;
        }
        catch (DiskException e) when (e.Failure != DiskFailure.Full || machine.DamageLevel >= Harm.Headers || StartsEmpty(machine.Disk))
        {
            EndStart(machine, e.Message, power: false);
            return;
        }
        catch (StorageRefusal e)
        {
            // The member refuses to start, so an operator replaces the disk.
            StartChecker.Refused($"n{machine.Number}", machine.DamageLevel, e.Message);
            ReplaceDisk(machine);
            EndStart(machine, e.Message, power: false);
            return;
        }
        if (cutShort)
            machine.Disk.CrashAfter(long.MaxValue);
        var store = machine.Store!;
        StartChecker.Started($"n{machine.Number}", machine.DamageLevel, store.Damage, store.Fresh, full);
        Started(machine);
    }

    // A directory that was emptied, or set aside as an older copy, needs space for its first segment. One with a log can start on a full
    // disk.
    private static bool StartsEmpty(SimDisk disk) => disk.HasBareDirectory("/data/disk", ".segment");

    private void EndStart(TMachine machine, string reason, bool power)
    {
        machine.Note(Severity.Info, reason);
        if (power)
            machine.LosePower();
        else
            machine.Kill();
        RestartAfter(machine, 1_000 + Random.Below(100_000));
    }

    private bool Partition()
    {
        ulong sides = Random.Next();
        if (Target is not null)
            sides = Target.Sides(sides, FirstEndpoint, Endpoints, EndpointName);
        bool any = false;
        for (int a = FirstEndpoint; a < FirstEndpoint + Endpoints; a++)
        for (int b = a + 1; b < FirstEndpoint + Endpoints; b++)
            if (((sides >> (a % 64)) & 1) != ((sides >> (b % 64)) & 1))
            {
                BlockForAWhile(a, b);
                any |= BlockForAWhile(b, a);
            }
        return any;
    }

    private bool PauseFor(TMachine machine, long micros)
    {
        machine.PausedUntil = Schedule.NowMicros + micros;
        return machine.Alive;
    }

    protected virtual bool JumpWall()
    {
        AnyMachine().Clock.WallOffsetMillis += Random.Between(-10_000_000, 10_000_000);
        return true;
    }

    // All clocks jump by nearly the same amount, as with a faulty time server.
    protected virtual bool JumpAllWalls()
    {
        long leap = Random.Between(-100_000_000, 100_000_000);
        foreach (var machine in Machines)
            machine.Clock.WallOffsetMillis += leap + Random.Between(-1_000, 1_000);
        return true;
    }

    // Pauses a member only if the others form a majority.
    private bool PauseOne()
    {
        var machine = AnyMachine();
        int others = 0;
        foreach (var other in Machines)
            if (other != machine && other.Alive && other.DamageLevel == Harm.None && other.PausedUntil <= Schedule.NowMicros)
                others++;
        return MajoritiesDecide && others > Machines.Count / 2 && PauseFor(machine, 20_000 + Random.Below(Plan.Pace * 200_000));
    }

    private void Wipe(TMachine machine)
    {
        EndFor(machine, power: true, 50_000 + Random.Below(300_000));
        Count(FaultKind.DiskLost);
        ReplaceDisk(machine);
        WatchRepair(machine);
    }

    protected void ReplaceDisk(TMachine machine, SimDisk? by = null)
    {
        machine.Disk = by ?? NewDisk();
        if (_attending)
            machine.Disk.Struck = Count;
        machine.DamageLevel = Harm.Disk;
    }

    // The disk counts the faults.
    private void Damage(TMachine machine)
    {
        // Cut the power first, so that only durable data is damaged. Damage to cached data would look like damage to the last batch.
        EndFor(machine, power: true, 1_000 + Random.Below(Plan.Pace * 300_000));
        for (int tries = 0; tries < 4 && machine.DamageLevel == Harm.None; tries++)
            machine.DamageLevel = DiskDamage.Inject(machine.Disk, machine.Directory, ref Random);
        machine.Note(Severity.Info, $"has damage: {machine.DamageLevel}");
        if (machine.DamageLevel != Harm.None)
            MarkAsDamaged(machine, machine.DamageLevel);
    }

    /// <summary>Tracks a damaged member until it has been repaired.</summary>
    protected void MarkAsDamaged(TMachine machine, Harm harm)
    {
        machine.DamageLevel = harm;
        WatchRepair(machine);
    }

    /// <summary>
    /// Waits briefly until all other members participate and no disk is damaged, and then injects a fault. Only then is everything that is
    /// durable on a majority also on the others. Returns false, because the fault counts itself.
    /// </summary>
    protected bool WhenOthersAreHealthy(TMachine machine, Action<TMachine> strike, int tries = 20)
    {
        if (Healed || tries == 0 || Machines.Count < 3)
            return false;
        if (machine.Alive && Settled && Machines.TrueForAll(m => m.DamageLevel == Harm.None && (m == machine || TakesPart(m))))
            strike(machine);
        else
            Later(25_000, () => WhenOthersAreHealthy(machine, strike, tries - 1));
        return false;
    }

    // A member counts as repaired if it participates without a loss mark at two consecutive checks, and neither restarted nor paused
    // between them. The interval lets its disk finish its writes.
    private void WatchRepair(TMachine machine, int seenIn = -1)
    {
        Schedule.After(Plan.Pace * 450_000, () =>
        {
            bool whole =
                machine.Alive
                && machine.PausedUntil <= Schedule.NowMicros - Plan.Pace * 450_000
                && machine.IsUnmarked
                && TakesPart(machine);
            if (whole && seenIn == machine.Incarnation)
                machine.DamageLevel = Harm.None;
            else
                WatchRepair(machine, whole ? machine.Incarnation : -1);
        });
    }
}
