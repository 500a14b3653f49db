using Quorate.Protocols.Leading;

namespace Quorate.Protocols.Raft;

/// <summary>
/// Encodes and decodes Raft messages in format 1: a format byte, a kind byte, then the fields in little-endian order. Every count is
/// checked against the remaining bytes before anything is allocated. The entries of an Append are an <see cref="EntryRun"/>.
/// </summary>
internal sealed class RaftCodec(int maxEntryBytes = Limits.MaxEntryBytes) : IProtocolCodec
{
    public const byte Format = 1;
    private readonly EntryRun _run = new(maxEntryBytes, hasConfigurations: true);

    private enum Kind : byte
    {
        PreVote = 1,
        PreVoteReply,
        RequestVote,
        VoteReply,
        Append,
        AppendReply,
        InstallSnapshot,
        InstallReply,
        TimeoutNow,
        ReadIndex,
        ReadIndexReply,
        LossQuestion,
        LossAnswer,
    }

    public EntryRead Encode(ProtocolMessage message, IEntrySource entries, ByteWriter into)
    {
        into.Byte(Format);
        switch (message)
        {
            case PreVote m:
                WriteVoteRequest(into, Kind.PreVote, m.NextTerm, m.LastIndex, m.LastTerm, false);
                break;
            case PreVoteReply m:
                WriteVoteReply(into, Kind.PreVoteReply, m.Term, m.Granted);
                break;
            case RequestVote m:
                WriteVoteRequest(into, Kind.RequestVote, m.Term, m.LastIndex, m.LastTerm, m.Transfer);
                break;
            case VoteReply m:
                WriteVoteReply(into, Kind.VoteReply, m.Term, m.Granted);
                break;
            case Append m:
                return m.Write(into, (byte)Kind.Append, entries);
            case AppendReply m:
                WriteAppendReply(into, m);
                break;
            case InstallSnapshot m:
                Begin(into, Kind.InstallSnapshot, m.Term);
                into.WriteSnapshot(m.Body.Snapshot, m.Configuration);
                break;
            case InstallReply m:
                Begin(into, Kind.InstallReply, m.Term);
                into.Int64(m.Match);
                into.UInt64(m.Run);
                into.Int64(m.SentMicros);
                into.Bool(m.TooOld);
                break;
            case TimeoutNow m:
                Begin(into, Kind.TimeoutNow, m.Term);
                break;
            case ReadIndex m:
                m.Write(into, (byte)Kind.ReadIndex);
                break;
            case ReadIndexReply m:
                m.Write(into, (byte)Kind.ReadIndexReply);
                break;
            case LossQuestion m:
                Begin(into, Kind.LossQuestion, m.Term);
                into.UInt64(m.Run);
                into.WriteDamaged(m.Entries);
                break;
            case LossAnswer m:
                Begin(into, Kind.LossAnswer, m.Term);
                into.UInt64(m.Asked);
                into.UInt64(m.Run);
                into.WriteDamaged(m.Entries);
                foreach (var word in m.Words)
                    into.Byte((byte)word);
                break;
            default:
                throw new ArgumentException($"{message.GetType().Name} is not a Raft message", nameof(message));
        }
        return EntryRead.Here;
    }

    public ProtocolMessage? Decode(ReadOnlySpan<byte> bytes, PayloadChunks chunks, BodyHandle body)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format)
            return null;
        ProtocolMessage? message = (Kind)r.Byte() switch
        {
            Kind.PreVote => new PreVote(r.UInt64(), r.Int64(), ReadVoteRequestEnd(ref r, out _)),
            Kind.PreVoteReply => new PreVoteReply(r.UInt64(), r.Bool()),
            Kind.RequestVote => new RequestVote(r.UInt64(), r.Int64(), ReadVoteRequestEnd(ref r, out bool transfer), transfer),
            Kind.VoteReply => new VoteReply(r.UInt64(), r.Bool()),
            Kind.Append => Append.Read(ref r, _run, chunks),
            Kind.AppendReply => ReadAppendReply(ref r),
            Kind.InstallSnapshot => ReadInstall(ref r, body),
            Kind.InstallReply => new InstallReply(r.UInt64(), r.Int64(), r.UInt64(), r.Int64(), r.Bool()),
            Kind.TimeoutNow => new TimeoutNow(r.UInt64()),
            Kind.ReadIndex => new ReadIndex(r.UInt64(), r.Int64()),
            Kind.ReadIndexReply => new ReadIndexReply(r.UInt64(), r.Int64(), r.Int64(), r.Bool()),
            Kind.LossQuestion => ReadQuery(ref r),
            Kind.LossAnswer => ReadLossAnswer(ref r),
            _ => null,
        };
        return r.Ok && r.AtEnd ? message : null;
    }

    private static void Begin(ByteWriter w, Kind kind, ulong term)
    {
        w.Byte((byte)kind);
        w.UInt64(term);
    }

    private static void WriteVoteRequest(ByteWriter w, Kind kind, ulong term, long lastIndex, ulong lastTerm, bool transfer)
    {
        Begin(w, kind, term);
        w.Int64(lastIndex);
        w.UInt64(lastTerm);
        w.Bool(transfer);
    }

    private static ulong ReadVoteRequestEnd(ref ByteReader r, out bool transfer)
    {
        ulong lastTerm = r.UInt64();
        transfer = r.Bool();
        return lastTerm;
    }

    private static void WriteVoteReply(ByteWriter w, Kind kind, ulong term, bool granted)
    {
        Begin(w, kind, term);
        w.Bool(granted);
    }

    private static void WriteAppendReply(ByteWriter w, AppendReply m)
    {
        Begin(w, Kind.AppendReply, m.Term);
        w.Bool(m.Ok);
        w.Int64(m.Match);
        w.Int64(m.RejectedPrev);
        w.Int64(m.HintIndex);
        w.UInt64(m.HintTerm);
        w.Int64(m.Round);
        w.UInt64(m.Run);
        w.Int64(m.SentMicros);
    }

    private static AppendReply ReadAppendReply(ref ByteReader r) =>
        new()
        {
            Term = r.UInt64(),
            Ok = r.Bool(),
            Match = r.Int64(),
            RejectedPrev = r.Int64(),
            HintIndex = r.Int64(),
            HintTerm = r.UInt64(),
            Round = r.Int64(),
            Run = r.UInt64(),
            SentMicros = r.Int64(),
        };

    /// <summary>Takes the snapshot's identity from the message, and the body's token and length from the receiving host.</summary>
    private static InstallSnapshot? ReadInstall(ref ByteReader r, BodyHandle body)
    {
        ulong term = r.UInt64();
        if (MessageFields.ReadSnapshot(ref r) is not { } offered || offered.Snapshot.Term > term)
            return null;
        return new InstallSnapshot(term, offered.Configuration, body with { Snapshot = offered.Snapshot });
    }

    private static LossQuestion? ReadQuery(ref ByteReader r)
    {
        ulong term = r.UInt64();
        ulong run = r.UInt64();
        return MessageFields.ReadDamaged(ref r) is { } entries ? new LossQuestion(term, run, entries) : null;
    }

    private static LossAnswer? ReadLossAnswer(ref ByteReader r)
    {
        ulong term = r.UInt64();
        ulong asked = r.UInt64();
        ulong run = r.UInt64();
        if (MessageFields.ReadDamaged(ref r) is not { } entries || asked > term)
            return null;
        var words = new LossEvidence[entries.Length];
        for (int i = 0; i < words.Length; i++)
        {
            words[i] = (LossEvidence)r.Byte();
            if (words[i] is not (LossEvidence.Had or LossEvidence.NotThisEntry or LossEvidence.NothingOfItsTerm))
                return null;
        }
        return new LossAnswer(term, asked, run, entries, words);
    }
}
