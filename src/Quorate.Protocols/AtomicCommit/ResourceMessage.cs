namespace Quorate.Protocols.AtomicCommit;

/// <summary>A command from a core to the local resource, which holds this member's part of a transaction.</summary>
internal enum ResourceCommand : byte
{
    /// <summary>Can you do either, whatever happens to you? Answered by Yes, ReadOnly, No or NothingHere.</summary>
    Prepare = 1,

    /// <summary>Let it count. Answered by Done, also when that was so before.</summary>
    Commit,

    /// <summary>Undo it. Answered by Undone, or by NothingHere.</summary>
    Abort,
}

/// <summary>A reply or notification from a resource.</summary>
internal enum ResourceReply : byte
{
    /// <summary>It is prepared and survives a crash: only Commit or Abort ends it.</summary>
    Yes = 1,

    /// <summary>It changed nothing; its locks are released, and it is forgotten.</summary>
    ReadOnly,

    /// <summary>It cannot, and has undone what it held.</summary>
    No,
    Done,
    Undone,

    /// <summary>It holds nothing of this transaction: it never did, or lost it, or was done with it long ago.</summary>
    NothingHere,

    /// <summary>Unasked, at every start and whenever it looks: this is still prepared here.</summary>
    Holds,
}

/// <summary>A message between a core and its resource. Commands use <see cref="Outbox.Ask"/> and replies use <see cref="Told"/>.</summary>
internal readonly record struct ResourceMessage(TransactionId Id, byte Code)
{
    public ResourceCommand Command => (ResourceCommand)Code;
    public ResourceReply Reply => (ResourceReply)Code;

    public static Payload Of(ResourceCommand ask, TransactionId id) => Encode((byte)ask, id);

    public static Told Of(ResourceReply says, TransactionId id) => new(Encode((byte)says, id));

    /// <summary>Throws <see cref="InvariantException"/> when the bytes are none: both ends are this member's own.</summary>
    public static ResourceMessage Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var word = new ResourceMessage(TransactionId.Read(ref r), r.Byte());
        Invariant.That(r.Ok && r.AtEnd, "ResourceWordReadable", "the host handed over a word that no resource says");
        return word;
    }

    private static Payload Encode(byte word, TransactionId id)
    {
        var w = new ByteWriter(TransactionId.Bytes + 1);
        id.Write(w);
        w.Byte(word);
        return Payload.Of(w.Written.ToArray());
    }
}
