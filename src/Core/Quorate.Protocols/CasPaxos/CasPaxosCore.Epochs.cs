using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.CasPaxos;

/// <summary>
/// Tracks the current epoch (rules 12 and 13). Each ballot, read, collection and rescan belongs to one epoch, and acceptors reject all
/// others. A stale replica therefore learns the new epoch before it participates, and an epoch that a majority has left can decide nothing.
/// </summary>
internal sealed partial class CasPaxosCore
{
    private long EpochOf(Ballot ballot) => ballot.Round / _options.EpochRounds;

    /// <summary>
    /// Returns this member's lowest ballot of this epoch above a round, or none if the rounds are exhausted. Each epoch has its own rounds,
    /// so a member that returns with a new directory never reuses a ballot (paxos.md, bug 2).
    /// </summary>
    private Ballot Above(long round)
    {
        var ballot = Ballot.Above(Math.Max(round, S.Epoch.Number * _options.EpochRounds), S.Self);
        return EpochOf(ballot) == S.Epoch.Number ? ballot : Ballot.None;
    }

    /// <summary>Schedules a new epoch with the same members, because a register has run out of ballots in this one.</summary>
    private void OnRoundsExhausted()
    {
        S.RoundsSpent = true;
        ScheduleGroupCheck();
    }

    /// <summary>Checks the epoch of a request. A reply needs no check, because its ballot or token belongs to one epoch.</summary>
    private bool IsOfThisEpoch(RegisterMessage message)
    {
        long epoch = message switch
        {
            RegisterPrepare m => EpochOf(m.Ballot),
            RegisterAccept m => EpochOf(m.Ballot),
            RegisterQuery m => m.Epoch,
            CollectRequest m => m.Epoch,
            RescanRequest m => m.Epoch,
            _ => S.Epoch.Number,
        };
        bool isCurrent = epoch == S.Epoch.Number;
        Mutants.Swap(Mutant.RegisterOlderEpochAnswered, ref isCurrent, epoch <= S.Epoch.Number);
        return isCurrent;
    }

    /// <summary>Rule 11: accepts a sender only if the current epoch names its (member, directory) pair.</summary>
    private bool AcceptsSender(in Sender from)
    {
        if (S.InactiveReason is not null)
            return false;
        bool isMember = S.Epoch.Configuration.Names(from.Id, from.Directory);
        Mutants.Swap(Mutant.RegisterWipedCounts, ref isMember, true);
        if (isMember)
            return true;
        _out.Log("message dropped: its sender's directory is not the configuration's", from.Id.Value);
        return false;
    }

    private void SendEpoch(ReplicaId to) => _out.Send(to, new EpochTold(S.Epoch));

    /// <summary>Enters a newer epoch, or replies with the local epoch if the sender's is older.</summary>
    private void OnEpochReceived(ReplicaId from, Epoch epoch)
    {
        if (epoch.Number < S.Epoch.Number)
            SendEpoch(from);
        else
            Enter(epoch);
    }

    /// <summary>Enters the epoch stored in a chosen state of the reserved register.</summary>
    private void Decided(in Payload state)
    {
        if (Epoch.Of(RegisterState.Decode(state)) is { } epoch)
            Enter(epoch);
    }

    private void Enter(Epoch next)
    {
        var left = S.Epoch;
        if (next.Number <= left.Number)
            return;
        if (Joins(next) && !(Joins(left) && next.Number == left.Number + 1))
            ForgetRegisters();
        S.Epoch = next;
        S.Ages = RegisterAges.None with { Epoch = next.Number };
        S.Listed = null;
        S.RoundsSpent = false;
        // Every promise in this epoch gets a later ticket.
        S.EpochTicket = Persist(Payload.Of(next.Configuration.Encode()), EntryKind.Configuration);
        foreach (var m in left.Configuration.Members)
            if (m.Id != S.Self && next.Configuration.Find(m.Id) is null)
                SendEpoch(m.Id);
        foreach (var m in next.Configuration.Members)
            if (m.Id != S.Self)
                SendEpoch(m.Id);
        UpdateRole();
        CollectFailed();
        if (S.Change is { } change)
        {
            bool own = next.Number == left.Number + 1 && change.Next.Members.SequenceEqual(next.Configuration.Members);
            EndChange(
                own ? AnswerKind.Done
                    : next.Number == left.Number + 1 ? AnswerKind.Busy
                    : AnswerKind.Unknown,
                own ? null : "another membership change completed first"
            );
        }
        LeaveBallots();
        S.GroupCheckBackoff = 0;
        S.CollectAgainAt = Math.Min(S.CollectAgainAt, S.LastNow + _options.RoundTimeoutMicros);
        ScheduleGroupCheck();
    }

    private bool Joins(Epoch epoch) => epoch.Configuration.Find(S.Self) is { Voter: false } me && me.Directory == S.Directory;

    /// <summary>
    /// Rule 14: empties a joining member. One that was removed and added again may hold registers that were collected in the meantime
    /// (paxos.md, bug 18). They are erased before the epoch is persisted, so a crash in between leaves a voter of an obsolete epoch, never
    /// a joining member with old state.
    /// </summary>
    private void ForgetRegisters()
    {
#if MUTANTS
        if (Mutants.On(Mutant.RegisterNewcomerKeepsState))
            return;
#endif
        foreach (string key in S.Registers.Keys)
        {
            _shadow.Touched.Add(key);
            Persist(RegisterRecord.Erased(key));
        }
        S.Registers.Clear();
        ForgetDeleted();
    }

    /// <summary>Determines whether this member is a voter, joining or inactive in the current epoch.</summary>
    private void UpdateRole()
    {
        var me = S.Epoch.Configuration.Find(S.Self);
        S.Voters = S.Epoch.Configuration.VoterCount;
        S.Votes = me is { Voter: true } && me.Directory == S.Directory;
        Mutants.Swap(Mutant.RegisterWipedCounts, ref S.Votes, me is { Voter: true });
        string? aside =
            S.Votes || me?.Directory == S.Directory ? null
            : me is null ? "it is not in the group's configuration"
            : "the group has not yet added its new data directory";
        if (aside == S.InactiveReason)
            return;
        S.InactiveReason = aside;
        if (aside is null)
            _out.Report(Severity.Info, S.Votes ? CoreEvent.BecameVoter : CoreEvent.BecameLearner, S.Epoch.Number);
        else
            _out.Report(Severity.Warning, CoreEvent.NotParticipating, detail: aside);
    }

    /// <summary>
    /// Abandons all ballots when an epoch ends, because its promises do not count in the next one. A proposed change may have taken effect,
    /// which its retry detects (rule 7).
    /// </summary>
    private void LeaveBallots()
    {
        foreach (string key in S.Proposers.Keys.ToArray())
        {
            if (!S.Proposers.TryGetValue(key, out var proposer))
                continue;
            proposer.Next = null;
            if (S.InactiveReason is not null)
                Refuse(proposer);
            if (proposer.Attempt is { } attempt)
            {
                if (S.InactiveReason is not null || attempt.Wanted.Decides || attempt.Wanted.Confirms)
                    GiveUp(key, proposer, attempt);
                else if (attempt.Phase != ProposerPhase.Waiting)
                    AbandonBallot(key, proposer, attempt);
            }
            if (proposer.Round is not null)
                RetryReads(key, proposer);
            else if (proposer.IsIdle)
                S.Proposers.Remove(key);
        }
        if (S.InactiveReason is not null)
            ForgetDeleted();
    }

    /// <summary>Fails all queued changes with Busy, because this member is inactive.</summary>
    private void Refuse(Proposer proposer)
    {
        while (proposer.Queue.TryDequeue(out var wanted))
        {
            S.QueuedBytes -= wanted.Bytes;
            AnswerAll(wanted, AnswerKind.Busy);
        }
    }

    /// <summary>
    /// Rule 14: stores a state that a joining member read, under the ballot that chose it. The copy is not counted as a vote, but it is a
    /// valid answer to a later query for the last vote.
    /// </summary>
    private void KeepCopy(string key, Ballot accepted, in Payload state)
    {
        var register = RegisterOf(key);
        if (accepted <= register.Acceptor.Accepted || accepted < register.Acceptor.Promised)
            return;
        register.Acceptor.Vote(accepted, state);
        PersistRegister(key, register);
    }
}
