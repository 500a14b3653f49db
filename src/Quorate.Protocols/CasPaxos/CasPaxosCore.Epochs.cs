using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.CasPaxos;

/// <summary>
/// Tracks the current epoch (rules 12 and 13). Each ballot, read, collection and rescan belongs to one epoch, and acceptors reject all
/// others. A stale replica therefore learns the new epoch before it participates, and an epoch that a majority has left can decide nothing.
/// </summary>
internal sealed partial class CasPaxosCore
{
    private long EpochOf(Ballot ballot) => ballot.Round / _options.EpochRounds;

    /// <summary>The lowest own ballot of this epoch above a round; none when the epoch has no more. Since an epoch has rounds of its own, a member that comes back with another directory, and knows nothing of the ballots that it used, never uses one again (paxos.md, bug 2).</summary>
    private Ballot Above(long round)
    {
        var ballot = Ballot.Above(Math.Max(round, S.Epoch.Number * _options.EpochRounds), S.Self);
        return EpochOf(ballot) == S.Epoch.Number ? ballot : Ballot.None;
    }

    /// <summary>No ballot of some register is left in this epoch: the next one is opened, with the same members.</summary>
    private void OnRoundsExhausted()
    {
        S.RoundsSpent = true;
        ScheduleGroupCheck();
    }

    /// <summary>Requests only: an answer names the ballot or the token that it is to, and those are of one epoch.</summary>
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
#if MUTANTS
        if (Mutants.On(Mutant.RegisterOlderEpochAnswered)) return epoch <= S.Epoch.Number;
#endif
        return epoch == S.Epoch.Number;
    }

    /// <summary>Rule 11: what counts is (member, directory) of the own epoch.</summary>
    private bool AcceptsSender(in Sender from)
    {
        if (S.InactiveReason is not null) return false;
        if (S.Epoch.Configuration.Names(from.Id, from.Directory)) return true;
#if MUTANTS
        if (Mutants.On(Mutant.RegisterWipedCounts)) return true;
#endif
        _out.Log("message dropped: its sender's directory is not the configuration's", from.Id.Value);
        return false;
    }

    private void SendEpoch(ReplicaId to) => _out.Send(to, new EpochTold(S.Epoch));

    /// <summary>Whoever knows a newer one than is told says so.</summary>
    private void OnEpochReceived(ReplicaId from, Epoch epoch)
    {
        if (epoch.Number < S.Epoch.Number) SendEpoch(from);
        else Enter(epoch);
    }

    /// <summary>This state of the group's own register is chosen.</summary>
    private void Decided(in Payload state)
    {
        if (Epoch.Of(RegisterState.Decode(state)) is { } epoch) Enter(epoch);
    }

    private void Enter(Epoch next)
    {
        var left = S.Epoch;
        if (next.Number <= left.Number) return;
        if (Joins(next) && !(Joins(left) && next.Number == left.Number + 1)) ForgetRegisters();
        S.Epoch = next;
        S.Ages = RegisterAges.None with { Epoch = next.Number };
        S.Listed = null;
        S.RoundsSpent = false;
        S.EpochTicket = Persist(Payload.Of(next.Configuration.Encode()), EntryKind.Configuration); // whatever is promised in it has a later ticket
        foreach (var m in left.Configuration.Members)
            if (m.Id != S.Self && next.Configuration.Find(m.Id) is null) SendEpoch(m.Id);
        foreach (var m in next.Configuration.Members)
            if (m.Id != S.Self) SendEpoch(m.Id);
        UpdateRole();
        if (S.Collecting is not null) CollectFailed();
        if (S.Change is { } change)
        {
            bool own = next.Number == left.Number + 1 && change.Next.Members.SequenceEqual(next.Configuration.Members);
            EndChange(own ? AnswerKind.Done : next.Number == left.Number + 1 ? AnswerKind.Busy : AnswerKind.Unknown,
                own ? null : "another membership change completed first");
        }
        LeaveBallots();
        S.GroupCheckBackoff = 0;
        S.CollectAgainAt = Math.Min(S.CollectAgainAt, S.LastNow + _options.RoundTimeoutMicros);
        ScheduleGroupCheck();
    }

    private bool Joins(Epoch epoch) => epoch.Configuration.Find(S.Self) is { Voter: false } me && me.Directory == S.Directory;

    /// <summary>
    /// Rule 14: a newcomer begins empty. One that was removed and is added again may hold registers that were deleted and collected while it was away (paxos.md, bug 18).
    /// Forgotten before the epoch is written down: whoever stops between the two is a voter of an epoch that can decide nothing any more, never a newcomer with an old state.
    /// </summary>
    private void ForgetRegisters()
    {
#if MUTANTS
        if (Mutants.On(Mutant.RegisterNewcomerKeepsState)) return;
#endif
        foreach (string key in S.Registers.Keys)
        {
            _shadow.Touched.Add(key);
            Persist(RegisterRecord.Erased(key));
        }
        S.Registers.Clear();
        ForgetDeleted();
    }

    /// <summary>Takes its place in the epoch.</summary>
    private void UpdateRole()
    {
        var me = S.Epoch.Configuration.Find(S.Self);
        S.Voters = S.Epoch.Configuration.VoterCount;
        S.Votes = me is { Voter: true } && me.Directory == S.Directory;
        Mutants.Swap(Mutant.RegisterWipedCounts, ref S.Votes, me is { Voter: true });
        string? aside = S.Votes || me?.Directory == S.Directory ? null : me is null ? "it is not in the group's configuration"
            : "the group has not yet added its new data directory";
        if (aside == S.InactiveReason) return;
        S.InactiveReason = aside;
        if (aside is null) _out.Log(S.Votes ? "takes part and votes: epoch" : "joins, and catches up before it votes: epoch", S.Epoch.Number, level: 1);
        else _out.Log("stands aside, promises nothing and proposes nothing: " + aside, level: 2);
    }

    /// <summary>Nothing goes on over the end of an epoch: what a majority of the old one promised says nothing in the new one. What was proposed may have taken effect, and is found when it is tried again (rule 7).</summary>
    private void LeaveBallots()
    {
        foreach (string key in S.Proposers.Keys.ToArray())
        {
            if (!S.Proposers.TryGetValue(key, out var proposer)) continue;
            proposer.Next = null;
            if (S.InactiveReason is not null) Refuse(proposer);
            if (proposer.Attempt is { } attempt)
            {
                if (S.InactiveReason is not null || attempt.Wanted.Decides || attempt.Wanted.Confirms) GiveUp(key, proposer, attempt);
                else if (attempt.Phase != ProposerPhase.Waiting) AbandonBallot(key, proposer, attempt);
            }
            if (proposer.Round is not null) RetryReads(key, proposer);
            else if (proposer.IsIdle) S.Proposers.Remove(key);
        }
        if (S.InactiveReason is not null) ForgetDeleted();
    }

    /// <summary>Who stands aside tries nothing that has not begun.</summary>
    private void Refuse(Proposer proposer)
    {
        while (proposer.Queue.TryDequeue(out var wanted))
        {
            S.QueuedBytes -= wanted.Bytes;
            AnswerAll(wanted, AnswerKind.Busy);
        }
    }

    /// <summary>Rule 14: a newcomer keeps what it reads, in the ballot that a majority voted in. It is no vote: nobody counts it, and whoever asks for the last vote later gets a true answer.</summary>
    private void KeepCopy(string key, Ballot accepted, in Payload state)
    {
        var register = RegisterOf(key);
        if (accepted <= register.Acceptor.Accepted || accepted < register.Acceptor.Promised) return;
        register.Acceptor.Vote(accepted, state);
        PersistRegister(key, register);
    }
}
