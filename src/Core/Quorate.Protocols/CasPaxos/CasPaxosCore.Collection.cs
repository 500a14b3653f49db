using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.CasPaxos;

/// <summary>
/// Garbage-collects deleted registers (rule 10; CAS §3.1). Erasing directly is unsafe, because a delayed message or a cached ballot could
/// restore the old value (paxos.md, bug 18). Instead, all acceptors vote for the tombstone in one ballot, all proposers drop their cached
/// ballot and raise their floor and age, all acceptors reject lower ages, and only then is the tombstone erased. Collection needs every
/// member, restarts when interrupted, and may repeat any step.
/// </summary>
internal sealed partial class CasPaxosCore
{
    /// <summary>Schedules a register without a value for collection. The delay is randomized, and any member may collect it.</summary>
    private void MarkDeleted(string key)
    {
        if (S.Deleted.ContainsKey(key))
            return;
        long due = S.LastNow + _options.CollectAfterMicros + S.Rng.Below(_options.CollectAfterMicros);
        S.Deleted.Add(key, due);
        S.Timers.Add(new Due(due, DueKind.Collect, key));
    }

    private void UnmarkDeleted(string key)
    {
        if (!S.Deleted.Remove(key, out long due))
            return;
        S.Timers.Remove(new Due(due, DueKind.Collect, key));
        S.Ready.Remove(key);
    }

    private void ForgetDeleted()
    {
        foreach (string key in S.Deleted.Keys.ToArray())
            UnmarkDeleted(key);
    }

    /// <summary>
    /// Whether collection may run. It must wait during a membership change and while a member is joining, because that member may have
    /// copied the register and takes no part in collection until it votes (caspaxos.md, rule 14).
    /// </summary>
    private bool MayCollect => S.Votes && S.Change is null && S.RescannedUntil <= S.LastNow && !S.Epoch.HasJoiningMember;

    private void CollectNext()
    {
        if (S.Collecting is not null || S.Ready.Count == 0 || S.LastNow < S.CollectAgainAt)
            return;
        if (!MayCollect)
        {
            // Entering the next epoch triggers an earlier retry.
            S.CollectAgainAt = S.LastNow + (S.Epoch.HasJoiningMember ? _options.CollectPauseMicros : 2 * _options.RoundTimeoutMicros);
            return;
        }
        string key = S.Ready.Min!;
        S.Ready.Remove(key);
        S.Deleted.Remove(key);
        if (!S.Registers.ContainsKey(key))
            return;
        MarkDeleted(key); // stays scheduled until it is erased
        S.Collecting = new Collection { Key = key, Token = ++S.LastToken };
        BeginStep(S.Collecting, CollectStep.Ask);
        CollectAnswered(S.Self, 0);
    }

    private void BeginStep(Collection c, CollectStep step)
    {
        c.Step = step;
        c.Answered.Clear();
        c.OwnTicket = Ticket.None;
        c.Deadline = S.LastNow + _options.RoundTimeoutMicros;
        if (step == CollectStep.Confirm)
        {
            var read = new RegisterChange(ChangeKind.Read, c.Key);
            Enqueue(new Wanted(read, [], S.LastNow + _options.RoundTimeoutMicros, 0) { Confirms = true });
        }
        else
        {
            (ReplicaId, long)[] ages = step == CollectStep.Fence ? [.. c.Ages.Select(a => (a.Key, a.Value))] : [];
            var request = new CollectRequest(c.Key, S.Epoch.Number, c.Token, step, c.Confirmed, ages);
            SendToOthers(request);
            c.OwnTicket = PerformStep(request);
        }
        if (c.OwnTicket.IsNone || c.OwnTicket > S.Durable)
            return;
        c.OwnTicket = Ticket.None; // no local write is pending
        CollectAnswered(S.Self, S.Ages.Age);
    }

    /// <summary>Completes step a: all acceptors voted in this ballot. Collection stops if the register has a value again.</summary>
    private void Confirmed(string key, Attempt attempt)
    {
        if (S.Collecting is not { Step: CollectStep.Confirm } c || c.Key != key)
            return;
        if (RegisterState.IsLive(attempt.State))
        {
            CollectFailed();
            return;
        }
        c.Confirmed = attempt.Ballot;
        var next = CollectStep.Age;
        Mutants.Swap(Mutant.RegisterErasedWithoutAges, ref next, CollectStep.Erase);
        BeginStep(c, next);
    }

    private void OnCollectReply(ReplicaId from, CollectReply m)
    {
        if (S.Collecting is { } c && c.Token == m.Token && c.Step == m.Step)
            CollectAnswered(from, m.Age);
    }

    private void CollectAnswered(ReplicaId from, long age)
    {
        var c = S.Collecting!;
        c.Answered.Add(from);
        if (c.Step == CollectStep.Age)
            c.Ages[from] = age;
        int enough = S.Voters;
        Mutants.Swap(Mutant.RegisterCollectedByQuorum, ref enough, Quorum);
        if (c.Answered.Count < enough)
            return;
        switch (c.Step)
        {
            case CollectStep.Ask:
                BeginStep(c, CollectStep.Confirm);
                break;
            case CollectStep.Age:
                BeginStep(c, CollectStep.Fence);
                break;
            case CollectStep.Fence:
                BeginStep(c, CollectStep.Erase);
                break;
            case CollectStep.Erase:
                _out.Log("collected a deleted register");
                S.Collecting = null;
                S.CollectPause = 0;
                break;
        }
    }

    /// <summary>
    /// Retries collection later, because a member is unavailable or the register changed. The exponential backoff limits traffic while a
    /// member is down.
    /// </summary>
    private void CollectFailed()
    {
        if (S.Collecting is not { } c)
            return;
        S.Collecting = null;
        S.CollectPause = Math.Clamp(
            S.CollectPause * 2,
            _options.RoundTimeoutMicros,
            Math.Max(_options.RoundTimeoutMicros, _options.CollectPauseMicros)
        );
        S.CollectAgainAt = S.LastNow + S.CollectPause / 2 + S.Rng.Below(S.CollectPause);
        if (!S.Deleted.Remove(c.Key, out long due))
            return; // the register has a value again or was erased
        S.Timers.Remove(new Due(due, DueKind.Collect, c.Key));
        S.Deleted.Add(c.Key, S.CollectAgainAt);
        S.Ready.Add(c.Key);
    }

    // ---- Handling a collector's requests

    private void OnCollectRequest(ReplicaId from, CollectRequest m)
    {
        if (S.LogSpaceLow || (m.Step == CollectStep.Ask && !MayCollect))
            return;
        var after = PerformStep(m);
        _out.Send(from, new CollectReply(m.Key, m.Token, m.Step, S.Ages.Age), after);
    }

    /// <summary>Performs a step locally and returns the ticket that makes it durable.</summary>
    private Ticket PerformStep(CollectRequest m) =>
        m.Step switch
        {
            CollectStep.Age => IncrementAge(m.Key, m.Confirmed),
            CollectStep.Fence => FenceAges(m.Ages),
            CollectStep.Erase => Erase(m.Key, m.Confirmed),
            _ => Ticket.None,
        };

    /// <summary>
    /// Step b: raises the age and the floor. A change already proposed for the register ends as Unknown, and one not yet proposed restarts
    /// with a higher ballot.
    /// </summary>
    private Ticket IncrementAge(string key, Ballot confirmed)
    {
        S.Ages = S.Ages with { Age = S.Ages.Age + 1, Floor = Math.Max(S.Ages.Floor, confirmed.Round) };
        var ticket = Persist(RegisterRecord.Of(S.Ages));
        if (!S.Proposers.TryGetValue(key, out var proposer))
            return ticket;
#if MUTANTS
        if (Mutants.On(Mutant.RegisterCacheKeptOverCollection))
            return ticket;
#endif
        proposer.Next = null;
        if (proposer.Attempt is not { } attempt)
            return ticket;
        if (attempt.FirstVersion != 0 || attempt.Wanted.Confirms)
            GiveUp(key, proposer, attempt);
        else if (attempt.Phase != ProposerPhase.Waiting)
            AbandonBallot(key, proposer, attempt);
        return ticket;
    }

    /// <summary>Step c: durably raises the minimum age accepted from each proposer.</summary>
    private Ticket FenceAges((ReplicaId Id, long Age)[] ages)
    {
        S.Ages = S.Ages.WithLeast(ages);
        return Persist(RegisterRecord.Of(S.Ages));
    }

    /// <summary>Step d: erases the register if it holds the confirmed tombstone and no higher promise, which must not be lost.</summary>
    private Ticket Erase(string key, Ballot confirmed)
    {
        bool holds = S.Registers.TryGetValue(key, out var register) && register.Acceptor.Accepted == confirmed;
        bool erases = holds && register!.Acceptor.Promised == confirmed;
        Mutants.Swap(Mutant.RegisterErasedOverPromise, ref erases, holds);
        if (erases)
        {
            S.Registers.Remove(key);
            _shadow.Touched.Add(key);
            UnmarkDeleted(key);
            Persist(RegisterRecord.Erased(key));
        }
        return _out.LastTicket; // also covers the earlier erasure if the request is a duplicate
    }
}
