namespace Quorate.Protocols.AtomicCommit;

/// <summary>A command from a core to the local resource, which holds this member's part of a transaction.</summary>
internal enum ResourceCommand : byte
{
    /// <summary>Prepare, so that either outcome is possible even after a crash. The reply is Yes, ReadOnly, No or NothingHere.</summary>
    Prepare = 1,

    /// <summary>Commit the work. The reply is Done, even if it was already committed.</summary>
    Commit,

    /// <summary>Roll back the work. The reply is Undone or NothingHere.</summary>
    Abort,
}

/// <summary>A reply or notification from a resource.</summary>
internal enum ResourceReply : byte
{
    /// <summary>The work is prepared and survives a crash. Only Commit or Abort ends it.</summary>
    Yes = 1,

    /// <summary>The resource changed nothing, and has released its locks and forgotten the transaction.</summary>
    ReadOnly,

    /// <summary>The resource cannot commit and has rolled back.</summary>
    No,
    Done,
    Undone,

    /// <summary>The resource has no work for the transaction: it never had any, lost it, or finished it earlier.</summary>
    NothingHere,

    /// <summary>An unsolicited report, at startup and periodically, that the transaction is still prepared.</summary>
    Holds,
}

/// <summary>A message between a core and its resource. Commands use <see cref="Outbox.Ask"/> and replies use <see cref="Told"/>.</summary>
internal readonly record struct ResourceMessage(TransactionId Id, byte Code)
{
    public ResourceCommand Command => (ResourceCommand)Code;
    public ResourceReply Reply => (ResourceReply)Code;

    public static Payload Of(ResourceCommand command, TransactionId id) => Encode((byte)command, id);

    public static Told Of(ResourceReply reply, TransactionId id) => new(Encode((byte)reply, id));

    /// <summary>Decodes a message. Both ends are local, so malformed bytes throw <see cref="InvariantException"/>.</summary>
    public static ResourceMessage Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var message = new ResourceMessage(TransactionId.Read(ref r), r.Byte());
        Invariant.That(r.Ok && r.AtEnd, "ResourceWordReadable", "the host passed a malformed resource message");
        return message;
    }

    private static Payload Encode(byte code, TransactionId id)
    {
        var w = new ByteWriter(TransactionId.Bytes + 1);
        id.Write(w);
        w.Byte(code);
        return Payload.Of(w.Written.ToArray());
    }
}
