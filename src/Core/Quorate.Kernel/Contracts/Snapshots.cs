namespace Quorate.Kernel;

/// <summary>Identifies a snapshot by its log position and the digest of its state.</summary>
internal readonly record struct SnapshotIdentity(long Index, ulong Term, ulong Digest)
{
    public bool IsNone => Index == 0;
}

/// <summary>A stored or received snapshot, which is streamed at low priority. The token names a local file and is never sent.</summary>
internal readonly record struct BodyHandle(SnapshotIdentity Snapshot, long Token, long Bytes);

/// <summary>
/// A protocol message with a snapshot attached. The sender streams <see cref="Body"/>, and the receiver's core gets the message only after
/// the body is complete, synced and verified (storage.md §4.4).
/// </summary>
internal abstract class BodyMessage(BodyHandle body) : ProtocolMessage
{
    public BodyHandle Body { get; } = body;
}
