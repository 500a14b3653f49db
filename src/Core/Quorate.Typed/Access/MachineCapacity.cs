using Quorate.Primitives;
using Quorate.Primitives.Inventory;
using Quorate.Runtime.Frontends;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>
/// Shares the last fifth of the budget among the application's state machines (state-machines.md §5). Each may claim half of what is
/// free, so a large one stops before a small one does, and memory remains for the snapshots without which no log can be trimmed.
/// </summary>
internal static class MachineCapacity
{
    /// <summary>A snapshot is how a large machine frees memory, so it leaves only twice this part of the budget to the small ones.</summary>
    private const int MarginDivisor = 64;

    /// <summary>Determines whether a request writes to a state machine, and must be refused if a budget is nearly used up.</summary>
    public static bool IsTooLarge(in ClientRequest request, ISessions sessions)
    {
        if (
            !request.Name.EndsWith(":state-machine"u8)
            || sessions is not { Memory: { } memory, Inspector.Machine: PartitionStateMachine state }
        )
            return false;
        // Machines that were refused together retry together, so their pieces would all be admitted against one measurement.
        long used = memory.Used + (request.Kind == PrimitiveKind.Map ? sessions.UnappliedBytes : 0);
        if (sessions.HasHeadroom && used < memory.Limits.Warning)
            return false;
        var sizes = PrimitiveListing.Of(state.Store).Sizes;
        long snapshots = sizes.Of([(byte)PrimitiveKind.Map, .. request.Name, 0]).Bytes;
        long? held = request.Kind switch
        {
            PrimitiveKind.Log when request.Fence.Kind == default => snapshots
                + sizes.Of([(byte)PrimitiveKind.Log, .. request.Name, 0]).Bytes,
            PrimitiveKind.Map => Math.Min(snapshots, memory.Limits.Data / MarginDivisor),
            _ => null, // a checkpoint
        };
        return 2 * (held + request.Arguments.Length) > memory.Limits.Data - Math.Max(used, memory.Limits.Warning);
    }
}
