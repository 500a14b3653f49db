namespace Quorate.Protocols.Leading;

/// <summary>
/// A read that waits at the leader. A local read has a <paramref name="Proposal"/>; a forwarded read has a sender, with the sender's
/// <paramref name="Run"/> and <paramref name="Token"/>. <paramref name="Index"/> is -1 until the leader's term is open (raft.md §8.1).
/// </summary>
internal readonly record struct PendingRead(long Proposal, ReplicaId From, ulong Run, long Token, long Index, long Round)
{
    public static PendingRead Local(long proposal) => new(proposal, ReplicaId.None, 0, 0, 0, 0);

    public static PendingRead Remote(ReplicaId from, ulong run, long token) => new(0, from, run, token, 0, 0);
}

/// <summary>A read that a follower forwarded to its leader. The reads of one step share a token.</summary>
internal readonly record struct ForwardedRead(long Proposal, long Token);

/// <summary>Whether a follower refused a read, added it to a request of the same step, or sent a new request for it.</summary>
internal enum ForwardResult : byte
{
    Refused,
    Joined,
    Sent,
}

/// <summary>
/// Provides linearizable read indexes and the permission to serve clients, both from numbered heartbeat rounds (Raft thesis §6.4;
/// sessions.md §6.2). The protocol decides when a round is confirmed, and its subclass supplies the messages. See README.md for the
/// invariants.
/// </summary>
internal abstract class ReadRounds
{
    /// <summary>The number of recent rounds whose start is remembered.</summary>
    public const int History = 64;

    private const int MaxUnconfirmed = 4;

    private long[] _starts = [];

    /// <summary>The latest round started. It is the leader's own counter, never a requester's token (etcd-io/raft PR 397).</summary>
    public long Round { get; private set; }

    /// <summary>The latest confirmed round: no newer leader existed when it started.</summary>
    public long Confirmed { get; private set; }

    public List<PendingRead> Pending { get; private set; } = [];
    public List<ForwardedRead> Forwarded { get; private set; } = [];
    public long LastToken { get; private set; }

    /// <summary>Whether so many rounds are unconfirmed that new reads must wait for the next confirmation to start theirs.</summary>
    public bool IsSaturated => Round - Confirmed >= MaxUnconfirmed;

    protected abstract ReadRequestMessage NewRequest(ulong run, long token);

    protected abstract ReadReplyMessage NewReply(ulong run, long token, long index, bool granted);

    // ---- Rounds

    public void BeginLeadership()
    {
        Pending.Clear();
        Confirmed = Round;
        _starts = new long[History];
    }

    public void EndLeadership(Outbox outbox)
    {
        RefusePending(outbox);
        _starts = [];
    }

    /// <summary>Starts a round and records each peer's latest timestamp, which becomes its proof when the round is confirmed.</summary>
    public void StartRound(long now, PeerWindow[] peers)
    {
        int slot = (int)(++Round % History);
        _starts[slot] = now;
        foreach (var p in peers)
            p.SentAtRound[slot] = p.NewestSent;
    }

    /// <summary>Gets the time at which a round started. Returns false if the round is too old to be remembered.</summary>
    public bool TryGetStart(long round, out long start)
    {
        bool remembered = Round - round < History;
        start = remembered ? _starts[(int)(round % History)] : 0;
        return remembered;
    }

    /// <summary>
    /// Confirms a round and extends the permission to serve, measured from the round's start and never from its end (raft.md, bug 27).
    /// Returns false if the round was already confirmed. Otherwise the caller must call <see cref="AnswerConfirmed"/>.
    /// </summary>
    public bool Confirm(long round, PeerWindow[] peers, long serveMicros, ref long mayServeUntil)
    {
        if (round <= Confirmed)
            return false;
        Confirmed = round;
        if (!TryGetStart(round, out long start))
            return true;
        mayServeUntil = Math.Max(mayServeUntil, start + serveMicros);
        foreach (var p in peers)
            p.Proven = Math.Max(p.Proven, p.SentAtRound[(int)(round % History)]);
        return true;
    }

    // ---- At the leader

    /// <summary>
    /// Queues a read. Until its term is open, a leader does not know what its predecessor committed, so the read waits for
    /// <see cref="Open"/> instead of failing (raft.md, bug 26). Returns true if the read needs a new round now.
    /// </summary>
    public bool Enqueue(in PendingRead read, bool termIsOpen, long commit)
    {
        Pending.Add(termIsOpen ? read with { Index = commit, Round = Round + 1 } : read with { Index = -1, Round = long.MaxValue });
        return termIsOpen;
    }

    /// <summary>Assigns an index to the reads that waited for the term to open. Returns true if any of them needs a new round.</summary>
    public bool Open(long commit)
    {
        bool any = false;
        for (int i = 0; i < Pending.Count; i++)
        {
            if (Pending[i].Index >= 0)
                continue;
            Pending[i] = Pending[i] with { Index = commit, Round = Round + 1 };
            any = true;
        }
        return any;
    }

    /// <summary>Answers the reads whose round is confirmed. Returns true if a remaining read needs a round that has not started.</summary>
    public bool AnswerConfirmed(Outbox outbox)
    {
        int kept = 0;
        bool needsRound = false;
        for (int i = 0; i < Pending.Count; i++)
        {
            var read = Pending[i];
            if (read.Round > Confirmed)
            {
                needsRound |= read.Index >= 0 && read.Round > Round;
                Pending[kept++] = read;
            }
            else
                Answer(read, read.Index, outbox);
        }
        Pending.RemoveRange(kept, Pending.Count - kept);
        return needsRound;
    }

    public void Answer(in PendingRead read, long index, Outbox outbox)
    {
        if (read.From.IsNone)
            outbox.Answer(read.Proposal, AnswerKind.ReadAt, index);
        else
            outbox.Send(read.From, NewReply(read.Run, read.Token, index, true));
    }

    public void Refuse(in PendingRead read, Outbox outbox)
    {
        if (read.From.IsNone)
            outbox.Answer(read.Proposal, AnswerKind.Busy);
        else
            outbox.Send(read.From, NewReply(read.Run, read.Token, 0, false));
    }

    /// <summary>Refuses the read and returns true if <paramref name="max"/> reads are already queued.</summary>
    public bool RefuseIfFull(in PendingRead read, int max, Outbox outbox)
    {
        if (Pending.Count < max)
            return false;
        Refuse(read, outbox);
        return true;
    }

    public void RefusePending(Outbox outbox)
    {
        foreach (var read in Pending)
            Refuse(read, outbox);
        Pending.Clear();
    }

    // ---- At a follower

    public long NextToken() => ++LastToken;

    /// <summary>Requests a read index from the leader, once for all reads of a step. Refuses the read if there is no leader.</summary>
    public ForwardResult Forward(long proposal, ReplicaId leader, ulong run, int max, Outbox outbox)
    {
        // A lost request is never answered, and the host retries it as a new proposal. Such reads must not fill the list forever.
        bool full = Forwarded.Count >= max;
        if (full)
            RefuseForwarded(outbox);
        if (full || leader.IsNone)
        {
            outbox.Answer(proposal, AnswerKind.Busy);
            return ForwardResult.Refused;
        }
        foreach (ref readonly var v in outbox.Actions)
        {
            if (v.Kind != OutboxActionKind.Send || v.To != leader || v.Message is not ReadRequestMessage m || m.Token != LastToken)
                continue;
            Forwarded.Add(new ForwardedRead(proposal, LastToken));
            return ForwardResult.Joined;
        }
        Forwarded.Add(new ForwardedRead(proposal, NextToken()));
        outbox.Send(leader, NewRequest(run, LastToken));
        return ForwardResult.Sent;
    }

    /// <summary>Answers the forwarded reads with this token. The caller has checked that the reply is for its current run.</summary>
    public void CompleteForwarded(long token, long index, bool granted, Outbox outbox)
    {
        int kept = 0;
        for (int i = 0; i < Forwarded.Count; i++)
        {
            var read = Forwarded[i];
            if (read.Token != token)
                Forwarded[kept++] = read;
            else
                outbox.Answer(read.Proposal, granted ? AnswerKind.ReadAt : AnswerKind.Busy, index);
        }
        Forwarded.RemoveRange(kept, Forwarded.Count - kept);
    }

    public void RefuseForwarded(Outbox outbox)
    {
        foreach (var read in Forwarded)
            outbox.Answer(read.Proposal, AnswerKind.Busy);
        Forwarded.Clear();
    }

    // ---- Copies and fingerprints

    public ReadRounds Copy()
    {
        var copy = (ReadRounds)MemberwiseClone();
        copy._starts = [.. _starts];
        copy.Pending = [.. Pending];
        copy.Forwarded = [.. Forwarded];
        return copy;
    }

    /// <summary>Adds the queued reads to a fingerprint, with their rounds relative to the confirmed round.</summary>
    public void AddPendingTo(ref Fingerprint print)
    {
        foreach (var r in Pending)
        {
            print.Add(r.Index);
            print.Add(r.Round - Confirmed);
            print.Add((ulong)r.From.Value);
        }
    }
}
