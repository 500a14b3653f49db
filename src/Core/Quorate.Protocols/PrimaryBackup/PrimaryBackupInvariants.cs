using System.Runtime.InteropServices;
using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>The state at the previous check, for invariants that compare two consecutive states.</summary>
internal sealed class PrimaryBackupShadow
{
    internal ulong Term;
    internal long Version;
    internal long Commit;
    internal bool Leads;
    internal long Last;
    internal long Round;

    internal PrimaryBackupShadow Copy() => (PrimaryBackupShadow)MemberwiseClone();
}

/// <summary>Checks the single-replica invariants of primary-backup.md §11. See also <c>PrimaryBackupGlobalInvariants</c>.</summary>
internal static class PrimaryBackupInvariants
{
    public static void CheckLocal(PrimaryBackupCore core, PrimaryBackupShadow shadow)
    {
        var s = core.State;
        Invariant.That(s.Term >= shadow.Term, "TermMonotone", $"{shadow.Term} then {s.Term}");
        Invariant.That(s.View.Version >= shadow.Version, "ViewsAreOrdered", $"row {shadow.Version} then {s.View.Version}"); // PB2
        Invariant.That(s.Commit >= shadow.Commit || s.MayLose, "CommitSane", $"commit fell from {shadow.Commit} to {s.Commit}");
        Invariant.That(
            s.Applied <= s.Commit && s.Commit <= s.Log.Last || s.NeedsState,
            "CommitSane",
            $"applied {s.Applied}, commit {s.Commit}, last {s.Log.Last}"
        );
        Invariant.That(s.Round >= shadow.Round, "ReadsAreFresh", "a round number came back");
        s.Spans.Check(s.Log.Last, "AckIsDurable");
        if (s.IsPrimary)
            CheckPrimary(core, s, shadow);
        shadow.Term = s.Term;
        shadow.Version = s.View.Version;
        shadow.Commit = s.Commit;
        shadow.Leads = s.IsPrimary;
        shadow.Last = s.Log.Last;
        shadow.Round = s.Round;
    }

    private static void CheckPrimary(PrimaryBackupCore core, PrimaryBackupState s, PrimaryBackupShadow shadow)
    {
        Invariant.That(s.View.Primary == s.Self && s.View.Term == s.Term, "OnePrimaryPerTerm", $"{s.Self} orders by {s.View}"); // PB1
        bool wasTheSame = shadow.Leads && shadow.Term == s.Term;
        if (wasTheSame)
            Invariant.That(s.Log.Last >= shadow.Last, "PrimaryAppendsOnly", $"last fell from {shadow.Last} to {s.Log.Last}");
        foreach (ref readonly var r in CollectionsMarshal.AsSpan(s.Reads.Pending))
            Invariant.That(
                r.Index < 0 || s.Commit >= s.TermStart,
                "TakeoverFirst",
                $"read at {r.Index}, term opened at {s.TermStart}, commit {s.Commit}"
            ); // PB11
        bool commits = wasTheSame && s.Commit > shadow.Commit;
        if (commits)
            CheckCommit(s);
        foreach (var p in s.Peers)
        {
            Invariant.That(
                p.Match < p.Next && p.Next <= s.Log.Last + 1,
                "MatchBelowNext",
                $"{p.Id}: match {p.Match}, next {p.Next}, last {s.Log.Last}"
            );
            p.CheckFlights(core.Options.MaxInflightMessages, "BoundedPending"); // PB16
        }
    }

    /// <summary>Checks that the committed entry is from this term, and that all replicas that may be in sync hold it (PB8).</summary>
    private static void CheckCommit(PrimaryBackupState s)
    {
        Invariant.That(
            !s.Log.TryTermOf(s.Commit, out ulong term) || term == s.Term,
            "CommitsOwnTerm",
            $"commit {s.Commit} is of term {term}, the primary's is {s.Term}"
        );
        Invariant.That(s.View.MayCommit, "MinInSync", $"commits {s.Commit} with {s.View}");
        Invariant.That(
            s.LastNow >= s.GrantUntil,
            "LeasesAreDisjoint",
            $"{s.Self} commits {s.Commit}; it promised to keep still until {s.GrantUntil}, now {s.LastNow}"
        ); // PB12
        if (s.View.Mode == ReplicationMode.Async)
            return;
        foreach (var p in s.Peers)
        {
            bool maximal = s.View.IsInSync(p.Identity) || (s.PendingRequest is { Kind: ViewRequestKind.Add } add && add.Of == p.Identity);
            Invariant.That(!maximal || p.Match >= s.Commit, "MaximalSet", $"{s.Self} commits {s.Commit}, {p.Identity} holds {p.Match}");
        }
    }
}
