namespace Quorate.Kernel;

/// <summary>The kinds of work that wait for the <see cref="TurnMeter"/>. Each has its own share, so that none starves another.</summary>
internal enum TurnActivity : byte
{
    /// <summary>Work that is counted but never waits, such as heartbeats, votes and pings.</summary>
    Urgent,

    /// <summary>Handling the requests of clients.</summary>
    Requests,

    /// <summary>Turning requests and expiries into log entries.</summary>
    Preparing,
    Applying,

    /// <summary>Finding the watchers of a change that is being applied, and writing their events.</summary>
    Notifying,

    /// <summary>Writing late events and long responses.</summary>
    CatchingUp,
    Sending,

    /// <summary>Snapshots, and removing what closed connections have left.</summary>
    Upkeep,
}

/// <summary>
/// Counts the work of one turn of a member, and decides whether another step may begin (turns.md §2). It only decides when work runs, so
/// nothing that is replicated may depend on it.
/// </summary>
/// <param name="budget">The units after which no step begins. The default is for code that runs outside turns.</param>
internal sealed class TurnMeter(long budget = long.MaxValue)
{
    private const int Activities = (int)TurnActivity.Upkeep + 1;

    private readonly Account[] _accounts = new Account[Activities];
    private TurnActivity _current;
    private long _total;
    private long _turnBegan;
    private long _stepBegan;
    private long _stepped;
    private long _turn;
    private bool _hasStarvedActivity;

    private struct Account
    {
        /// <summary>The units of its share that the activity has used.</summary>
        public long Spent;

        /// <summary>Ends when every <see cref="Claim"/> that has work has had a turn.</summary>
        public long Round;
        public bool HasStarvedClaim;
    }

    /// <summary>The place of one partition among those that share an activity.</summary>
    public struct Claim
    {
        internal long NextRound;
        internal long Turn;
    }

    public long Budget => budget;

    /// <summary>Gets the units that one activity may use before the others have had theirs.</summary>
    public long Share { get; } = budget / 4;

    /// <summary>Gets the units after which a step that can stop at any item should stop.</summary>
    public long Slice { get; } = budget / 16;

    /// <summary>Gets the units of all turns so far.</summary>
    public long Total => _total;

    /// <summary>Gets the units of the current turn, or of the last one between turns.</summary>
    public long Spent => _total - _turnBegan;

    /// <summary>Gets the number of the current turn.</summary>
    public long Turn => _turn;

    /// <summary>Gets the activity to which work is charged.</summary>
    public TurnActivity Current => _current;

    /// <summary>Returns the units of its share that an activity has used, up to the end of its last step.</summary>
    public long SpentOn(TurnActivity activity) => _accounts[(int)activity].Spent;

    public void Spend(long units) => _total += units;

    /// <summary>Renews the budget. If the last turn had none left for an activity, those that have used their share wait for it.</summary>
    public void BeginTurn()
    {
        EndStep();
        _turnBegan = _total;
        _stepped = 0;
        _turn++;
        foreach (ref var account in _accounts.AsSpan())
        {
            if (!_hasStarvedActivity)
                account.Spent = 0;
            if (!account.HasStarvedClaim)
                account.Round++;
            account.HasStarvedClaim = false;
        }
        _hasStarvedActivity = false;
    }

    /// <summary>
    /// Determines whether a step may begin, and if so charges the following work to its activity. Call it only when there is work. After a
    /// refusal, the caller must request another turn.
    /// </summary>
    public bool MayStep(TurnActivity activity)
    {
        Settle();
        Mutants.Swap(Mutant.MeterNeverRefuses, ref _accounts[(int)activity].Spent, 0);
        Mutants.Swap(Mutant.MeterNeverRefuses, ref _stepped, 0);
        if (_accounts[(int)activity].Spent >= Share)
            return false;
        if (_stepped >= budget)
        {
            _hasStarvedActivity = true;
            return false;
        }
        _current = activity;
        return true;
    }

    /// <summary>Determines whether a partition may begin a step. One that has had a turn waits for those that were refused.</summary>
    public bool MayStep(TurnActivity activity, ref Claim claim)
    {
        ref var account = ref _accounts[(int)activity];
        bool wasServed = claim.NextRound > account.Round;
        if (wasServed && claim.Turn != _turn)
            return false;
        if (!MayStep(activity))
        {
            account.HasStarvedClaim |= !wasServed;
            return false;
        }
        (claim.NextRound, claim.Turn) = (account.Round + 1, _turn);
        return true;
    }

    /// <summary>Charges a step of a known cost, which happens within another step. Returns false if it must wait.</summary>
    public bool TrySpend(TurnActivity activity, long units)
    {
        var enclosing = _current;
        if (!MayStep(activity))
            return false;
        Spend(units);
        Resume(enclosing);
        return true;
    }

    /// <summary>Charges the following work to an activity again, after a step that its own step enclosed.</summary>
    public void Resume(TurnActivity activity)
    {
        Settle();
        _current = activity;
    }

    /// <summary>Makes the following work <see cref="TurnActivity.Urgent"/>, so that it affects no decision.</summary>
    public void EndStep() => Resume(TurnActivity.Urgent);

    private void Settle()
    {
        long units = _total - _stepBegan;
        _stepBegan = _total;
        if (_current == TurnActivity.Urgent)
            return;
        _accounts[(int)_current].Spent += units;
        _stepped += units;
    }
}
