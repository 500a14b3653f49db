namespace Quorate.Client.Core;

/// <summary>
/// Protects code that may run a type's initializer or wake a caller. If that runs out of memory, the type stays unusable, or the runtime
/// aborts (hosts.md §3).
/// </summary>
internal static class Headroom
{
    private const int Bytes = 8 * 1024;

    /// <summary>Fails on a nearly full heap, instead of the small allocations that follow.</summary>
    /// <exception cref="OutOfMemoryException">The heap is nearly full.</exception>
    public static void Require() => GC.KeepAlive(new byte[Bytes]);
}
