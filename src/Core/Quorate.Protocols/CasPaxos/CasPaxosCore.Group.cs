namespace Quorate.Protocols.CasPaxos;

/// <summary>
/// Changes the membership, automatically or on request (CAS §2.3). The driver rescans and then proposes the next epoch. Only epochs are
/// durable, so a member that resumes a change starts with the rescan. Replacing a data directory takes two changes: the old directory loses
/// its vote, and the new one gains it after catching up (storage.md §6.3).
/// </summary>
internal sealed partial class CasPaxosCore
{
    private void OnLinkUp(ReplicaId peer, ulong directory)
    {
        S.Linked[peer] = directory;
        // Every member already has epoch 0, the bootstrap configuration.
        if (S.Epoch.Number > 0 || S.InactiveReason is not null)
            SendEpoch(peer);
        // The peer may have a new directory or may complete a majority.
        if (!S.Votes || MayBeDecided() || HasReplacedDirectory())
            ScheduleGroupCheck();
    }

    /// <summary>Schedules a membership check after a random delay, so that members do not all start the same change at once.</summary>
    private void ScheduleGroupCheck() => ScheduleGroupCheckIn(_options.RoundTimeoutMicros);

    private void ScheduleGroupCheckIn(long micros) =>
        S.GroupCheckAt = Math.Min(S.GroupCheckAt, S.LastNow + micros / 2 + S.Rng.Below(micros));

    private void BackOffGroupCheck()
    {
        S.GroupCheckBackoff = Math.Clamp(
            S.GroupCheckBackoff * 2,
            _options.RoundTimeoutMicros,
            Math.Max(_options.RoundTimeoutMicros, _options.MaxGroupCheckMicros)
        );
        ScheduleGroupCheckIn(S.GroupCheckBackoff);
    }

    /// <summary>Starts a membership change if one is needed. Otherwise no further check runs until an event schedules one.</summary>
    private void CheckGroup()
    {
        S.GroupCheckAt = Instant.Never;
        if (S.InactiveReason is not null)
        {
            foreach (var m in S.Epoch.Configuration.Members)
                if (m.Id != S.Self)
                    SendEpoch(m.Id); // a member with a newer epoch replies with it
            BackOffGroupCheck();
            return;
        }
        if (S.Change is not null)
            return; // ending the change schedules another check
        if (MayBeDecided())
        {
            Enqueue(new Wanted(new RegisterChange(ChangeKind.Read, Epoch.Key), [], S.LastNow + _options.RequestTimeoutMicros, 0));
            BackOffGroupCheck();
        }
        else if (NextStep() is { } next)
            BeginChange(next, 0);
    }

    /// <summary>Returns whether the local acceptor voted for a successor epoch that is not yet known to be chosen.</summary>
    private bool MayBeDecided() =>
        S.Registers.TryGetValue(Epoch.Key, out var register)
        && Epoch.Of(RegisterState.Decode(register.Acceptor.Value))?.Number > S.Epoch.Number;

    /// <summary>Returns the next automatic membership change, or null if none is needed or it would leave no majority.</summary>
    private ClusterConfiguration? NextStep()
    {
        var present = S.Epoch.Configuration;
        if (!S.Votes)
            return Possible(present.With(present.Find(S.Self)! with { Voter = true, Returning = false }));
        if (S.RoundsSpent)
            return present;
        int gone = 0;
        ClusterConfiguration? step = null;
        foreach (var m in present.Members)
        {
            if (m.Id == S.Self || !S.Linked.TryGetValue(m.Id, out ulong directory) || directory == m.Directory)
                continue;
            if (m.Voter)
                gone++;
#if MUTANTS
            if (Mutants.On(Mutant.RegisterReplacedInOneChange))
                return present.With(m with { Directory = directory });
#endif
            step ??= Possible(present.With(m with { Directory = directory, Voter = false, Returning = true }));
        }
        if (S.Voters - gone <= S.Voters / 2 && !S.LossLogged)
        {
            S.LossLogged = true;
            _out.Report(Severity.Error, CoreEvent.GroupLost, gone, S.Voters);
        }
        return step;
    }

    private bool HasReplacedDirectory()
    {
        foreach (var m in S.Epoch.Configuration.Members)
            if (S.Linked.TryGetValue(m.Id, out ulong directory) && directory != m.Directory)
                return true;
        return false;
    }

    private ClusterConfiguration? Possible(ClusterConfiguration next) => Unreachable(next) is null ? next : null;

    /// <summary>
    /// Returns an error if a configuration has no reachable majority, which would block the group. Link state is only a hint, so this check
    /// catches operator mistakes but guarantees nothing.
    /// </summary>
    private string? Unreachable(ClusterConfiguration next)
    {
        int here = 0;
        foreach (var m in next.Members)
            if (
                m.Voter
                && (
                    m.Id == S.Self
                        ? m.Directory == S.Directory
                        : S.Linked.TryGetValue(m.Id, out ulong directory) && directory == m.Directory
                )
            )
                here++;
        int voters = next.VoterCount;
        return here > voters / 2
            ? null
            : string.Create(
                System.Globalization.CultureInfo.InvariantCulture,
                $"the change would leave no majority: only {here} of {voters} voters are reachable"
            );
    }

    /// <summary>Handles an operator's request to change the membership.</summary>
    private void ProposeGroupChange(in Proposal p)
    {
        string? wrong =
            S.InactiveReason is { } aside ? "this member is not participating: " + aside
            : !S.Votes ? "this member is still catching up: use another member"
            : p.Configuration is not { } next ? "no configuration was given"
            : S.Epoch.ValidateSuccessor(next) ?? Unreachable(next);
        if (wrong is not null)
            _out.Answer(p.Id, AnswerKind.Refused, reason: wrong);
        else if (S.Change is not null)
            _out.Answer(p.Id, AnswerKind.Busy, reason: "another membership change is in progress");
        else if (S.LogSpaceLow)
            _out.Answer(p.Id, AnswerKind.Busy, reason: "the journal is low on disk space");
        else
            BeginChange(p.Configuration!, p.Id);
    }

    private void BeginChange(ClusterConfiguration next, long proposal)
    {
        CollectFailed(); // collection restarts after the change
        var change = S.Change = new GroupChange
        {
            Next = next,
            Proposal = proposal,
            GiveUpAt = S.LastNow + _options.RequestTimeoutMicros,
        };
        bool rescans = !S.Votes || S.Voters > 1; // a single voter is a majority by itself
        Mutants.Swap(Mutant.RegisterRescanSkipped, ref rescans, false);
        if (rescans)
            RequestPage(change);
        else
            Decide(change);
    }

    /// <summary>Proposes the next epoch once the rescan has confirmed every register in this one (rule 12).</summary>
    private void Decide(GroupChange change)
    {
        change.Decides = true;
        change.Deadline = Instant.Never;
        var next = new Epoch(S.Epoch.Number + 1, change.Next);
        Enqueue(
            new Wanted(new RegisterChange(ChangeKind.Write, Epoch.Key, next.Encode()), [], S.LastNow + _options.RequestTimeoutMicros, 0)
            {
                Decides = true,
            }
        );
    }

    private void EndChange(AnswerKind answer, string? reason)
    {
        if (S.Change is not { } change)
            return;
        S.Change = null;
        if (change.Proposal != 0)
            _out.Answer(change.Proposal, answer, reason: answer == AnswerKind.Done ? null : reason);
        else if (answer != AnswerKind.Done)
            _out.Report(Severity.Info, CoreEvent.ChangeRetried);
        S.CollectAgainAt = Math.Min(S.CollectAgainAt, S.LastNow + _options.RoundTimeoutMicros);
        if (answer != AnswerKind.Done)
            BackOffGroupCheck();
    }
}
