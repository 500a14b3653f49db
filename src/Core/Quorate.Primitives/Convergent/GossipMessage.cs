namespace Quorate.Primitives.Convergent;

/// <summary>The first byte of a message between replicas. A replica ignores kinds that it does not know.</summary>
internal enum GossipMessage : byte
{
    /// <summary>Any number of changes, in the format of <see cref="ConvergentState"/>.</summary>
    Changes = 1,

    // The comparison of release 0.1 (LegacyComparison).

    /// <summary>UInt64 the sum of all entries; the context. It is answered only if the sum differs.</summary>
    Sum = 2,

    /// <summary>The sums of all branches.</summary>
    Branches = 3,

    /// <summary>For each branch that differs: Int32 its number, and the sums of its leaves.</summary>
    Leaves = 4,

    /// <summary>For each leaf that differs: Int32 its number, and the fingerprints of its entries.</summary>
    Prints = 5,

    /// <summary>
    /// Bool whether an answer is wanted; the context; Int32 a count, and for each entry that differs UInt64 its hash, Sized its key
    /// (empty if the sender does not hold it) and Sized its siblings.
    /// </summary>
    Items = 6,

    // A pull (PullRound). A request begins with UInt64 an id, and its answer with that id and Int64 the answering replica.

    /// <summary>Int64 the asking replica; UInt64 the sum of all its entries.</summary>
    AskSummary = 7,

    /// <summary>Int64 the version; the context; Bool whether the sums differ, and if so the sums of all branches.</summary>
    Summary = 8,

    /// <summary>Sized the branches, one byte each.</summary>
    AskLeafSums = 9,

    /// <summary>The sums of the leaves of those branches.</summary>
    LeafSums = 10,

    /// <summary>A <see cref="PageRequest"/>.</summary>
    AskPage = 11,

    /// <summary>The answer that <see cref="PageRequest.Answer"/> writes.</summary>
    Page = 12,

    /// <summary>Answers any request if the member does not have the group, or has closed it.</summary>
    Absent = 13,

    /// <summary>Int64 the sender's replica; Int64 the receiver's; Int64 the receiver's version that the sender has pulled whole.</summary>
    Confirm = 14,

    /// <summary>Int64 the sender's replica. The sender is stopping and asks to be pulled from now.</summary>
    Stopping = 15,
}

/// <summary>Provides extension methods for writing gossip messages.</summary>
internal static class GossipMessages
{
    public static ByteWriter Begin(this GossipMessage kind)
    {
        var w = new ByteWriter(256);
        w.Byte((byte)kind);
        return w;
    }
}
