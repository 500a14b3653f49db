namespace Quorate.Simulation.Faults;

/// <summary>Injects the faults of a running disk: stalls, errors, lack of space, lost writes, and crashes at an operation.</summary>
internal sealed class DiskFaults<TMachine>(FaultSchedule<TMachine> faults, ulong seed)
    where TMachine : SimMachine
{
    private readonly SortedDictionary<int, FaultKind> _traps = [];

    /// <summary>Schedules crashes just before a disk operation of a snapshot, a segment change or a rename.</summary>
    public void ArrangeCrashes()
    {
        faults.Every(faults.Plan.CrashInSnapshot, FaultKind.CrashInSnapshot, () =>
            SetTrap(FaultKind.CrashInSnapshot, SimDiskOp.Write | SimDiskOp.Sync | SimDiskOp.Change, 8, ".snapshot", "/reserve")
        );
        faults.Every(faults.Plan.CrashInSegmentChange, FaultKind.CrashInSegmentChange, () =>
            SetTrap(FaultKind.CrashInSegmentChange, SimDiskOp.Write | SimDiskOp.Sync | SimDiskOp.Change, 6, ".segment.part")
        );
        faults.Every(faults.Plan.CrashInRename, FaultKind.CrashInRename, () => SetTrap(FaultKind.CrashInRename, SimDiskOp.Change, 3, ""));
        faults.Every(faults.Plan.SnapshotWriteLost, FaultKind.WriteDropped, LoseSnapshotWrite, "snapshot write lost");
    }

    // Returns false, because the fault is counted when the machine crashes.
    private bool SetTrap(FaultKind kind, SimDiskOp operations, int within, params string[] pathParts)
    {
        var machine = faults.AnyMachine();
        machine.Disk.CrashAt(operations, faults.Random.Below(within), pathParts);
        _traps[machine.Number] = kind;
        return false;
    }

    public void StopInTheMiddle(TMachine machine)
    {
        faults.Count(_traps[machine.Number]);
        faults.With(seed ^ (ulong)(machine.Number * 7_000_003 + machine.Incarnation), () =>
            faults.EndFor(machine, power: faults.Random.Chance(0.6), 1_000 + faults.Random.Below(faults.Plan.Pace * 200_000))
        );
    }

    // Returns false, because the disk counts the fault. It causes no damage, because such a snapshot is never published.
    private bool LoseSnapshotWrite()
    {
        faults
            .AnyMachine()
            .Disk.LoseWriteOnce(
                faults.Random.Below(4),
                ".snapshot",
                faults.Random.Chance(0.5) ? 0 : Limits.BlockBytes * (1 + faults.Random.Below(3))
            );
        return false;
    }

    // The disk counts the fault when it delays some work.
    public bool StallDisk()
    {
        faults
            .AnyMachine()
            .Disk.Stall(
                faults.Random.Chance(0.7) ? DiskQueue.Journal : DiskQueue.Background,
                faults.Schedule.NowMicros + 5_000 + faults.Random.Below(faults.Plan.Pace * 400_000)
            );
        return false;
    }

    // The disk counts the fault when an operation fails.
    public bool FailDisk()
    {
        faults
            .AnyMachine()
            .Disk.FailOnce(
                faults.Random.Chance(0.5) ? SimDiskOp.Write : SimDiskOp.Sync,
                faults.Random.Below(30),
                DiskFailure.Broken,
                faults.Random.Chance(0.7) ? ".segment" : ""
            );
        return false;
    }

    // The disk counts the fault when a write fails.
    public bool FillDisk()
    {
        var machine = faults.AnyMachine();
        var disk = machine.Disk;
        disk.Capacity = disk.UsedBytes + faults.Random.Below(128 * 1024);
        faults.Schedule.After(50_000 + faults.Random.Below(faults.Plan.Pace * 800_000), () => disk.Capacity = long.MaxValue);
        return false;
    }
}
