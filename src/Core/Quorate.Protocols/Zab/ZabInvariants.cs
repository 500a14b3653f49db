using Quorate.Protocols.Leading;

namespace Quorate.Protocols.Zab;

/// <summary>The state at the previous check, for invariants that compare two consecutive states.</summary>
internal sealed class ZabShadow
{
    internal ulong Accepted;
    internal ReplicaId GivenTo;
    internal long Activated;
    internal long Commit;
    internal Role Role;
    internal long Last;
    internal long Counter;
    internal long Round;
    internal int Damaged = int.MaxValue;

    internal ZabShadow Copy() => (ZabShadow)MemberwiseClone();
}

/// <summary>Checks the single-member invariants of zab.md §2.4. See also <c>ZabGlobalInvariants</c>.</summary>
internal static class ZabInvariants
{
    public static void CheckLocal(ZabCore core, ZabShadow shadow)
    {
        var s = core.State;
        CheckEpochs(s, shadow);
        CheckLog(s, shadow);
        CheckDamaged(s, shadow);
        if (s.Learners.Length > 0 || s.Role == Role.Leader)
            CheckLeader(core, s, shadow);
        shadow.Accepted = s.Accepted;
        shadow.GivenTo = s.PromisedTo;
        shadow.Activated = s.Activated;
        shadow.Commit = s.Commit;
        shadow.Role = s.Role;
        shadow.Last = s.Log.Last;
        shadow.Counter = s.Counter;
        shadow.Round = s.Round;
        shadow.Damaged = s.Damaged.Count;
    }

    private static void CheckEpochs(ZabState s, ZabShadow shadow)
    {
        Invariant.That(s.Log.LastTerm <= s.Accepted, "Z-EPOCH-ORDER", $"current epoch {s.Log.LastTerm}, accepted {s.Accepted}"); // DSN'11, Alg. 1 and 2
        Invariant.That(s.Accepted >= shadow.Accepted, "Z-EPOCH-ORDER", $"accepted {shadow.Accepted}, then {s.Accepted}");
        if (s.Accepted == shadow.Accepted && !shadow.GivenTo.IsNone)
            Invariant.That(
                s.PromisedTo == shadow.GivenTo,
                "Z-EPOCH-ONE",
                $"epoch {s.Accepted} promised to {shadow.GivenTo}, then to {s.PromisedTo}"
            ); // zab.md §9 H3
        Invariant.That(
            s.Activated >= shadow.Activated && s.Activated <= s.Log.Last,
            "Z-CONFIG-LOG",
            $"the configuration at {shadow.Activated} was committed, then that at {s.Activated}; the log ends at {s.Log.Last}"
        );
        Invariant.That(s.Round >= shadow.Round, "Z-ROUND", "a round number came back");
        Invariant.That(
            !s.Opened || (s.Role == Role.Follower && s.Phase >= ZabPhase.Synchronisation && s.Position <= s.Log.Last),
            "Z-FOLLOW-ONE",
            $"{s.Role} in {s.Phase} with a stream at {s.Position}, log to {s.Log.Last}"
        );
    }

    private static void CheckLog(ZabState s, ZabShadow shadow)
    {
        var log = s.Log;
        Invariant.That(s.Commit >= shadow.Commit, "Z-DELIVER-PREFIX", $"delivered {shadow.Commit}, then {s.Commit}");
        Invariant.That(
            s.Applied <= s.Commit && s.Commit <= log.Last && s.Commit >= s.Snapshot.Index,
            "Z-DELIVER-PREFIX",
            $"snapshot {s.Snapshot.Index}, applied {s.Applied}, delivered {s.Commit}, last {log.Last}"
        );
        Invariant.That(
            log.BeginIndex <= s.Snapshot.Index || (log.BeginIndex == 0 && s.Snapshot.IsNone) || s.BaseLost,
            "Z-SNAPSHOT",
            $"begin {log.BeginIndex}, snapshot {s.Snapshot.Index}"
        );
        Invariant.That(
            s.Snapshot.IsNone || log.Matches(s.Snapshot.Index, s.Snapshot.Term),
            "Z-SNAPSHOT",
            $"snapshot ({s.Snapshot.Index}, {s.Snapshot.Term}) is not of this log"
        );
        ulong epoch = log.BeginTerm;
        long index = log.BeginIndex;
        foreach (var run in log.Runs)
        {
            Invariant.That(run.Term >= epoch && run.First > index, "Z-LOG-SHAPE", $"epoch {run.Term} at {run.First} behind epoch {epoch}");
            (epoch, index) = (run.Term, run.First);
        }
        s.Spans.Check(log.Last, "Z-ACK-DURABLE");
        s.CheckConfigurations("Z-CONFIG-LOG");
    }

    /// <summary>Checks the invariants for damaged entries and a lost base (storage.md §2.4, §4.5).</summary>
    private static void CheckDamaged(ZabState s, ZabShadow shadow)
    {
        Invariant.That(s.Damaged.Count <= shadow.Damaged, "Z-MARK", $"{shadow.Damaged} damaged entries, then {s.Damaged.Count}");
        if (s.Damaged.Count == 0)
        {
            Invariant.That(!s.BaseLost, "Z-MARK", $"the log begins at {s.Log.BeginIndex} on nothing, and the mark is empty");
            return;
        }
        Invariant.That(s.Role != Role.Leader && !s.EpochChosen, "Z-MARK", $"{s.Role} with {s.Damaged.Count} damaged entries");
        for (int i = 0; i < s.Damaged.Count; i++)
        {
            bool isBase = s.IsLostBase(s.Damaged[i]);
            Invariant.That(isBase || s.Damaged[i].Index > s.Commit, "Z-MARK", $"{s.Damaged[i].Index} is damaged, delivered {s.Commit}");
            Invariant.That(i == 0 || s.Damaged[i].Index > s.Damaged[i - 1].Index, "Z-MARK", $"{s.Damaged[i]} behind {s.Damaged[i - 1]}");
        }
        Invariant.That(s.AckedMatch <= s.IntactUpTo || s.BaseLost, "Z-MARK", $"acknowledged {s.AckedMatch}, whole to {s.IntactUpTo}");
    }

    private static void CheckLeader(ZabCore core, ZabState s, ZabShadow shadow)
    {
        foreach (var p in s.Learners)
        {
            Invariant.That(
                p.Match < p.Next && p.Next <= s.Log.Last + 1,
                "Z-SYNC-EQUAL",
                $"{p.Id}: match {p.Match}, next {p.Next}, last {s.Log.Last}"
            );
            Invariant.That(
                p.Flights.Count <= core.Options.MaxInflightMessages,
                "Z-WINDOW",
                $"{p.Id}: {p.Flights.Count} messages in flight"
            );
            Invariant.That(
                p.IsVoter == (s.Configuration.IsVoter(p.Id, p.Directory) || s.Outgoing?.IsVoter(p.Id, p.Directory) == true),
                "Z-OBS-NEVER-COUNTS",
                $"{p.Id} is {(p.IsVoter ? "a" : "no")} voter for its leader"
            );
        }
        if (s.Role != Role.Leader)
            return;
        Invariant.That(
            s.Leader == s.Self && s.PromisedTo == s.Self && s.EpochChosen,
            "Z-EPOCH-ONE",
            $"leads epoch {s.Accepted}, which it promised to {s.PromisedTo}"
        );
        Invariant.That(
            (s.EpochStart <= s.Log.BeginIndex || s.Log.FirstOfTermAt(s.EpochStart) == s.EpochStart) && s.Log.LastTerm == s.Accepted,
            "Z-LEADER-QUIET",
            $"epoch {s.Accepted} opened at {s.EpochStart}"
        ); // no entry of the epoch precedes its opening
        if (s.Phase == ZabPhase.Synchronisation)
            Invariant.That(
                s.Log.Last == s.EpochStart && s.Commit < s.EpochStart,
                "Z-LEADER-QUIET",
                $"not established, and proposed up to {s.Log.Last}, delivered {s.Commit}"
            ); // Alg. 3; L5
        Invariant.That(
            s.Counter <= s.Log.Last - s.EpochStart && s.Counter <= uint.MaxValue,
            "Z-CTR-LIMIT",
            $"{s.Counter} zxids behind the opening at {s.EpochStart}, last {s.Log.Last}"
        ); // ZOOKEEPER-1277
        Invariant.That(
            s.Counter < core.Options.CounterLimit || !s.IsEstablished || !s.Successor.IsNone,
            "Z-CTR-LIMIT",
            $"counter {s.Counter}, limit {core.Options.CounterLimit}, and the epoch goes on"
        );
        if (shadow.Role == Role.Leader && shadow.Accepted == s.Accepted)
            Invariant.That(
                s.Log.Last >= shadow.Last && s.Counter >= shadow.Counter,
                "Z-LOCAL-PO",
                $"last fell from {shadow.Last} to {s.Log.Last}"
            );
        foreach (var r in s.Reads.Pending)
            Invariant.That(r.Index < 0 || s.IsEstablished, "Z-ROUND", $"read at {r.Index} before the epoch is established");
    }
}
