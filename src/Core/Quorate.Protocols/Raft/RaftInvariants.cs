using System.Runtime.InteropServices;
using Quorate.Protocols.Leading;

namespace Quorate.Protocols.Raft;

/// <summary>The state at the previous check, for invariants that compare two consecutive states.</summary>
internal sealed class RaftShadow
{
    internal ulong Term;
    internal ReplicaId VotedFor;
    internal ulong VotedForDirectory;
    internal long Commit;
    internal Role Role;
    internal long Last;
    internal long LogChanges = -1;
    internal long ActiveConfig = -1;
    internal long Snapshot = -1;
    internal long Round;
    internal int Damaged = int.MaxValue;

    internal RaftShadow Copy() => (RaftShadow)MemberwiseClone();
}

/// <summary>Checks the single-replica invariants of raft.md §19. See also <c>RaftGlobalInvariants</c>.</summary>
internal static class RaftInvariants
{
    public static void CheckLocal(RaftCore core, RaftShadow shadow)
    {
        var s = core.State;
        CheckSteps(s, shadow);
        CheckLog(s, shadow);
        CheckDamaged(s, shadow);
        if (s.Role == Role.Leader)
            CheckLeader(core, s, shadow);
        shadow.Term = s.Term;
        shadow.VotedFor = s.VotedFor;
        shadow.VotedForDirectory = s.VotedForDirectory;
        shadow.Commit = s.Commit;
        shadow.Role = s.Role;
        shadow.Last = s.Log.Last;
        shadow.Round = s.Round;
        shadow.LogChanges = s.Log.Changes;
        shadow.ActiveConfig = s.Latest.Index;
        shadow.Snapshot = s.Snapshot.Index;
        shadow.Damaged = s.Damaged.Count;
    }

    private static void CheckSteps(RaftState s, RaftShadow shadow)
    {
        Invariant.That(s.Term >= shadow.Term, "TermMonotone", $"{shadow.Term} then {s.Term}"); // P §5.1
        if (s.Term == shadow.Term && !shadow.VotedFor.IsNone)
            Invariant.That(
                s.VotedFor == shadow.VotedFor && s.VotedForDirectory == shadow.VotedForDirectory,
                "VoteOncePerTerm",
                $"term {s.Term}: {shadow.VotedFor} then {s.VotedFor}"
            ); // P §5.2
        Invariant.That(s.Commit >= shadow.Commit, "CommitSane", $"commit fell from {shadow.Commit} to {s.Commit}"); // P §5.3
        if (s.Role == Role.Leader && shadow.Role == Role.Leader && s.Term == shadow.Term)
            Invariant.That(s.Log.Last >= shadow.Last, "LeaderAppendOnly", $"last fell from {shadow.Last} to {s.Log.Last}"); // P Figure 3
        if (s.Role is Role.PreCandidate or Role.Candidate)
            Invariant.That(s.Electable, "OnlyVotersStand", $"{s.Self} is {s.Role} of [{s.Configuration}]"); // T §4.2.2
        if (s.Role == Role.Leader && (shadow.Role != Role.Leader || shadow.Commit != s.Commit || shadow.ActiveConfig != s.Latest.Index))
            Invariant.That(
                s.SelfVotes || s.Latest.Index > s.Commit,
                "RemovedLeaderLeaves",
                $"{s.Self} leads [{s.Configuration}], committed at {s.Latest.Index}"
            ); // T §4.2.2, bug 43
        Invariant.That(s.Round >= shadow.Round, "ReadIndexFresh", "a round number came back"); // T §6.4
    }

    private static void CheckLog(RaftState s, RaftShadow shadow)
    {
        var log = s.Log;
        Invariant.That(
            s.Applied <= s.Commit && s.Commit <= log.Last && s.Commit >= s.Snapshot.Index,
            "CommitSane",
            $"snapshot {s.Snapshot.Index}, applied {s.Applied}, commit {s.Commit}, last {log.Last}"
        );
        s.Spans.Check(s.Log.Last, "AckDurable");
        if (
            log.Changes == shadow.LogChanges
            && s.Snapshot.Index == shadow.Snapshot
            && s.Term == shadow.Term
            && s.Role == shadow.Role
            && s.Commit == shadow.Commit
            && s.Latest.Index == shadow.ActiveConfig
        )
            return; // nothing below has changed
        Invariant.That(
            log.BeginIndex <= s.Snapshot.Index || (log.BeginIndex == 0 && s.Snapshot.IsNone) || s.BaseLost,
            "SnapshotSound",
            $"begin {log.BeginIndex}, snapshot {s.Snapshot.Index}"
        ); // T §5.1
        Invariant.That(
            s.Snapshot.IsNone || log.Matches(s.Snapshot.Index, s.Snapshot.Term),
            "BoundaryKnown",
            $"snapshot ({s.Snapshot.Index}, {s.Snapshot.Term})"
        ); // P §7
        ulong term = log.BeginTerm;
        long index = log.BeginIndex;
        foreach (var run in log.Runs)
        {
            Invariant.That(
                run.Term >= term && run.Term <= s.Term && run.First > index,
                "LogShape",
                $"run ({run.First}, {run.Term}) in term {s.Term}"
            ); // P §5.3
            (term, index) = (run.Term, run.First);
        }
        s.CheckConfigurations("ConfigIsLog"); // P §6
        int uncommitted = 0;
        foreach (var c in s.Configurations)
            if (c.Index > Math.Max(s.Commit, s.TermStart))
                uncommitted++; // inherited ones may be committed without the leader knowing
        Invariant.That(uncommitted <= 1 || s.Role != Role.Leader, "OneChangeInFlight", $"{uncommitted} uncommitted configurations"); // T §4.1
    }

    /// <summary>Checks the invariants for damaged entries and a lost base (storage.md §2.4, §4.5).</summary>
    private static void CheckDamaged(RaftState s, RaftShadow shadow)
    {
        Invariant.That(s.Damaged.Count <= shadow.Damaged, "MarkOnlyShrinks", $"{shadow.Damaged} entries, then {s.Damaged.Count}");
        if (s.Damaged.Count == 0)
        {
            Invariant.That(!s.BaseLost, "MarkHoldsTheLostBase", $"the log begins at {s.Log.BeginIndex} on nothing, and the mark is empty");
            return;
        }
        Invariant.That(s.Role == Role.Follower, "MarkedStandsAside", $"{s.Role} with {s.Damaged.Count} damaged entries");
        for (int i = 0; i < s.Damaged.Count; i++)
        {
            bool isBase = s.IsLostBase(s.Damaged[i]);
            Invariant.That(
                isBase || s.Damaged[i].Index > s.Commit,
                "NothingDeliveredOverTheMark",
                $"{s.Damaged[i].Index} is damaged, commit {s.Commit}"
            );
            Invariant.That(
                i == 0 || s.Damaged[i].Index > s.Damaged[i - 1].Index,
                "MarkAscends",
                $"{s.Damaged[i]} behind {s.Damaged[i - 1]}"
            );
        }
        Invariant.That(
            s.AckedMatch <= s.IntactUpTo || s.BaseLost,
            "NothingAcknowledgedOverTheMark",
            $"acknowledged {s.AckedMatch}, whole to {s.IntactUpTo}"
        );
    }

    private static void CheckLeader(RaftCore core, RaftState s, RaftShadow shadow)
    {
        Invariant.That(s.Leader == s.Self && s.VotedFor == s.Self, "ElectionSafety", "leads without its own vote");
        if (s.ChangeIndex > 0)
            Invariant.That(
                s.Commit >= s.TermStart,
                "ChangeAfterOwnTerm",
                $"change at {s.ChangeIndex}, term opened at {s.TermStart}, commit {s.Commit}"
            ); // Ongaro 2015
        foreach (ref readonly var r in CollectionsMarshal.AsSpan(s.Reads.Pending))
            Invariant.That(r.Index < 0 || s.Commit >= s.TermStart, "ReadAfterOwnTerm", $"read at {r.Index}, term opened at {s.TermStart}"); // T §6.4
        if (shadow.Role == Role.Leader && shadow.Term == s.Term && s.Commit > shadow.Commit && s.Log.TryTermOf(s.Commit, out ulong term))
            Invariant.That(term == s.Term, "CommitCurrentTerm", $"commit {s.Commit} is of term {term}, the leader's is {s.Term}"); // P §5.4.2
        foreach (var p in s.Peers)
        {
            Invariant.That(
                p.Match < p.Next && p.Next <= s.Log.Last + 1,
                "MatchBelowNext",
                $"{p.Id}: match {p.Match}, next {p.Next}, last {s.Log.Last}"
            ); // etcd PR 149
            Invariant.That(p.AckedRound <= s.Round, "ReadIndexFresh", $"{p.Id} acknowledged round {p.AckedRound}, {s.Round} began last"); // T §6.4
            p.CheckFlights(core.Options.MaxInflightMessages, "WindowBounded");
        }
    }
}
