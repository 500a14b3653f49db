namespace Quorate.Client;

/// <summary>
/// Decides whether a transaction on a hot row passes its ticket to the client's next one (transactions.md §6). A short stall of the process
/// must not reduce the client's share, so one long pause does not end a turn, and commits that a turn has left unused go to the next.
/// </summary>
/// <param name="mark">What the previous transaction has left.</param>
/// <param name="isPrompt">Whether that transaction has only just committed.</param>
internal sealed class HotTurn(RowName row, HotMark mark, bool isPrompt)
{
    /// <summary>The commits that a client earns each time it queues.</summary>
    public const int CommitsPerTurn = 4;

    private int _allowance = CommitsPerTurn + Math.Min(mark.Allowance, CommitsPerTurn);

    public RowName Row => row;

    /// <summary>Gets whether the client's next transaction is expected at once, and may use the same ticket.</summary>
    public bool ExpectsAnother => (isPrompt || mark.WasPrompt) && _allowance > 1;

    /// <summary>Continues the previous transaction's turn, or returns null if the client must queue again.</summary>
    public KeptReservation? TryClaim()
    {
        if (mark.Kept?.TryClaim() != true)
            return null;
        _allowance = mark.Allowance;
        return mark.Kept;
    }

    public HotMark AfterCommit(KeptReservation? kept) => new(kept, _allowance - 1, isPrompt);
}

/// <summary>What a transaction on a hot row leaves to the client's next one.</summary>
/// <param name="Allowance">The commits that the client has earned and not used.</param>
/// <param name="WasPrompt">Whether the transaction began directly after the one before it.</param>
internal readonly record struct HotMark(KeptReservation? Kept, int Allowance, bool WasPrompt);
