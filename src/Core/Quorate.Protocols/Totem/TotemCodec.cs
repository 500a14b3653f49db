namespace Quorate.Protocols.Totem;

/// <summary>
/// Encodes Totem messages. Format 1 is a format byte, a kind byte and the little-endian fields. Counts are validated before any allocation
/// (totem.md §3, race 24). The entries of a Supply are valid only until the next one is decoded; a Regular owns its entries.
/// </summary>
internal sealed partial class TotemCodec(int maxEntryBytes = Limits.MaxEntryBytes) : IProtocolCodec
{
    public const byte Format = 1;

    /// <summary>The maximum number of members on a ring.</summary>
    public const int MaxMembers = 128;

    private const int MinEntryBytes = 9;
    private const int MinMemberInfoBytes = 2;
    private const byte NewTerm = 0x80;
    private readonly DecodedEntries<TermedEntry> _entries = new();

    /// <summary>The message kinds of the wire format.</summary>
    private enum Kind : byte
    {
        Regular = 1,
        Token,
        Join,
        Probe,
        CommitToken,
        Wanted,
        Held,
        Fetch,
        Supply,
        SupplySnapshot,
    }

    public EntryRead Encode(ProtocolMessage message, IEntrySource entries, ByteWriter into)
    {
        into.Byte(Format);
        switch (message)
        {
            case Regular m:
                into.Byte((byte)Kind.Regular);
                Write(into, m);
                return EntryRead.Here;
            case Token m:
                WriteToken(into, m);
                return EntryRead.Here;
            case Join m:
                WriteJoin(into, m);
                return EntryRead.Here;
            case Probe m:
                WriteProbe(into, m);
                return EntryRead.Here;
            case CommitToken m:
                WriteCommitToken(into, m);
                return EntryRead.Here;
            case Wanted m:
                into.Byte((byte)Kind.Wanted);
                Write(into, m.Ring);
                return EntryRead.Here;
            case Held m:
                into.Byte((byte)Kind.Held);
                Write(into, m.Ring);
                into.Int64(m.Mark);
                into.Int64(m.Decided);
                return EntryRead.Here;
            case Fetch m:
                WriteFetch(into, m);
                return EntryRead.Here;
            case Supply m:
                return WriteSupply(into, m, entries);
            case SupplySnapshot m:
                WriteSnapshot(into, m);
                return EntryRead.Here;
            default:
                throw new ArgumentException($"{message.GetType().Name} is not a Totem message", nameof(message));
        }
    }

    public ProtocolMessage? Decode(ReadOnlySpan<byte> bytes, PayloadChunks chunks, BodyHandle body)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format)
            return null;
        ProtocolMessage? message = (Kind)r.Byte() switch
        {
            Kind.Regular => ReadRegular(ref r, chunks, inner: false),
            Kind.Token => ReadToken(ref r),
            Kind.Join => ReadJoin(ref r),
            Kind.Probe => ReadProbe(ref r),
            Kind.CommitToken => ReadCommitToken(ref r),
            Kind.Wanted => ReadRing(ref r) is { IsNone: false } ring ? new Wanted(ring) : null,
            Kind.Held => ReadRing(ref r) is { IsNone: false } ring ? new Held(ring, r.Int64(), r.Int64()) : null,
            Kind.Fetch => ReadFetch(ref r),
            Kind.Supply => ReadSupply(ref r, chunks),
            Kind.SupplySnapshot => ReadSnapshot(ref r, body),
            _ => null,
        };
        return r.Ok && r.AtEnd ? message : null;
    }

    // ---- Fields

    private static void Write(ByteWriter w, in RingId ring)
    {
        w.Byte(ring.Representative.Value);
        w.UInt64(ring.Run);
        w.UInt64(ring.Number);
    }

    private static RingId ReadRing(ref ByteReader r) => new(new ReplicaId(r.Byte()), r.UInt64(), r.UInt64());

    /// <summary>Writes a mask byte followed by the nonzero ones of the set's four words.</summary>
    private static void Write(ByteWriter w, in MemberSet set)
    {
        w.Byte((byte)((set.A != 0 ? 1 : 0) | (set.B != 0 ? 2 : 0) | (set.C != 0 ? 4 : 0) | (set.D != 0 ? 8 : 0)));
        if (set.A != 0)
            w.UInt64(set.A);
        if (set.B != 0)
            w.UInt64(set.B);
        if (set.C != 0)
            w.UInt64(set.C);
        if (set.D != 0)
            w.UInt64(set.D);
    }

    private static MemberSet ReadSet(ref ByteReader r)
    {
        int words = r.Byte();
        if (words > 15)
            r.Fail();
        var set = new MemberSet(
            (words & 1) != 0 ? r.UInt64() : 0,
            (words & 2) != 0 ? r.UInt64() : 0,
            (words & 4) != 0 ? r.UInt64() : 0,
            (words & 8) != 0 ? r.UInt64() : 0
        );
        if ((set.A & 1) != 0 || (set.D & 1UL << 63) != 0)
            r.Fail(); // 0 and 255 are not valid member IDs
        return set;
    }

    private static void Write(ByteWriter w, in LogClaim claim)
    {
        w.UInt64(claim.Term);
        w.Int64(claim.Last);
    }

    private static LogClaim ReadClaim(ref ByteReader r) => new(r.UInt64(), r.Int64());

    // ---- Regular messages

    private static void Write(ByteWriter w, Regular m)
    {
        Write(w, m.Ring);
        w.Int64(m.Seq);
        w.Byte(m.Origin.Value);
        w.Byte((byte)((byte)m.Content | (m.Safe ? 0x80 : 0)));
        if (m.Content == RingContent.Old)
        {
            Write(w, m.Old!);
            return;
        }
        w.Int32(m.Entries.Length);
        foreach (var e in m.Entries)
        {
            w.Byte((byte)e.Kind);
            w.UInt32(e.Payload.Checksum);
            w.Sized(e.Payload.Span);
        }
    }

    private Regular? ReadRegular(ref ByteReader r, PayloadChunks chunks, bool inner)
    {
        var ring = ReadRing(ref r);
        long seq = r.Int64();
        var origin = new ReplicaId(r.Byte());
        int what = r.Byte();
        var content = (RingContent)(what & 0x7f);
        if (r.Failed || ring.IsNone || seq < 1 || origin.IsNone || content is < RingContent.Entries or > RingContent.Old)
            return null;
        if (content == RingContent.Old)
        {
            if (inner || ReadRegular(ref r, chunks, inner: true) is not { } old)
                return null; // messages nest only one level deep
            return new Regular
            {
                Ring = ring,
                Seq = seq,
                Origin = origin,
                Content = content,
                Old = old,
            };
        }
        var entries = new Entry[r.Count(MinEntryBytes)];
        for (int i = 0; i < entries.Length; i++)
        {
            var kind = (EntryKind)r.Byte();
            uint checksum = r.UInt32();
            var payload = r.Sized();
            if (r.Failed || !IsSound(kind, payload, checksum))
                return null;
            entries[i] = new Entry(kind, chunks.Copy(payload, checksum));
        }
        return r.Failed || entries.Length == 0
            ? null
            : new Regular
            {
                Ring = ring,
                Seq = seq,
                Origin = origin,
                Content = content,
                Safe = (what & 0x80) != 0,
                Entries = entries,
            };
    }

    /// <summary>Validates an entry against its original checksum, so that corruption does not spread.</summary>
    private bool IsSound(EntryKind kind, ReadOnlySpan<byte> payload, uint checksum) =>
        kind is EntryKind.Command or EntryKind.TermOpened or EntryKind.Configuration
        && payload.Length <= maxEntryBytes
        && Crc32C.Of(payload) == checksum;

    // ---- The token

    private static void WriteToken(ByteWriter w, Token m)
    {
        w.Byte((byte)Kind.Token);
        Write(w, m.Ring);
        w.Int64(m.Number);
        var t = m.Fields;
        w.Int64(t.Seq);
        w.Int64(t.Aru);
        w.Byte(t.AruHolder.Value);
        w.Int32(t.Sent);
        w.Int32(t.Waiting);
        w.Byte(t.RestsAt.Value);
        w.Int32(t.RestMicros);
        w.Byte((byte)Math.Min(t.Hurry, byte.MaxValue));
        w.Bool(t.Exchanging);
        if (t.Exchanging)
        {
            Write(w, t.Done);
            w.Int64(t.InstallSeq);
            Write(w, t.Complete);
        }
        w.Byte((byte)m.Requests.Length);
        foreach (long seq in m.Requests)
            w.Int64(seq);
        w.Byte((byte)m.Marks.Length);
        foreach (long mark in m.Marks)
            w.Int64(mark);
    }

    private static Token? ReadToken(ref ByteReader r)
    {
        var ring = ReadRing(ref r);
        long number = r.Int64();
        var t = new TokenFields
        {
            Seq = r.Int64(),
            Aru = r.Int64(),
            AruHolder = new ReplicaId(r.Byte()),
            Sent = r.Int32(),
            Waiting = r.Int32(),
            RestsAt = new ReplicaId(r.Byte()),
            RestMicros = r.Int32(),
            Hurry = r.Byte(),
            InstallSeq = -1,
        };
        if (r.Bool())
        {
            t.Done = ReadSet(ref r);
            t.InstallSeq = r.Int64();
            t.Complete = ReadSet(ref r);
        }
        var requests = new long[r.Byte()];
        if (requests.Length > TotemRing.MaxRequests)
            return null;
        for (int i = 0; i < requests.Length; i++)
            requests[i] = r.Int64();
        var marks = new long[r.Byte()];
        for (int i = 0; i < marks.Length; i++)
            marks[i] = r.Int64();
        bool sound =
            t.Seq >= 0
            && t.Aru >= 0
            && t.Aru <= t.Seq
            && t.RestMicros >= 0
            && t.InstallSeq >= -1
            && t.InstallSeq <= t.Seq
            && marks.Length is > 0 and <= MaxMembers;
        return r.Failed || ring.IsNone || !sound ? null : new Token(ring, number, t, requests, marks);
    }

    // ---- Join and Probe

    private static void WriteGreeting(ByteWriter w, Greeting m)
    {
        w.UInt64(m.Run);
        w.Int64(m.Number);
        Write(w, m.Heard);
        Write(w, m.Mutual);
        Write(w, m.Claim);
    }

    private static void WriteJoin(ByteWriter w, Join m)
    {
        w.Byte((byte)Kind.Join);
        WriteGreeting(w, m);
        w.UInt64(m.RingNumber);
        Write(w, m.Proposed);
        Write(w, m.Failed);
        Write(w, m.Down);
        Write(w, m.Voters);
        w.Byte((byte)((m.Quorate ? 1 : 0) | (m.Aside ? 2 : 0)));
    }

    private static Join ReadJoin(ref ByteReader r)
    {
        var run = r.UInt64();
        var number = r.Int64();
        var heard = ReadSet(ref r);
        var mutual = ReadSet(ref r);
        var claim = ReadClaim(ref r);
        var ringNumber = r.UInt64();
        var proposed = ReadSet(ref r);
        var failed = ReadSet(ref r);
        var down = ReadSet(ref r);
        var voters = ReadSet(ref r);
        var flags = r.Byte();
        return new Join
        {
            Run = run,
            Number = number,
            Heard = heard,
            Mutual = mutual,
            Claim = claim,
            RingNumber = ringNumber,
            Proposed = proposed,
            Failed = failed,
            Down = down,
            Voters = voters,
            Quorate = (flags & 1) != 0,
            Aside = (flags & 2) != 0,
        };
    }

    private static void WriteProbe(ByteWriter w, Probe m)
    {
        w.Byte((byte)Kind.Probe);
        WriteGreeting(w, m);
        Write(w, m.Ring);
        Write(w, m.On);
        w.Int64(m.Decided);
        w.Bool(m.Feeds);
    }

    private static Probe? ReadProbe(ref ByteReader r)
    {
        var run = r.UInt64();
        var number = r.Int64();
        var heard = ReadSet(ref r);
        var mutual = ReadSet(ref r);
        var claim = ReadClaim(ref r);
        var ring = ReadRing(ref r);
        var on = ReadSet(ref r);
        var decided = r.Int64();
        var feeds = r.Bool();
        return ring.IsNone || decided < 0
            ? null
            : new Probe
            {
                Run = run,
                Number = number,
                Heard = heard,
                Mutual = mutual,
                Claim = claim,
                Ring = ring,
                On = on,
                Decided = decided,
                Feeds = feeds,
            };
    }

    // ---- The commit token

    private static void WriteCommitToken(ByteWriter w, CommitToken m)
    {
        w.Byte((byte)Kind.CommitToken);
        Write(w, m.Ring);
        w.Int32(m.Hop);
        w.Int32(m.MemberInfos.Length);
        foreach (var s in m.MemberInfos)
        {
            w.Byte(s.Id.Value);
            w.Bool(s.Filled);
            if (!s.Filled)
                continue;
            w.UInt64(s.Directory);
            w.UInt64(s.Run);
            Write(w, s.Old);
            w.Int64(s.Aru);
            w.Int64(s.High);
            w.Int64(s.Stable);
            Write(w, s.Obliged);
        }
    }

    private static CommitToken? ReadCommitToken(ref ByteReader r)
    {
        var ring = ReadRing(ref r);
        int hop = r.Int32();
        int count = r.Count(MinMemberInfoBytes);
        if (r.Failed || ring.IsNone || count is < 2 or > MaxMembers || hop < 1 || hop > 2 * count)
            return null;
        var ringMembers = new RingMemberInfo[count];
        for (int i = 0; i < count; i++)
        {
            var id = new ReplicaId(r.Byte());
            ringMembers[i] = r.Bool()
                ? new RingMemberInfo(id)
                {
                    Filled = true,
                    Directory = r.UInt64(),
                    Run = r.UInt64(),
                    Old = ReadRing(ref r),
                    Aru = r.Int64(),
                    High = r.Int64(),
                    Stable = r.Int64(),
                    Obliged = ReadSet(ref r),
                }
                : new RingMemberInfo(id);
            bool ascends = !id.IsNone && id.Value < 255 && (i == 0 || id > ringMembers[i - 1].Id);
            // Members fill in their entries in ring order as the token passes.
            bool sound = ringMembers[i].Aru >= 0 && ringMembers[i].Aru <= ringMembers[i].High && ringMembers[i].Filled == i < hop;
            if (r.Failed || !ascends || !sound)
                return null;
        }
        return new CommitToken(ring, hop, ringMembers);
    }
}
