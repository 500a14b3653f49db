namespace Quorate.Protocols.CasPaxos;

/// <summary>Evaluates change functions. Only the proposer evaluates a change; the resulting state is what is replicated.</summary>
internal sealed partial class CasPaxosCore
{
    /// <summary>
    /// Rule 4. What is refused, and what only reads, proposes the current state again: an answer must be as stable as a change (paxos.md, bug 8).
    /// Rule 7: a change that is there already is not made again (bug 9): by its client's number, or, of an anonymous one, by the number of the first ballot in which this proposer proposed it. Nor is one that was refused made later, by a member that its client had asked before.
    /// No result: nobody can say any more whether it took effect.
    /// </summary>
    private (Payload State, RegisterResult? Result) Evaluate(Attempt attempt, in Payload currentBytes)
    {
        var current = RegisterState.Decode(currentBytes);
        var change = attempt.Wanted.Change;
        var same = currentBytes.Length == 0 ? current.Encode() : currentBytes;
        var status = new RegisterResult(RegisterOutcome.Refused, current.Live ? current.Version : 0, current.Value);
        if (change.Kind == ChangeKind.Read) return (same, status with { Outcome = current.Live ? RegisterOutcome.Done : RegisterOutcome.NotFound });

        var (client, sequence) = change.Client != 0 ? (change.Client, change.Sequence) : (RegisterChange.FirstProposer + S.Self.Value, attempt.FirstVersion);
        bool refused = false;
        if (IsRemembered(current, client, attempt, out var before))
        {
            refused = before.Sequence == sequence && before.Refused;
            if (before.Sequence == sequence && !refused) return (same, new RegisterResult(RegisterOutcome.Done, before.Version, Payload.Empty));
            if (change.Client != 0 && before.Sequence > sequence) return (same, null);
        }
        if (current.Forgotten >= attempt.FirstVersion) return (same, null); // its own change may be among those that were forgotten
        if (change.Key == Epoch.Key && Epoch.Of(current)?.Number > S.Epoch.Number) return (same, status); // rule 12: an epoch has one successor, and it is decided

        bool deletes = change.Kind is ChangeKind.Delete or ChangeKind.DeleteIf;
        bool conditionHolds = change.Kind is not (ChangeKind.WriteIf or ChangeKind.DeleteIf) || status.Version == change.Version;
        if (conditionHolds && (!deletes || current.Live))
        {
            if (refused) return (same, null); // it was refused for what stood here then
            long version = attempt.Ballot.Number;
            return (current.Next(!deletes, change.Value, version, client, sequence, _options.MaxClients).Encode(), new RegisterResult(RegisterOutcome.Done, version, Payload.Empty));
        }
        if (conditionHolds) status = status with { Outcome = RegisterOutcome.NotFound };
        bool remembers = change.Client != 0 && !refused; // who has no name asks nobody else
        Mutants.Swap(Mutant.RegisterRefusalForgotten, ref remembers, false);
        return (remembers ? current.Refuse(client, sequence, attempt.Ballot.Number, _options.MaxClients).Encode() : same, status);
    }

    private static bool IsRemembered(RegisterState current, ulong client, Attempt attempt, out ClientChange before)
    {
#if MUTANTS
        before = default;
        if (Mutants.On(Mutant.RegisterRetriedBlindly) && client >= RegisterChange.FirstProposer) return false;
        if (Mutants.On(Mutant.RegisterClientForgotten) && client < RegisterChange.FirstProposer) return false;
#endif
        return current.TryFind(client, out before);
    }
}
