namespace Quorate.Protocols.Pbft;

/// <summary>
/// Encodes PBFT messages. Format 1 is a format byte, a kind byte and the little-endian fields. Counts are validated before any allocation.
/// The host verifies signatures after decoding (<see cref="SignatureClaims"/>).
/// </summary>
internal sealed class PbftCodec : IProtocolCodec
{
    public const byte Format = 1;

    /// <summary>The message kinds of the wire format.</summary>
    private enum Kind : byte
    {
        Assignment = 1,
        Prepare,
        Commit,
        Checkpoint,
        ViewChange,
        NewView,
        Request,
        Status,
        GetBody,
        Body,
        GetDecisions,
        Decisions,
        Stable,
        GetStateList,
        StateList,
        GetStatePart,
        StatePart,
        ClientRequest,
        Reply,
        ClientRead,
    }

    // ---- Encoding

    /// <summary>Encodes a message that carries no log entries.</summary>
    public void Encode(ProtocolMessage message, ByteWriter into) => Encode(message, NoEntries.Instance, into);

    /// <summary>An empty entry source for messages that carry no log entries.</summary>
    private sealed class NoEntries : IEntrySource
    {
        public static readonly NoEntries Instance = new();

        public EntryRead Read(long index, out EntryView entry)
        {
            entry = default;
            return EntryRead.Gone;
        }
    }

    public EntryRead Encode(ProtocolMessage message, IEntrySource entries, ByteWriter into)
    {
        into.Byte(Format);
        switch (message)
        {
            case Assignment m:
                WriteSigned(into, Kind.Assignment, m.Order);
                into.Bytes(m.Batch.Bytes.Span);
                break;
            case Signed<Prepare> m:
                WriteSigned(into, Kind.Prepare, m);
                break;
            case Signed<Commit> m:
                WriteSigned(into, Kind.Commit, m);
                break;
            case Signed<Checkpoint> m:
                WriteSigned(into, Kind.Checkpoint, m);
                break;
            case Signed<ViewChange> m:
                WriteSigned(into, Kind.ViewChange, m);
                break;
            case Signed<NewView> m:
                WriteSigned(into, Kind.NewView, m);
                break;
            case Request m:
                into.Byte((byte)Kind.Request);
                into.Int32(m.Envelopes.Length);
                foreach (var e in m.Envelopes)
                    e.Write(into);
                break;
            case Status m:
                WriteStatus(into, m);
                break;
            case GetBody m:
                into.Byte((byte)Kind.GetBody);
                into.Int64(m.Slot);
                m.Digest.Write(into);
                break;
            case Body m:
                into.Byte((byte)Kind.Body);
                into.Int64(m.Slot);
                into.Bytes(m.Batch.Bytes.Span);
                break;
            case GetDecisions m:
                into.Byte((byte)Kind.GetDecisions);
                into.Int64(m.First);
                break;
            case Decisions m:
                return WriteDecisions(into, m, entries);
            case StableCheckpoint m:
                into.Byte((byte)Kind.Stable);
                m.Write(into);
                break;
            case GetStateList:
                into.Byte((byte)Kind.GetStateList);
                break;
            case StateList m:
                into.Byte((byte)Kind.StateList);
                into.Int64(m.Slot);
                into.Int32(m.Parts.Length);
                foreach (var p in m.Parts)
                    p.Write(into);
                break;
            case GetStatePart m:
                into.Byte((byte)Kind.GetStatePart);
                into.Int64(m.Slot);
                into.Int32(m.Part);
                break;
            case StatePart m:
                into.Byte((byte)Kind.StatePart);
                into.Int64(m.Body.Snapshot.Index);
                into.UInt64(m.Body.Snapshot.Term);
                into.UInt64(m.Body.Snapshot.Digest);
                into.Int32(m.Part);
                break;
            case ClientRequest m:
                into.Byte((byte)Kind.ClientRequest);
                into.Bool(m.InFull);
                m.Envelope.Write(into);
                break;
            case Reply m:
                into.Byte((byte)Kind.Reply);
                into.UInt64(m.Client);
                into.Int64(m.Sequence);
                into.UInt32(m.Configuration);
                m.Digest.Write(into);
                into.Bool(m.Result is not null);
                into.Bytes(m.Result);
                break;
            case ClientRead m:
                into.Byte((byte)Kind.ClientRead);
                into.UInt64(m.Client);
                into.Int64(m.Number);
                into.Bytes(m.Query.Span);
                break;
            default:
                throw new ArgumentException($"{message.GetType().Name} is not a PBFT message", nameof(message));
        }
        return EntryRead.Here;
    }

    private static void WriteSigned<T>(ByteWriter w, Kind kind, Signed<T> m)
        where T : Statement
    {
        w.Byte((byte)kind);
        m.Seal.Write(w);
        m.Statement.Write(w);
    }

    private static void WriteStatus(ByteWriter w, Status m)
    {
        w.Byte((byte)Kind.Status);
        m.View.Write(w);
        w.Byte((byte)((m.Active ? 1 : 0) | (m.Complains ? 2 : 0) | (m.LowSpace ? 4 : 0)));
        w.Int64(m.OpenedUpTo);
        w.Int64(m.Stable);
        w.Int64(m.Decided);
        w.Int64(m.First);
        w.Int64(m.Snapshot);
        w.Int64(m.Round);
        w.Int64(m.Echo);
        w.UInt64(m.EchoTo);
        w.UInt32(m.ViewChanges);
        w.Int32(m.Slots.Length);
        foreach (var s in m.Slots)
        {
            w.Bool(s.Assigned);
            w.UInt32(s.Prepares);
            w.UInt32(s.Commits);
        }
    }

    private static EntryRead WriteDecisions(ByteWriter w, Decisions m, IEntrySource entries)
    {
        w.Byte((byte)Kind.Decisions);
        w.Int64(m.First);
        w.Int32((int)(m.Last - m.First + 1));
        for (long i = m.First; i <= m.Last; i++)
        {
            if (entries.Read(i, out var e) is var read and not EntryRead.Here)
                return read;
            w.Sized(e.Payload);
        }
        return EntryRead.Here;
    }

    // ---- Decoding

    public ProtocolMessage? Decode(ReadOnlySpan<byte> bytes, PayloadChunks chunks, BodyHandle body)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format)
            return null;
        ProtocolMessage? message = (Kind)r.Byte() switch
        {
            Kind.Assignment => ReadAssignment(ref r, chunks),
            Kind.Prepare => new Signed<Prepare>(seal: Seal.Read(ref r), statement: Prepare.Read(ref r)),
            Kind.Commit => new Signed<Commit>(seal: Seal.Read(ref r), statement: Commit.Read(ref r)),
            Kind.Checkpoint => new Signed<Checkpoint>(seal: Seal.Read(ref r), statement: new Checkpoint(StateAt.Read(ref r))),
            Kind.ViewChange => Seal.Read(ref r) is var seal && ReadViewChange(ref r) is { } change
                ? new Signed<ViewChange>(change, seal)
                : null,
            Kind.NewView => Seal.Read(ref r) is var seal && ReadNewViewStatement(ref r) is { } view
                ? new Signed<NewView>(view, seal)
                : null,
            Kind.Request => ReadRequest(ref r, chunks),
            Kind.Status => ReadStatus(ref r),
            Kind.GetBody => new GetBody(r.Int64(), Digest.Read(ref r)),
            Kind.Body => r.Int64() is var slot && ReadBatch(ref r, chunks) is { } batch ? new Body(slot, batch) : null,
            Kind.GetDecisions => new GetDecisions(r.Int64()),
            Kind.Decisions => ReadDecisions(ref r, chunks),
            Kind.Stable => StableCheckpoint.Read(ref r),
            Kind.GetStateList => new GetStateList(),
            Kind.StateList => ReadStateList(ref r),
            Kind.GetStatePart => new GetStatePart(r.Int64(), r.Int32()),
            Kind.StatePart => ReadStatePart(ref r, body),
            Kind.ClientRequest => ReadClientRequest(ref r, chunks),
            Kind.Reply => new Reply(
                client: r.UInt64(),
                sequence: r.Int64(),
                configuration: r.UInt32(),
                digest: Digest.Read(ref r),
                result: r.Bool() ? r.Bytes(r.Remaining).ToArray() : null
            ),
            Kind.ClientRead => new ClientRead(r.UInt64(), r.Int64(), r.Bytes(r.Remaining).ToArray()),
            _ => null,
        };
        return r.Ok && r.AtEnd ? message : null;
    }

    /// <summary>Copies the rest of a frame once, so that a batch and its envelopes are slices of one chunk.</summary>
    private static ReadOnlyMemory<byte> Copy(ref ByteReader r, int count, PayloadChunks chunks)
    {
        var payload = chunks.Copy(r.Bytes(count), 0);
        return payload.Chunk.AsMemory(payload.Offset, payload.Length);
    }

    private static Batch? ReadBatch(ref ByteReader r, PayloadChunks chunks) =>
        r.Failed ? null : Batch.Read(Copy(ref r, r.Remaining, chunks));

    private static Assignment? ReadAssignment(ref ByteReader r, PayloadChunks chunks)
    {
        var seal = Seal.Read(ref r);
        var order = new Signed<PrePrepare>(PrePrepare.Read(ref r), seal);
        return ReadBatch(ref r, chunks) is { } batch ? new Assignment(order, batch) : null;
    }

    internal static ViewChange? ReadViewChange(ref ByteReader r)
    {
        var view = View.Read(ref r);
        StableCheckpoint? stable = null;
        if (r.Bool())
        {
            stable = StableCheckpoint.Read(ref r);
            if (stable is null)
                return null;
        }
        var prepared = new PreparedCertificate[r.Count(PreparedCertificate.MinBytes)];
        for (int i = 0; i < prepared.Length; i++)
            prepared[i] = PreparedCertificate.Read(ref r);
        return r.Ok ? new ViewChange(view, stable, prepared) : null;
    }

    private static NewView? ReadNewViewStatement(ref ByteReader r)
    {
        var view = View.Read(ref r);
        var changes = new Signed<ViewChange>[r.Count(13 + Seal.MinBytes)];
        for (int i = 0; i < changes.Length; i++)
        {
            if (ReadViewChange(ref r) is not { } change)
                return null;
            changes[i] = new Signed<ViewChange>(change, Seal.Read(ref r));
        }
        var orders = new Signed<PrePrepare>[r.Count(48 + Seal.MinBytes)];
        for (int i = 0; i < orders.Length; i++)
            orders[i] = new Signed<PrePrepare>(PrePrepare.Read(ref r), Seal.Read(ref r));
        return r.Ok ? new NewView(view, changes, orders) : null;
    }

    /// <summary>Reads a NEW-VIEW in the record format, in which the seal follows the statement.</summary>
    internal static Signed<NewView>? ReadNewView(ref ByteReader r) =>
        ReadNewViewStatement(ref r) is { } view ? new Signed<NewView>(view, Seal.Read(ref r)) : null;

    private static Request? ReadRequest(ref ByteReader r, PayloadChunks chunks)
    {
        if (r.Failed)
            return null;
        var bytes = Copy(ref r, r.Remaining, chunks);
        var inner = new ByteReader(bytes.Span);
        return Envelope.ReadAll(ref inner, bytes) is { } envelopes ? new Request(envelopes) : null;
    }

    private static Status? ReadStatus(ref ByteReader r)
    {
        var view = View.Read(ref r);
        byte flags = r.Byte();
        long openedUpTo = r.Int64();
        long stable = r.Int64();
        long decided = r.Int64();
        long first = r.Int64();
        long snapshot = r.Int64();
        long round = r.Int64();
        long echo = r.Int64();
        ulong echoTo = r.UInt64();
        uint changes = r.UInt32();
        var slots = new SlotHeld[r.Count(9)];
        if (
            slots.Length > Status.MaxSlots
            || flags > 7
            || openedUpTo < 0
            || stable < 0
            || decided < 0
            || first < 1
            || snapshot < 0
            || round < 0
        )
            return null;
        for (int i = 0; i < slots.Length; i++)
            slots[i] = new SlotHeld(r.Bool(), r.UInt32(), r.UInt32());
        return new Status
        {
            View = view,
            Active = (flags & 1) != 0,
            Complains = (flags & 2) != 0,
            LowSpace = (flags & 4) != 0,
            OpenedUpTo = openedUpTo,
            Stable = stable,
            Decided = decided,
            First = first,
            Snapshot = snapshot,
            Round = round,
            Echo = echo,
            EchoTo = echoTo,
            ViewChanges = changes,
            Slots = slots,
        };
    }

    private static Decisions? ReadDecisions(ref ByteReader r, PayloadChunks chunks)
    {
        long first = r.Int64();
        var entries = new Decision[r.Count(4)];
        for (int i = 0; i < entries.Length; i++)
        {
            int length = r.Int32();
            if (
                r.Failed
                || length < 0
                || length > r.Remaining
                || Decision.Read(Copy(ref r, length, chunks)) is not { } decision
                || decision.Slot != first + i
            )
                return null;
            entries[i] = decision;
        }
        return first > 0 && entries.Length > 0 ? new Decisions(first, first + entries.Length - 1, entries) : null;
    }

    private static StateList? ReadStateList(ref ByteReader r)
    {
        long slot = r.Int64();
        var parts = new Digest[r.Count(Digest.Bytes)];
        for (int i = 0; i < parts.Length; i++)
            parts[i] = Digest.Read(ref r);
        return slot > 0 ? new StateList(slot, parts) : null;
    }

    /// <summary>Reads a snapshot part. The digest is not transmitted; the host computes it from the received bytes.</summary>
    private static StatePart? ReadStatePart(ref ByteReader r, BodyHandle body)
    {
        var snapshot = new SnapshotIdentity(r.Int64(), r.UInt64(), r.UInt64());
        int part = r.Int32();
        return snapshot.Index > 0 && part >= 0 ? new StatePart(part, body with { Snapshot = snapshot }) : null;
    }

    private static ClientRequest? ReadClientRequest(ref ByteReader r, PayloadChunks chunks)
    {
        bool inFull = r.Bool();
        if (r.Failed)
            return null;
        var bytes = Copy(ref r, r.Remaining, chunks);
        var inner = new ByteReader(bytes.Span);
        return Envelope.Read(ref inner, bytes) is { } envelope && inner.AtEnd ? new ClientRequest(envelope, inFull) : null;
    }
}
