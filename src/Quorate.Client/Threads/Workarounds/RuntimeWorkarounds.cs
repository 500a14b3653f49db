using System.Runtime.CompilerServices;

namespace Quorate.Client;

/// <summary>
/// The only caller of the workarounds for failures of .NET that outlast a shortage (hosts.md §3). They affect the whole process, so the
/// manual lists their effects. Each has a test that fails without it, and can be deleted when that test passes.
/// </summary>
internal static class RuntimeWorkarounds
{
    /// <inheritdoc cref="DescriptorReserve.IsReleased"/>
    public static bool IsNearDescriptorLimit => DescriptorReserve.IsReleased;

    /// <summary>Call it when a thread wakes up, before it runs code that may be new to the runtime.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void OnWakeup(long now) => DescriptorReserve.Check(now);

    /// <summary>Reports an exception that queuing work to the thread pool may have thrown.</summary>
    public static void OnPoolFailure(Exception failure) => ThreadPoolRepair.OnFailure(failure);

    /// <summary>Call it periodically, on the watchdog's thread.</summary>
    public static void Poll(long now) => ThreadPoolRepair.Poll(now);
}
