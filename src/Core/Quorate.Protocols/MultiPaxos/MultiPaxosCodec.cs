using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>
/// Encodes and decodes Multi-Paxos messages in format 1: a format byte, a kind byte, then the fields in little-endian order, with each
/// ballot as one number. Every count is checked against the remaining bytes before anything is allocated. An entry consists of a kind byte
/// (whose top bit means that a new stamp follows), checksum, length and payload. Decoded entries live in the codec's buffer until the next
/// call, so each host has its own codec and handles a message in the step that decoded it.
/// </summary>
internal sealed class MultiPaxosCodec(int maxEntryBytes = Limits.MaxEntryBytes) : IProtocolCodec
{
    public const byte Format = 1;
    private const byte NewStamp = 0x80;
    private const int MinEntryBytes = 9;
    private const int RunBytes = 25;
    private readonly DecodedEntries<StampedEntry> _entries = new();

    private enum Kind : byte
    {
        PrePrepare = 1,
        PrePrepareReply,
        Prepare,
        Promised,
        Rejected,
        Fetch,
        Values,
        Accept,
        Accepted,
        Install,
        Installed,
        HandOver,
        ReadIndex,
        ReadIndexReply,
    }

    public EntryRead Encode(ProtocolMessage message, IEntrySource entries, ByteWriter into)
    {
        into.Byte(Format);
        switch (message)
        {
            case Accept m:
                return WriteAccept(into, m, entries);
            case Accepted m:
                WriteAccepted(into, m);
                break;
            case Values m:
                return WriteValues(into, m, entries);
            case Promised m:
                WritePromised(into, m);
                break;
            case Install m:
                Begin(into, Kind.Install, m.Ballot);
                into.WriteSnapshot(m.Body.Snapshot, m.Configuration);
                break;
            case PrePrepare m:
                Begin(into, Kind.PrePrepare, m.Ballot);
                break;
            case PrePrepareReply m:
                Begin(into, Kind.PrePrepareReply, m.Ballot);
                into.Bool(m.Granted);
                into.UInt64(m.Promised.Term);
                Write(into, m.Chosen);
                into.Bool(m.Feeds);
                break;
            case Prepare m:
                Begin(into, Kind.Prepare, m.Ballot);
                into.Int64(m.From);
                into.Bool(m.More);
                into.UInt64(m.HandedOverBy.Term);
                break;
            case Rejected m:
                Begin(into, Kind.Rejected, m.Ballot);
                into.UInt64(m.Promised.Term);
                break;
            case Fetch m:
                into.Byte((byte)Kind.Fetch);
                into.Int64(m.Token);
                into.Int64(m.First);
                into.Int64(m.Last);
                break;
            case Installed m:
                Begin(into, Kind.Installed, m.Ballot);
                into.Int64(m.UpTo);
                into.UInt64(m.Run);
                into.Int64(m.SentMicros);
                into.Bool(m.TooOld);
                break;
            case HandOver m:
                Begin(into, Kind.HandOver, m.Ballot);
                break;
            case ReadIndex m:
                m.Write(into, (byte)Kind.ReadIndex);
                break;
            case ReadIndexReply m:
                m.Write(into, (byte)Kind.ReadIndexReply);
                break;
            default:
                throw new ArgumentException($"{message.GetType().Name} is not a Multi-Paxos message", nameof(message));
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
            Kind.Accept => ReadAccept(ref r, chunks),
            Kind.Accepted => ReadAccepted(ref r),
            Kind.Values => ReadValues(ref r, chunks),
            Kind.Promised => ReadPromised(ref r),
            Kind.Install => ReadInstall(ref r, body),
            Kind.PrePrepare => new PrePrepare(ReadBallot(ref r)),
            Kind.PrePrepareReply => new PrePrepareReply(ReadBallot(ref r), r.Bool(), ReadBallot(ref r), ReadKnown(ref r), r.Bool()),
            Kind.Prepare => new Prepare(ReadBallot(ref r), ReadIndex(ref r), r.Bool(), ReadBallot(ref r)),
            Kind.Rejected => new Rejected(ReadBallot(ref r), ReadBallot(ref r)),
            Kind.Fetch => new Fetch(r.Int64(), ReadIndex(ref r), ReadIndex(ref r)),
            Kind.Installed => new Installed(ReadBallot(ref r), ReadIndex(ref r), r.UInt64(), r.Int64(), r.Bool()),
            Kind.HandOver => new HandOver(ReadBallot(ref r)),
            Kind.ReadIndex => new ReadIndex(r.UInt64(), r.Int64()),
            Kind.ReadIndexReply => new ReadIndexReply(r.UInt64(), r.Int64(), r.Int64(), r.Bool()),
            _ => null,
        };
        return r.Ok && r.AtEnd ? message : null;
    }

    // ---- Fields

    private static void Begin(ByteWriter w, Kind kind, Ballot ballot)
    {
        w.Byte((byte)kind);
        w.UInt64(ballot.Term);
    }

    private static Ballot ReadBallot(ref ByteReader r)
    {
        var ballot = Ballot.Of(r.UInt64());
        if (ballot.Round >= Ballot.MaxRound || ballot.Round == 0 != ballot.Owner.IsNone)
            r.Fail();
        return ballot;
    }

    private static long ReadIndex(ref ByteReader r)
    {
        long index = r.Int64();
        if (index < 0)
            r.Fail();
        return index;
    }

    private static void Write(ByteWriter w, in KnownChosen known)
    {
        w.Int64(known.Index);
        w.UInt64(known.Ballot);
    }

    private static KnownChosen ReadKnown(ref ByteReader r) => new(ReadIndex(ref r), r.UInt64());

    private static void Write(ByteWriter w, AcceptedRun[] runs)
    {
        w.Int32(runs.Length);
        foreach (var run in runs)
        {
            w.Int64(run.First);
            w.Int64(run.Last);
            w.UInt64(run.Ballot);
            w.Bool(run.Lost);
        }
    }

    /// <summary>Reads the accepted ranges, which must be ascending and contiguous.</summary>
    private static AcceptedRun[] ReadRuns(ref ByteReader r)
    {
        int count = r.Count(RunBytes);
        if (count > Limits.MaxPromiseRuns)
            r.Fail();
        if (r.Failed || count == 0)
            return [];
        var runs = new AcceptedRun[count];
        for (int i = 0; i < count; i++)
        {
            runs[i] = new AcceptedRun(r.Int64(), r.Int64(), r.UInt64(), r.Bool());
            if (runs[i].First <= 0 || runs[i].Last < runs[i].First || (i > 0 && runs[i].First != runs[i - 1].Last + 1))
                r.Fail();
        }
        return runs;
    }

    // ---- Promises

    private static void WritePromised(ByteWriter w, Promised m)
    {
        Begin(w, Kind.Promised, m.Ballot);
        Write(w, m.Chosen);
        w.Bool(m.Feeds);
        w.Int64(m.Last);
        w.UInt64(m.Run);
        w.Int64(m.SentMicros);
        Write(w, m.Runs);
    }

    private static Promised? ReadPromised(ref ByteReader r)
    {
        var m = new Promised
        {
            Ballot = ReadBallot(ref r),
            Chosen = ReadKnown(ref r),
            Feeds = r.Bool(),
            Last = ReadIndex(ref r),
            Run = r.UInt64(),
            SentMicros = r.Int64(),
            Runs = ReadRuns(ref r),
        };
        bool sound = m.Chosen.Index <= m.Last && (m.Runs.Length == 0 || m.Runs[^1].Last <= m.Last);
        return sound ? m : null;
    }

    // ---- Entries

    private static EntryRead WriteEntries(ByteWriter w, IEntrySource entries, long first, long last, ulong max)
    {
        w.Int32((int)(last - first + 1));
        ulong stamp = 0;
        for (long i = first; i <= last; i++)
        {
            if (entries.Read(i, out var e) is var read and not EntryRead.Here)
                return read;
            if (e.Term > max)
                return EntryRead.Gone; // the slot has since been overwritten in a higher ballot
            w.Byte((byte)((byte)e.Kind | (e.Term == stamp ? 0 : NewStamp)));
            if (e.Term != stamp)
            {
                stamp = e.Term;
                w.UInt64(stamp);
            }
            w.UInt32(e.Checksum);
            w.Sized(e.Payload);
        }
        return EntryRead.Here;
    }

    private ReadOnlyMemory<StampedEntry> ReadEntries(ref ByteReader r, PayloadChunks chunks, ulong max)
    {
        int count = r.Count(MinEntryBytes);
        if (r.Failed)
            return default;
        var entries = _entries.Take(count);
        ulong stamp = 0;
        for (int i = 0; i < count; i++)
        {
            byte kind = r.Byte();
            if ((kind & NewStamp) != 0)
                stamp = r.UInt64();
            uint checksum = r.UInt32();
            var payload = r.Sized();
            var entryKind = (EntryKind)(kind & ~NewStamp);
            bool sound =
                r.Ok
                && stamp > 0
                && stamp <= max
                && payload.Length <= maxEntryBytes
                && entryKind is >= EntryKind.Command and <= EntryKind.Noop
                && Crc32C.Of(payload) == checksum; // an end-to-end checksum, so corrupt data is never passed on
            if (!sound)
            {
                r.Fail();
                return default;
            }
            entries[i] = new StampedEntry(stamp, new Entry(entryKind, chunks.Copy(payload, checksum)));
        }
        return entries.AsMemory(0, count);
    }

    private static EntryRead WriteValues(ByteWriter w, Values m, IEntrySource entries)
    {
        Begin(w, Kind.Values, m.Promised);
        w.Int64(m.Token);
        w.Int64(m.First);
        w.Int64(m.Chosen);
        return WriteEntries(w, entries, m.First, m.Last, m.Promised.Term);
    }

    private Values ReadValues(ref ByteReader r, PayloadChunks chunks)
    {
        var promised = ReadBallot(ref r);
        long token = r.Int64();
        long first = ReadIndex(ref r);
        long chosen = ReadIndex(ref r);
        var entries = ReadEntries(ref r, chunks, promised.Term);
        return new Values
        {
            Promised = promised,
            Token = token,
            First = first,
            Last = first + entries.Length - 1,
            Chosen = chosen,
            Entries = entries,
        };
    }

    private const byte HasKnown = 1;
    private const byte HasRestamped = 2;
    private const byte IsConnected = 4;

    private static EntryRead WriteAccept(ByteWriter w, Accept m, IEntrySource entries)
    {
        Begin(w, Kind.Accept, m.Ballot);
        w.Byte((byte)((m.Known.Index > 0 ? HasKnown : 0) | (m.Restamped.Length > 0 ? HasRestamped : 0) | (m.Connected ? IsConnected : 0)));
        w.Int64(m.Behind);
        w.Int64(m.Chosen);
        w.Int64(m.Round);
        w.Int64(m.ProvenMicros);
        w.UInt64(m.ProvenLife);
        if (m.Known.Index > 0)
            Write(w, m.Known);
        if (m.Restamped.Length > 0)
            Write(w, m.Restamped);
        return WriteEntries(w, entries, m.First, m.Last, m.Ballot.Term);
    }

    private Accept? ReadAccept(ref ByteReader r, PayloadChunks chunks)
    {
        var ballot = ReadBallot(ref r);
        byte flags = r.Byte();
        long behind = ReadIndex(ref r);
        long chosen = ReadIndex(ref r);
        long round = r.Int64();
        long proven = r.Int64();
        ulong provenLife = r.UInt64();
        var known = (flags & HasKnown) != 0 ? ReadKnown(ref r) : default;
        AcceptedRun[] restamped = (flags & HasRestamped) != 0 ? ReadRuns(ref r) : [];
        var entries = ReadEntries(ref r, chunks, ballot.Term);
        if (r.Failed || flags > 7 || ballot.IsNone)
            return null;
        var span = entries.Span;
        for (int i = 0; i < span.Length; i++)
            if (span[i].Ballot != ballot.Term && behind + 1 + i > chosen)
                return null; // only a chosen entry keeps an older stamp
        return new Accept
        {
            Ballot = ballot,
            Behind = behind,
            Last = behind + entries.Length,
            Chosen = chosen,
            Known = known,
            Restamped = restamped,
            Round = round,
            Connected = (flags & IsConnected) != 0,
            ProvenMicros = proven,
            ProvenLife = provenLife,
            Entries = entries,
        };
    }

    private static void WriteAccepted(ByteWriter w, Accepted m)
    {
        Begin(w, Kind.Accepted, m.Ballot);
        w.Int64(m.UpTo);
        w.Int64(m.Missed);
        w.Int64(m.Ruling);
        w.Int64(m.Round);
        w.Int64(m.LeaseMicros);
        w.UInt64(m.Run);
        w.Int64(m.SentMicros);
    }

    private static Accepted ReadAccepted(ref ByteReader r) =>
        new()
        {
            Ballot = ReadBallot(ref r),
            UpTo = ReadIndex(ref r),
            Missed = ReadIndex(ref r),
            Ruling = ReadIndex(ref r),
            Round = r.Int64(),
            LeaseMicros = ReadIndex(ref r),
            Run = r.UInt64(),
            SentMicros = r.Int64(),
        };

    // ---- Snapshots

    /// <summary>Takes the snapshot's identity from the message, and the body's token and length from the receiving host.</summary>
    private static Install? ReadInstall(ref ByteReader r, BodyHandle body)
    {
        var ballot = ReadBallot(ref r);
        if (MessageFields.ReadSnapshot(ref r) is not { } offered || offered.Snapshot.Term > ballot.Term)
            return null;
        return new Install(ballot, offered.Configuration, body with { Snapshot = offered.Snapshot });
    }
}
