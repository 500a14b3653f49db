namespace Quorate.Kernel;

/// <summary>The memory of a state, computed from its own counters, so that the same inputs always give the same numbers.</summary>
/// <param name="Live">Bytes that the present rows need.</param>
/// <param name="Held">Bytes taken from the garbage collector, including space that deleted rows left for reuse.</param>
/// <param name="Coordination">The part of <paramref name="Live"/> that belongs to sessions, locks, fence marks and taken items.</param>
internal readonly record struct MemoryUse(long Live, long Held, long Coordination)
{
    public static MemoryUse operator +(MemoryUse a, MemoryUse b) => new(a.Live + b.Live, a.Held + b.Held, a.Coordination + b.Coordination);
}

/// <summary>A state that reports its memory and can return unused memory to the garbage collector.</summary>
internal interface IMeasuredState
{
    /// <summary>Gets the present use without visiting rows.</summary>
    MemoryUse Memory { get; }

    /// <summary>Gets one part of <see cref="MemoryUse.Live"/> without visiting rows.</summary>
    long MemoryOf(MemoryPart part) => part == MemoryPart.Primitives ? Memory.Live : 0;

    /// <summary>Gets the size of the keys and values of the typed primitives, without visiting rows.</summary>
    long DataBytes => 0;

    /// <summary>Gets the bytes of a snapshot that are the history of watches, which does not count as data.</summary>
    long HistoryBytes => 0;

    /// <summary>Gets the large results of small requests that a leader has prepared and not applied yet, in bytes.</summary>
    long ExpandedBytes => 0;

    /// <summary>Runs one short step of compaction, which changes no content. Call it only while no span of the state is in use.</summary>
    /// <returns><see langword="false"/> if there was nothing to do.</returns>
    bool Compact();

    /// <summary>Releases the scratch buffers that have grown beyond the specified size. Call it only between two requests.</summary>
    void TrimBuffers(int max) { }
}
