namespace Quorate.Protocols.Zab;

/// <summary>
/// Encodes and decodes ZAB messages between Quorate members in format 1: a format byte, a kind byte, then the fields in little-endian
/// order. Every count is checked against the remaining bytes before anything is allocated. The entries of a Propose are an
/// <see cref="EntryRun"/>. ZooKeeper's peer protocol (zab.md §5) would need another codec, but not another core.
/// </summary>
internal sealed partial class ZabCodec(int maxEntryBytes = Limits.MaxEntryBytes) : IProtocolCodec
{
    public const byte Format = 1;
    private readonly EntryRun _run = new(maxEntryBytes, hasConfigurations: true);

    private enum Kind : byte
    {
        Call = 1,
        CEpoch,
        NewEpoch,
        AckEpoch,
        Propose,
        Ping,
        Ack,
        Snap,
        HandOver,
        SyncRequest,
        SyncReply,
        LossQuestion,
        LossAnswer,
        Notification,
        VoteQuery,
        VoteReply,
        ChallengeRequest,
        Challenge,
        ChallengedVote,
        VoteAck,
    }

    public EntryRead Encode(ProtocolMessage message, IEntrySource entries, ByteWriter into)
    {
        into.Byte(Format);
        switch (message)
        {
            case Propose m:
                return WritePropose(into, m, entries);
            case Ping m:
                WriteStream(into, Kind.Ping, m);
                into.Int64(m.Sent);
                break;
            case Ack m:
                WriteAck(into, m);
                break;
            case Snap m:
                Begin(into, Kind.Snap, m.Epoch);
                into.WriteSnapshot(m.Body.Snapshot, m.Configuration);
                break;
            case ElectionMessage m:
                WriteElection(into, m);
                break;
            case Call m:
                into.Byte((byte)Kind.Call);
                Write(into, m.End);
                break;
            case CEpoch m:
                into.Byte((byte)Kind.CEpoch);
                into.UInt64(m.Run);
                into.UInt64(m.Accepted);
                Write(into, m.End);
                Write(into, m.Committed);
                into.Bool(m.Turns);
                into.Bool(m.Stands);
                break;
            case NewEpoch m:
                Begin(into, Kind.NewEpoch, m.Epoch);
                Write(into, m.End);
                into.Bool(m.Elected);
                break;
            case AckEpoch m:
                WriteAckEpoch(into, m);
                break;
            case HandOver m:
                Begin(into, Kind.HandOver, m.Epoch);
                into.Byte(m.To.Value);
                break;
            case SyncRequest m:
                m.Write(into, (byte)Kind.SyncRequest);
                break;
            case SyncReply m:
                m.Write(into, (byte)Kind.SyncReply);
                break;
            case LossQuestion m:
                Begin(into, Kind.LossQuestion, m.Epoch);
                into.UInt64(m.Run);
                into.WriteDamaged(m.Entries);
                break;
            case LossAnswer m:
                Begin(into, Kind.LossAnswer, m.Asked);
                into.UInt64(m.Run);
                into.WriteDamaged(m.Entries);
                foreach (bool had in m.Had)
                    into.Bool(had);
                break;
            default:
                throw new ArgumentException($"{message.GetType().Name} is not a ZAB message", nameof(message));
        }
        return EntryRead.Here;
    }

    public ProtocolMessage? Decode(ReadOnlySpan<byte> bytes, PayloadChunks chunks, BodyHandle body)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format)
            return null;
        var kind = (Kind)r.Byte();
        ProtocolMessage? message = kind switch
        {
            Kind.Propose => ReadPropose(ref r, chunks),
            Kind.Ping => ReadPing(ref r),
            Kind.Ack => ReadAck(ref r),
            Kind.Snap => ReadSnap(ref r, body),
            Kind.Call => new Call(ReadEnd(ref r)),
            Kind.CEpoch => new CEpoch(r.UInt64(), r.UInt64(), ReadEnd(ref r), ReadEnd(ref r), r.Bool(), r.Bool()),
            Kind.NewEpoch => new NewEpoch(r.UInt64(), ReadEnd(ref r), r.Bool()),
            Kind.AckEpoch => ReadAckEpoch(ref r),
            Kind.HandOver => new HandOver(r.UInt64(), new ReplicaId(r.Byte())),
            Kind.SyncRequest => new SyncRequest(r.UInt64(), r.Int64()),
            Kind.SyncReply => new SyncReply(r.UInt64(), r.Int64(), r.Int64(), r.Bool()),
            Kind.LossQuestion => ReadQuery(ref r),
            Kind.LossAnswer => ReadLossAnswer(ref r),
            >= Kind.Notification => ReadElection(ref r, kind),
            _ => null,
        };
        return r.Ok && r.AtEnd ? message : null;
    }

    private static void Begin(ByteWriter w, Kind kind, ulong epoch)
    {
        w.Byte((byte)kind);
        w.UInt64(epoch);
    }

    private static void Write(ByteWriter w, in LogEnd end)
    {
        w.UInt64(end.Epoch);
        w.Int64(end.Index);
    }

    /// <summary>Reads a log end, and fails the reader if the index is negative.</summary>
    private static LogEnd ReadEnd(ref ByteReader r)
    {
        var end = new LogEnd(r.UInt64(), r.Int64());
        if (end.Index < 0)
            r.Fail();
        return end;
    }

    // ---- The stream

    private static void WriteStream(ByteWriter w, Kind kind, StreamMessage m)
    {
        Begin(w, kind, m.Epoch);
        w.UInt64(m.Run);
        w.Int64(m.Attempt);
        w.Int64(m.Commit);
        w.Int64(m.Round);
        w.Int64(m.ProvenMicros);
    }

    private static EntryRead WritePropose(ByteWriter w, Propose m, IEntrySource entries)
    {
        WriteStream(w, Kind.Propose, m);
        w.Int64(m.PrevIndex);
        w.UInt64(m.PrevEpoch);
        return EntryRun.Write(w, entries, m.First, m.Last, m.PrevEpoch, m.Epoch);
    }

    private Propose? ReadPropose(ref ByteReader r, PayloadChunks chunks)
    {
        ulong epoch = r.UInt64();
        ulong run = r.UInt64();
        long attempt = r.Int64();
        long commit = r.Int64();
        long round = r.Int64();
        long proven = r.Int64();
        long prevIndex = r.Int64();
        ulong prevEpoch = r.UInt64();
        if (r.Failed || prevIndex < 0 || !_run.TryRead(ref r, prevEpoch, epoch, chunks, out var entries))
            return null;
        if (prevIndex > long.MaxValue - entries.Length)
            return null;
        return new Propose
        {
            Epoch = epoch,
            Run = run,
            Attempt = attempt,
            Commit = commit,
            Round = round,
            ProvenMicros = proven,
            PrevIndex = prevIndex,
            PrevEpoch = prevEpoch,
            Last = prevIndex + entries.Length,
            Entries = entries,
        };
    }

    private static Ping ReadPing(ref ByteReader r) =>
        new()
        {
            Epoch = r.UInt64(),
            Run = r.UInt64(),
            Attempt = r.Int64(),
            Commit = r.Int64(),
            Round = r.Int64(),
            ProvenMicros = r.Int64(),
            Sent = r.Int64(),
        };

    private static void WriteAck(ByteWriter w, Ack m)
    {
        Begin(w, Kind.Ack, m.Epoch);
        w.UInt64(m.Run);
        w.Int64(m.Match);
        w.Int64(m.Round);
        w.Int64(m.Activated);
        w.Int64(m.SentMicros);
    }

    private static Ack ReadAck(ref ByteReader r) =>
        new()
        {
            Epoch = r.UInt64(),
            Run = r.UInt64(),
            Match = r.Int64(),
            Round = r.Int64(),
            Activated = r.Int64(),
            SentMicros = r.Int64(),
        };

    // ---- Synchronization

    private static void WriteAckEpoch(ByteWriter w, AckEpoch m)
    {
        Begin(w, Kind.AckEpoch, m.Epoch);
        w.UInt64(m.Run);
        w.Int64(m.Attempt);
        w.Byte((byte)m.Answer);
        Write(w, m.End);
        w.Int64(m.Committed);
        w.Int64(m.Whole);
        w.Int64(m.LostBase);
        w.Int64(m.SentMicros);
        w.Int32(m.Runs.Length);
        foreach (var run in m.Runs)
        {
            w.Int64(run.First);
            w.UInt64(run.Epoch);
        }
    }

    private static AckEpoch? ReadAckEpoch(ref ByteReader r)
    {
        ulong epoch = r.UInt64();
        ulong run = r.UInt64();
        long attempt = r.Int64();
        var answer = (EpochAnswer)r.Byte();
        var end = ReadEnd(ref r);
        long committed = r.Int64();
        long whole = r.Int64();
        long lostBase = r.Int64();
        long sent = r.Int64();
        var runs = new EpochRun[Math.Min(r.Count(16), AckEpoch.MaxRuns + 1)];
        for (int i = 0; i < runs.Length; i++)
        {
            runs[i] = new EpochRun(r.Int64(), r.UInt64());
            if (runs[i].First <= 0 || (i > 0 && runs[i].First <= runs[i - 1].First))
                return null;
        }
        if (
            r.Failed
            || runs.Length > AckEpoch.MaxRuns
            || answer is < EpochAnswer.Promised or > EpochAnswer.Marked
            || committed < 0
            || whole < 0
            || whole > end.Index
            || lostBase < 0
        )
            return null;
        return new AckEpoch
        {
            Epoch = epoch,
            Run = run,
            Attempt = attempt,
            Answer = answer,
            End = end,
            Committed = committed,
            Whole = whole,
            LostBase = lostBase,
            SentMicros = sent,
            Runs = runs,
        };
    }

    /// <summary>Takes the snapshot's identity from the message, and the body's token and length from the receiving host.</summary>
    private static Snap? ReadSnap(ref ByteReader r, BodyHandle body)
    {
        ulong epoch = r.UInt64();
        if (MessageFields.ReadSnapshot(ref r) is not { } offered || offered.Snapshot.Term > epoch)
            return null;
        return new Snap(epoch, offered.Configuration, body with { Snapshot = offered.Snapshot });
    }

    // ---- Loss

    private static LossQuestion? ReadQuery(ref ByteReader r)
    {
        ulong epoch = r.UInt64();
        ulong run = r.UInt64();
        return MessageFields.ReadDamaged(ref r) is { } entries ? new LossQuestion(epoch, run, entries) : null;
    }

    private static LossAnswer? ReadLossAnswer(ref ByteReader r)
    {
        ulong asked = r.UInt64();
        ulong run = r.UInt64();
        if (MessageFields.ReadDamaged(ref r) is not { } entries)
            return null;
        var had = new bool[entries.Length];
        for (int i = 0; i < had.Length; i++)
            had[i] = r.Bool();
        return new LossAnswer(asked, run, entries, had);
    }
}
