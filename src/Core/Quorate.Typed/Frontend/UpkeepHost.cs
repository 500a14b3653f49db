using Quorate.Primitives;
using Quorate.Runtime.Memory;
using Quorate.Runtime.Sessions;

namespace Quorate.Typed;

/// <summary>Connects the upkeep of a partition's rows to its member's budgets and clock.</summary>
internal sealed class UpkeepHost(SessionHost sessions, ClientMemory memory, ICluster cluster) : IUpkeepHost
{
    /// <summary>Gets the level of clients while memory is short, because their refused writes cannot raise it (upgrades.md §1).</summary>
    public RulesLevel AnnouncedLevel => HasHeadroom ? cluster.Rules.InternalLevel : cluster.Rules.Level;

    public long BudgetShare => sessions.Memory?.Account.ShareOf(sessions) ?? MemoryLimits.Max;

    public bool HasHeadroom => sessions.HasHeadroom && sessions.HasMemory;

    /// <summary>Gets 0 while the disks are full, because members could not renew the interests of open follows.</summary>
    public int ExcessInterestPercent => memory.ExcessInterestPercent is > 0 and var percent && sessions.HasDiskSpace ? percent : 0;

    public bool IsLogTimeAhead => DisplayedTime.IsLogTimeAhead(sessions);
}
