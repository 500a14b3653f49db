namespace Quorate.Kernel;

/// <summary>The base class of everything that a core receives: its protocol's messages and each <see cref="HostMessage"/>.</summary>
internal abstract class ProtocolMessage
{
    /// <summary>Gets the log entries that the sender's codec copies into the message. The range is empty if Last is below First.</summary>
    public virtual (long First, long Last) Range => (1, 0);

    /// <summary>Gets whether later messages may overtake this one on a slow link (links.md §3).</summary>
    public virtual bool MayBeOvertaken => Range is var (first, last) && last >= first;

    /// <summary>Gets whether this is a heartbeat whose receiver would report a loss if it overtook the entries sent before it.</summary>
    public virtual bool NamesSentEntries => false;
}

/// <summary>Identifies the sender of a message: a peer, or the host (<see cref="ReplicaId.None"/>).</summary>
/// <param name="Id">The sending member.</param>
/// <param name="Directory">The directory id from the sender's handshake. Votes count per member and directory id.</param>
/// <param name="Link">The number of the link within the sender's run.</param>
/// <param name="Old">
/// Whether the message may predate a local pause (DESIGN §3, Time). It then affects the log and votes, but not timers or permissions.
/// </param>
internal readonly record struct Sender(ReplicaId Id, ulong Directory = 0, long Link = 0, bool Old = false)
{
    public static Sender Host => default;
}

/// <summary>A notification from the host, which the core gets through Receive (DESIGN §3).</summary>
internal abstract class HostMessage : ProtocolMessage;

/// <summary>Reports that the link to a peer is established, with the peer's directory id and run.</summary>
internal sealed class LinkUp(ReplicaId peer, ulong directory, ulong run) : HostMessage
{
    public ReplicaId Peer { get; } = peer;
    public ulong Directory { get; } = directory;
    public ulong Run { get; } = run;
}

/// <summary>Reports that a link to or from a peer broke. It is a hint that may start an election early, not proof of a failure.</summary>
internal sealed class LinkDown(ReplicaId peer) : HostMessage
{
    public ReplicaId Peer { get; } = peer;
}

/// <summary>Reports a dropped message to a peer: the queue was full, its entries were gone, or a bulk transfer failed.</summary>
internal sealed class Undelivered(ReplicaId to) : HostMessage
{
    public ReplicaId To { get; } = to;
}

/// <summary>
/// Reports that messages with entries for a peer are waiting for a disk read, or that they have all been sent. Nothing is lost, and
/// messages without entries overtake them.
/// </summary>
internal sealed class Delayed(ReplicaId to, bool waits) : HostMessage
{
    public ReplicaId To { get; } = to;
    public bool Waits { get; } = waits;
}

/// <summary>An earlier process of this replica applied the entry, so it is committed (zookeeper.md §2.9). A core may ignore it.</summary>
internal sealed class AppliedEarlier(long index, ulong term) : HostMessage
{
    public long Index => index;
    public ulong Term => term;
}

/// <summary>Reports that the host has applied the log up to an index.</summary>
internal sealed class Applied(long index) : HostMessage
{
    public long Index { get; } = index;
}

/// <summary>
/// Reports that a snapshot is complete, synced and verified, so the log up to it may be discarded. KeepFrom is the lowest index that the
/// journal can afford to keep, or 0 for no limit. Small writes occupy entire blocks, so payload sizes alone do not bound the log. HoldAfter
/// is the lowest index after which the log may be kept for a peer that is catching up from a snapshot (links.md §6).
/// </summary>
internal sealed class SnapshotStored(SnapshotIdentity snapshot, long keepFrom = 0, long holdAfter = long.MaxValue) : HostMessage
{
    public long HoldAfter { get; } = holdAfter;
    public SnapshotIdentity Snapshot { get; } = snapshot;
    public long KeepFrom { get; } = keepFrom;
}

/// <summary>Reports that a large message or a snapshot from a peer is arriving, so a request to that peer has not timed out.</summary>
internal sealed class Arriving(ReplicaId from) : HostMessage
{
    public ReplicaId From { get; } = from;
}

/// <summary>Reports that a snapshot could not be created, so the log must be kept.</summary>
internal sealed class SnapshotFailed : HostMessage;

/// <summary>Reports that a received snapshot could not be stored, such as on a full disk. The sender awaits a response.</summary>
internal sealed class ReceiveFailed(ReplicaId from, SnapshotIdentity snapshot) : HostMessage
{
    public ReplicaId From { get; } = from;
    public SnapshotIdentity Snapshot { get; } = snapshot;
}

/// <summary>Reports that the journal is low on disk space, or has enough again (storage.md §3).</summary>
internal sealed class LogSpace(bool low) : HostMessage
{
    public bool Low { get; } = low;
}

/// <summary>
/// Reports that all client activity up to a monotonic time (0 if none) was sent to the current leader on the current link. Acknowledgments
/// carry this time instead of their send time, and the proof of serving echoes it (sessions.md §6.1).
/// </summary>
internal sealed class Answered(long upToMicros) : HostMessage
{
    public long UpToMicros { get; } = upToMicros;
}

/// <summary>
/// An operator's confirmation that damaged entries are permanently lost (storage.md §2.4). The log is discarded from the lowest of them on.
/// The core answers Done once that is durable, or Refused with a reason.
/// </summary>
internal sealed class AcceptLoss(long proposal, long[] indexes) : HostMessage
{
    public long Proposal { get; } = proposal;
    public IReadOnlyList<long> Indexes { get; } = indexes;
}

/// <summary>
/// The latest decision of the root, in the protocol's encoding. It arrives in response to <see cref="Outbox.Ask"/> and after
/// each change, and may be late, duplicated or reordered.
/// </summary>
internal sealed class Told(Payload decision) : HostMessage
{
    public Payload Decision { get; } = decision;
}

/// <summary>Asks a leader to transfer leadership, because the member is about to stop.</summary>
internal sealed class Retire : HostMessage;
