using Quorate.Protocols.Leading;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>
/// Phase 1 (PMS §2.2, §3; paxos.md §4.3). A candidate learns the chosen values, determines from a quorum of promises what it must propose
/// in the open slots, writes those values under its own ballot, and becomes the leader.
/// </summary>
internal sealed partial class MultiPaxosCore
{
    /// <summary>The size of a "term opened" payload: a flag to raise the epoch, and the ballot, which survives restamping.</summary>
    private const int TermOpenedBytes = 9;

    /// <summary>Gets the last chosen slot and its stamp, which other replicas can compare with their own logs.</summary>
    private KnownChosen Known
    {
        get
        {
            S.Log.TryTermOf(S.Chosen, out ulong stamp);
            return new KnownChosen(S.Chosen, stamp);
        }
    }

    /// <summary>
    /// Adopts another replica's chosen slot if the local entry has the same stamp, and returns false if values are missing. This is safe
    /// because a ballot is accepted without holes and proposes only the chosen values up to a chosen slot. The other replica's promise is
    /// adopted first; otherwise this one could accept an older leader's value over a chosen one.
    /// </summary>
    private bool TakeKnown(Ballot promised, KnownChosen known)
    {
        if (known.Index <= S.Chosen)
            return true;
        if (S.BaseLost || S.IntactUpTo < known.Index || !S.Log.Matches(known.Index, known.Ballot))
            return false;
        Rules.Reached(Rule.ChosenByEqualStamp);
        if (promised > S.Promised)
            PromiseTo(promised);
        DeliverTo(known.Index);
        return true;
    }

    // ---- Promises

    private void OnPromised(Sender from, Promised m)
    {
        bool current = m.Ballot == S.Promised && m.Ballot.Owner == S.Self;
        Mutants.Swap(Mutant.SlotsStalePromiseCounted, ref current, true);
        Rules.Reached(Rule.PromiseOfAnotherBallotDropped, !current);
        if (!current)
            return;
        if (S.Role == Role.Leader)
        {
            ReceiveLogReport(from, m);
            return;
        }
        if (S.Role != Role.Candidate)
            return;
        int at = S.Reports.FindIndex(r => r.From == from.Id && r.Directory == from.Directory);
        if (Assemble(at < 0 ? null : S.Reports[at], from, m) is not { } report)
            return;
        if (at < 0)
            S.Reports.Add(report);
        else
            S.Reports[at] = report;
        if (IsComplete(report))
            LeadIfPromised();
        else
            RequestRestOfReport(report);
    }

    /// <summary>
    /// Appends a part of a long report, or returns null if it does not continue the previous part. The promise counts only when the report
    /// is complete (paxos.md, bug 11).
    /// </summary>
    private static Report? Assemble(Report? before, Sender from, Promised m)
    {
        var runs = m.Runs;
        if (runs.Length > 0 && runs[0].First > m.Chosen.Index + 1)
        {
            if (before is not { Runs.Length: > 0 } || runs[0].First != before.Runs[^1].Last + 1)
                return null;
            Rules.Reached(Rule.ReportInParts);
            runs = [.. before.Runs, .. runs];
        }
        return new Report(from.Id, from.Directory, m.Run, m.Chosen, m.Feeds, m.Last, runs);
    }

    private static bool IsComplete(Report r)
    {
        bool isComplete = r.Last <= r.Chosen.Index || (r.Runs.Length > 0 && r.Runs[^1].Last >= r.Last);
        Mutants.Swap(Mutant.SlotsPartOfReportCounted, ref isComplete, true);
        return isComplete;
    }

    private void RequestRestOfReport(Report r) =>
        _out.Send(r.From, new Prepare(S.Promised, r.Runs.Length == 0 ? r.Chosen.Index + 1 : r.Runs[^1].Last + 1, true, Ballot.None));

    /// <summary>Returns the local acceptor's report, which counts once its promise is durable (paxos.md §3.3.7).</summary>
    private Report OwnReport() => new(S.Self, S.Directory, S.Run, Known, !S.BaseLost, S.Log.Last, RunsFrom(S.Chosen + 1, int.MaxValue));

    private void LeadIfPromised()
    {
        if (S.Role != Role.Candidate || S.PromisePending)
            return;
        if (S.Choices.Count > 0)
        {
            TakeChoices();
            return;
        }
        long ruling = S.ActiveConfigSlot;
        Report? ahead = null;
        foreach (var r in S.Reports)
            if (IsComplete(r) && !TakeKnown(S.Promised, r.Chosen) && r.Feeds && r.Chosen.Index > (ahead?.Chosen.Index ?? 0))
                ahead = r;
        if (S.ActiveConfigSlot != ruling)
        {
            CampaignAgain();
            return;
        }
        // An acceptor may omit the slots that it knows to be chosen, so its report counts only if this replica knows them too.
        var usable = S.Reports.FindAll(r => IsComplete(r) && r.Chosen.Index <= S.Chosen);
        Mutants.Swap(Mutant.SlotsForgottenIsFree, ref usable, S.Reports);
        usable.Add(OwnReport());
        long openFrom = S.Chosen + 1; // not the end of the local log (paxos.md, bug 11)
        Mutants.Swap(Mutant.SlotsOpenBehindOwnLast, ref openFrom, S.Log.Last + 1);
        var choices = S.Chosen < S.ActiveConfigSlot ? null : OpenRange.Choose(S.Configuration, usable, S.Self, openFrom);
        if (choices is not null)
        {
            S.Choices = choices;
            S.ChoicesTaken = 0;
            S.Fetching = default;
            TakeChoices();
        }
        else if (ahead is not null)
            FetchValues(ahead.From, S.Chosen + 1, ahead.Chosen.Index);
    }

    // ---- Accepting the selected values in the new ballot

    /// <summary>Accepts or fetches the selected values in slot order, so that a crash leaves no hole in this ballot.</summary>
    private void TakeChoices()
    {
        while (S.ChoicesTaken < S.Choices.Count)
        {
            var c = S.Choices[S.ChoicesTaken];
            if (c.Ballot != 0 && c.Holder != S.Self)
            {
                FetchValues(c.Holder, c.First, c.Last);
                return;
            }
            if (c.Ballot == 0)
                FillWithNoops(c.First, c.Last);
            else
                Restamp(c.First, StopIn(c.First, c.Last) is var stop and > 0 ? stop : c.Last);
            S.ChoicesTaken++;
            if (EndAtStop(c.First, c.Last))
                break;
        }
        BecomeLeader();
    }

    /// <summary>Returns the first slot in this range that holds a configuration, or 0.</summary>
    private long StopIn(long first, long last)
    {
        foreach (var c in S.Configurations)
            if (c.Index >= first && c.Index <= last)
                return c.Index;
        return 0;
    }

    /// <summary>
    /// Ends the open range at a stop (a configuration entry), if these slots contain one. Later votes belong to no decision, and are
    /// handled by the next ballot under the next configuration.
    /// </summary>
    private bool EndAtStop(long first, long last)
    {
        long stop = StopIn(first, last);
        Mutants.Swap(Mutant.SlotsStopPassed, ref stop, 0);
        if (stop == 0)
            return false;
        Rules.Reached(Rule.StopFound);
        S.StopAt = stop;
        S.Choices.RemoveRange(S.ChoicesTaken, S.Choices.Count - S.ChoicesTaken);
        S.Choices[^1] = S.Choices[^1] with { Last = stop };
        return true;
    }

    /// <summary>Accepts values that the log already holds by changing only their stamps (paxos.md §4.3.5).</summary>
    private void Restamp(long first, long last)
    {
        Rules.Reached(Rule.Restamped);
        S.Spans.Add(new WriteSpan(first, last, _out.PersistStamp(first, last, S.Promised.Term)));
        S.Log.Stamp(first, last, S.Promised.Term);
    }

    /// <summary>
    /// Fills slots in which a quorum accepted nothing, so that no lower ballot can choose a value (PMS §3). A no-op also closes the term of
    /// the entries that were computed after the hole.
    /// </summary>
    private void FillWithNoops(long first, long last)
    {
        Rules.Reached(Rule.HoleClosed);
        _out.Report(Severity.Info, CoreEvent.HoleClosed, first, last);
        for (long i = first; i <= last; i++)
            _batch.Add(new Entry(EntryKind.Noop, Payload.Empty));
        PersistBatch(first, S.Promised.Term);
    }

    // ---- Fetching values from other replicas

    private void FetchValues(ReplicaId holder, long first, long last)
    {
        if (S.Fetching.From == holder && S.Fetching.First == first && S.CountedNow < S.Fetching.Deadline)
            return;
        Rules.Reached(Rule.ValuesAskedFor);
        S.Fetching = new Fetching(S.Reads.NextToken(), holder, first, S.CountedNow + _options.FetchMicros);
        _out.Send(holder, new Fetch(S.Reads.LastToken, first, last));
    }

    private void OnValues(Sender from, Values m)
    {
        if (m.Token != S.Fetching.Token || from.Id != S.Fetching.From || S.Role is not (Role.PreCandidate or Role.Candidate))
            return;
        if (m.Count == 0)
        {
            S.Fetching = S.Fetching with { Deadline = S.CountedNow + 100 * _options.FetchMicros }; // a snapshot follows instead
            return;
        }
        S.Fetching = default;
        bool chosen = S.Choices.Count == 0;
        if (chosen ? !TakeChosen(m) : !TakeAccepted(m))
            return;
        ArmElection(); // the campaign is making progress
        if (S.Role == Role.Candidate)
            LeadIfPromised();
        else
            CampaignIfConnected();
    }

    /// <summary>Stores and delivers fetched chosen values. Returns false if they are unusable or the campaign cannot continue.</summary>
    private bool TakeChosen(Values m)
    {
        long last = Math.Min(m.Last, m.Chosen);
        long ruling = S.ActiveConfigSlot;
        if (m.First != S.Chosen + 1 || last < m.First)
            return false;
        if (m.Promised > S.Promised)
        {
            PromiseTo(m.Promised);
            if (S.Role == Role.Candidate)
                BecomeFollower(ReplicaId.None, "a higher ballot was promised");
        }
        TakeEntries(m.First, m.Entries.Span[..(int)(last - m.First + 1)]);
        DeliverTo(last);
        DeliverKnown();
        if (S.ActiveConfigSlot == ruling)
            return S.Role != Role.Follower;
        CampaignAgain();
        return false;
    }

    /// <summary>Accepts fetched values that phase 1 selected. Returns false if the sender's values have since changed.</summary>
    private bool TakeAccepted(Values m)
    {
        var c = S.Choices[S.ChoicesTaken];
        if (m.First != c.First || m.Last > c.Last || S.Role != Role.Candidate)
            return false;
        var values = m.Entries.Span;
        int count = 0;
        while (count < values.Length)
        {
            if (values[count].Ballot != c.Ballot)
                return false;
            if (values[count++].Entry.Kind == EntryKind.Configuration)
                break; // nothing follows a stop
        }
        foreach (ref readonly var e in values[..count])
            _batch.Add(e.Entry);
        PersistBatch(c.First, S.Promised.Term);
        long last = c.First + count - 1;
        S.Choices[S.ChoicesTaken++] = c with { Last = last };
        if (!EndAtStop(c.First, last) && last < c.Last)
            S.Choices.Insert(S.ChoicesTaken, c with { First = last + 1 });
        return true;
    }
}
