namespace Quorate.Protocols.Totem;

/// <summary>The state at the previous invariant check, used to validate transitions.</summary>
internal sealed class TotemShadow
{
    internal RingShadow Ring = new();
    internal long Commit;
    internal ulong Epoch;
    internal int Marked = int.MaxValue;

    internal TotemShadow Copy()
    {
        var copy = (TotemShadow)MemberwiseClone();
        copy.Ring = Ring.Copy();
        return copy;
    }
}

/// <summary>Checks the log's local invariants (totem.md §13). See <c>TotemGlobalInvariants</c> for the global ones.</summary>
internal static class TotemInvariants
{
    public static void CheckLocal(TotemCore core, TotemShadow shadow)
    {
        RingInvariants.CheckLocal(core.Ring, shadow.Ring);
        var s = core.State;
        CheckLog(s, shadow);
        CheckEpoch(core, s, shadow);
        shadow.Commit = s.Commit;
        shadow.Epoch = s.Epoch;
        shadow.Marked = s.Mark.Count;
    }

    private static void CheckLog(TotemState s, TotemShadow shadow)
    {
        var log = s.Log;
        Invariant.That(s.Commit >= shadow.Commit, "CommitSane", $"commit fell from {shadow.Commit} to {s.Commit}");
        Invariant.That(
            s.Applied <= s.Commit && s.Commit <= s.Decided && s.Commit <= log.Last && s.Commit >= s.Snapshot.Index,
            "CommitSane",
            $"snapshot {s.Snapshot.Index}, applied {s.Applied}, commit {s.Commit}, decided {s.Decided}, last {log.Last}"
        );
        Invariant.That(
            log.BeginIndex <= s.Snapshot.Index || (log.BeginIndex == 0 && s.Snapshot.IsNone) || s.BaseLost,
            "SnapshotSound",
            $"begin {log.BeginIndex}, snapshot {s.Snapshot.Index}"
        );
        Invariant.That(
            s.Snapshot.IsNone || log.Matches(s.Snapshot.Index, s.Snapshot.Term),
            "BoundaryKnown",
            $"snapshot ({s.Snapshot.Index}, {s.Snapshot.Term})"
        );
        ulong term = log.BeginTerm;
        foreach (var run in log.Runs)
        {
            // So the last entry's term is the newest adopted epoch.
            Invariant.That(run.Term > term || run.First == log.First, "EpochsRise", $"run ({run.First}, {run.Term}) behind term {term}");
            term = run.Term;
        }
        Ticket ticket = default;
        long last = -1;
        foreach (var w in s.Spans)
        {
            Invariant.That(
                w.Ticket > ticket && w.First > last && w.Last >= w.First,
                "DurableAruNotAboveDurable",
                "pending writes out of order"
            );
            (ticket, last) = (w.Ticket, w.Last);
        }
        Invariant.That(
            s.Spans.Count == 0 || last == log.Last,
            "DurableAruNotAboveDurable",
            $"the last pending write ends at {last}, the log at {log.Last}"
        );
        Invariant.That(s.Mark.Count <= shadow.Marked, "MarkOnlyShrinks", $"{shadow.Marked} entries, then {s.Mark.Count}"); // storage.md §2.4
        Invariant.That(
            s.Mark.Count > 0 || !s.BaseLost,
            "MarkHoldsTheLostBase",
            $"the log begins at {log.BeginIndex} without a snapshot, but no damage is marked"
        ); // storage.md §4.5
        for (int i = 1; i < s.Configurations.Count; i++)
            Invariant.That(
                s.Configurations[i].Index > s.Configurations[i - 1].Index && s.Configurations[i].Index <= log.Last,
                "ConfigIsLog",
                $"configuration at {s.Configurations[i].Index}"
            );
    }

    private static void CheckEpoch(TotemCore core, TotemState s, TotemShadow shadow)
    {
        var ring = core.Ring.State;
        Invariant.That(
            s.Epoch == shadow.Epoch || s.Epoch == 0 || s.Epoch == ring.Settled.Id.Number,
            "WordsCarryThisRing",
            $"epoch {s.Epoch} was planned on {ring.Settled.Id}"
        );
        Invariant.That(
            s.Epoch == 0 || (s.Plan is not null && s.TermStart > 0 && s.NextIndex > s.TermStart),
            "EpochBeginsWhole",
            $"epoch {s.Epoch} begins at {s.TermStart}, next {s.NextIndex}"
        );
        Invariant.That(
            s.Plan is null || s.Epoch > s.Plan.Claim.Term,
            "EpochsRise",
            $"epoch {s.Epoch} begins on a log of {s.Plan?.Claim.Term}"
        );
        if (!s.Installed)
            return;
        Invariant.That(
            s.Log.TryTermOf(s.TermStart, out ulong opened) ? opened == s.Epoch : s.Log.BeginIndex > s.TermStart,
            "EpochBeginsWhole",
            $"entry {s.TermStart} is of term {opened}, the epoch is {s.Epoch}"
        );
        int ringMember = ring.Phase == RingPhase.Operational && ring.Settled.Id.Number == s.Epoch ? ring.Settled.IndexOf(ring.Self) : -1;
        if (ringMember < 0)
            return;
        Invariant.That(
            ring.Mark <= s.DurableIndex,
            "DurableAruNotAboveDurable",
            $"{ring.Self} reports {ring.Mark}, but its durable index is {s.DurableIndex}"
        ); // P2, race 22
    }
}
