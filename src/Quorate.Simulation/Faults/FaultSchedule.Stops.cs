namespace Quorate.Simulation.Faults;

/// <summary>Targeted crashes just before a disk operation of a snapshot, a segment change or a rename.</summary>
internal abstract partial class FaultSchedule<TMachine>
{
    private readonly SortedDictionary<int, FaultKind> _traps = [];

    private void ArrangeStops()
    {
        Every(plan.CrashInSnapshot, FaultKind.CrashInSnapshot, () =>
            SetTrap(FaultKind.CrashInSnapshot, SimDiskOp.Write | SimDiskOp.Sync | SimDiskOp.Change, 8, ".snapshot", "/reserve")
        );
        Every(plan.CrashInSegmentChange, FaultKind.CrashInSegmentChange, () =>
            SetTrap(FaultKind.CrashInSegmentChange, SimDiskOp.Write | SimDiskOp.Sync | SimDiskOp.Change, 6, ".segment.part")
        );
        Every(plan.CrashInRename, FaultKind.CrashInRename, () => SetTrap(FaultKind.CrashInRename, SimDiskOp.Change, 3, ""));
        Every(plan.SnapshotWriteLost, FaultKind.WriteDropped, LoseSnapshotWrite, "snapshot write lost");
    }

    // Returns false, because the fault is counted when the machine crashes.
    private bool SetTrap(FaultKind kind, SimDiskOp operations, int within, params string[] pathParts)
    {
        var machine = AnyMachine();
        machine.Disk.CrashAt(operations, Random.Below(within), pathParts);
        _traps[machine.Number] = kind;
        return false;
    }

    private void StopInTheMiddle(TMachine machine)
    {
        Count(_traps[machine.Number]);
        With(seed ^ (ulong)(machine.Number * 7_000_003 + machine.Incarnation), () =>
            EndFor(machine, power: Random.Chance(0.6), 1_000 + Random.Below(plan.Pace * 200_000))
        );
    }

    // Returns false, because the disk counts the fault. It causes no damage, because such a snapshot is never published.
    private bool LoseSnapshotWrite()
    {
        AnyMachine().Disk.LoseWriteOnce(Random.Below(4), ".snapshot", Random.Chance(0.5) ? 0 : Limits.BlockBytes * (1 + Random.Below(3)));
        return false;
    }
}
