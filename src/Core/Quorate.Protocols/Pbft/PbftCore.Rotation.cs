namespace Quorate.Protocols.Pbft;

/// <summary>
/// Rotates the primary after <see cref="PbftOptions.RotateEvery"/> slots, which bounds undetected misbehavior (pbft.md §6.1 V5, §8.7 (5)).
/// A turn ends at a checkpoint, and each replica leaves the view when that is stable. The view change therefore carries no certificates,
/// repeats no slots, and does not increase the timeout.
/// </summary>
internal sealed partial class PbftCore
{
    /// <summary>Computes the end of the primary's turn for a view whose plan or checkpoint ends at the given slot.</summary>
    private void BeginTurn(long behind)
    {
        bool rotates = _options.RotateEvery > 0 && S.Electorate.Voters.Length > 1;
        long turn = (_options.RotateEvery + _options.CheckpointEvery - 1L) / _options.CheckpointEvery * _options.CheckpointEvery;
        S.TurnEnds = rotates ? (behind / turn + 1) * turn : long.MaxValue;
    }

    private void EndTurn()
    {
        if (!S.Active || S.VoterIndex < 0 || S.Low < S.TurnEnds)
            return;
        Rules.Reached(Rule.PbftTurnEnded);
        LeaveFor(S.View.Next);
    }

    /// <summary>Whether the turn's last checkpoint is stable here or at a correct member, so that a view change is planned.</summary>
    private bool IsTurnOver =>
        S.Active
        && S.TurnEnds != long.MaxValue
        && (S.Low >= S.TurnEnds || S.Reach(static p => p.LastStatus?.Stable ?? 0, S.Low, S.Electorate.WeakQuorum) >= S.TurnEnds);

    /// <summary>
    /// Returns whether to skip an unreachable primary after a planned view change. The skip needs f + 1 members. It affects only which view
    /// they request, so all members still agree on the primary of each view (pbft.md §8.7).
    /// </summary>
    private bool PassesOver()
    {
        if (S.Active || !S.Planned || S.IsPrimary)
            return false;
        bool isUnreachable = S.Peer(S.Primary) is not { Lost: false } next || S.CountedNow - next.LastContact >= S.Timeout;
        Mutants.Swap(Mutant.PbftWaitsForTheGone, ref isUnreachable, false);
        return isUnreachable;
    }
}
