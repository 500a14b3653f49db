using Quorate.Protocols.Leading;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>
/// The acceptor and learner roles of every replica (PMS §2.2, §2.3; paxos.md §4.4). Each reply is sent only when the state that it reports
/// is durable.
/// </summary>
internal sealed partial class MultiPaxosCore
{
    // ---- Phase 1b

    private void OnPrepare(Sender from, Prepare m)
    {
        if (m.Ballot.Owner != from.Id)
            return;
        if (m.Ballot < S.Promised)
        {
            _out.Send(from.Id, new Rejected(m.Ballot, S.Promised));
            return;
        }
        Rules.Reached(m.Ballot == S.Promised ? Rule.PromisedAgain : Rule.PromisedWhenDurable);
        if (m.Ballot > S.Promised)
        {
            bool handedOver = !m.HandedOverBy.IsNone && m.HandedOverBy == S.Promised;
            if (
                (IsSticky(from.Id) && !handedOver)
                || IsLeased(from.Id, m.HandedOverBy)
                || m.Ballot.Round - S.Promised.Round > Limits.MaxRoundJump
            )
            {
                Rules.Reached(Rule.PrepareIgnored);
                _out.Log("prepare ignored: a leader was heard", m.Ballot.Round, from.Id.Value);
                return;
            }
            BecomeFollower(ReplicaId.None, "a higher ballot");
            PromiseTo(m.Ballot);
            if (!from.Old)
                YieldToCandidate();
        }
        SendPromise(from.Id, m);
    }

    /// <summary>
    /// Sends a promise once all earlier writes are durable, so that everything it reports survives a crash (paxos.md, bug 1).
    /// </summary>
    private void SendPromise(ReplicaId to, Prepare m)
    {
        long first = m.More ? m.From : Math.Min(m.From, S.Chosen + 1);
        var after = _out.LastTicket;
        Mutants.Swap(Mutant.SlotsPromiseUngated, ref after, Ticket.None);
        _out.Send(
            to,
            new Promised
            {
                Ballot = m.Ballot,
                Chosen = Known,
                Feeds = !S.BaseLost,
                Last = S.Log.Last,
                Runs = RunsFrom(first, _options.MaxPromiseRuns),
                Run = S.Run,
                SentMicros = S.ClaimedMicros,
            },
            after
        );
    }

    /// <summary>Lists the accepted ranges from a slot on. Damaged entries are included, because they are still votes.</summary>
    private AcceptedRun[] RunsFrom(long first, int max)
    {
        var runs = new List<AcceptedRun>();
        int mark = 0;
        for (long slot = Math.Max(first, S.Log.First); slot <= S.Log.Last && runs.Count < max; )
        {
            S.Log.TryTermOf(slot, out ulong ballot);
            long last = S.Log.LastOfTermAt(slot);
            while (mark < S.Damaged.Count && S.Damaged[mark].Index < slot)
                mark++;
            bool lost = mark < S.Damaged.Count && S.Damaged[mark].Index == slot;
            if (lost)
                last = slot;
            else if (mark < S.Damaged.Count)
                last = Math.Min(last, S.Damaged[mark].Index - 1);
            Mutants.Swap(Mutant.SlotsPromiseReportsPromised, ref ballot, S.Promised.Term);
            runs.Add(new AcceptedRun(slot, last, ballot, lost));
            slot = last + 1;
        }
        return [.. runs];
    }

    /// <summary>Returns the requested values, whether chosen or only accepted, or a snapshot if they were compacted.</summary>
    private void OnFetch(Sender from, Fetch m)
    {
        long whole = S.Log.Last;
        foreach (var d in S.Damaged)
            if (d.Index >= m.First)
                whole = Math.Min(whole, d.Index - 1);
        if (S.BaseLost || m.First > whole)
            return;
        Rules.Reached(Rule.ValuesHandedOver);
        bool forgotten = m.First <= S.Log.BeginIndex;
        if (forgotten && S.Snapshot.Index < m.First)
            return;
        long last = forgotten ? m.First - 1 : _options.Window.LastOfMessage(S.Log, m.First, Math.Min(m.Last, whole));
        _out.Send(
            from.Id,
            new Values
            {
                Token = m.Token,
                Promised = S.Promised,
                First = m.First,
                Last = last,
                Chosen = S.Chosen,
            }
        );
        if (forgotten)
            _out.Send(from.Id, new Install(S.Promised, S.ConfigurationAsOf(S.Snapshot.Index), new BodyHandle(S.Snapshot, 0, 0)));
    }

    // ---- Phase 2b

    private void OnAccept(Sender from, Accept m)
    {
        bool stale = m.Ballot < S.Promised;
        Mutants.Swap(Mutant.SlotsAcceptBelowPromise, ref stale, m.Ballot.Term < S.Log.LastTerm);
        if (m.Ballot.Owner != from.Id)
            return;
        if (stale)
        {
            Rules.Reached(Rule.OldBallotRejected);
            _out.Send(from.Id, new Rejected(m.Ballot, S.Promised));
            return;
        }
        FollowLeader(from, m.Ballot, m.Connected);
        if (!from.Old && m.ProvenLife == S.Incarnation && m.ProvenMicros > 0)
        {
            S.MayServeUntil = Math.Max(S.MayServeUntil, m.ProvenMicros + _options.ServeWithoutLeaderMicros);
            S.ProvenChosen = Math.Max(S.ProvenChosen, m.Chosen);
        }
        if (!S.BaseLost)
            TakeHeld(m);
        long upTo = S.AcceptedUpTo;
        bool follows = m.Behind <= upTo && !S.BaseLost;
        Mutants.Swap(Mutant.SlotsGapsAccepted, ref follows, follows || m.Behind <= S.Log.Last);
        if (!follows)
        {
            Rules.Reached(Rule.BehindAHoleRefused);
            S.EchoedRound = Math.Max(S.EchoedRound, m.Round);
            _out.Send(from.Id, AcceptedOf(m, S.PromisePending ? 0 : Math.Min(upTo, S.DurableIndex), m.Behind));
            return;
        }
        TakeEntries(m.First, m.Entries.Span);
        // Only slots held from the leader's ballot count. An older vote may be for another value (paxos.md, bug 10).
        long chosen = Math.Min(m.Chosen, Math.Max(upTo, m.Last));
        Mutants.Swap(Mutant.SlotsChosenPastVerified, ref chosen, Math.Min(m.Chosen, S.Log.Last));
        DeliverTo(chosen);
        DeliverKnown();
        Acknowledge(from, m);
    }

    /// <summary>Updates the ballot, role and timers for a message from a leader.</summary>
    private void FollowLeader(Sender from, Ballot ballot, bool connected)
    {
        bool isHigher = ballot > S.Promised;
        Mutants.Swap(Mutant.SlotsAcceptKeepsPromise, ref isHigher, false);
        if (isHigher)
        {
            PromiseTo(ballot);
            Rules.Reached(Rule.PromisedByAccepting);
        }
        // Session activity was reported to the previous leader (sessions.md §6.1).
        if (S.Leader != from.Id)
            S.AnsweredUpTo = Math.Min(S.AnsweredUpTo, 0);
        if (S.Role != Role.Follower || S.Leader != from.Id)
            BecomeFollower(from.Id, "a leader speaks");
        if (from.Old)
            return;
        if (!connected)
        {
            if (!S.LeaderSuspected)
                SuspectLeader();
            return;
        }
        S.LeaderContactAt = S.CountedNow;
        S.LeaderSuspected = false;
        S.HintedTries = S.LostBallots = S.TermsWithoutLeader = 0;
        ArmElection();
    }

    /// <summary>
    /// Applies what the leader inferred from this replica's promise, where the local log confirms it: slots up to an equal stamp are
    /// chosen, and values from the ballot that phase 1 found are restamped.
    /// </summary>
    private void TakeHeld(Accept m)
    {
        if (m.Known.Index > S.Chosen && m.Known.Index <= m.Chosen)
            TakeKnown(m.Ballot, m.Known);
        foreach (var run in m.Restamped)
        {
            long slot = S.AcceptedUpTo + 1;
            long whole = S.IntactUpTo;
            if (run.Last < slot)
                continue;
            if (run.First > slot)
                return;
            while (slot <= Math.Min(run.Last, whole))
            {
                S.Log.TryTermOf(slot, out ulong stamp);
                long last = Math.Min(Math.Min(run.Last, whole), S.Log.LastOfTermAt(slot));
                if (stamp != S.Promised.Term)
                {
                    // Only this ballot has written here since the report.
                    Invariant.That(
                        stamp == run.Ballot,
                        "RestampedTruth",
                        $"{m.Ballot} counts on ({slot}, {Ballot.Of(run.Ballot)}), which is {Ballot.Of(stamp)} here"
                    );
                    Restamp(slot, last);
                }
                slot = last + 1;
            }
        }
    }

    /// <summary>
    /// Writes each entry to its slot, skipping those already held. Later slots are kept, because each is a separate vote (paxos.md §16).
    /// </summary>
    private void TakeEntries(long first, ReadOnlySpan<StampedEntry> entries)
    {
        for (int at = 0; at < entries.Length; )
        {
            if (IsHeld(first + at, entries[at].Ballot))
            {
                at++;
                continue;
            }
            long from = first + at;
            ulong ballot = StampFor(from, entries[at].Ballot);
            while (at < entries.Length && !IsHeld(first + at, entries[at].Ballot) && StampFor(first + at, entries[at].Ballot) == ballot)
                _batch.Add(entries[at++].Entry);
            PersistBatch(from, ballot);
        }
    }

    /// <summary>
    /// Returns whether the slot is chosen, or intact with a sufficient stamp. An entry of an older ballot is sent only if it is chosen, so
    /// any stamp at least as high has the same value.
    /// </summary>
    private bool IsHeld(long index, ulong ballot) =>
        index <= S.Chosen
        || (S.Log.TryTermOf(index, out ulong own) && !S.IsDamaged(index) && (own == ballot || (own > ballot && ballot != S.Promised.Term)));

    /// <summary>Returns the stamp to write. It never decreases, even when a damaged value is restored from an older ballot.</summary>
    private ulong StampFor(long index, ulong ballot) => S.Log.TryTermOf(index, out ulong own) && own > ballot ? own : ballot;

    /// <summary>Writes the batch from slot <paramref name="first"/> on, overwriting existing slots and appending the rest.</summary>
    protected override void PersistBatch(long first, ulong stamp)
    {
        var entries = _batch.Entries;
        Mutants.Run(Mutant.SlotsAppendedOverVotes, () => ForgetFrom(first));
        int over = (int)Math.Clamp(S.Log.Last - first + 1, 0, entries.Length);
        if (over > 0)
        {
            Rules.Reached(Rule.PutOverAnOlderVote);
            S.Spans.Add(new WriteSpan(first, first + over - 1, _out.PersistPut(first, stamp, entries[..over])));
        }
        if (over < entries.Length)
            S.Spans.Add(new WriteSpan(first + over, first + entries.Length - 1, _out.PersistAppend(first + over, stamp, entries[over..])));
        if (over > 0 && S.Damaged.Count > 0)
            Repaired(first, first + over - 1);
        if (over > 0)
            S.Configurations.RemoveAll(c => c.Index >= first && c.Index < first + over);
        for (int i = 0; i < entries.Length; i++)
        {
            if (i < over)
                S.Log.Put(first + i, stamp, entries[i].Payload.Length);
            else
                S.Log.Append(stamp, entries[i].Payload.Length);
            if (entries[i].Kind == EntryKind.Configuration)
                TrackConfiguration(first + i, entries[i].Payload);
        }
        _batch.Clear();
    }

    /// <summary>
    /// Acknowledges slots once they are durable, even if the message had no entries. A new round is echoed at once with the current durable
    /// slot, so heartbeats never wait for the disk.
    /// </summary>
    private void Acknowledge(Sender from, Accept m)
    {
        long upTo = S.AcceptedUpTo;
        Mutants.Swap(Mutant.SlotsAckOwnLast, ref upTo, S.Log.Last);
        var gate = S.GateFor(upTo);
        Mutants.Swap(Mutant.SlotsVoteUngated, ref gate, Ticket.None);
        Rules.Reached(Rule.AcceptedWhenDurable, !gate.IsNone);
        bool newRound = m.Round > S.EchoedRound;
        S.EchoedRound = Math.Max(S.EchoedRound, m.Round);
        if (gate.IsNone)
        {
            if (!newRound && m.Count == 0 && upTo == S.AckedUpTo)
                return; // a commit notification needs no reply
            S.AckedUpTo = upTo;
            _out.Send(from.Id, AcceptedOf(m, upTo));
            return;
        }
        if (newRound)
            _out.Send(from.Id, AcceptedOf(m, S.PromisePending ? 0 : Math.Min(upTo, S.DurableIndex)));
        if (m.Count == 0 && upTo <= S.AckedUpTo && gate <= S.AckedGate)
            return; // an earlier reply waits for the same ticket
        S.AckedUpTo = upTo;
        S.AckedGate = gate;
        _out.Send(from.Id, AcceptedOf(m, upTo, ruling: S.ActiveConfigSlot), gate);
    }

    private Accepted AcceptedOf(Accept m, long upTo, long missed = 0, long ruling = -1) =>
        new()
        {
            Ballot = m.Ballot,
            UpTo = upTo,
            Missed = missed,
            Ruling =
                ruling >= 0 ? ruling
                : S.PromisePending ? 0
                : S.ActiveConfigSlot,
            Round = m.Round,
            LeaseMicros = GrantLease(m.Ballot),
            Run = S.Run,
            SentMicros = S.ClaimedMicros,
        };

    // ---- Leases (paxos.md §4.6.2)

    /// <summary>
    /// Grants a lease from now, on the local clock. It is no longer than the durable promise records, which is how long a restart waits.
    /// </summary>
    private long GrantLease(Ballot ballot)
    {
        if (_options.LeaseMicros == 0 || S.PromisePending || S.LeaseRecorded < _options.LeaseMicros)
            return 0;
        S.LeasedUntil = S.LastNow + _options.LeaseMicros;
        S.LeaseOf = ballot;
        return _options.LeaseMicros;
    }

    /// <summary>
    /// Returns whether a valid lease blocks this request, because it comes from neither the holder nor its designated successor.
    /// </summary>
    private bool IsLeased(ReplicaId asker, Ballot handedOverBy)
    {
        bool isLeased = S.LastNow < S.LeasedUntil && S.LeaseOf.Owner != asker && (handedOverBy.IsNone || handedOverBy != S.LeaseOf);
        Mutants.Swap(Mutant.SlotsLeaseIgnored, ref isLeased, false);
        return isLeased;
    }
}
