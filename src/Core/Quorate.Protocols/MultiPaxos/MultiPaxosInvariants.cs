using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>The state at the previous check, for invariants that compare two consecutive states.</summary>
internal sealed class MultiPaxosShadow
{
    internal Ballot Promised;
    internal long Chosen;
    internal Role Role;
    internal long Tip;
    internal long StopAt;
    internal long Open;
    internal long Round;
    internal TermRun[] Runs = [];
    internal long Last;

    internal MultiPaxosShadow Copy() => (MultiPaxosShadow)MemberwiseClone();
}

/// <summary>Checks the single-replica invariants of paxos.md §10. See also <c>MultiPaxosGlobalInvariants</c>.</summary>
internal static class MultiPaxosInvariants
{
    public static void CheckLocal(MultiPaxosCore core, MultiPaxosShadow shadow)
    {
        var s = core.State;
        CheckSteps(s, shadow);
        CheckStamps(s, shadow);
        CheckLog(s);
        CheckDamaged(s);
        if (s.Role == Role.Leader)
            CheckLeader(core, s, shadow);
        shadow.Promised = s.Promised;
        shadow.Chosen = s.Chosen;
        shadow.Role = s.Role;
        shadow.Tip = s.LastProposed;
        shadow.StopAt = s.StopAt;
        shadow.Open = s.Role == Role.Leader ? s.LastProposed - s.Chosen : 0;
        shadow.Round = s.Round;
    }

    private static void CheckSteps(MultiPaxosState s, MultiPaxosShadow shadow)
    {
        Invariant.That(s.Promised >= shadow.Promised, "PromisedMonotone", $"{shadow.Promised} then {s.Promised}"); // PMS §2.2, P1a
        Invariant.That(s.Chosen >= shadow.Chosen, "DeliverInOrder", $"chosen fell from {shadow.Chosen} to {s.Chosen}");
        Invariant.That(s.Round >= shadow.Round, "ReadFresh", "a round number came back"); // paxos.md §4.6.1
        if (s.Role is Role.PreCandidate or Role.Candidate)
            Invariant.That(s.SelfVotes && !s.BaseLost, "OnlyVotersStand", $"{s.Self} is {s.Role} of [{s.Configuration}]");
        if (s.Role is Role.Candidate or Role.Leader)
            Invariant.That(s.Promised.Owner == s.Self, "BallotUnique", $"{s.Self} stands in {s.Promised}"); // PTP B1
    }

    /// <summary>Checks AcceptedBallotMonotone, whenever the stamps have changed: a slot's stamp never decreases.</summary>
    private static void CheckStamps(MultiPaxosState s, MultiPaxosShadow shadow)
    {
        if (s.Log.Runs.SequenceEqual(shadow.Runs))
        {
            shadow.Last = s.Log.Last;
            return;
        }
        for (int i = 0; i < shadow.Runs.Length; i++)
        {
            long last = Math.Min(i + 1 < shadow.Runs.Length ? shadow.Runs[i + 1].First - 1 : shadow.Last, s.Log.Last);
            for (long slot = Math.Max(shadow.Runs[i].First, s.Log.First); slot <= last; slot = s.Log.LastOfTermAt(slot) + 1)
                if (s.Log.TryTermOf(slot, out ulong now))
                    Invariant.That(
                        now >= shadow.Runs[i].Term,
                        "AcceptedBallotMonotone",
                        $"slot {slot}: {Ballot.Of(shadow.Runs[i].Term)} then {Ballot.Of(now)}"
                    ); // paxos.md §10
        }
        shadow.Runs = s.Log.Runs.ToArray();
        shadow.Last = s.Log.Last;
    }

    private static void CheckLog(MultiPaxosState s)
    {
        var log = s.Log;
        Invariant.That(
            s.Applied <= s.Chosen && s.Chosen <= log.Last && s.Chosen >= s.Snapshot.Index,
            "DeliverInOrder",
            $"snapshot {s.Snapshot.Index}, applied {s.Applied}, chosen {s.Chosen}, last {log.Last}"
        );
        Invariant.That(
            log.BeginIndex <= s.Snapshot.Index || (log.BeginIndex == 0 && s.Snapshot.IsNone) || s.BaseLost,
            "ForgetOnlyChosen",
            $"begin {log.BeginIndex}, snapshot {s.Snapshot.Index}"
        ); // paxos.md §4.5.2
        foreach (var run in log.Runs)
            Invariant.That(
                run.Term <= s.Promised.Term,
                "PromisedMonotone",
                $"slot {run.First} is accepted in {Ballot.Of(run.Term)}, promised is {s.Promised}"
            ); // P1a
        Ticket ticket = default;
        foreach (var w in s.Spans)
        {
            Invariant.That(w.Ticket > ticket && w.Last >= w.First, "VoteDurable", "pending writes out of order");
            ticket = w.Ticket;
        }
        s.CheckConfigurations("ConfigurationIsAVote");
        Invariant.That(
            s.ActiveConfigSlot <= s.Chosen || s.Damaged.Count > 0,
            "OnlyChosenRules",
            $"ruled by {s.ActiveConfigSlot}, chosen {s.Chosen}"
        ); // paxos.md §4.7.2
        Invariant.That(
            s.ConfigurationAsOf(Math.Max(s.Chosen, s.ActiveConfigSlot)).Index <= s.ActiveConfigSlot,
            "OnlyChosenRules",
            $"ruled by {s.ActiveConfigSlot}, though {s.ConfigurationAsOf(s.Chosen).Index} is chosen"
        );
    }

    /// <summary>Checks the invariants for damaged entries and a lost base (storage.md §2.4, §4.5).</summary>
    private static void CheckDamaged(MultiPaxosState s)
    {
        Invariant.That(
            s.Damaged.Count > 0 || !s.BaseLost,
            "MarkHoldsTheLostBase",
            $"the log begins at {s.Log.BeginIndex} on nothing, and the mark is empty"
        );
        for (int i = 0; i < s.Damaged.Count; i++)
        {
            bool isBase = s.IsLostBase(s.Damaged[i]);
            Invariant.That(
                isBase || (s.Damaged[i].Index > s.Chosen && s.Damaged[i].Index <= s.Log.Last),
                "NothingDeliveredOverTheMark",
                $"{s.Damaged[i].Index} is damaged, chosen {s.Chosen}, last {s.Log.Last}"
            );
            Invariant.That(
                i == 0 || s.Damaged[i].Index > s.Damaged[i - 1].Index,
                "MarkAscends",
                $"{s.Damaged[i]} behind {s.Damaged[i - 1]}"
            );
        }
        Invariant.That(
            s.Role != Role.Leader || s.Damaged.Count == 0 || s.Damaged[0].Index > s.LastProposed,
            "NothingProposedOverTheMark",
            $"leads with {s.Damaged.Count} damaged entries"
        );
    }

    private static void CheckLeader(MultiPaxosCore core, MultiPaxosState s, MultiPaxosShadow shadow)
    {
        bool same = shadow.Role == Role.Leader && shadow.Promised == s.Promised;
        Invariant.That(
            s.LastProposed == s.Log.Last || s.StopAt > 0,
            "LogShape",
            $"proposed up to {s.LastProposed}, the log ends at {s.Log.Last}"
        );
        // PMS §3
        Invariant.That(
            s.StopAt == 0 || s.LastProposed == s.StopAt,
            "NothingAfterStop",
            $"stopped at {s.StopAt}, proposed up to {s.LastProposed}"
        );
        Invariant.That(
            !same || shadow.StopAt == 0 || s.LastProposed == shadow.Tip,
            "NothingAfterStop",
            $"proposed {s.LastProposed} behind the stop at {shadow.StopAt}"
        );
        Invariant.That(
            !same || shadow.Open < core.Options.MaxOpenSlots || s.LastProposed - s.Chosen <= shadow.Open + 1,
            "AlphaBound",
            $"{shadow.Open} slots were open, now {s.LastProposed - s.Chosen}"
        ); // PMS §3: α; a stop may follow
        if (s.Chosen < s.LastProposed)
            Invariant.That(
                s.Log.Matches(s.Chosen + 1, s.Promised.Term) && s.Log.LastOfTermAt(s.Chosen + 1) >= s.LastProposed,
                "ProposedInOwnBallot",
                $"open from {s.Chosen + 1} to {s.LastProposed}"
            ); // paxos.md §4.3.5
        foreach (var r in s.Reads.Pending)
            Invariant.That(
                r.Index < 0 || s.TermIsOpen,
                "ReadFresh",
                $"read at {r.Index}, the ballot opened at {s.TermStart}, chosen {s.Chosen}"
            ); // paxos.md §4.3.7
        foreach (var p in s.Peers)
        {
            Invariant.That(
                p.State != PeerMode.Fed || (p.Match < p.Next && p.Next <= s.LastProposed + 1),
                "UpToBelowNext",
                $"{p.Id}: up to {p.Match}, next {p.Next}, proposed {s.LastProposed}"
            );
            Invariant.That(p.AckedRound <= s.Round, "ReadFresh", $"{p.Id} acknowledged round {p.AckedRound}, {s.Round} began last");
            p.CheckFlights(core.Options.MaxInflightMessages, "WindowBounded");
        }
    }
}
