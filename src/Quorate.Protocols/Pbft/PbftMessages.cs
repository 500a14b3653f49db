namespace Quorate.Protocols.Pbft;

// What is signed stands in Statement.cs and travels as Signed<T>: Prepare, Commit, Checkpoint, ViewChange, NewView. StableCheckpoint (Certificates.cs) is a message, too. The rest is believed of the link that it comes on.

/// <summary>A PRE-PREPARE together with its batch. The primary signs only the digest (C99 §4.2).</summary>
internal sealed class Assignment(Signed<PrePrepare> order, Batch batch) : PbftMessage
{
    public Signed<PrePrepare> Order { get; } = order;
    public Batch Batch { get; } = batch;
}

/// <summary>Envelopes to be ordered. A member sends them to the primary, and to all members after a delay (pbft.md §17 H8).</summary>
internal sealed class Request(Envelope[] envelopes) : PbftMessage
{
    public Envelope[] Envelopes { get; } = envelopes;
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

    /// <summary>Its view was opened to it; else it waits for the NEW-VIEW.</summary>
    public required bool Active { get; init; }

    /// <summary>It would leave its view if enough others would.</summary>
    public required bool Complains { get; init; }

    /// <summary>The last slot that its view began with: the plan of a NEW-VIEW ends there.</summary>
    public required long OpenedUpTo { get; init; }

    /// <summary>Its stable checkpoint, h.</summary>
    public required long Stable { get; init; }

    /// <summary>Everything up to it is decided and stands in its log.</summary>
    public required long Decided { get; init; }

    /// <summary>The first slot whose decision stands in its log.</summary>
    public required long First { get; init; }

    /// <summary>The certified snapshot that it can hand out; 0: none.</summary>
    public required long Snapshot { get; init; }

    public required bool LowSpace { get; init; }

    /// <summary>An own, increasing number, and the newest of the receiver's own that has come to the sender. The receiver is a directory: one that took another's place counts its rounds from the same beginning.</summary>
    public required long Round { get; init; }
    public required long Echo { get; init; }
    public required ulong EchoTo { get; init; }

    /// <summary>Whose VIEW-CHANGEs for its view it holds, while it waits.</summary>
    public required uint ViewChanges { get; init; }

    /// <summary>From Decided + 1 on, as far as it knows of any.</summary>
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

/// <summary>
/// FETCH: requests a peer's certified snapshot. The reply is a <see cref="StableCheckpoint"/> and a <see cref="StateList"/>.
/// </summary>
internal sealed class GetStateList : PbftMessage;

/// <summary>META-DATA: the digests of a snapshot's parts, which hash to the certified root (pbft.md §8.3, §17 H5).</summary>
internal sealed class StateList(long slot, Digest[] parts) : PbftMessage
{
    public long Slot { get; } = slot;
    public Digest[] Parts { get; } = parts;

    /// <summary>The root of a state of these parts: what a host certifies and what a receiver checks.</summary>
    public static Digest RootOf(ReadOnlySpan<Digest> parts)
    {
        var w = new ByteWriter(parts.Length * Digest.Bytes + 4);
        w.Int32(parts.Length);
        foreach (var p in parts) p.Write(w);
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

// ---- The host's words that only this core knows

/// <summary>Notifies the core that slow host turns have delayed the heartbeat (<see cref="PbftCore.IsLate"/>).</summary>
internal sealed class LateBeat : HostMessage;

/// <summary>Notifies the core that the state machine is exactly at a checkpoint slot (C99 §4.3).</summary>
internal sealed class CheckpointReached(StateAt state, Membership membership) : HostMessage
{
    public StateAt State { get; } = state;
    public Membership Membership { get; } = membership;
}

/// <summary>
/// Notifies the core of a scheduled membership change. The primary fills empty slots until it takes effect (pbft.md §17 H7).
/// </summary>
internal sealed class MembershipChanged(Membership membership) : HostMessage
{
    public Membership Membership { get; } = membership;
}

/// <summary>
/// Lists the parts of a stored snapshot. The host sends it before <see cref="SnapshotStored"/>, and at startup for the restored snapshot.
/// </summary>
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
