namespace Quorate.Protocols.Totem;

/// <summary>
/// Encodes log transfers outside the ring. An entry is a kind byte, a term if the kind's top bit is set, a checksum, a length and the
/// payload.
/// </summary>
internal sealed partial class TotemCodec
{
    private static void WriteFetch(ByteWriter w, Fetch m)
    {
        w.Byte((byte)Kind.Fetch);
        w.UInt64(m.Run);
        w.Int64(m.Number);
        Write(w, m.Ring);
        w.Int64(m.Prev);
        w.UInt64(m.PrevTerm);
        w.Int64(m.SnapshotFrom);
    }

    private static Fetch? ReadFetch(ref ByteReader r)
    {
        var m = new Fetch
        {
            Run = r.UInt64(),
            Number = r.Int64(),
            Ring = ReadRing(ref r),
            Prev = r.Int64(),
            PrevTerm = r.UInt64(),
            SnapshotFrom = r.Int64(),
        };
        return m.Prev < 0 || m.SnapshotFrom < 0 ? null : m;
    }

    private static EntryRead WriteSupply(ByteWriter w, Supply m, IEntrySource entries)
    {
        w.Byte((byte)Kind.Supply);
        w.UInt64(m.Run);
        w.Int64(m.Number);
        w.Byte((byte)((m.Matches ? 1 : 0) | (m.SnapshotComes ? 2 : 0)));
        w.Int64(m.Prev);
        w.UInt64(m.PrevTerm);
        w.Int64(m.Decided);
        w.Int32(m.Count);
        ulong term = m.PrevTerm;
        for (long i = m.Prev + 1; i <= m.Last; i++)
        {
            if (entries.Read(i, out var e) is var read and not EntryRead.Here)
                return read;
            if (e.Term < term)
                return EntryRead.Gone; // a later epoch truncated the range
            w.Byte((byte)((byte)e.Kind | (e.Term == term ? 0 : NewTerm)));
            if (e.Term != term)
            {
                term = e.Term;
                w.UInt64(term);
            }
            w.UInt32(e.Checksum);
            w.Sized(e.Payload);
        }
        return EntryRead.Here;
    }

    private Supply? ReadSupply(ref ByteReader r, PayloadChunks chunks)
    {
        ulong run = r.UInt64();
        long number = r.Int64();
        int flags = r.Byte();
        bool matches = (flags & 1) != 0;
        long prev = r.Int64();
        ulong prevTerm = r.UInt64();
        long decided = r.Int64();
        int count = r.Count(MinEntryBytes);
        if (r.Failed || prev < 0 || decided < 0 || (!matches && count > 0))
            return null;
        var entries = _entries.Take(count);
        ulong term = prevTerm;
        for (int i = 0; i < count; i++)
        {
            byte kind = r.Byte();
            if ((kind & NewTerm) != 0)
            {
                ulong next = r.UInt64();
                if (next <= term)
                    return null;
                term = next;
            }
            uint checksum = r.UInt32();
            var payload = r.Sized();
            var what = (EntryKind)(kind & ~NewTerm);
            if (r.Failed || term == 0 || !IsSound(what, payload, checksum))
                return null;
            entries[i] = new TermedEntry(term, new Entry(what, chunks.Copy(payload, checksum)));
        }
        return new Supply
        {
            Run = run,
            Number = number,
            Matches = matches,
            Prev = prev,
            PrevTerm = prevTerm,
            Last = prev + count,
            Decided = decided,
            SnapshotComes = (flags & 2) != 0,
            Entries = entries.AsMemory(0, count),
        };
    }

    private static void WriteSnapshot(ByteWriter w, SupplySnapshot m)
    {
        w.Byte((byte)Kind.SupplySnapshot);
        w.WriteSnapshot(m.Body.Snapshot, m.Configuration);
    }

    /// <summary>Combines the snapshot identity from the sender with the token and length from the receiving host.</summary>
    private static SupplySnapshot? ReadSnapshot(ref ByteReader r, BodyHandle body)
    {
        if (MessageFields.ReadSnapshot(ref r) is not { } offered)
            return null;
        return new SupplySnapshot(offered.Configuration, body with { Snapshot = offered.Snapshot });
    }
}
