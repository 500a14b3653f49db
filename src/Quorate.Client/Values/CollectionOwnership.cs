namespace Quorate.Client;

/// <summary>
/// Finds out whether each object has its own collection in a member, or whether all begin with the same one, such as a static empty list.
/// Filling a shared collection would change other objects. The first collection is only remembered, and the reader then starts again.
/// </summary>
internal sealed class CollectionOwnership
{
    private static int s_firstUses;
    private object? _first;

    /// <summary>Gets how many members have been seen. A read during which this number changes must be repeated.</summary>
    public static int FirstUses => Volatile.Read(ref s_firstUses);

    /// <returns>The collection, or <see langword="null"/> if it may be shared.</returns>
    public object? IfUnshared(object? collection)
    {
        if (collection is null)
            return null;
        if (Interlocked.CompareExchange(ref _first, collection, null) is { } first)
            return first == collection ? null : collection;
        Interlocked.Increment(ref s_firstUses);
        return null;
    }
}
