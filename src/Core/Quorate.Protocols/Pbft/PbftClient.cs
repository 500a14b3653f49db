namespace Quorate.Protocols.Pbft;

/// <summary>A direct client's request (C99 §4.1, REQUEST). If InFull is set, every member replies with the full result.</summary>
internal sealed class ClientRequest(Envelope envelope, bool inFull) : PbftMessage
{
    public Envelope Envelope { get; } = envelope;
    public bool InFull { get; } = inFull;
}

/// <summary>
/// A read-only query that bypasses ordering (C99 §5.1). Each member answers from its local state or declines. It is unsigned because the
/// caller's identity does not matter; Client only tells apart clients that share a link. Number is negative, so that the reply cannot be
/// confused with that of an ordered operation.
/// </summary>
internal sealed class ClientRead(ulong client, long number, ReadOnlyMemory<byte> query) : PbftMessage
{
    /// <summary>In a read with a lower number, Client is a tag: a hash of the query, which the authenticated reply repeats.</summary>
    private const long TaggedBelow = long.MinValue / 2;

    public ulong Client { get; } = client;
    public long Number { get; } = number;
    public ReadOnlyMemory<byte> Query { get; } = query;

    /// <summary>Whether a member may answer the read. The query of a tagged read must match its tag (pbft.md §7.4).</summary>
    public bool IsIntact
    {
        get
        {
            bool isTagged = Number < TaggedBelow;
            Mutants.Swap(Mutant.PbftReadTagUnchecked, ref isTagged, false);
            return !isTagged || Client == TagOf(Query.Span);
        }
    }

    /// <summary>Creates a tagged read. A party in transit that could predict the nonce could obtain the replies in advance.</summary>
    public static ClientRead Tagged(long nonce, ReadOnlyMemory<byte> query) =>
        new(TagOf(query.Span), long.MinValue + (nonce & (-TaggedBelow - 1)), query);

    private static ulong TagOf(ReadOnlySpan<byte> query) => Digest.Of(query).A;
}

/// <summary>
/// A member's reply (C99 §4.1, REPLY), authenticated by its link. Members take turns sending the full result; the others send its digest
/// (§5.1). Configuration is the electorate of the state that produced the reply (<see cref="PbftCore.AnswersIn"/>).
/// </summary>
internal sealed class Reply(long sequence, Digest digest, byte[]? result, ulong client = 0, uint configuration = 0) : PbftMessage
{
    public uint Configuration { get; } = configuration;
    public ulong Client { get; } = client;
    public long Sequence { get; } = sequence;
    public Digest Digest { get; } = digest;
    public byte[]? Result { get; } = result;
}

/// <summary>The body of a direct client's envelope: the client's key, a sequence number and the operation.</summary>
internal readonly record struct ClientOperation(long Sequence, ReadOnlyMemory<byte> Operation, PublicKey Key = default)
{
    private const int HeadBytes = PublicKey.Bytes + 8;

    public byte[] Encode()
    {
        var w = new ByteWriter(HeadBytes + Operation.Length);
        w.Bytes(Key.ToBytes());
        w.Int64(Sequence);
        w.Bytes(Operation.Span);
        return w.Written.ToArray();
    }

    public static ClientOperation? Read(ReadOnlyMemory<byte> body)
    {
        if (body.Length < HeadBytes)
            return null;
        var r = new ByteReader(body.Span[PublicKey.Bytes..]);
        return new ClientOperation(r.Int64(), body[HeadBytes..], PublicKey.Of(body.Span[..PublicKey.Bytes]));
    }
}

/// <summary>
/// A deterministic client that trusts no single member (C99 §4.1; pbft.md §7). It sends one operation at a time to all members and accepts
/// f + 1 matching replies. With fast reads, every operation needs a full quorum, because a write executed by only f + 1 members could be
/// missed by a read (pbft.md §7.5). The host owns the connections and signs requests. Sequence numbers must always increase, so a restarted
/// client needs a new key or a higher first number.
/// </summary>
internal sealed class PbftClient(PublicKey key, Electorate members, long firstSequence, PbftClientOptions options)
{
    /// <summary>An operation submitted by the caller.</summary>
    private readonly record struct PendingOperation(long Proposal, ReadOnlyMemory<byte> Operation, bool Reads);

    private readonly ulong _origin = key.Number;
    private readonly Queue<PendingOperation> _waiting = [];
    private Reply?[] _replies = new Reply?[members.Voters.Length];
    private Electorate _members = members;
    private PendingOperation _current; // the operation in progress
    private Envelope? _request; // set while an ordered request is pending
    private ClientRead? _read; // set while a fast read is pending
    private long _sequence = firstSequence - 1;
    private long _reads;
    private long _timeout;

    /// <summary>The monotonic time of the next timeout in microseconds, or <see cref="Instant.Never"/> if the client is idle.</summary>
    public long NextWake { get; private set; } = Instant.Never;

    /// <summary>The sequence number of the current or most recent ordered operation.</summary>
    public long Sequence => _sequence;
    public bool IsIdle => _request is null && _read is null && _waiting.Count == 0;

    /// <summary>The <see cref="Reply.Client"/> of the replies to the current request. The host must discard all others.</summary>
    public ulong Addressee => _read?.Client ?? _origin;

    /// <summary>Whether the last result came from a fast read.</summary>
    public bool WasFastRead { get; private set; }

    /// <summary>Whether f + 1 members report a newer electorate. With fast reads, replies count only after <see cref="Follow"/>.</summary>
    public bool IsBehind => options.FastReads && _replies.Count(r => r?.Configuration > _members.Number) >= _members.WeakQuorum;

    /// <summary>
    /// Submits an operation. Its result is reported as <see cref="AnswerKind.Value"/> under the proposal number. A read-only operation may
    /// bypass ordering.
    /// </summary>
    public void Submit(Instant now, long proposal, ReadOnlyMemory<byte> operation, Outbox outbox, bool reads = false)
    {
        _waiting.Enqueue(new PendingOperation(proposal, operation, reads));
        if (_request is null && _read is null)
            SubmitNext(now, outbox);
    }

    /// <summary>Stops waiting for all submitted operations. One that was sent may still be executed, but not after a later one.</summary>
    public void Abandon()
    {
        _waiting.Clear();
        _request = null;
        _read = null;
        NextWake = Instant.Never;
    }

    /// <summary>Switches to a new electorate, discards earlier replies and resends the pending operation.</summary>
    public void Follow(Instant now, Electorate members, Outbox outbox)
    {
        _members = members;
        _replies = new Reply?[members.Voters.Length];
        if (_read is not null)
            Order(now, outbox);
        else if (_request is not null)
            Send(now, inFull: true, outbox);
    }

    public void Receive(Instant now, Signer from, Reply reply, Outbox outbox)
    {
        int place = _members.IndexOf(from);
        if (place < 0 || reply.Sequence != (_read?.Number ?? _sequence) || (_request is null && _read is null))
            return;
        if (reply.Result is { } said && Digest.Of(said) != reply.Digest)
            return;
        // A full result may follow a digest, and a large read that is retried may return a newer result.
        if (reply.Result is not null || _replies[place]?.Result is null || _replies[place]!.Configuration < reply.Configuration)
            _replies[place] = reply;
        if (AgreedResult() is { } result)
        {
            WasFastRead = _read is not null;
            Rules.Reached(Rule.PbftReadPastOrder, WasFastRead);
            _request = null;
            _read = null;
            NextWake = Instant.Never;
            outbox.AnswerValue(_current.Proposal, Payload.Of(result));
            if (_waiting.Count > 0)
                SubmitNext(now, outbox);
        }
        else if (_read is not null && IsQuorumImpossible)
            FallBackToOrdering(now, outbox);
    }

    /// <summary>
    /// Handles a timeout. An ordered request is resent with exponential backoff, asking all members for the full result (C99 §4.1). A fast
    /// read falls back to ordering.
    /// </summary>
    public void Wake(Instant now, Outbox outbox)
    {
        if (now.Micros < NextWake)
            return;
        if (_read is not null)
            FallBackToOrdering(now, outbox);
        else if (_request is not null)
        {
            _timeout = Math.Min(2 * _timeout, options.MaxTimeoutMicros);
            Send(now, inFull: true, outbox);
        }
    }

    private void SubmitNext(Instant now, Outbox outbox)
    {
        _current = _waiting.Dequeue();
        if (options.FastReads && _current.Reads)
            Read(now, outbox);
        else
            Order(now, outbox);
    }

    /// <summary>Starts a fast read. Members reply immediately if they can, so a quarter of the timeout is enough.</summary>
    private void Read(Instant now, Outbox outbox)
    {
        Array.Clear(_replies);
        _read = options.TagsReads
            ? ClientRead.Tagged(_current.Proposal, _current.Operation)
            : new ClientRead(_origin, --_reads, _current.Operation);
        foreach (var m in _members.Voters)
            outbox.Send(m.Id, _read);
        NextWake = now.Micros + options.TimeoutMicros / 4;
    }

    /// <summary>
    /// Retries a fast read as an ordered request. Replies can differ because a member was kept in the dark or has not yet executed a write
    /// (pbft.md §7.5 (2)).
    /// </summary>
    private void FallBackToOrdering(Instant now, Outbox outbox)
    {
#if MUTANTS
        if (Mutants.On(Mutant.PbftReadsWithoutEnd))
        {
            Read(now, outbox);
            return;
        }
#endif
        Rules.Reached(Rule.PbftReadOrdered);
        Order(now, outbox);
    }

    private void Order(Instant now, Outbox outbox)
    {
        _read = null;
        _sequence++;
        _timeout = options.TimeoutMicros;
        Array.Clear(_replies);
        byte[] body = new ClientOperation(_sequence, _current.Operation, key).Encode();
        _request = new Envelope(EnvelopeKind.Direct, _origin, Digest.Of(body), body);
        Send(now, inFull: false, outbox);
    }

    private void Send(Instant now, bool inFull, Outbox outbox)
    {
        foreach (var m in _members.Voters)
            outbox.Send(m.Id, new ClientRequest(_request!, inFull));
        NextWake = now.Micros + _timeout;
    }

    /// <summary>
    /// The number of matching replies needed: f + 1, so that one is correct, or a quorum with fast reads, so that the members that replied
    /// intersect every other quorum.
    /// </summary>
    private int RequiredReplies
    {
        get
        {
            int replies = options.FastReads ? _members.Quorum : _members.WeakQuorum;
            Mutants.Swap(Mutant.PbftClientBelievesOne, ref replies, 1);
            Mutants.Swap(Mutant.PbftWeakAnswersBesideReads, ref replies, _members.WeakQuorum, when: _read is null);
            return replies;
        }
    }

    /// <summary>Returns the result that enough members agree on, if at least one sent it in full.</summary>
    private byte[]? AgreedResult()
    {
        foreach (var candidate in _replies)
            if (CountMatching(candidate, out var result) >= RequiredReplies && result is not null)
                return result;
        return null;
    }

    /// <summary>Whether agreement is impossible, regardless of the outstanding replies.</summary>
    private bool IsQuorumImpossible => _replies.Max(r => CountMatching(r, out _)) + _replies.Count(static r => r is null) < RequiredReplies;

    private int CountMatching(Reply? said, out byte[]? result)
    {
        int alike = 0;
        result = null;
        if (said is null || !Counts(said))
            return 0;
        foreach (var r in _replies)
        {
            if (r is null || r.Digest != said.Digest || !Counts(r))
                continue;
            alike++;
            result ??= r.Result;
        }
        return alike;
    }

    /// <summary>With fast reads, ignores refusals and replies from other electorates, whose quorums need not intersect ours.</summary>
    private bool Counts(Reply reply) => !options.FastReads || (!reply.Digest.IsNull && reply.Configuration == _members.Number);
}

/// <summary>Settings of a direct client.</summary>
internal sealed record PbftClientOptions
{
    /// <summary>How long the client waits before it resends a request.</summary>
    public long TimeoutMicros { get; init; } = Limits.PbftTimeoutMicros;
    public long MaxTimeoutMicros { get; init; } = Limits.PbftMaxTimeoutMicros;

    /// <summary>Whether the group was created with <see cref="PbftOptions.FastReads"/>.</summary>
    public bool FastReads { get; init; }

    /// <summary>
    /// Whether fast reads are <see cref="ClientRead.Tagged"/>, with the proposal number as the nonce. The host must then choose that number
    /// at random, and cannot share a connection among clients.
    /// </summary>
    public bool TagsReads { get; init; }
}
