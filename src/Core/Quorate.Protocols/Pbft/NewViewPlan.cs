namespace Quorate.Protocols.Pbft;

/// <summary>
/// The slot assignments that follow from a quorum of view changes (C99 §4.4; pbft.md §6.3). The new primary computes it and every backup
/// recomputes it. It is a pure function of the set V.
/// </summary>
internal sealed class NewViewPlan(StableCheckpoint? stable, Digest[] chosen)
{
    /// <summary>The highest stable checkpoint in the view changes (its slot is min-s), or null if they contain none.</summary>
    public StableCheckpoint? Stable { get; } = stable;

    /// <summary>The digest chosen for each slot from min-s + 1 to the highest prepared slot (max-s). Gaps get the null batch.</summary>
    public Digest[] Chosen { get; } = chosen;

    public long First => (Stable?.State.Slot ?? 0) + 1;
    public long Last => First + Chosen.Length - 1;

    /// <summary>
    /// Assigns each slot the batch that prepared in the highest view. If a batch was decided, f + 1 correct members hold its certificate
    /// and every quorum includes one of them. Certificates of later views name the same batch, because those views were also planned from a
    /// quorum (pbft.md §6.4).
    /// </summary>
    public static NewViewPlan Of(IReadOnlyList<Signed<ViewChange>> changes)
    {
        StableCheckpoint? stable = null;
        foreach (var c in changes)
            if (c.Statement.Stable is { } s && s.State.Slot > (stable?.State.Slot ?? 0))
                stable = s;
        long first = (stable?.State.Slot ?? 0) + 1;
        long last = first - 1;
        foreach (var c in changes)
        {
            foreach (var p in c.Statement.Prepared)
                last = Math.Max(last, p.Slot);
#if MUTANTS
            if (Mutants.On(Mutant.PbftLastOfTheFirstList))
                break;
#endif
        }
        var highest = new PreparedCertificate?[last - first + 1];
        foreach (var c in changes)
        foreach (var p in c.Statement.Prepared)
        {
            if (p.Slot < first)
                continue; // the checkpoint covers it
#if MUTANTS
            if (p.Slot > last)
                continue;
#endif
            ref var best = ref highest[p.Slot - first];
            if (best is null || IsBetter(p, best, changes))
                best = p;
            else if (p.View == best.View)
                Invariant.That(
                    p.Digest == best.Digest,
                    "OneBatchPreparedPerViewAndSlot",
                    $"slot {p.Slot}, view {p.View}: {p.Digest} and {best.Digest}"
                );
        }
        return new NewViewPlan(stable, [.. highest.Select(p => p?.Digest ?? default)]);
    }

    private static bool IsBetter(PreparedCertificate one, PreparedCertificate best, IReadOnlyList<Signed<ViewChange>> changes)
    {
#if MUTANTS
        if (Mutants.On(Mutant.PbftMajorityOfCertificates))
            return changes.Count(c => c.Statement.Prepared.Any(p => p.Slot == one.Slot && p.Digest == one.Digest))
                > changes.Count(c => c.Statement.Prepared.Any(p => p.Slot == one.Slot && p.Digest == best.Digest));
#endif
        return one.View > best.View;
    }

    /// <summary>Returns whether the PRE-PREPAREs cover exactly this plan and come from the given view and primary.</summary>
    public bool Matches(Signed<PrePrepare>[] orders, View view, Signer primary)
    {
        if (orders.Length != Chosen.Length)
            return false;
        for (int i = 0; i < orders.Length; i++)
        {
            var order = orders[i].Statement;
            if (orders[i].By != primary || order.View != view || order.Slot != First + i || order.Digest != Chosen[i])
                return false;
        }
        return true;
    }

    /// <summary>
    /// Validates a view change (pbft.md §6.2). One invalid entry invalidates the whole message, because a correct member never sends one.
    /// <paramref name="stableIsValid"/> tells whether its checkpoint is certified by the electorate of that slot.
    /// </summary>
    public static bool IsValid(ViewChange change, Electorate electorate, bool stableIsValid, int window)
    {
        if (change.View.Configuration != electorate.Number || !stableIsValid || change.StableSlot < electorate.Above)
            return false;
        long before = change.StableSlot;
        foreach (var p in change.Prepared)
        {
            if (p.Slot <= before || p.Slot > change.StableSlot + window || p.View >= change.View || !p.IsValid(electorate))
                return false;
            before = p.Slot;
        }
        return true;
    }
}
