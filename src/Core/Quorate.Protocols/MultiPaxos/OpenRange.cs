using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>The immutable description of its log that an acceptor sent with a promise.</summary>
internal sealed record Report(ReplicaId From, ulong Directory, ulong Run, KnownChosen Chosen, bool Feeds, long Last, AcceptedRun[] Runs)
{
    /// <summary>
    /// Finds the range that contains a slot, or returns false if nothing was accepted there. The result is the same for every slot up to
    /// <paramref name="until"/>.
    /// </summary>
    public bool TryRunAt(long slot, out AcceptedRun run, out long until)
    {
        int low = 0;
        int high = Runs.Length - 1;
        while (low <= high)
        {
            int middle = (low + high) / 2;
            run = Runs[middle];
            until = run.Last;
            if (slot < run.First)
                high = middle - 1;
            else if (slot > run.Last)
                low = middle + 1;
            else
                return true;
        }
        run = default;
        until = low < Runs.Length ? Runs[low].First - 1 : long.MaxValue;
        return false;
    }
}

/// <summary>
/// The value that a new leader must propose in a range of slots: the one accepted in <see cref="Ballot"/>, which <see cref="Holder"/> has.
/// Ballot 0 means that nothing can have been chosen, and the leader proposes no-ops.
/// </summary>
internal readonly record struct Choice(long First, long Last, ulong Ballot, ReplicaId Holder);

/// <summary>
/// Selects, for each open slot, the value of the highest ballot reported by a quorum of promises (PMS §2.2, P2c, §3). A promise with a
/// damaged vote counts for that slot only if another reports a vote at least as high. Otherwise the vote could belong to a decision that
/// the rest of the quorum did not see (storage.md §2.4).
/// </summary>
internal static class OpenRange
{
    /// <summary>Selects the values for the open slots, or returns null if some slot needs more promises.</summary>
    public static List<Choice>? Choose(ClusterConfiguration configuration, IReadOnlyList<Report> reports, ReplicaId self, long from)
    {
        if (!Suffice(configuration, reports, long.MaxValue, 0))
            return null;
        long max = from - 1;
        foreach (var r in reports)
            max = Math.Max(max, r.Last);
        var choices = new List<Choice>();
        for (long slot = from; slot <= max; )
        {
            var choice = ChooseAt(reports, self, slot, max);
            bool isEnough = Suffice(configuration, reports, slot, choice.Ballot);
            Mutants.Swap(Mutant.SlotsLostVoteIgnored, ref isEnough, true);
            if (!isEnough)
                return null;
            slot = choice.Last + 1;
            if (choices.Count > 0 && choices[^1] is var before && before.Ballot == choice.Ballot && before.Holder == choice.Holder)
                choices[^1] = before with { Last = choice.Last };
            else
                choices.Add(choice);
        }
        return choices;
    }

    /// <summary>Selects the value for a slot and those after it with the same reports. On a tie, the local copy is preferred.</summary>
    private static Choice ChooseAt(IReadOnlyList<Report> reports, ReplicaId self, long slot, long max)
    {
        ulong best = 0;
        ReplicaId holder = default;
        long last = max;
        foreach (var r in reports)
        {
            bool accepted = r.TryRunAt(slot, out var run, out long until);
            last = Math.Min(last, until);
            if (!accepted || run.Lost || run.Ballot < best || (run.Ballot == best && r.From != self))
                continue;
            best = run.Ballot;
            holder = r.From;
        }
#if MUTANTS
        if (Mutants.On(Mutant.SlotsValueByCount))
            (best, holder) = MaxReported(reports, slot, best, holder);
#endif
        return new Choice(slot, last, best, holder);
    }

#if MUTANTS
    /// <summary>Implements planted bug 5 of paxos.md: selects the most frequent value instead of the highest ballot's.</summary>
    private static (ulong Ballot, ReplicaId Holder) MaxReported(IReadOnlyList<Report> reports, long slot, ulong best, ReplicaId holder)
    {
        int max = 1;
        foreach (var r in reports)
        {
            int same = reports.Count(o =>
                r.TryRunAt(slot, out var mine, out _) && o.TryRunAt(slot, out var run, out _) && run.Ballot == mine.Ballot && !run.Lost
            );
            if (same > max && r.TryRunAt(slot, out var reported, out _))
            {
                max = same;
                best = reported.Ballot;
                holder = r.From;
            }
        }
        return (best, holder);
    }
#endif

    private static bool Suffice(ClusterConfiguration configuration, IReadOnlyList<Report> reports, long slot, ulong best)
    {
        var promises = new PromiseValues(reports, slot, best);
        long reached = QuorumSystem.Reached(configuration, QuorumPhase.Election, promises);
        Mutants.Swap(Mutant.SlotsLossByMajority, ref reached, Majorities.Reached(configuration, promises), when: slot != long.MaxValue);
        return reached >= 1;
    }

    /// <summary>Compares directories. Promises and votes from a member's other directories do not count (storage.md §6.3).</summary>
    internal static bool SameDirectory(ulong counted, ulong configured)
    {
        Mutants.Swap(Mutant.SlotsDirectoryIgnored, ref counted, configured);
        return counted == configured;
    }

    /// <summary>
    /// Supplies 1 for each voter whose promise counts for a slot in which the highest known ballot is <paramref name="best"/>.
    /// </summary>
    private readonly struct PromiseValues(IReadOnlyList<Report> reports, long slot, ulong best) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter)
        {
            foreach (var r in reports)
                if (r.From == voter.Id && SameDirectory(r.Directory, voter.Directory))
                    return r.TryRunAt(slot, out var run, out _) && run.Lost && run.Ballot > best ? 0 : 1;
            return 0;
        }
    }
}
