namespace Quorate.Wire;

/// <summary>Listings of the primitives of a partition. Unless stated otherwise, their name is <see cref="InventoryQuery.Name"/>.</summary>
internal enum InventoryOperation : byte
{
    /// <summary>
    /// Lists a page of the primitives that the user may read, ordered by kind and name. <see cref="InventoryQuery"/>. Answer: Done, Int32
    /// count; Sized position, Int64 entries and Int64 bytes for each; Sized position of the next page (empty after the last one). A
    /// position is a primitive's Byte kind, followed by its name. A page can be empty although another one follows.
    /// </summary>
    List = 1,

    /// <summary>
    /// Lists the locks, semaphores and elections that the user may read or hold, in the order of List. Like the following operations, it
    /// takes a <see cref="CoordinationQuery"/>. Answer: Done, <see cref="CoordinationPage"/>.
    /// </summary>
    Locks = 16,

    /// <summary>Describes the lock with the request's name, and lists its holders and then its waiters.</summary>
    Lock = 17,

    /// <summary>Lists the queues and work queues that the user may read.</summary>
    Queues = 18,

    /// <summary>Describes the queue with the request's name, and lists its items.</summary>
    Queue = 19,

    /// <summary>Lists what uses the memory budget of the client's member. No arguments. Answer: Done, <see cref="MemoryListing"/>.</summary>
    Memory = 20,
}

/// <summary>Selects a page of primitives.</summary>
/// <param name="Kind">The only kind to list, or the default for all kinds.</param>
/// <param name="Prefix">The prefix of the names in UTF-8.</param>
/// <param name="From">The lowest position to list.</param>
/// <param name="Max">The maximum number of primitives. A member lists at most <see cref="MaxPage"/>.</param>
internal readonly record struct InventoryQuery(PrimitiveKind Kind, byte[] Prefix, byte[] From, int Max)
{
    public const string Name = "primitives";

    /// <summary>The number of primitives with the longest names that fit into 256 KiB.</summary>
    public const int MaxPage = 480;

    public void Write(ByteWriter into)
    {
        into.Byte((byte)Kind);
        into.Sized(Prefix);
        into.Sized(From);
        into.Int32(Max);
    }

    /// <returns>The query, or <see langword="null"/> if it is malformed.</returns>
    public static InventoryQuery? Read(ReadOnlySpan<byte> arguments)
    {
        var r = new ByteReader(arguments);
        var kind = (PrimitiveKind)r.Byte();
        ReadOnlySpan<byte> prefix = r.Sized();
        ReadOnlySpan<byte> from = r.Sized();
        int max = r.Int32();
        return r.Ok && r.AtEnd && max > 0 && IsPrefix(prefix) && from.Length <= 1 + PrimitiveRequest.MaxNameBytes
            ? new(kind, prefix.ToArray(), from.ToArray(), Math.Min(max, MaxPage))
            : null;
    }

    public static bool IsPrefix(ReadOnlySpan<byte> prefix) => prefix.Length <= PrimitiveRequest.MaxNameBytes && !prefix.Contains((byte)0);
}
