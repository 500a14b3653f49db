namespace Quorate.Primitives.Convergent;

/// <summary>The limits of gossip groups, in bytes on the wire. The simulator draws smaller ones.</summary>
internal sealed record GossipLimits
{
    public static GossipLimits Default { get; } = new();

    /// <summary>Gets the bytes at which a message to another member ends. One larger value travels alone.</summary>
    public int PageBytes { get; init; } = 512 * 1024;

    /// <summary>Gets the work of merging at which a page ends, and a request for one, because each is one step (turns.md §3).</summary>
    public long PageWork { get; init; } = 2_000_000;

    /// <summary>Gets the work after which a replica ignores the rest of a message, and pulls it instead.</summary>
    public long MessageWork { get; init; } = 8_000_000;

    /// <summary>Gets the bytes of a causal context in one message. The rest is left out, which is always safe.</summary>
    public int ContextBytes { get; init; } = 128 * 1024;

    /// <summary>Gets the bytes of changes that may wait for a busy link, or for the meter. Further ones are dropped, and the peer fetches them.</summary>
    public int QueueBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>Gets the bytes at which a listing or a watch answer for a client ends. One more entry may follow.</summary>
    public int AnswerBytes { get; init; } = 256 * 1024;

    /// <summary>
    /// Gets the bytes of an entry's siblings that a write may produce and that an answer carries. With <see cref="AnswerBytes"/> and a
    /// key it fits into a client's frame.
    /// </summary>
    public int EntryBytes { get; init; } = 3584 * 1024;

    /// <summary>Returns the bytes at which a queue drops a message. The requests and answers that repair lost changes must get through.</summary>
    public long QueueLimit(bool isChanges) => isChanges ? QueueBytes : 2L * QueueBytes;
}
