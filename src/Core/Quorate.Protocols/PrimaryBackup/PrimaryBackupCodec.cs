using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>
/// Encodes and decodes primary-backup messages in format 1: a format byte, a kind byte, then the fields in little-endian order. Every count
/// is checked against the remaining bytes. The entries of an Append are an <see cref="EntryRun"/>.
/// </summary>
internal sealed class PrimaryBackupCodec(int maxEntryBytes = Limits.MaxEntryBytes) : IProtocolCodec
{
    public const byte Format = 1;
    private readonly EntryRun _run = new(maxEntryBytes, hasConfigurations: false);

    private enum Kind : byte
    {
        ViewNews = 1,
        Append,
        AppendReply,
        InstallSnapshot,
        ReadIndex,
        ReadIndexReply,
    }

    public EntryRead Encode(ProtocolMessage message, IEntrySource entries, ByteWriter into)
    {
        into.Byte(Format);
        switch (message)
        {
            case Append m:
                return m.Write(into, (byte)Kind.Append, entries);
            case AppendReply m:
                WriteReply(into, m);
                break;
            case ViewNews m:
                into.Byte((byte)Kind.ViewNews);
                into.Sized(m.Row.Span);
                break;
            case InstallSnapshot m:
                Begin(into, Kind.InstallSnapshot, m.Term);
                into.Int64(m.Body.Snapshot.Index);
                into.UInt64(m.Body.Snapshot.Term);
                into.UInt64(m.Body.Snapshot.Digest);
                break;
            case ReadIndex m:
                m.Write(into, (byte)Kind.ReadIndex);
                break;
            case ReadIndexReply m:
                m.Write(into, (byte)Kind.ReadIndexReply);
                break;
            default:
                throw new ArgumentException($"{message.GetType().Name} is not a primary-backup message", nameof(message));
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
            Kind.ViewNews => new ViewNews(Payload.Of(r.Sized().ToArray())),
            Kind.Append => Append.Read(ref r, _run, chunks),
            Kind.AppendReply => ReadReply(ref r),
            Kind.InstallSnapshot => ReadInstall(ref r, body),
            Kind.ReadIndex => new ReadIndex(r.UInt64(), r.Int64()),
            Kind.ReadIndexReply => new ReadIndexReply(r.UInt64(), r.Int64(), r.Int64(), r.Bool()),
            _ => null,
        };
        return r.Ok && r.AtEnd ? message : null;
    }

    private static void Begin(ByteWriter w, Kind kind, ulong term)
    {
        w.Byte((byte)kind);
        w.UInt64(term);
    }

    private static void WriteReply(ByteWriter w, AppendReply m)
    {
        Begin(w, Kind.AppendReply, m.Term);
        w.UInt64(m.Run);
        w.Byte((byte)m.Result);
        w.Int64(m.Match);
        w.Int64(m.RejectedPrev);
        w.Int64(m.HintIndex);
        w.UInt64(m.HintTerm);
        w.Int64(m.Round);
        w.Int64(m.SentMicros);
    }

    private static AppendReply? ReadReply(ref ByteReader r)
    {
        var reply = new AppendReply
        {
            Term = r.UInt64(),
            Run = r.UInt64(),
            Result = (AppendResult)r.Byte(),
            Match = r.Int64(),
            RejectedPrev = r.Int64(),
            HintIndex = r.Int64(),
            HintTerm = r.UInt64(),
            Round = r.Int64(),
            SentMicros = r.Int64(),
        };
        return reply.Result is >= AppendResult.Holds and <= AppendResult.TooOld ? reply : null;
    }

    /// <summary>Takes the snapshot's identity from the message, and the body's token and length from the receiving host.</summary>
    private static InstallSnapshot? ReadInstall(ref ByteReader r, BodyHandle body)
    {
        ulong term = r.UInt64();
        var snapshot = new SnapshotIdentity(r.Int64(), r.UInt64(), r.UInt64());
        return r.Failed || snapshot.Index <= 0 || snapshot.Term > term
            ? null
            : new InstallSnapshot(term, body with { Snapshot = snapshot });
    }
}
