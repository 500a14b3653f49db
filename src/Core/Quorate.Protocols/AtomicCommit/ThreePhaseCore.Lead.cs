namespace Quorate.Protocols.AtomicCommit;

/// <summary>Leads a transaction, either as its coordinator or as the first surviving participant after a timeout (§4.1, §4.3).</summary>
internal sealed partial class ThreePhaseCore
{
    /// <summary>Starts the vote. The coordinator must be a participant, so that a member that takes over also collects its state.</summary>
    private protected override void BeginVote(long proposal, CommitRequest request)
    {
        var id = request.Id;
        if (request.Validate(S.Self, S.Configuration) is { } reason)
            _out.Answer(proposal, AnswerKind.Refused, reason: reason);
        else if (id.Run != S.Run || S.Sites.ContainsKey(id))
            _out.Answer(proposal, AnswerKind.Unknown, reason: $"{id} may have been decided before");
        else if (!request.Participants.Contains(S.Self))
            _out.Answer(proposal, AnswerKind.Refused, reason: "the coordinator must take part");
        else
        {
            var members = request.Participants.Distinct().Order().ToArray();
            var t = new Site
            {
                Id = id,
                Participants = members,
                Proposal = proposal,
                Lead = new Lead { Attempt = 0, Missing = members },
            };
            S.Sites.Add(id, t);
            SendToResource(ResourceCommand.Prepare, id);
            foreach (var p in members)
                if (p != S.Self)
                    Send(p, new Prepare(id, members));
            Arm(t, _now + _options.AnswerMicros);
        }
    }

    private void OnVoted(ReplicaId from, Site? t, Voted m)
    {
        if (t is not { Lead: { Step: LeadStep.Votes } lead, IsDecided: false })
            return;
        if (m.Vote == Vote.No)
            Decide(t, false, from);
        else if (Answered(lead, from))
            PreCommitTo(t, lead, t.Participants);
    }

    private void PreCommitTo(Site t, Lead lead, ReplicaId[] members)
    {
        Mutants.Swap(Mutant.ThreePhaseSkipsTheThird, ref members, []);
        if (members.Length == 0)
        {
            Decide(t, true, S.Self);
            return;
        }
        lead.Step = LeadStep.Acknowledgements;
        lead.Missing = members;
        foreach (var p in members)
            Send(p, new PreCommit(t.Id, lead.Attempt));
        Arm(t, _now + _options.AnswerMicros);
    }

    private void OnPreAcknowledged(ReplicaId from, Site? t, PreAcknowledged m)
    {
        if (t is not { Lead: { Step: LeadStep.Acknowledgements } lead, IsDecided: false } || m.Attempt != lead.Attempt)
            return;
        if (Answered(lead, from))
            Decide(t, true, S.Self);
    }

    /// <summary>Treats the participants that did not reply as crashed, an assumption that no real network guarantees.</summary>
    private void OnLeadTimeout(Site t, Lead lead)
    {
        if (lead.Step == LeadStep.States)
            ApplyTerminationRule(t, lead);
        else
            Decide(t, lead.Step == LeadStep.Acknowledgements, S.Self);
    }

    /// <summary>Records a reply and returns true if it was the last one missing.</summary>
    private static bool Answered(Lead lead, ReplicaId from)
    {
        if (!lead.Missing.Contains(from))
            return false;
        lead.Missing = [.. lead.Missing.Where(p => p != from)];
        return lead.Missing.Length == 0;
    }

    // ---- Termination

    /// <summary>Starts the termination protocol with an attempt number that is unique to this member and above any that it knows.</summary>
    private void TakeOver(Site t, bool ofAll)
    {
        int n = t.Participants.Length;
        int attempt = (t.Attempt / n + 1) * n + Array.IndexOf(t.Participants, S.Self);
        t.Lead = new Lead
        {
            Attempt = attempt,
            Step = LeadStep.States,
            Missing = t.Participants,
        };
        _out.Log("takes over", (long)t.Id.Number, attempt);
        foreach (var p in t.Participants)
            Send(p, new StateRequest(t.Id, attempt, t.Participants, ofAll));
        Arm(t, _now + _options.AnswerMicros);
    }

    private void OnStateReport(ReplicaId from, Site? t, StateReport m)
    {
        if (t is not { Lead: { Step: LeadStep.States } lead, IsDecided: false } || m.Attempt != lead.Attempt)
            return;
        lead.States[from] = m.State;
        if (Answered(lead, from))
            ApplyTerminationRule(t, lead);
    }

    /// <summary>Decides or continues from the collected states (TR1 to TR4).</summary>
    private void ApplyTerminationRule(Site t, Lead lead)
    {
        var states = lead.States;
        states.TryAdd(S.Self, t.State);
        if (states.ContainsValue(SiteState.Aborted))
            Decide(t, false, S.Self);
        else if (states.ContainsValue(SiteState.Committed))
            Decide(t, true, S.Self);
        else if (!states.ContainsValue(SiteState.Committable))
            Decide(t, false, S.Self);
        else
            PreCommitTo(t, lead, [.. states.Where(s => s.Value == SiteState.Waiting).Select(s => s.Key)]);
    }
}
