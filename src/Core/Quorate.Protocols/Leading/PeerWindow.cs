namespace Quorate.Protocols.Leading;

/// <summary>An unacknowledged message: the index of its last entry, and its payload size.</summary>
internal readonly record struct Flight(long Last, long Bytes);

/// <summary>The flow control limits for one peer: for all unacknowledged messages together, and for a single message.</summary>
internal readonly record struct WindowLimits(int MaxMessages, long MaxBytes, int MaxMessageBytes, int MaxMessageEntries)
{
    /// <summary>Returns the last index, at most <paramref name="end"/>, of a message that starts at <paramref name="first"/>.</summary>
    public long LastOfMessage(LogMap log, long first, long end) =>
        Math.Min(end, Math.Min(log.LastWithin(first, MaxMessageBytes), first + MaxMessageEntries - 1));
}

/// <summary>
/// Tracks a leader's replication to one peer: what the peer has, what is in flight, and which rounds it acknowledged. Each protocol
/// derives from it to add its own states. See README.md for the invariants.
/// </summary>
internal abstract class PeerWindow(ReplicaId id, ulong directory)
{
    public ReplicaId Id { get; } = id;

    /// <summary>The peer's data directory according to the configuration. Messages from any other directory are ignored.</summary>
    public ulong Directory { get; } = directory;

    /// <summary>The last index that the peer durably holds. In Multi-Paxos, all up to it is accepted in this ballot or chosen.</summary>
    public long Match;

    /// <summary>The next index to send.</summary>
    public long Next = 1;

    /// <summary>Whether the host is reading the last message's entries from disk. Only heartbeats are sent meanwhile (DESIGN §4).</summary>
    public bool Delayed;

    /// <summary>The index of the snapshot that was sent last.</summary>
    public long SnapshotIndex;

    /// <summary>Whether the peer was sent a snapshot, and was still far behind at each compaction since.</summary>
    public bool IsCatchingUp;

    /// <summary>Whether the peer has not confirmed that snapshot yet.</summary>
    public abstract bool IsReceivingSnapshot { get; }

    /// <summary>When the last message from the peer arrived, in the leader's counted time (DESIGN §3).</summary>
    public long Contact;
    public long AckedRound;
    public long RoundSent;
    public long CommitSent;

    public List<Flight> Flights { get; private set; } = [];
    public long FlightBytes { get; private set; }

    /// <summary>The latest timestamp received from the peer, on the peer's clock.</summary>
    public long NewestSent;

    /// <summary>The value of <see cref="NewestSent"/> at the start of each remembered round.</summary>
    public long[] SentAtRound { get; private set; } = new long[ReadRounds.History];

    /// <summary>The latest of the peer's timestamps at which no newer leader existed, as a round has proven (sessions.md §6.2).</summary>
    public long Proven;

    /// <summary>
    /// Adds the next message, with entries up to <paramref name="end"/>, to the window and advances <see cref="Next"/>. The caller must
    /// send it. Returns false if there is nothing to send or the window is full.
    /// </summary>
    public bool TryReserve(LogMap log, long end, in WindowLimits limits, out long first, out long last)
    {
        first = last = Next;
        if (Next > end || Flights.Count >= limits.MaxMessages || FlightBytes >= limits.MaxBytes)
            return false;
        last = limits.LastOfMessage(log, first, end);
        long bytes = log.BytesOf(first, last);
        Flights.Add(new Flight(last, bytes));
        FlightBytes += bytes;
        Next = last + 1;
        return true;
    }

    /// <summary>Records an acknowledged index and frees the messages that it covers. Acknowledgments may arrive out of order.</summary>
    public void Acknowledge(long match)
    {
        Match = Math.Max(Match, match);
        Next = Math.Max(Next, Match + 1);
        int covered = 0;
        while (covered < Flights.Count && Flights[covered].Last <= Match)
            FlightBytes -= Flights[covered++].Bytes;
        if (covered > 0)
            Flights.RemoveRange(0, covered);
    }

    public void OnSnapshotSent(long index) => (SnapshotIndex, IsCatchingUp) = (index, true);

    /// <summary>Empties the window. Both counters must be reset together (raft.md §6.2).</summary>
    public void ClearFlights()
    {
        Flights.Clear();
        FlightBytes = 0;
    }

    /// <summary>Records a sign of life from the peer, unless the host flagged the message as old.</summary>
    public void RecordContact(in Sender from, long now, long sentMicros)
    {
        if (from.Old)
            return;
        Contact = now;
        NewestSent = Math.Max(NewestSent, sentMicros);
    }

    /// <summary>Discards the peer's timestamps, because it restarted or was replaced and may use a different clock.</summary>
    public void ForgetProof()
    {
        NewestSent = Proven = 0;
        Array.Clear(SentAtRound);
    }

    /// <summary>Checks that the window's counters agree and stay within the message limit.</summary>
    public void CheckFlights(int maxMessages, string invariant)
    {
        long bytes = 0;
        foreach (var f in Flights)
            bytes += f.Bytes;
        Invariant.That(
            bytes == FlightBytes && Flights.Count <= maxMessages,
            invariant,
            $"{Id}: {FlightBytes} bytes counted, {bytes} in flight in {Flights.Count} messages"
        );
    }

    public static T? Find<T>(T[] peers, ReplicaId id)
        where T : PeerWindow
    {
        foreach (var p in peers)
            if (p.Id == id)
                return p;
        return null;
    }

    public static T[] CopyAll<T>(T[] peers)
        where T : PeerWindow => peers.Length == 0 ? peers : [.. peers.Select(p => (T)p.Copy())];

    private PeerWindow Copy()
    {
        var copy = (PeerWindow)MemberwiseClone();
        copy.Flights = [.. Flights];
        copy.SentAtRound = [.. SentAtRound];
        return copy;
    }
}
