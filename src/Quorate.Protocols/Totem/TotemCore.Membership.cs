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
        if (!IsOpen || S.Retiring) _out.Answer(p.Id, AnswerKind.Busy, reason: "this member is not on a ring that can decide");
        else if (S.ChangeProposal != 0) _out.Answer(p.Id, AnswerKind.Busy, reason: "another change is under way");
        else if (p.Configuration is not { } next) _out.Answer(p.Id, AnswerKind.Refused, reason: "no configuration was given");
        else if (ValidateConfiguration(next) is { } reason) _out.Answer(p.Id, AnswerKind.Refused, reason: reason);
        else if (NotCaughtUp(next) is { } lagging) _out.Answer(p.Id, AnswerKind.Busy, reason: $"{lagging} is not caught up yet");
        else
        {
            S.ChangeProposal = p.Id;
            S.ChangeAt = default;
            Ring.Submit(RingContent.Entries, safe: false, new Entry(EntryKind.Configuration, Payload.Of(next.Encode())));
        }
    }

    private string? ValidateConfiguration(ClusterConfiguration next)
    {
        if (next.Outgoing.Length > 0) return "joint configurations are not supported";
        if (next.VoterCount == 0) return "a configuration needs a voter";
        if (next.VoterCount > Limits.MaxVoters) return "more voters than MaxVoters";
        if (QuorumSystem.Validate(next) is { } impossible) return impossible;
        int changed = 0;
        foreach (var m in S.Configuration.Members)
            if (m.Voter && !next.IsVoter(m.Id, m.Directory)) changed++;
        foreach (var m in next.Members)
            if (m.Voter && !S.Configuration.IsVoter(m.Id, m.Directory)) changed++;

        // Another directory in a voter's place is two changes: one alone makes two quorums that do not meet (storage.md §6.3).
        if (changed > 1) return "more than one voter would change";
        return Overlap.Always(S.Configuration, next) ? null : "quorums before and after the change need not meet";
    }

    /// <summary>A learner that would be promoted and lacks more than a little, or did not speak lately.</summary>
    private ReplicaId? NotCaughtUp(ClusterConfiguration next)
    {
        foreach (var m in next.Members)
        {
            if (!m.Voter || m.Id == S.Self || S.Configuration.IsVoter(m.Id, m.Directory)) continue;
            bool heard = Ring.State.Peer(m.Id) is { Greeting: not null } p && p.Directory == m.Directory && Ring.State.CountedNow - p.LastContact < 5 * _options.ProbeMicros;
            if (!heard || MissingBytes(Ring.State.Peer(m.Id)!.Greeting!.Claim) > _options.CaughtUpBytes) return m.Id;
        }
        return null;
    }

    /// <summary>The own change has its place.</summary>
    private void RecordChange(long index)
    {
        if (S.ChangeProposal != 0) S.ChangeAt = new LogClaim(S.Epoch, index);
    }

    private void CompleteChange()
    {
        if (S.ChangeProposal == 0 || S.ChangeAt.Last == 0 || S.ChangeAt.Last > S.Commit) return;
        bool done = S.Log.Matches(S.ChangeAt.Last, S.ChangeAt.Term);
        _out.Answer(S.ChangeProposal, done ? AnswerKind.Done : AnswerKind.Busy,
            reason: done ? null : "the change was lost when the ring re-formed");
        S.ChangeProposal = 0;
    }

    /// <summary>A new ring stands, and the change had no place on the old one: it was never ordered, or came behind another one, or others have it behind a hole that this member sees.</summary>
    private void LoseTrackOfChange()
    {
        if (S.ChangeProposal == 0 || S.ChangeAt.Last != 0) return;
        _out.Answer(S.ChangeProposal, AnswerKind.Unknown);
        S.ChangeProposal = 0;
    }
}
