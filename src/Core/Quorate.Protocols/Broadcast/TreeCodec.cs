namespace Quorate.Protocols.Broadcast;

/// <summary>Encodes broadcast tree messages. Malformed or truncated input decodes to null.</summary>
internal static class TreeCodec
{
    private const byte Format = 1;
    private const int MinRangeBytes = 31;

    /// <summary>The message kinds of the wire format.</summary>
    private enum Kind : byte
    {
        Gossip = 1,
        Have,
        Answer,
        Graft,
        Prune,
    }

    public static void Encode(TreeMessage message, ByteWriter into)
    {
        into.Byte(Format);
        switch (message)
        {
            case TreeGossip m:
                Begin(into, Kind.Gossip, m.Source, m.Incarnation);
                into.Int64(m.Number);
                Write(into, m.Reach);
                into.Bytes(m.Payload.Span);
                break;
            case TreeHave m:
                into.Byte((byte)(m.Answers ? Kind.Answer : Kind.Have));
                into.Int32(m.Ranges.Count);
                foreach (var range in m.Ranges)
                    Write(into, range);
                break;
            case TreeGraft m:
                Begin(into, Kind.Graft, m.Source, m.Incarnation);
                into.Int64(m.After);
                into.Int64(m.Before);
                into.Int64(m.AgeMicros);
                break;
            case TreePrune m:
                Begin(into, Kind.Prune, m.Source, m.Incarnation);
                break;
            default:
                throw new ArgumentException($"{message.GetType().Name} is not a broadcast tree message", nameof(message));
        }
    }

    /// <summary>Decodes a message. The payload is copied, so the caller may reuse the buffer.</summary>
    public static TreeMessage? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        if (r.Byte() != Format)
            return null;
        var kind = (Kind)r.Byte();
        if (kind is Kind.Have or Kind.Answer)
        {
            var ranges = new TreeRange[r.Count(MinRangeBytes)];
            for (int i = 0; i < ranges.Length; i++)
                ranges[i] = ReadRange(ref r);
            return r.Ok && r.AtEnd ? new TreeHave(ranges, kind == Kind.Answer) : null;
        }
        var source = new ReplicaId(r.Byte());
        ulong incarnation = r.UInt64();
        if (source.IsNone)
            r.Fail();
        TreeMessage? message = kind switch
        {
            Kind.Gossip => ReadGossip(ref r, source, incarnation),
            Kind.Graft => new TreeGraft(source, incarnation, ReadNumber(ref r), ReadNumber(ref r), ReadNumber(ref r)),
            Kind.Prune => new TreePrune(source, incarnation),
            _ => null,
        };
        return r.Ok && r.AtEnd ? message : null;
    }

    private static void Begin(ByteWriter into, Kind kind, ReplicaId source, ulong incarnation)
    {
        into.Byte((byte)kind);
        into.Byte(source.Value);
        into.UInt64(incarnation);
    }

    private static TreeGossip? ReadGossip(ref ByteReader r, ReplicaId source, ulong incarnation)
    {
        long number = ReadNumber(ref r);
        var reach = ReadReach(ref r);
        if (number == 0)
            r.Fail();
        return r.Failed ? null : new TreeGossip(source, incarnation, number, reach, r.Bytes(r.Remaining).ToArray());
    }

    private static void Write(ByteWriter into, in TreeRange range)
    {
        into.Byte(range.Source.Value);
        into.UInt64(range.Incarnation);
        into.Int64(range.First);
        into.Int64(range.Last);
        Write(into, range.Reach);
        into.Byte(range.Ask.Value);
    }

    private static TreeRange ReadRange(ref ByteReader r)
    {
        var source = new ReplicaId(r.Byte());
        if (source.IsNone)
            r.Fail();
        return new TreeRange(source, r.UInt64(), ReadNumber(ref r), ReadNumber(ref r), ReadReach(ref r), new ReplicaId(r.Byte()));
    }

    private static long ReadNumber(ref ByteReader r)
    {
        long number = r.Int64();
        if (number is < 0 or > TreeGraft.AnyAge)
            r.Fail(); // no valid number is this large
        return number;
    }

    /// <summary>Writes a reach without the trailing zeros of its member set. Member IDs are small, so most of the set is omitted.</summary>
    private static void Write(ByteWriter into, in TreeReach reach)
    {
        into.UInt32(reach.Version);
        int at = into.Length;
        into.Byte(0);
        int length = 0;
        for (int i = 0; i < 32; i++)
        {
            byte eight = (byte)(WordOf(reach.Members, i / 8) >> i % 8 * 8);
            into.Byte(eight);
            if (eight != 0)
                length = i + 1;
        }
        into.Length = at + 1 + length;
        into.WrittenMutable[at] = (byte)length;
    }

    private static ulong WordOf(in MemberSet set, int word) =>
        word switch
        {
            0 => set.A,
            1 => set.B,
            2 => set.C,
            _ => set.D,
        };

    private static TreeReach ReadReach(ref ByteReader r)
    {
        uint version = r.UInt32();
        int length = r.Byte();
        if (length > 32)
            r.Fail();
        var bytes = r.Bytes(length);
        Span<ulong> words = stackalloc ulong[4];
        words.Clear();
        for (int i = 0; i < bytes.Length; i++)
            words[i / 8] |= (ulong)bytes[i] << i % 8 * 8;
        return new TreeReach(version, new MemberSet(words[0], words[1], words[2], words[3]));
    }
}
