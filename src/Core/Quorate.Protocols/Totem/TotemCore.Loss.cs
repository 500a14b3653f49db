namespace Quorate.Protocols.Totem;

/// <summary>
/// Handles an operator's acceptance that damaged entries are lost (storage.md §2.4). It is not needed if the other members have the entries
/// or confirm that they never did (<see cref="EpochPlan"/>).
/// </summary>
internal sealed partial class TotemCore
{
    private void OnAcceptLoss(AcceptLoss m)
    {
        if (ValidateLoss(m.Indexes) is { } reason)
        {
            _out.Answer(m.Proposal, AnswerKind.Refused, reason: reason);
            return;
        }
        long lowest = m.Indexes.Min();
        Rules.Reached(Rule.TotemLossAccepted);
        _out.Report(Severity.Warning, CoreEvent.TailLossAccepted, lowest, Math.Max(S.Log.Last, S.Mark[^1].Index));
        S.Mark.RemoveAll(d => d.Index >= lowest);
        S.AcceptedLoss = m.Proposal;
        S.AcceptedTicket = _out.LastTicket;
        if (lowest <= S.Log.Last)
        {
            CutMap(lowest);
            S.AcceptedTicket = _out.PersistCut(lowest - 1);
        }
        S.LogReportSent = false; // send a new log report
        S.LogReportTicket = S.AcceptedTicket;
        if (S.AcceptedTicket <= S.Durable)
            AnswerAcceptedLoss();
    }

    private void AnswerAcceptedLoss()
    {
        _out.Answer(S.AcceptedLoss, AnswerKind.Done);
        S.AcceptedLoss = 0;
    }

    private string? ValidateLoss(IReadOnlyList<long> indexes)
    {
        if (S.Mark.Count == 0)
            return "nothing is damaged at this member";
        string damaged =
            "the damaged indexes are " + string.Join(", ", S.Mark.Take(8).Select(d => d.Index)) + (S.Mark.Count > 8 ? ", ..." : "");
        if (indexes.Count == 0)
            return "no index was specified; " + damaged;
        if (S.AcceptedLoss != 0)
            return "another loss is being accepted";
        if (S.Epoch != 0 || !S.Source.IsNone)
            return "another member is repairing the damage, so there is no loss to accept";
        foreach (long index in indexes)
        {
            if (!S.Mark.Exists(d => d.Index == index))
                return $"index {index} is not damaged; {damaged}";
            if (S.BaseLost && index == S.Log.BeginIndex)
                return $"index {index} is the snapshot that the log begins on: only another member's snapshot can restore it";
        }
        long lowest = indexes.Min();
        foreach (var d in S.Mark)
            if (d.Index > lowest && !indexes.Contains(d.Index))
                return $"index {d.Index} is also damaged and would be lost with index {lowest}: specify it as well";
        return null;
    }
}
