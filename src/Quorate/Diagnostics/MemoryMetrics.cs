using Quorate.Runtime.Memory;

namespace Quorate.Hosting;

/// <summary>The metrics of a member's memory budgets (docs/run/memory.md).</summary>
internal readonly record struct MemoryMetrics(
    long Used,
    long Limit,
    MemoryLevel Level,
    long Refused,
    long Watches,
    long WatchesLimit,
    long WatchesRefused
)
{
    public static IReadOnlyList<MetricDefinition<MemberMetrics>> Table { get; } =
    [
        new("quorate.memory.used", "By", "memory used by this member's data, as counted against memoryBudget", false, f => f.Memory.Used),
        new("quorate.memory.limit", "By", "the memoryBudget in effect; above it, writes that add data are refused", false, f =>
            f.Memory.Limit
        ),
        new(
            "quorate.memory.level",
            "",
            "0: normal; 1: above 80% of the budget; 2: data writes are rejected; 3: new locks are also rejected",
            false,
            f => (int)f.Memory.Level
        ),
        new("quorate.memory.refused", "{write}", "writes that this member refused because the memory of a replica was full", true, f =>
            f.Memory.Refused
        ),
        new("quorate.memory.watches.used", "By", "memory used by watches, follows and subscriptions", false, f => f.Memory.Watches),
        new("quorate.memory.watches.limit", "By", "the share of clientMemoryBudget for watches, follows and subscriptions", false, f =>
            f.Memory.WatchesLimit
        ),
        new("quorate.memory.watches.refused", "{watch}", "watches, follows and subscriptions refused for lack of memory", true, f =>
            f.Memory.WatchesRefused
        ),
    ];

    public static MemoryMetrics Of(MemoryMonitor data, ClientMemory clients) =>
        new(data.Used, data.Limits.Data, data.Level, data.Refused, clients.Watches, data.Limits.Watches, clients.Refused);
}
