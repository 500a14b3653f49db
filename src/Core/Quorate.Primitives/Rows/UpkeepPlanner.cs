using Quorate.Primitives.Fencing;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>Decides from the member's budget when a partition needs an <see cref="UpkeepRequest"/> (memory.md §5).</summary>
internal sealed class UpkeepPlanner(RowStore store, RowStoreLimits limits)
{
    /// <summary>Fence marks may take the budget divided by this number.</summary>
    private const int MarkShare = 16;

    /// <summary>The factor by which recent marks may exceed that share.</summary>
    private const int RecentFactor = 4;

    /// <summary>The least time for which a mark is recent. A client repeats the request that needs it within a second.</summary>
    private const long RecentMillis = 2_000;

    // The time between two plans, and the same while more marks must go than one log entry evicts.
    private const long IntervalMillis = 100;
    private const long BacklogMillis = 20;

    private long _planAt;
    private long _displaceAt;
    private (long Clock, long Version) _sampled; // the newest mark at that time
    private long _settledVersion; // no mark up to this version is recent

    /// <summary>Gets or sets the member. Without one, nothing is planned.</summary>
    public IUpkeepHost? Host { get; set; }

    /// <summary>Gets the request that the last call of <see cref="Plan"/> has produced, if any.</summary>
    public byte[]? Planned { get; private set; }

    /// <summary>Sets <see cref="Planned"/>, and returns whether there is a request.</summary>
    public bool Plan(long clockMillis)
    {
        Planned = null;
        if (clockMillis < _planAt || Host is not { } host)
            return false;
        _planAt = clockMillis + IntervalMillis;
        var (kept, through) = PlanMarks(host, clockMillis);
        byte[] interests = PlanInterests(host, clockMillis);
        bool isNeeded = through != 0 || interests.Length > 0 || (store.Level < Since.DisplayedTimes && host.IsLogTimeAhead);
        if (isNeeded && host.AnnouncedLevel >= Since.BoundedRecords)
            Planned = new UpkeepRequest
            {
                KeptMarks = kept,
                ThroughVersion = through,
                Interests = interests,
            }.ToBytes();
        return Planned is not null;
    }

    private (int Kept, long ThroughVersion) PlanMarks(IUpkeepHost host, long clockMillis)
    {
        long bytes = store.Stored.MemoryOf(MemoryPart.FenceMarks);
        Mutants.Swap(Mutant.MarksIgnoreBudget, ref bytes, 0);
        long limit = bytes == 0 ? 0 : Math.Min(host.BudgetShare / MarkShare, limits.FenceMarkBytes);
        if (bytes <= limit / 2)
            return default;
        var (count, oldest, newest) = store.Fences.Marks.Describe(store.RowsOf(PrimitiveKind.Inventory, default));
        if (clockMillis - _sampled.Clock >= RecentMillis)
            (_settledVersion, _sampled) = (_sampled.Version, (clockMillis, newest));
        long recentLimit = host.HasHeadroom ? RecentFactor * limit : limit;
        (limit, long through) = bytes > recentLimit ? (recentLimit, newest) : (limit, _settledVersion);
        if (bytes <= limit || count <= limits.MinFenceMarks || oldest > through)
            return default;
        int kept = (int)(count * (limit - limit / 8) / bytes); // the margin lets one entry evict many marks
        if (count - kept > FenceMarks.MaxTrimmed)
            _planAt = clockMillis + BacklogMillis;
        return (kept, through);
    }

    private byte[] PlanInterests(IUpkeepHost host, long clockMillis)
    {
        if (clockMillis < _displaceAt || host.ExcessInterestPercent is not (> 0 and var percent))
            return [];
        _displaceAt = clockMillis + store.Interests.DisplacedMillis / 2;
        return store.Interests.ChooseOldest(percent);
    }
}
