namespace Quorate.Primitives;

/// <summary>Provides an <see cref="UpkeepPlanner"/> with what only the member knows.</summary>
internal interface IUpkeepHost
{
    /// <summary>Gets the level of rules that all members have announced.</summary>
    RulesLevel AnnouncedLevel { get; }

    /// <summary>Gets this partition's even share of the smallest memory budget that applies to it.</summary>
    long BudgetShare { get; }

    /// <summary>Gets whether no budget is nearly used up.</summary>
    bool HasHeadroom { get; }

    /// <summary>Gets the percentage of its interests that each partition should displace.</summary>
    int ExcessInterestPercent { get; }

    /// <summary>Gets whether log time is far ahead of the clock (time.md §3).</summary>
    bool IsLogTimeAhead { get; }
}
