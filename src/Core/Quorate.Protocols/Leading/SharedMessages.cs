namespace Quorate.Protocols.Leading;

/// <summary>Requests a read index for linearizable reads at the sender. It carries no term (raft.md §8.5).</summary>
internal abstract class ReadRequestMessage(ulong run, long token) : ProtocolMessage
{
    /// <summary>The sender's run, followed by its request number. Replies to an earlier run are ignored.</summary>
    public ulong Run { get; } = run;
    public long Token { get; } = token;

    public void Write(ByteWriter w, byte kind)
    {
        w.Byte(kind);
        w.UInt64(Run);
        w.Int64(Token);
    }
}

/// <summary>Returns a read index. If the request was refused, the read must be retried later.</summary>
internal abstract class ReadReplyMessage(ulong run, long token, long index, bool granted) : ProtocolMessage
{
    public ulong Run { get; } = run;
    public long Token { get; } = token;
    public long Index { get; } = index;
    public bool Granted { get; } = granted;

    public void Write(ByteWriter w, byte kind)
    {
        w.Byte(kind);
        w.UInt64(Run);
        w.Int64(Token);
        w.Int64(Index);
        w.Bool(Granted);
    }
}

/// <summary>
/// The Append of Raft and primary-backup. It carries entries, or serves as a probe, commit notification or heartbeat. The sender specifies
/// the range First to Last (empty if Last is First - 1), which the codec copies from the journal.
/// </summary>
internal sealed class Append : ProtocolMessage
{
    public required ulong Term { get; init; }
    public required long PrevIndex { get; init; }
    public required ulong PrevTerm { get; init; }
    public required long Last { get; init; }

    /// <summary>The leader's commit index. The receiver adopts it only as far as this message verifies (raft.md §5.2.8).</summary>
    public required long Commit { get; init; }

    /// <summary>The leader's latest round, an increasing number that the reply echoes (raft.md §8.2).</summary>
    public required long Round { get; init; }

    /// <summary>
    /// The receiver's latest timestamp (on its own clock, in run <see cref="ProvenRun"/>) after which the sender is proven to have been the
    /// leader, or 0 (sessions.md §6.2).
    /// </summary>
    public long ProvenMicros { get; init; }
    public ulong ProvenRun { get; init; }

    /// <summary>The received entries. To avoid allocation, they are in the codec's buffer, valid until it decodes again.</summary>
    public ReadOnlyMemory<TermedEntry> Entries { get; init; }

    public long First => PrevIndex + 1;
    public int Count => (int)(Last - PrevIndex);
    public override (long First, long Last) Range => (First, Last);
    public override bool NamesSentEntries => Count == 0;

    public EntryRead Write(ByteWriter w, byte kind, IEntrySource entries)
    {
        w.Byte(kind);
        w.UInt64(Term);
        w.Int64(PrevIndex);
        w.UInt64(PrevTerm);
        w.Int64(Commit);
        w.Int64(Round);
        w.Int64(ProvenMicros);
        w.UInt64(ProvenRun);
        return EntryRun.Write(w, entries, First, Last, PrevTerm, Term);
    }

    public static Append? Read(ref ByteReader r, EntryRun run, PayloadChunks chunks)
    {
        ulong term = r.UInt64();
        long prevIndex = r.Int64();
        ulong prevTerm = r.UInt64();
        long commit = r.Int64();
        long round = r.Int64();
        long proven = r.Int64();
        ulong provenRun = r.UInt64();
        if (r.Failed || prevIndex < 0 || !run.TryRead(ref r, prevTerm, term, chunks, out var entries))
            return null;
        return new Append
        {
            Term = term,
            PrevIndex = prevIndex,
            PrevTerm = prevTerm,
            Last = prevIndex + entries.Length,
            Commit = commit,
            Round = round,
            ProvenMicros = proven,
            ProvenRun = provenRun,
            Entries = entries,
        };
    }
}
