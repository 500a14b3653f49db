using Quorate.Runtime.Sessions;
using Quorate.Wire;

namespace Quorate.Runtime.Memory;

/// <summary>Divides a member's memory budget among its partitions, and its usage into parts (memory.md §5).</summary>
internal sealed class MemoryAccount(Member member)
{
    private IReadOnlyList<Partition> Partitions => member.Groups?.All ?? [];

    /// <summary>Lists the parts of the usage. Their sum is <see cref="MemoryMonitor.Used"/>.</summary>
    public MemoryListing List()
    {
        var use = member.Memory.Measure();
        var parts = Enum.GetValues<MemoryPart>();
        long[] bytes = new long[parts.Length];
        foreach (var sessions in Partitions.Select(static p => p.Sessions).Prepend(member.Sessions))
        {
            bytes[(int)MemoryPart.Sessions] += (long)sessions.SessionCount * MemoryLimits.SessionBytes;
            foreach (var part in parts)
                bytes[(int)part] += (sessions.Machine as IMeasuredState)?.MemoryOf(part) ?? 0;
        }
        bytes[(int)MemoryPart.Gossip] = member.Groups?.Gossip?.Memory.Live ?? 0;
        bytes[(int)MemoryPart.MemoryStorage] = Math.Max(0, use.Live - bytes.Sum());
        bytes[(int)MemoryPart.Unreleased] = Math.Max(0, member.Memory.Used - bytes.Sum());
        return new(member.Options.Self.Value, member.Options.Memory.Data, [.. parts.Select(part => (NameOf(part), bytes[(int)part]))]);
    }

    /// <summary>Gets a partition's even share of the smallest memory budget that applies to it.</summary>
    public long ShareOf(SessionHost partition)
    {
        long share = member.Options.Memory.Data / (1 + Partitions.Count);
        if (member.Options.Group is null) // a Byzantine member could report any budget
            foreach (var replica in partition.Configuration.Members)
                if (member.Loads.Of(replica.Id)?.Measured.MemoryBudget is > 0 and var budget)
                    share = Math.Min(share, budget / (1 + member.Loads.PartitionsOf(replica.Id)));
        var groups = member.Options.Groups;
        for (int i = 0; i < groups.Count; i++)
            if (groups[i].MemoryBudget is { } budget && groups[i].Name.Equals(partition.Group, StringComparison.OrdinalIgnoreCase))
                share = Math.Min(share, budget / Math.Max(1, CountPartitionsOf(partition.Group)));
        return IsInMemory(partition) ? share / (1 + MemoryMonitor.CopiesInMemory) : share;
    }

    private bool IsInMemory(SessionHost sessions)
    {
        for (int i = 0; i < Partitions.Count; i++)
            if (Partitions[i].Sessions == sessions)
                return member.Groups!.IsInMemory(Partitions[i]);
        return member.Store.Journal.IsInMemory;
    }

    /// <summary>Counts without allocating, because idle leaders call it too.</summary>
    private int CountPartitionsOf(string group)
    {
        int count = 0;
        for (int i = 0; i < Partitions.Count; i++)
            count += Partitions[i].Sessions.Group == group ? 1 : 0;
        return count;
    }

    private static string NameOf(MemoryPart part) =>
        part switch
        {
            MemoryPart.Primitives => "primitives",
            MemoryPart.Znodes => "znodes",
            MemoryPart.Gossip => "gossip",
            MemoryPart.Sessions => "sessions",
            MemoryPart.FenceMarks => "fence-marks",
            MemoryPart.WatchInterests => "watch-interests",
            MemoryPart.Transactions => "transactions",
            MemoryPart.OtherRecords => "other-records",
            MemoryPart.MemoryStorage => "memory-storage",
            _ => "unreleased",
        };
}
