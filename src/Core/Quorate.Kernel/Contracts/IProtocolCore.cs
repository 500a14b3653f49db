namespace Quorate.Kernel;

/// <summary>
/// A replication protocol as a deterministic function from state and input to state and outbox (DESIGN §3). It uses no clock, socket, disk,
/// thread or unseeded randomness, so equal inputs produce byte-identical output. Only the replica host calls it, from one event loop, and
/// the host may clear the outbox between steps.
/// </summary>
internal interface IProtocolCore
{
    /// <summary>Initializes the core and arms its timers. It is called once, before any other method.</summary>
    void Start(Instant now, Recovered recovered, Outbox outbox);

    /// <summary>Handles a message from a peer, or a <see cref="HostMessage"/>.</summary>
    void Receive(Instant now, Sender from, ProtocolMessage message, Outbox outbox);

    /// <summary>Handles a batch of proposals, in order.</summary>
    void Propose(Instant now, ReadOnlySpan<Proposal> proposals, Outbox outbox);

    /// <summary>Reports that every write up to the ticket is durable. It is never called in the step that requested the write.</summary>
    void Durable(Instant now, Ticket upTo, Outbox outbox);

    /// <summary>Reports that the <see cref="NextWake"/> deadline has passed.</summary>
    void Wake(Instant now, Outbox outbox);

    /// <summary>Gets the next deadline in monotonic microseconds, or <see cref="Instant.Never"/> if no timer is armed.</summary>
    long NextWake { get; }

    ReplicaStatus StatusAt(Instant now);

    /// <summary>Gets the latest configuration in the core's log.</summary>
    ClusterConfiguration Configuration { get; }

    /// <summary>Creates a deep copy that shares only immutable bytes.</summary>
    IProtocolCore Fork();

    /// <summary>Adds the canonical state (DESIGN §3, Copies and prints).</summary>
    void AddTo(ref Fingerprint print, Instant now, Ticket durable);

    /// <summary>Throws if a local invariant is violated. Simulations and debug builds call it after every step.</summary>
    void CheckInvariants();
}

/// <summary>Encodes and decodes the messages of one protocol.</summary>
internal interface IProtocolCodec
{
    /// <summary>Appends a message, copying its log entries from <paramref name="entries"/>.</summary>
    /// <returns>
    /// Here on success. After Gone, the host reports <see cref="Undelivered"/> to the core. After Later, the output is invalid, and the
    /// host encodes the message again once its <see cref="ProtocolMessage.Range"/> has been read.
    /// </returns>
    EntryRead Encode(ProtocolMessage message, IEntrySource entries, ByteWriter into);

    /// <summary>
    /// Decodes a message, or returns null if the bytes are malformed. Payloads are copied into <paramref name="chunks"/>.
    /// <paramref name="body"/> is the received body of a <see cref="BodyMessage"/>.
    /// </summary>
    ProtocolMessage? Decode(ReadOnlySpan<byte> bytes, PayloadChunks chunks, BodyHandle body);
}

/// <summary>A view of one journal entry. The span is valid until the next call on its source.</summary>
internal ref struct EntryView
{
    public long Index;
    public ulong Term;
    public EntryKind Kind;
    public uint Checksum;
    public ReadOnlySpan<byte> Payload;
}

/// <summary>The result of reading a log entry.</summary>
internal enum EntryRead : byte
{
    /// <summary>The entry is no longer in the log, or is damaged.</summary>
    Gone,

    /// <summary>The entry is only on disk and must be fetched, because the event loop never waits for the disk (DESIGN §4).</summary>
    Later,
    Here,
}

/// <summary>A source of log entries: the journal's cache, or a range fetched from its segments.</summary>
internal interface IEntrySource
{
    EntryRead Read(long index, out EntryView entry);
}
