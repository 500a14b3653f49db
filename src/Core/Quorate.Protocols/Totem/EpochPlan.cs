using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Totem;

/// <summary>
/// A member's description of its durable log, sent as its first message on a new ring (totem.md §10 P3). The log does not change until the
/// epoch is planned.
/// </summary>
/// <param name="Id">The reporting member.</param>
/// <param name="Directory">The member's directory. Like a vote, a report counts for a (member, directory) pair.</param>
/// <param name="Claim">The newest entry that the log is known to have held, including damaged entries.</param>
/// <param name="IsIntact">Whether the log is undamaged and has its base snapshot, so that an epoch can start from it.</param>
/// <param name="Newest">The newest configuration in the log, decided or not.</param>
/// <param name="Base">The position after which the log starts. It is known to be decided.</param>
/// <param name="Configurations">For a damaged log, every configuration that may have decided one of its entries. Empty if they are
/// unknown.</param>
internal sealed record LogReport(
    ReplicaId Id,
    ulong Directory,
    LogClaim Claim,
    bool IsIntact,
    ConfigurationAt Newest,
    LogClaim Base,
    ClusterConfiguration[] Configurations
)
{
    public byte[] Encode()
    {
        var w = new ByteWriter(128);
        w.Byte(Id.Value);
        w.UInt64(Directory);
        w.UInt64(Claim.Term);
        w.Int64(Claim.Last);
        w.Bool(IsIntact);
        w.Int64(Newest.Index);
        w.Sized(Newest.Configuration.Encode());
        w.UInt64(Base.Term);
        w.Int64(Base.Last);
        w.Int32(Configurations.Length);
        foreach (var c in Configurations)
            w.Sized(c.Encode());
        return w.Written.ToArray();
    }

    /// <summary>Decodes a report, or returns null if it is malformed.</summary>
    public static LogReport? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var id = new ReplicaId(r.Byte());
        ulong directory = r.UInt64();
        var claim = new LogClaim(r.UInt64(), r.Int64());
        bool whole = r.Bool();
        long index = r.Int64();
        var newest = ClusterConfiguration.Decode(r.Sized());
        var begin = new LogClaim(r.UInt64(), r.Int64());
        var ruled = new ClusterConfiguration[r.Count(sizeof(int))];
        for (int i = 0; i < ruled.Length; i++)
        {
            if (ClusterConfiguration.Decode(r.Sized()) is not { } c)
                return null;
            ruled[i] = c;
        }
        return r.Failed || !r.AtEnd || newest is null || claim.Last < 0 || index < 0
            ? null
            : new LogReport(id, directory, claim, whole, new ConfigurationAt(index, newest), begin, ruled);
    }
}

/// <summary>
/// The initial log of an epoch: the best member's log up to Claim, followed by an entry that opens the term. The epoch's configuration is
/// the newest one in that log (totem.md §17 H4).
/// </summary>
internal sealed record EpochPlan(ReplicaId Best, LogClaim Claim, ClusterConfiguration Configuration)
{
    /// <summary>
    /// Plans the epoch, or returns null if more reports are needed. All members receive the reports in the same order and use the first
    /// sufficient set, so they agree without waiting for the slowest disk. The set needs an election quorum and a write quorum of logs that
    /// claim no more than the best one (P1; totem.md, "Why it is safe").
    /// </summary>
    public static EpochPlan? Of(IReadOnlyList<LogReport> reports)
    {
        LogReport? best = null;
        foreach (var w in reports)
        {
            bool better = best is null || w.Claim > best.Claim || (w.Claim == best.Claim && w.Id < best.Id);
            Mutants.Swap(Mutant.LongestLogIsBest, ref better, best is null || w.Claim.Last > best.Claim.Last);
            Mutants.Swap(Mutant.MarkedLogIsBest, ref best, w, when: better);
            if (w.IsIntact && better)
                best = w;
        }
        if (best is null)
            return null;
        var configuration = best.Newest.Configuration;
        var counted = new CountedReports(reports, best);
        bool enough =
            QuorumSystem.Reached(configuration, QuorumPhase.Election, counted) >= 1
            && QuorumSystem.Reached(configuration, QuorumPhase.Write, counted) >= 1;
        Mutants.Swap(Mutant.MinorityPlans, ref enough, true);
        return enough ? new EpochPlan(best.Id, best.Claim, configuration) : null;
    }

    /// <summary>
    /// Returns whether a report counts toward the quorum. A damaged log that claims more than the best one may have lost a decided entry
    /// (totem.md §17 H3). It counts only if the intact logs, which lack that entry, intersect every quorum of every configuration in the
    /// damaged log (storage.md §2.4, docs/internals/decisions/0009).
    /// </summary>
    private static bool Counts(LogReport report, IReadOnlyList<LogReport> reports, LogReport best)
    {
        bool isCovered = report.Claim <= best.Claim;
        Mutants.Swap(Mutant.MarkedMemberCounts, ref isCovered, true);
        if (isCovered)
            return true;
        bool denied = report.Configurations.Length > 0 && report.Base <= best.Claim;
        var whole = new IntactReports(reports);
        foreach (var c in report.Configurations)
        {
            bool intersects = c.Rule.Kind == QuorumKind.Majority && Majorities.IntersectsEveryMajority(c, whole);
            Mutants.Swap(Mutant.DeniedByTheNewestVoters, ref intersects, true, when: c != report.Configurations[^1]);
            denied &= intersects;
        }
        Rules.Reached(Rule.LostEntryDenied, denied);
        Rules.Reached(Rule.MarkedTookNoSeat, !denied);
        return denied;
    }

    /// <summary>Counts the voters whose log reports qualify for the plan.</summary>
    private readonly struct CountedReports(IReadOnlyList<LogReport> reports, LogReport best) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter)
        {
            foreach (var w in reports)
                if (w.Id == voter.Id && w.Directory == voter.Directory)
                    return Counts(w, reports, best) ? 1 : 0;
            return 0;
        }
    }

    /// <summary>Counts the voters that reported an undamaged log.</summary>
    private readonly struct IntactReports(IReadOnlyList<LogReport> reports) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter)
        {
            foreach (var w in reports)
                if (w.Id == voter.Id && w.Directory == voter.Directory)
                    return w.IsIntact ? 1 : 0;
            return 0;
        }
    }
}
