using Quorate.Runtime.Groups;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Sessions;
using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Runtime.Memory;

/// <summary>Divides a member's memory budget among its partitions, and its usage into parts (memory.md §5).</summary>
internal sealed class MemoryAccount(MemberOptions options, SessionHost root, GroupHost? groups, PeerLoads loads, MemberStore store)
{
    private IReadOnlyList<Partition> Partitions => groups?.All ?? [];

    /// <summary>Lists the parts of the usage. Their sum is <see cref="MemoryMonitor.Used"/>.</summary>
    public MemoryListing List(in MemoryUse use, long used)
    {
        var parts = Enum.GetValues<MemoryPart>();
        long[] bytes = new long[parts.Length];
        foreach (var sessions in Partitions.Select(static p => p.Sessions).Prepend(root))
        {
            bytes[(int)MemoryPart.Sessions] += (long)sessions.SessionCount * MemoryLimits.SessionBytes;
            foreach (var part in parts)
                bytes[(int)part] += (sessions.Machine as IMeasuredState)?.MemoryOf(part) ?? 0;
        }
        bytes[(int)MemoryPart.Gossip] = groups?.Gossip?.Memory.Live ?? 0;
        bytes[(int)MemoryPart.MemoryStorage] = Math.Max(0, use.Live - bytes.Sum());
        bytes[(int)MemoryPart.Unreleased] = Math.Max(0, used - bytes.Sum());
        return new(root.Self.Value, options.Memory.Data, [.. parts.Select(part => (NameOf(part), bytes[(int)part]))]);
    }

    /// <summary>Gets a partition's even share of the smallest memory budget that applies to it.</summary>
    public long ShareOf(SessionHost partition)
    {
        long share = options.Memory.Data / (1 + Partitions.Count);
        if (options.Group is null) // a Byzantine member could report any budget
            foreach (var replica in partition.Configuration.Members)
                if (loads.Of(replica.Id)?.Measured.MemoryBudget is > 0 and var budget)
                    share = Math.Min(share, budget / (1 + loads.PartitionsOf(replica.Id)));
        var configured = options.Groups;
        for (int i = 0; i < configured.Count; i++)
            if (configured[i].MemoryBudget is { } budget && configured[i].Name.Equals(partition.Group, StringComparison.OrdinalIgnoreCase))
                share = Math.Min(share, budget / Math.Max(1, CountPartitionsOf(partition.Group)));
        return IsInMemory(partition) ? share / (1 + MemoryMonitor.CopiesInMemory) : share;
    }

    private bool IsInMemory(SessionHost sessions)
    {
        for (int i = 0; i < Partitions.Count; i++)
            if (Partitions[i].Sessions == sessions)
                return groups!.IsInMemory(Partitions[i]);
        return store.Journal.IsInMemory;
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
