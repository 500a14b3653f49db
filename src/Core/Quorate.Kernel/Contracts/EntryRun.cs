namespace Quorate.Kernel;

/// <summary>A log entry in transit, with the term in which it was proposed.</summary>
internal readonly record struct TermedEntry(ulong Term, Entry Entry);

/// <summary>
/// Encodes consecutive log entries for protocols whose terms only increase: an Int32 count, then each entry's kind, checksum, length and
/// payload. The top bit of the kind means that a new term follows. Decoded entries share one buffer that is valid until the next read,
/// which is safe because a host processes each message in the step that decodes it.
/// </summary>
internal sealed class EntryRun(int maxEntryBytes, bool hasConfigurations)
{
    private const byte NewTerm = 0x80;
    private const int MinEntryBytes = 9;
    private readonly DecodedEntries<TermedEntry> _entries = new();

    /// <summary>
    /// Writes the entries from <paramref name="first"/> to <paramref name="last"/>. <paramref name="term"/> is the term of the entry before
    /// them, and <paramref name="max"/> that of the message. An entry of a higher term was written later, by another leader.
    /// </summary>
    public static EntryRead Write(ByteWriter w, IEntrySource entries, long first, long last, ulong term, ulong max)
    {
        w.Int32((int)(last - first + 1));
        for (long i = first; i <= last; i++)
        {
            if (entries.Read(i, out var e) is var read and not EntryRead.Here)
                return read;
            if (e.Term > max || e.Term < term)
                return EntryRead.Gone; // another leader has overwritten the range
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

    /// <summary>Reads a run of entries, or returns false if the bytes are malformed.</summary>
    public bool TryRead(ref ByteReader r, ulong term, ulong max, PayloadChunks chunks, out ReadOnlyMemory<TermedEntry> run)
    {
        run = default;
        int count = r.Count(MinEntryBytes);
        if (r.Failed || term > max)
            return false;
        var entries = _entries.Take(count);
        for (int i = 0; i < count; i++)
            if (!TryRead(ref r, ref term, max, chunks, out entries[i]))
                return false;
        run = entries.AsMemory(0, count);
        return true;
    }

    private bool TryRead(ref ByteReader r, ref ulong term, ulong max, PayloadChunks chunks, out TermedEntry entry)
    {
        entry = default;
        byte kind = r.Byte();
        if ((kind & NewTerm) != 0)
        {
            ulong next = r.UInt64();
            if (next <= term || next > max)
                return false;
            term = next;
        }
        uint checksum = r.UInt32();
        var payload = r.Sized();
        var entryKind = (EntryKind)(kind & ~NewTerm);
        bool isKnown =
            entryKind is EntryKind.Command or EntryKind.TermOpened || (hasConfigurations && entryKind == EntryKind.Configuration);
        if (r.Failed || payload.Length > maxEntryBytes || term == 0 || !isKnown)
            return false;
        if (Crc32C.Of(payload) != checksum)
            return false; // computed at the origin, so corruption never spreads
        entry = new TermedEntry(term, new Entry(entryKind, chunks.Copy(payload, checksum)));
        return true;
    }
}
