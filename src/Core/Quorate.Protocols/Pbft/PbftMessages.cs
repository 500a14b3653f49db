namespace Quorate.Protocols.Pbft;

// Signed statements (Prepare, Commit, Checkpoint, ViewChange, NewView) are defined in Statement.cs and sent as Signed<T>. StableCheckpoint
// (Certificates.cs) is also a message. All other messages are authenticated by their link.

/// <summary>A PRE-PREPARE together with its batch. The primary signs only the digest (C99 §4.2).</summary>
internal sealed class Assignment(Signed<PrePrepare> order, Batch batch) : PbftMessage
{
    public Signed<PrePrepare> Order { get; } = order;
    public Batch Batch { get; } = batch;
    public override bool MayBeOvertaken => true;
}

/// <summary>Envelopes to be ordered. A member sends them to the primary, and to all members after a delay (pbft.md §17 H8).</summary>
internal sealed class Request(Envelope[] envelopes) : PbftMessage
{
    public Envelope[] Envelopes { get; } = envelopes;
    public override bool MayBeOvertaken => true;
}

/// <summary>What a member has received for an undecided slot: the batch, and one bit per voter for each phase.</summary>
internal readonly record struct SlotHeld(bool Assigned, uint Prepares, uint Commits);

/// <summary>
/// The heartbeat (CT §5.2, STATUS-ACTIVE and STATUS-PENDING). It reports the sender's progress so that peers can retransmit, any complaint
/// about the view, and an echo of the receiver's last heartbeat (pbft.md §17 H3).
/// </summary>
internal sealed class Status : PbftMessage
{
    public const int MaxSlots = 64;

    public required View View { get; init; }

    /// <summary>Whether the sender's view is active. Otherwise the sender is waiting for NEW-VIEW.</summary>
    public required bool Active { get; init; }

    /// <summary>Whether the sender will leave its view if enough other members want to.</summary>
    public required bool Complains { get; init; }

    /// <summary>The last slot of the NEW-VIEW plan that opened the sender's view.</summary>
    public required long OpenedUpTo { get; init; }

    /// <summary>The sender's stable checkpoint, h.</summary>
    public required long Stable { get; init; }

    /// <summary>The last slot in the sender's log. All slots up to it are decided.</summary>
    public required long Decided { get; init; }

    /// <summary>The first slot in the sender's log.</summary>
    public required long First { get; init; }

    /// <summary>The slot of the certified snapshot that the sender can serve, or 0.</summary>
    public required long Snapshot { get; init; }

    public required bool LowSpace { get; init; }

    /// <summary>
    /// The sender's increasing heartbeat number. Echo is the newest round received from the directory EchoTo. The directory is needed
    /// because a replacement member numbers its rounds from the same start.
    /// </summary>
    public required long Round { get; init; }
    public required long Echo { get; init; }
    public required ulong EchoTo { get; init; }

    /// <summary>One bit for each voter whose VIEW-CHANGE the sender holds for its pending view.</summary>
    public required uint ViewChanges { get; init; }

    /// <summary>What the sender holds for each known slot from Decided + 1.</summary>
    public required SlotHeld[] Slots { get; init; }
}

/// <summary>
/// A local notification that a status has arrived, while the status itself is queued behind messages that await signature verification. It
/// is never sent.
/// </summary>
internal sealed class Heard(Status status) : PbftMessage
{
    public Status Status { get; } = status;
}

/// <summary>GET-BODY: requests a batch that a certificate refers to.</summary>
internal sealed class GetBody(long slot, Digest digest) : PbftMessage
{
    public long Slot { get; } = slot;
    public Digest Digest { get; } = digest;
}

/// <summary>BODY: carries a batch, which the receiver verifies by its digest.</summary>
internal sealed class Body(long slot, Batch batch) : PbftMessage
{
    public long Slot { get; } = slot;
    public Batch Batch { get; } = batch;
    public override bool MayBeOvertaken => true;
}

/// <summary>Requests the decisions starting at a slot.</summary>
internal sealed class GetDecisions(long first) : PbftMessage
{
    public long First { get; } = first;
}

/// <summary>
/// DECISION: carries self-certifying log entries. The sender specifies a range that the codec copies from the journal; the receiver finds
/// them in <see cref="Entries"/>.
/// </summary>
internal sealed class Decisions(long first, long last, Decision[]? entries = null) : PbftMessage
{
    public long First { get; } = first;
    public long Last { get; } = last;
    public Decision[] Entries { get; } = entries ?? [];
    public override (long First, long Last) Range => (First, Last);
}

/// <summary>FETCH: requests a peer's certified snapshot. The reply is a <see cref="StableCheckpoint"/> and a StateList.</summary>
internal sealed class GetStateList : PbftMessage;

/// <summary>META-DATA: the digests of a snapshot's parts, which hash to the certified root (pbft.md §8.3, §17 H5).</summary>
internal sealed class StateList(long slot, Digest[] parts) : PbftMessage
{
    public long Slot { get; } = slot;
    public Digest[] Parts { get; } = parts;

    /// <summary>Computes the state root from the part digests. Hosts certify it, and receivers verify it.</summary>
    public static Digest RootOf(ReadOnlySpan<Digest> parts)
    {
        var w = new ByteWriter(parts.Length * Digest.Bytes + 4);
        w.Int32(parts.Length);
        foreach (var p in parts)
            p.Write(w);
        return Digest.Of(w.Written);
    }
}

/// <summary>Requests one part of a snapshot.</summary>
internal sealed class GetStatePart(long slot, int part) : PbftMessage
{
    public long Slot { get; } = slot;
    public int Part { get; } = part;
}

/// <summary>
/// DATA: one part of a snapshot, streamed and stored by the hosts. The receiving host computes the digest, and the core compares it with
/// the list.
/// </summary>
internal sealed class StatePart(int part, BodyHandle body, Digest digest = default) : BodyMessage(body)
{
    public long Slot => Body.Snapshot.Index;
    public int Part { get; } = part;
    public Digest Digest { get; } = digest;
}

// ---- Host messages specific to PBFT

/// <summary>Notifies the core that slow host turns have delayed the heartbeat (<see cref="PbftCore.IsLate"/>).</summary>
internal sealed class LateBeat : HostMessage;

/// <summary>Notifies the core that the state machine is exactly at a checkpoint slot (C99 §4.3).</summary>
internal sealed class CheckpointReached(StateAt state, Membership membership) : HostMessage
{
    public StateAt State { get; } = state;
    public Membership Membership { get; } = membership;
}

/// <summary>Reports a scheduled membership change. The primary fills empty slots until it takes effect (pbft.md §17 H7).</summary>
internal sealed class MembershipChanged(Membership membership) : HostMessage
{
    public Membership Membership { get; } = membership;
}

/// <summary>Lists a stored snapshot's parts. The host sends it at startup and before each <see cref="SnapshotStored"/>.</summary>
internal sealed class SnapshotParts(long slot, Digest[] parts) : HostMessage
{
    public long Slot { get; } = slot;
    public Digest[] Parts { get; } = parts;
}

/// <summary>
/// Lists the snapshot parts that the host found locally, in its state or from an earlier attempt, and copied into the receiving file. It is
/// the reply to a <see cref="StateList"/> that the core sent to itself.
/// </summary>
internal sealed class PartsHeld(long slot, int[] parts, long token, long bytes) : HostMessage
{
    public long Slot { get; } = slot;
    public int[] Parts { get; } = parts;
    public long Token { get; } = token;
    public long Bytes { get; } = bytes;
}
