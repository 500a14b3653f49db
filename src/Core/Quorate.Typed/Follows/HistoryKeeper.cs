using Quorate.Primitives;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Memory;

namespace Quorate.Typed;

/// <summary>
/// Runs the background work for the history of one partition: keeps it within the member's budgets, has interests renewed, and has clients
/// told how far their follows have come (watches.md §2, §3).
/// </summary>
internal sealed class HistoryKeeper(RowStore store, ISessions sessions, ClientMemory memory, ICluster cluster, TurnMeter meter)
{
    /// <summary>How soon progress follows a change while snapshots omit the history. It must be shorter than a rolling restart.</summary>
    private const long ProgressMicros = 500_000;

    /// <summary>How often a partition whose follows lack interests checks whether the last member has been upgraded.</summary>
    private const long LevelCheckMicros = 250_000;

    private readonly ChangeHistory _history = store.History;
    private readonly List<ConnectionFollows> _clients = [];
    private long _sweepAt = Instant.Never;
    private long _sweeps;
    private long _progressAt = Instant.Never;
    private long _progressAtBytes;
    private long _levelCheckAt = Instant.Never;
    private bool _hasEarlyFollows;
    private int _knownInterests;
    private bool _isCounted;
    private int _countedInterests;

    /// <summary>The number of clients, from the start of the list, that have yet to check their interests in this sweep.</summary>
    private int _unrenewed;

    /// <summary>Gets the connections whose requests for interests wait for the write window.</summary>
    public Queue<InterestRequests> AwaitingWindow { get; } = new();

    public long NextWake => _unrenewed > 0 ? 0 : Math.Min(_sweepAt, Math.Min(_progressAt, _levelCheckAt));

    public void Add(ConnectionFollows client)
    {
        client.ListIndex = _clients.Count;
        _clients.Add(client);
    }

    public void Remove(ConnectionFollows client)
    {
        var last = _clients[^1];
        _clients[client.ListIndex] = last;
        last.ListIndex = client.ListIndex;
        _clients.RemoveAt(_clients.Count - 1);
        _unrenewed = Math.Min(_unrenewed, _clients.Count);
    }

    /// <summary>Records that a follow begins without the interest that it needs, so that only this member keeps its changes.</summary>
    public void OnEarlyFollow()
    {
        _hasEarlyFollows = true;
        if (_levelCheckAt == Instant.Never && cluster.Rules.Level < Since.WatchInterests)
            _levelCheckAt = sessions.Now.Micros + LevelCheckMicros;
    }

    /// <summary>Runs the work that is due. The applied version must be complete.</summary>
    public void Poll(Instant now)
    {
        ShareBudgets();
        sessions.Memory?.Interests.OnCounted(memory.WatchInterests);
        while (AwaitingWindow.Count > 0 && sessions.WindowOpen)
            AwaitingWindow.Dequeue().OnWindowOpened();
        if (_history.IsEmpty)
        {
            _sweepAt = _progressAt = _levelCheckAt = Instant.Never;
            _hasEarlyFollows = false;
            _unrenewed = 0;
            return;
        }
        Mutants.Run(Mutant.OpenWatchDisplaced, () => _history.NeedsRenewal = false);
        if (_history.NeedsRenewal)
            RenewInterests();
        if (now.Micros >= _levelCheckAt)
            CheckLevel(now.Micros);
        if (now.Micros >= _sweepAt)
            Sweep();
        ContinueRenewal();
        if (now.Micros >= _sweepAt || _sweepAt == Instant.Never)
            _sweepAt = now.Micros + store.Interests.SweepMillis * Instant.MicrosPerMilli;
        _history.SavesDiskSpace |= sessions.Serving && !sessions.HasDiskSpace; // until the next sweep, so that it does not alternate
        SendProgressIfDue(now.Micros);
    }

    public void AnnounceBranch()
    {
        foreach (var client in _clients.ToArray())
            client.SendBranch();
    }

    /// <summary>Counts this partition in the member's budgets. Those that have a history divide the memory for it evenly.</summary>
    public void ShareBudgets()
    {
        Count(!_history.IsEmpty, _history.Interests);
        _history.Recent.Limit(memory.RecentChangesEach(_isCounted));
    }

    /// <summary>Leaves the member's budgets until the next poll, because the partition may be about to close.</summary>
    public void LeaveBudgets() => Count(false, 0);

    private void Count(bool hasHistory, int interests)
    {
        if (hasHistory != _isCounted)
            memory.FollowedPartitions += hasHistory ? 1 : -1;
        memory.WatchInterests += interests - _countedInterests;
        _isCounted = hasHistory;
        _countedInterests = interests;
    }

    /// <summary>Keeps the follows of quiet ranges ahead of the changes that other members drop or omit (watches.md §3).</summary>
    private void SendProgressIfDue(long now)
    {
        long added = _history.Recent.AddedBytes - _progressAtBytes;
        bool isUrgent = added > 0 && _history.IsOmittedFromSnapshots;
        Mutants.Swap(Mutant.ProgressOnlyByBytes, ref isUrgent, false);
        // The history of other members begins at the interest, so a follow that is older than its interest must pass it.
        if (isUrgent || (_hasEarlyFollows && _history.Interests > _knownInterests))
            _progressAt = Math.Min(_progressAt, now + ProgressMicros);
        _knownInterests = _history.Interests;
        if (added < _history.Recent.Capacity / 4 && now < _progressAt && !_history.NeedsProgress)
            return;
        _history.NeedsProgress = false;
        _progressAt = Instant.Never;
        _progressAtBytes = _history.Recent.AddedBytes;
        foreach (var client in _clients.ToArray())
            client.SendProgress();
    }

    public void OnIndexStopped() => _clients.ForEach(static client => client.OnIndexStopped());

    private void CheckLevel(long now)
    {
        bool isReached = cluster.Rules.Level >= Since.WatchInterests;
        _levelCheckAt = isReached ? Instant.Never : now + LevelCheckMicros;
        if (isReached)
            RenewInterests();
    }

    private void Sweep()
    {
        _history.Sweep();
        _history.SavesDiskSpace = false;
        RenewInterests();
    }

    private void RenewInterests()
    {
        _sweeps++;
        _history.NeedsRenewal = false;
        _unrenewed = _clients.Count;
    }

    private void ContinueRenewal()
    {
        while (_unrenewed > 0 && meter.MayStep(TurnActivity.Upkeep))
            _clients[--_unrenewed].RenewInterests(_sweeps);
        meter.EndStep();
    }
}
