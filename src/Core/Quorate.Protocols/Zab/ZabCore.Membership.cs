using Quorate.Protocols.Leading;
using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Zab;

/// <summary>
/// Reconfiguration with a single record, and requested leadership transfers (ATC'12, zab.md §4.2). Any configuration may follow any other,
/// because leaders require a quorum of both until the change is known to be committed. The leader then waits until a quorum knows this, and
/// transfers leadership if it is no longer a voter.
/// </summary>
internal sealed partial class ZabCore
{
    protected override void ProposeConfiguration(in Proposal p)
    {
        if (S.Role != Role.Leader)
            _out.Answer(p.Id, AnswerKind.Redirect);
        else if (!S.IsEstablished)
            _out.Answer(p.Id, AnswerKind.Busy, reason: "the leader's epoch is not established yet");
        else if (S.Latest.Index > S.Commit || S.ChangeIndex > 0)
            _out.Answer(p.Id, AnswerKind.Busy, reason: "another change is under way");
        else if (!S.Successor.IsNone)
            _out.Answer(p.Id, AnswerKind.Busy, reason: "leadership is being handed over");
        else if (p.Configuration is not { } next)
            _out.Answer(p.Id, AnswerKind.Refused, reason: "no configuration was given");
        else if (ValidateConfiguration(next) is { } reason)
            _out.Answer(p.Id, AnswerKind.Refused, reason: reason);
        else if (!IsCaughtUp(next))
            _out.Answer(p.Id, AnswerKind.Busy, reason: "no quorum of the new configuration is caught up yet");
        else
        {
            Rules.Reached(Rule.ZabChangeProposed);
            S.ChangeProposal = p.Id;
            S.ChangeIndex = S.Log.Last + 1;
            var payload = Payload.Of(next.Encode());
            AppendEntry(new Entry(EntryKind.Configuration, payload));
            AdoptConfiguration(S.ChangeIndex, payload);
        }
    }

    private static string? ValidateConfiguration(ClusterConfiguration next) =>
        ConfigurationChange.Validate(next) ?? QuorumSystem.Validate(next);

    /// <summary>Returns whether a quorum of the new configuration is connected and caught up, so commits will not stall (§4.2).</summary>
    private bool IsCaughtUp(ClusterConfiguration next) =>
        QuorumSystem.Reached(next, QuorumPhase.Write, new CaughtUpValues(S, _options)) >= 1;

    /// <summary>Adopts a configuration when any member appends it. From then on both quorums are required (R1, R2).</summary>
    private void AdoptConfiguration(long index, in Payload payload)
    {
        var configuration = ClusterConfiguration.Decode(payload.Span);
        Invariant.That(configuration is not null, "Z-CONFIG-LOG", $"entry {index} is no configuration");
        S.Configurations.Add(new ConfigurationAt(index, configuration!));
        OnConfigurationChanged();
    }

    /// <summary>
    /// Removes truncated configurations. The previous one then applies alone, because a change is proposed only after the last one is
    /// committed. This fact is persisted, because the entry that proved it is being truncated.
    /// </summary>
    private void RollBackConfigurations(long first)
    {
        Mutants.Swap(Mutant.ZabConfigurationNotRolledBack, ref first, long.MaxValue);
        if (!S.RollBackConfigurations(first))
            return;
        Rules.Reached(Rule.ZabConfigurationRolledBack);
        SetActivated(Math.Max(S.Activated, S.Latest.Index));
        _out.Log("configuration rolled back to the one at", S.Latest.Index);
        OnConfigurationChanged();
    }

    private void OnConfigurationChanged()
    {
        _out.Log("configuration at", S.Latest.Index);
        if (S.Learners.Length > 0 || S.Role == Role.Leader)
            SyncLearners();
    }

    /// <summary>Rebuilds the learner list. A removed member stays until its removal is known to be committed.</summary>
    private void SyncLearners()
    {
        var learners = new List<LearnerProgress>();
        foreach (var m in S.Configuration.Members)
            Keep(m, leaving: false);
        if (S.Outgoing is { } outgoing)
            foreach (var m in outgoing.Members)
                Keep(m, leaving: true);
        foreach (var p in S.Learners)
            if (S.ChangeIndex > 0 && !learners.Exists(q => q.Id == p.Id))
                Stay(p);
        learners.Sort((a, b) => a.Id.CompareTo(b.Id));
        S.Learners = [.. learners];
        S.HeartbeatDeadline =
            S.Learners.Length == 0 ? Instant.Never : Math.Min(S.HeartbeatDeadline, S.CountedNow + _options.HeartbeatMicros);
        S.QuorumDeadline = S.SoleVoter ? Instant.Never : Math.Min(S.QuorumDeadline, S.CountedNow + _options.SilenceMicros);

        void Keep(ConfiguredMember m, bool leaving)
        {
            if (m.Id == S.Self || learners.Exists(q => q.Id == m.Id))
                return;
            var p = S.Learner(m.Id) is { } known && known.Directory == m.Directory ? known : null;

            // Treat a new learner as recently active, or adding it could make the leader fail its quorum check.
            p ??= new LearnerProgress(m.Id, m.Directory) { Contact = S.CountedNow, AckedRound = S.Reads.Confirmed };
            p.Leaving = leaving;
            p.IsVoter = Electors().Counts(m.Id, m.Directory);
            learners.Add(p);
        }

        void Stay(LearnerProgress p)
        {
            p.Leaving = true;
            p.IsVoter = false;
            learners.Add(p);
        }
    }

    // ---- Committed configurations

    /// <summary>
    /// Makes a committed configuration the only active one. This is persisted, because the log does not show after a restart which entries
    /// were committed, and the removed voters may never return (docs/internals/decisions/0032).
    /// </summary>
    private void Activate()
    {
        if (S.Latest.Index > S.Commit || S.Latest.Index <= S.Activated)
            return;
        Rules.Reached(Rule.ZabActivated);
        SetActivated(S.Latest.Index);
        if (S.Role == Role.Leader)
            SyncLearners();
        else if (S.Opened)
            SendAck(S.Leader, 0, S.EchoedRound, S.ActivatedTicket);
    }

    private void SetActivated(long index)
    {
        S.Activated = index;
        S.ActivatedTicket = _out.PersistPromise(new Promise(S.Accepted, S.PromisedTo.Value, S.PromisedToDirectory, (ulong)index));
    }

    /// <summary>Activates the latest configuration if another member reports a committed entry of this log at or after it.</summary>
    private void LearnActivated(in LogEnd committed)
    {
        if (S.Latest.Index <= S.Activated || S.Latest.Index > committed.Index || !S.Log.Matches(committed.Index, committed.Epoch))
            return;
        Rules.Reached(Rule.ZabActivationHeardOf);
        SetActivated(S.Latest.Index);
        if (S.Learners.Length > 0)
            SyncLearners();
        if (S.Phase == ZabPhase.Looking)
            StartLooking("its configuration is in force alone");
    }

    /// <summary>
    /// Completes a change once a quorum of the new configuration durably knows that it is committed. The removed members are then no longer
    /// needed and get a final ping. A leader that is no longer a voter hands over to the most up-to-date new voter (R3).
    /// </summary>
    private void CompleteChange()
    {
        if (S.ChangeIndex == 0 || S.Role != Role.Leader || S.Latest.Index > S.Commit)
            return;
        long own = S.ActivatedTicket <= S.Durable ? S.Activated : 0;
        if (QuorumSystem.Reached(S.Configuration, QuorumPhase.Write, new LearnerValues(S, VoterValue.Activated, own)) < S.ChangeIndex)
            return;
        Rules.Reached(Rule.ZabChangeDone);
        if (S.ChangeProposal != 0)
            _out.Answer(S.ChangeProposal, AnswerKind.Done);
        S.ChangeIndex = S.ChangeProposal = 0;
        foreach (var p in S.Learners)
            if (p.Leaving && p.State == LearnerState.Streaming)
                SendPing(p, heartbeats: false);
        SyncLearners();
        bool staysLeader = S.SelfVotes;
        Mutants.Swap(Mutant.ZabRemovedLeaderStays, ref staysLeader, true);
        if (staysLeader)
            return;
        if (ChooseSuccessor(ReplicaId.None) is { } heir)
            BeginHandOver(heir);
        else
            StartLooking("it has no vote any more");
    }

    // ---- Requested leadership transfer

    protected override void ProposeTransfer(in Proposal p)
    {
        if (S.Role != Role.Leader)
            _out.Answer(p.Id, AnswerKind.Redirect);
        else if (!S.IsEstablished || !S.Successor.IsNone)
            _out.Answer(
                p.Id,
                AnswerKind.Busy,
                reason: S.Successor.IsNone ? "the leader's epoch is not established yet" : "a transfer is under way"
            );
        else if (p.Target == S.Self)
            _out.Answer(p.Id, AnswerKind.Done);
        else if (ChooseSuccessor(p.Target) is not { } heir)
            _out.Answer(p.Id, AnswerKind.Refused, reason: p.Target.IsNone ? "there is no other voter" : $"{p.Target} is not a voter");
        else
        {
            S.TransferProposal = p.Id;
            BeginHandOver(heir);
        }
    }

    protected override void OnRetire()
    {
        S.Retiring = true;
        if (S.IsEstablished && S.Successor.IsNone && ChooseSuccessor(ReplicaId.None) is { } heir)
            BeginHandOver(heir);
        else if (S.Phase == ZabPhase.Looking && S.SelfVotes && !S.SoleVoter)
            StartLooking("it does not stand any more");
    }

    /// <summary>Returns the named voter or, if none is named, the most up-to-date voter, preferring those that replied recently.</summary>
    private LearnerProgress? ChooseSuccessor(ReplicaId named)
    {
        LearnerProgress? best = null;
        foreach (var p in S.Learners)
        {
            if (!S.Configuration.IsVoter(p.Id, p.Directory) || !Electors().MayLead(p.Id))
                continue;
            if (p.Id == named)
                return p;
            if (
                named.IsNone
                && (best is null || (HasRecentContact(p) != HasRecentContact(best) ? HasRecentContact(p) : p.Match > best.Match))
            )
                best = p;
        }
        return best;
    }

    /// <summary>Stops proposing. The successor is designated when it has the whole log, so that no member can be ahead of it.</summary>
    private void BeginHandOver(LearnerProgress heir)
    {
        S.Successor = heir.Id;
        S.TransferDeadline = S.CountedNow + _options.SilenceMicros;
        Rules.Reached(Rule.ZabTransferBegan);
        _out.Log("transfer to", heir.Id.Value);
        HandOverIfCaughtUp(heir);
    }

    private void HandOverIfCaughtUp(LearnerProgress p)
    {
        if (S.Role == Role.Leader && S.Successor == p.Id && p.Match == S.Log.Last)
            HandOverTo(p.Id, "it holds everything");
    }

    private void AbortTransfer()
    {
        Rules.Reached(Rule.ZabTransferGivenUp);
        if (S.TransferProposal != 0)
            _out.Answer(S.TransferProposal, AnswerKind.Busy, reason: "the target did not catch up in time");
        S.TransferProposal = 0;
        S.Successor = ReplicaId.None;
        S.TransferDeadline = Instant.Never;
        if (!S.SelfVotes)
            StartLooking("it has no vote any more");
        else if (S.Retiring)
            OnRetire();
        if (S.IsEstablished && S.Successor.IsNone && S.Counter >= _options.CounterLimit)
            RenewForCounter();
    }
}

/// <summary>Supplies 1 for each voter that is caught up enough to participate immediately.</summary>
internal readonly struct CaughtUpValues(ZabState state, ZabOptions options) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter)
    {
        if (voter.Id == state.Self)
            return voter.Directory == state.Directory ? 1 : 0;
        return
            state.Learner(voter.Id) is { State: LearnerState.Streaming } p
            && p.Directory == voter.Directory
            && state.CountedNow - p.Contact < options.SilenceMicros
            && p.Match >= state.Log.BeginIndex
            && state.Log.BytesOf(p.Match + 1, state.Log.Last) <= options.CaughtUpBytes
            ? 1
            : 0;
    }
}
