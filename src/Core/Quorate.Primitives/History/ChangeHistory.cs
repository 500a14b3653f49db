using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// Keeps the recent changes of the primitives that have an interest, or a follow at this member (watches.md §3). It differs between
/// replicas, so nothing that is replicated may depend on it, except on interests and the <see cref="Lineage"/>.
/// </summary>
internal sealed class ChangeHistory
{
    /// <summary>The number of sweeps for which a primitive without an interest keeps its history after its last follow.</summary>
    public const int MaxIdleSweeps = 60;

    /// <summary>Above this number of primitives without an interest, a history ends with its last follow.</summary>
    public const int MaxWithoutInterest = 4_096;

    private readonly Dictionary<ulong, PrimitiveHistory> _byId = [];
    private readonly List<PrimitiveHistory> _all = [];
    private readonly long _interestMillis;
    private long _version;

    public ChangeHistory(RowStoreLimits limits)
    {
        Recent = new(limits.HistoryBytes, limits.HistorySegmentBytes) { OnDropped = OnDropped };
        _interestMillis = limits.InterestMillis;
    }

    /// <summary>Gets or sets whether the interest of a follow at this member was displaced, and must be renewed now.</summary>
    public bool NeedsRenewal { get; set; }

    /// <summary>Gets or sets whether changes were purged, so that open follows must learn that they are past them.</summary>
    public bool NeedsProgress { get; set; }

    public RecentChanges Recent { get; }

    public SkippedVersions Skipped { get; } = new();

    public Lineage Lineage { get; } = new();

    public IReadOnlyList<PrimitiveHistory> Primitives => _all;

    public bool IsEmpty => _all.Count == 0;

    /// <summary>Gets the number of primitives that have an interest.</summary>
    public int Interests { get; private set; }

    /// <summary>Gets or sets the callback that runs before the first change of a version is added and may drop older ones.</summary>
    public Action? BeforeVersion { get; set; }

    /// <summary>Gets or sets whether snapshots omit the history to save disk space (watches.md §4).</summary>
    public bool SavesDiskSpace { get; set; }

    /// <summary>Gets or sets whether snapshots contain only what a quorum has certified, as with PBFT.</summary>
    public bool HasCertifiedSnapshots { get; set; }

    public bool IsOmittedFromSnapshots => SavesDiskSpace || HasCertifiedSnapshots;

    public bool IsInSnapshots => Interests > 0 && !IsOmittedFromSnapshots;

    public PrimitiveHistory? Find(ulong id) => _byId.GetValueOrDefault(id);

    /// <summary>Keeps a change and sets its position, if its primitive has a history. Returns that history.</summary>
    public PrimitiveHistory? Record(ref RowChange change, RowTable applied)
    {
        // Without interests, a replica cannot know whether a subscriber of another member will resume here.
        if (change is { Kind: PrimitiveKind.Topic, Exists: true } && Rows.LevelIn(applied) < Since.WatchInterests)
            RemoveFollow(AddFollow(PrimitiveHistory.IdOf(change.Kind, change.Name), change.Version - 1));
        if (IsEmpty || Find(PrimitiveHistory.IdOf(change.Kind, change.Name)) is not { } history)
            return null;
        if (change.Version != _version)
            BeforeVersion?.Invoke();
        _version = history.LastChange = change.Version;
        change = change with { Position = Recent.Add(change) };
        return history;
    }

    /// <summary>Handles a written row if it displaces an interest or purges a primitive's changes (watches.md §2, §3).</summary>
    public void OnWritten(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long ttlMillis)
    {
        if (RowKeys.IsInterest(key))
            NeedsRenewal |= ttlMillis < _interestMillis && Find(WatchInterests.IdIn(key)) is { Follows: > 0 };
        else if (RowKeys.IsLastPurge(key) && Find(new ByteReader(value).UInt64()) is { } purged)
        {
            purged.Since = Math.Max(purged.Since, purged.LastChange);
            purged.Omitted = default;
            NeedsProgress = true;
        }
    }

    /// <summary>Keeps the changes after the applied version until <see cref="RemoveFollow"/>, and for some time after that.</summary>
    public PrimitiveHistory AddFollow(ulong id, long applied)
    {
        var history = Find(id) ?? Add(id, applied);
        history.Follows++;
        history.IdleSweeps = 0;
        return history;
    }

    public void RemoveFollow(PrimitiveHistory history)
    {
        history.Follows--;
        if (_all.Count - Interests > MaxWithoutInterest)
            RemoveIfUnused(history);
    }

    /// <summary>Handles the row of an interest that was created, or restored from a snapshot.</summary>
    /// <param name="changed">The version of the row, which is that of the primitive's last change.</param>
    public void AddInterest(ulong id, long created, long changed)
    {
        var history = Find(id) ?? Add(id, changed);
        history.HasInterest = true;
        history.Omitted = (created, changed);
        Interests++;
    }

    public void RemoveInterest(ulong id)
    {
        var history = _byId[id];
        history.HasInterest = false;
        Interests--;
        RemoveIfUnused(history);
    }

    /// <summary>Ends the histories that have had neither an interest nor a follow for <see cref="MaxIdleSweeps"/> calls.</summary>
    public void Sweep()
    {
        Recent.DropIndexes();
        for (int i = _all.Count - 1; i >= 0; i--)
            if (_all[i] is { Follows: 0, HasInterest: false } idle && ++idle.IdleSweeps > MaxIdleSweeps)
                RemoveIfUnused(idle);
    }

    /// <summary>Discards everything, because the state is about to be replaced.</summary>
    public void Clear()
    {
        foreach (var history in _all)
            history.ListIndex = -1;
        _all.Clear();
        _byId.Clear();
        Interests = 0;
        Skipped.Clear();
        Lineage.Load([]);
        Recent.Clear();
    }

    private PrimitiveHistory Add(ulong id, long since)
    {
        var history = new PrimitiveHistory(id, since) { ListIndex = _all.Count };
        _all.Add(history);
        _byId.Add(id, history);
        return history;
    }

    private void RemoveIfUnused(PrimitiveHistory history)
    {
        if (history is not { Follows: 0, HasInterest: false, ListIndex: >= 0 })
            return;
        var last = _all[^1];
        _all[history.ListIndex] = last;
        last.ListIndex = history.ListIndex;
        history.ListIndex = -1;
        _all.RemoveAt(_all.Count - 1);
        _byId.Remove(history.Id);
        if (IsEmpty)
            Recent.Clear();
    }

    /// <summary>The buffer may hold more changes of this version, but no longer all of them.</summary>
    private void OnDropped(ulong id, long version)
    {
        Mutants.Swap(Mutant.DroppedChangesStillClaimed, ref version, 0);
        if (Find(id) is { } history)
            history.Since = Math.Max(history.Since, version);
    }
}
