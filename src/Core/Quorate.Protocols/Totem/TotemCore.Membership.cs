using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Totem;

/// <summary>
/// Changes the membership one voter at a time (totem.md §17 H4). A change is the last entry of its epoch. The next ring forms immediately
/// and uses the newest configuration in its best log, whether or not that is decided.
/// </summary>
internal sealed partial class TotemCore
{
    private void ProposeConfiguration(in Proposal p)
    {
        if (!IsOpen || S.Retiring)
            _out.Answer(p.Id, AnswerKind.Busy, reason: "this member is not on a ring with a quorum");
        else if (S.ChangeProposal != 0)
            _out.Answer(p.Id, AnswerKind.Busy, reason: "another change is under way");
        else if (p.Configuration is not { } next)
            _out.Answer(p.Id, AnswerKind.Refused, reason: "no configuration was given");
        else if (ValidateConfiguration(next) is { } reason)
            _out.Answer(p.Id, AnswerKind.Refused, reason: reason);
        else if (NotCaughtUp(next) is { } lagging)
            _out.Answer(p.Id, AnswerKind.Busy, reason: $"{lagging} is not caught up yet");
        else
        {
            S.ChangeProposal = p.Id;
            S.ChangeAt = default;
            Ring.Submit(RingContent.Entries, safe: false, new Entry(EntryKind.Configuration, Payload.Of(next.Encode())));
        }
    }

    private string? ValidateConfiguration(ClusterConfiguration next)
    {
        if (next.Outgoing.Length > 0)
            return "joint configurations are not supported";
        if (next.VoterCount == 0)
            return "a configuration needs a voter";
        if (next.VoterCount > Limits.MaxVoters)
            return "the configuration exceeds the maximum number of voters";
        if (QuorumSystem.Validate(next) is { } impossible)
            return impossible;
        int changed = 0;
        foreach (var m in S.Configuration.Members)
            if (m.Voter && !next.IsVoter(m.Id, m.Directory))
                changed++;
        foreach (var m in next.Members)
            if (m.Voter && !S.Configuration.IsVoter(m.Id, m.Directory))
                changed++;

        // Replacing a voter's directory counts as two changes; in one step, the quorums might not intersect (storage.md §6.3).
        if (changed > 1)
            return "more than one voter would change";
        return Overlap.Always(S.Configuration, next) ? null : "quorums before and after the change might not intersect";
    }

    /// <summary>Returns a learner that would be promoted but is too far behind or has not been in contact recently, or null.</summary>
    private ReplicaId? NotCaughtUp(ClusterConfiguration next)
    {
        foreach (var m in next.Members)
        {
            if (!m.Voter || m.Id == S.Self || S.Configuration.IsVoter(m.Id, m.Directory))
                continue;
            bool heard =
                Ring.State.Peer(m.Id) is { Greeting: not null } p
                && p.Directory == m.Directory
                && Ring.State.CountedNow - p.LastContact < 5 * _options.ProbeMicros;
            if (!heard || MissingBytes(Ring.State.Peer(m.Id)!.Greeting!.Claim) > _options.CaughtUpBytes)
                return m.Id;
        }
        return null;
    }

    /// <summary>Records the log position of the locally proposed change.</summary>
    private void RecordChange(long index)
    {
        if (S.ChangeProposal != 0)
            S.ChangeAt = new LogClaim(S.Epoch, index);
    }

    private void CompleteChange()
    {
        if (S.ChangeProposal == 0 || S.ChangeAt.Last == 0 || S.ChangeAt.Last > S.Commit)
            return;
        bool done = S.Log.Matches(S.ChangeAt.Last, S.ChangeAt.Term);
        _out.Answer(
            S.ChangeProposal,
            done ? AnswerKind.Done : AnswerKind.Busy,
            reason: done ? null : "the change was lost when the ring re-formed"
        );
        S.ChangeProposal = 0;
    }

    /// <summary>
    /// Reports Unknown for a change that got no local position on the old ring. It was never ordered, followed another change, or lies
    /// after a gap that other members may not have.
    /// </summary>
    private void LoseTrackOfChange()
    {
        if (S.ChangeProposal == 0 || S.ChangeAt.Last != 0)
            return;
        _out.Answer(S.ChangeProposal, AnswerKind.Unknown);
        S.ChangeProposal = 0;
    }
}
