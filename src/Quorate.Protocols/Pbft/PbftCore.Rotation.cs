namespace Quorate.Protocols.Pbft;

/// <summary>
/// Rotates the primary after <see cref="PbftOptions.RotateEvery"/> slots, which bounds undetected misbehavior (pbft.md §6.1 V5, §8.7 (5)).
/// A turn ends at a checkpoint, and each replica leaves the view when that is stable. The view change therefore carries no certificates,
/// repeats no slots, and does not increase the timeout.
/// </summary>
internal sealed partial class PbftCore
{
    /// <summary>A view opens whose plan, or whose checkpoint, ends with this slot.</summary>
    private void BeginTurn(long behind)
    {
        bool rotates = _options.RotateEvery > 0 && S.Electorate.Voters.Length > 1;
        long turn = (_options.RotateEvery + _options.CheckpointEvery - 1L) / _options.CheckpointEvery * _options.CheckpointEvery;
        S.TurnEnds = rotates ? (behind / turn + 1) * turn : long.MaxValue;
    }

    private void EndTurn()
    {
        if (!S.Active || S.VoterIndex < 0 || S.Low < S.TurnEnds) return;
        Rules.Reached(Rule.PbftTurnEnded);
        LeaveFor(S.View.Next);
    }

    /// <summary>The turn's end is stable here, or at one that does not lie: leaving is as planned, whoever leaves first.</summary>
    private bool IsTurnOver => S.Active && S.TurnEnds != long.MaxValue && (S.Low >= S.TurnEnds || S.Reach(static p => p.LastStatus?.Stable ?? 0, S.Low, S.Electorate.WeakQuorum) >= S.TurnEnds);

    /// <summary>
    /// After a planned change a member whose turn it is and that is gone is passed over without waiting for it, as soon as f + 1 see it so. Who is primary of which view stays the same everywhere: only the view that is wanted is an opinion (pbft.md §8.7).
    /// </summary>
    private bool PassesOver()
    {
        if (S.Active || !S.Planned || S.IsPrimary) return false;
#if MUTANTS
        if (Mutants.On(Mutant.PbftWaitsForTheGone)) return false;
#endif
        return S.Peer(S.Primary) is not { Lost: false } next || S.CountedNow - next.LastContact >= S.Timeout;
    }
}
