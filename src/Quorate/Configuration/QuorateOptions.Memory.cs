using Quorate.Runtime.Memory;

namespace Quorate;

public sealed partial class QuorateOptions
{
    /// <summary>Gets or sets the maximum memory that this member may use for data, in bytes.</summary>
    /// <remarks>
    /// Above this limit, writes that add data are refused. The default, 0, means about 40% of the process's heap limit, or 15% for an
    /// embedded member with <see cref="Join"/>. Set an explicit value if the application itself needs a lot of memory.
    /// </remarks>
    public long MemoryBudget { get; set; }

    /// <summary>Gets or sets the maximum memory that this member may use for its clients, in bytes.</summary>
    /// <remarks>
    /// The limit covers watches, subscriptions, HTTP streams and client buffers. The default, 0, means 25% of the process's heap limit,
    /// or 10% for an embedded member with <see cref="Join"/>.
    /// </remarks>
    public long ClientMemoryBudget { get; set; }

    /// <summary>Returns the budgets for a process whose heap may grow to the specified size.</summary>
    internal MemoryLimits MemoryLimitsFor(long heapBytes, bool isEmbedded = false)
    {
        var defaults = isEmbedded && Join.Length > 0 ? MemoryLimits.ForGuest(heapBytes) : MemoryLimits.For(heapBytes);
        return new MemoryLimits(
            Math.Min(MemoryBudget > 0 ? MemoryBudget : defaults.Data, MemoryLimits.Max),
            Math.Min(ClientMemoryBudget > 0 ? ClientMemoryBudget : defaults.Clients, MemoryLimits.Max)
        );
    }

    private string? CheckMemory() =>
        MemoryBudget is not 0 and < MemoryLimits.MinData ? InvalidValue("memoryBudget", MemoryBudget, "0, or at least 1048576 bytes")
        : ClientMemoryBudget is not 0 and < MemoryLimits.MinClients
            ? InvalidValue("clientMemoryBudget", ClientMemoryBudget, "0, or at least 8388608 bytes")
        : null;
}
