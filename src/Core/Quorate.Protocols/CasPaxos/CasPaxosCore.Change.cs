namespace Quorate.Protocols.CasPaxos;

/// <summary>Evaluates change functions. Only the proposer evaluates a change; the resulting state is what is replicated.</summary>
internal sealed partial class CasPaxosCore
{
    /// <summary>
    /// Rule 4: applies a change to the current state. A read or a refused change proposes the current state again, because its result must
    /// be as stable as a write (paxos.md, bug 8). Rule 7: a recorded change is not applied again (bug 9). It is identified by the client's
    /// sequence number or, if anonymous, by its first ballot. A refused change is never applied later by a member that the client had tried
    /// before. A null result means that the outcome is unknown.
    /// </summary>
    private (Payload State, RegisterResult? Result) Evaluate(Attempt attempt, in Payload currentBytes)
    {
        var current = RegisterState.Decode(currentBytes);
        var change = attempt.Wanted.Change;
        var same = currentBytes.Length == 0 ? current.Encode() : currentBytes;
        var status = new RegisterResult(RegisterOutcome.Refused, current.Live ? current.Version : 0, current.Value);
        if (change.Kind == ChangeKind.Read)
            return (same, status with { Outcome = current.Live ? RegisterOutcome.Done : RegisterOutcome.NotFound });

        var (client, sequence) =
            change.Client != 0 ? (change.Client, change.Sequence) : (RegisterChange.FirstProposer + S.Self.Value, attempt.FirstVersion);
        bool refused = false;
        if (IsRemembered(current, client, out var before))
        {
            refused = before.Sequence == sequence && before.Refused;
            if (before.Sequence == sequence && !refused)
                return (same, new RegisterResult(RegisterOutcome.Done, before.Version, Payload.Empty));
            if (change.Client != 0 && before.Sequence > sequence)
                return (same, null);
        }
        if (current.Forgotten >= attempt.FirstVersion)
            return (same, null); // this change may have been evicted from the client list
        // Rule 12: the epoch's only successor is already decided.
        if (change.Key == Epoch.Key && Epoch.Of(current)?.Number > S.Epoch.Number)
            return (same, status);

        bool deletes = change.Kind is ChangeKind.Delete or ChangeKind.DeleteIf;
        bool conditionHolds = change.Kind is not (ChangeKind.WriteIf or ChangeKind.DeleteIf) || status.Version == change.Version;
        if (conditionHolds && (!deletes || current.Live))
        {
            if (refused)
                return (same, null); // it was refused against an earlier state
            long version = attempt.Ballot.Number;
            return (
                current.Next(!deletes, change.Value, version, client, sequence, _options.MaxClients).Encode(),
                new RegisterResult(RegisterOutcome.Done, version, Payload.Empty)
            );
        }
        if (conditionHolds)
            status = status with { Outcome = RegisterOutcome.NotFound };
        bool remembers = change.Client != 0 && !refused; // an anonymous change is not retried at other members
        Mutants.Swap(Mutant.RegisterRefusalForgotten, ref remembers, false);
        return (remembers ? current.Refuse(client, sequence, attempt.Ballot.Number, _options.MaxClients).Encode() : same, status);
    }

    private static bool IsRemembered(RegisterState current, ulong client, out ClientChange before)
    {
        bool isFound = current.TryFind(client, out before);
        Mutants.Swap(Mutant.RegisterRetriedBlindly, ref isFound, false, when: client >= RegisterChange.FirstProposer);
        Mutants.Swap(Mutant.RegisterClientForgotten, ref isFound, false, when: client < RegisterChange.FirstProposer);
        return isFound;
    }
}
