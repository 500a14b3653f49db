namespace Quorate.Kernel;

/// <summary>Identifies a snapshot by its log position and the digest of its state.</summary>
internal readonly record struct SnapshotIdentity(long Index, ulong Term, ulong Digest)
{
    public bool IsNone => Index == 0;
}

/// <summary>A handle to a stored or received snapshot, which the transport streams at low priority.</summary>
/// <param name="Snapshot">The snapshot.</param>
/// <param name="Token">Identifies the local file. It is never sent.</param>
/// <param name="Bytes">The length of the body.</param>
internal readonly record struct BodyHandle(SnapshotIdentity Snapshot, long Token, long Bytes);

/// <summary>
/// A protocol message with a snapshot attached. The sender streams <see cref="Body"/>, and the receiver's core gets the message only after
/// the body is complete, synced and verified (storage.md §4.4).
/// </summary>
internal abstract class BodyMessage(BodyHandle body) : ProtocolMessage
{
    public BodyHandle Body { get; } = body;
}
