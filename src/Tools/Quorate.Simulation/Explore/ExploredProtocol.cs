using Quorate.Protocols.Leading;

namespace Quorate.Simulation.Explore;

/// <summary>
/// Adapts a protocol to the explorer. It defines a member's possible steps, a core's fingerprint under a renaming of members, the global
/// invariants, and the trace text.
/// </summary>
internal abstract class ExploredProtocol
{
    private readonly Dictionary<ulong, History> _histories = [];

    public static IReadOnlyList<string> Names { get; } =
    ["raft", "multi-paxos", "zab", "totem", "pbft", "caspaxos", "primary-backup", "2pc", "3pc"];

    public static ExploredProtocol Of(ExploreBounds bounds) =>
        bounds.Protocol switch
        {
            "raft" => new ExploredRaft(bounds),
            "multi-paxos" => new ExploredMultiPaxos(bounds),
            "caspaxos" => new ExploredCasPaxos(bounds),
            "zab" => new ExploredZab(bounds),
            "totem" => new ExploredTotem(bounds),
            "pbft" => new ExploredPbft(bounds),
            "primary-backup" => new ExploredBackup(bounds),
            "2pc" or "3pc" => new ExploredCommit(bounds),
            _ => throw new ArgumentException($"the explorer does not support the protocol '{bounds.Protocol}'", nameof(bounds)),
        };

    public abstract IProtocolCodec Codec { get; }

    /// <summary>The number of members with a core, including standby members.</summary>
    public abstract int Members { get; }

    /// <summary>The promise with which a member first starts.</summary>
    public virtual Promise FirstPromise => default;

    /// <summary>
    /// Whether disk writes and messages to self complete immediately. Delaying them is equivalent to delaying all that follows, unless
    /// members can crash.
    /// </summary>
    public virtual bool IsAtOnce => false;

    /// <summary>The number of members, counted from member 1, whose timeouts establish a leader or a complete ring.</summary>
    public virtual int Callers => 1;

    /// <summary>The clock value after the first start, at which no member has had recent contact with another.</summary>
    public virtual long FirstNow => 0;

    /// <summary>
    /// Whether states that differ only in member names are merged. This is impossible if names occur in bytes that are hashed unchanged.
    /// </summary>
    public virtual bool Interchangeable => false;

    /// <summary>Whether installing a snapshot keeps the log entries after it.</summary>
    public virtual bool EntriesAreVotes => false;

    public abstract IProtocolCore CreateCore();

    /// <summary>Returns the member's term, ballot or epoch.</summary>
    public virtual ulong TermOf(ExploredNode node) => 0;

    /// <summary>Returns the member's initial configuration, which a standby member does not have.</summary>
    public abstract IEnumerable<ConfigurationAt> FormedOf(ReplicaId id);

    /// <summary>Returns the stored records of a core that keeps a table instead of a log (<see cref="Recovered.Records"/>).</summary>
    public virtual IReadOnlyList<Payload> RecordsOf(ExploredNode node) => [];

    /// <summary>Gives a newly started core its first inputs from the host.</summary>
    public virtual void Begun(ExploredNode node, ExploredStep host) { }

    /// <summary>Adds the member's protocol-specific steps. Deliveries, disk completions, crashes and snapshots are common to all.</summary>
    public abstract void AddActions(ExploredNode node, ExploredState state, List<ExplorerAction> acts);

    /// <summary>Executes a protocol-specific step.</summary>
    public abstract void Do(ExploredNode node, ExplorerAction action, ExploredStep host);

    /// <summary>Returns whether the step depends on other members' steps, so that it cannot be moved earlier.</summary>
    public virtual bool KeepsItsPlace(ExplorerAction action) => false;

    /// <summary>
    /// Whether sending depends on the receiver's state: unneeded messages are omitted and votes of a kind are delivered together. If so,
    /// steps of a sender and its receiver do not commute.
    /// </summary>
    public virtual bool SendsByReceiver => false;

    /// <summary>Returns the message as the host sends it, with its signature, or null if it is irrelevant to the exploration.</summary>
    public virtual ProtocolMessage? Sent(ExploredNode node, ProtocolMessage message) => message;

    /// <summary>Converts a core's query into a message to the root, or returns null to omit it.</summary>
    public virtual OutboxAction? Query(in Payload query) => null;

    /// <summary>Returns a message's fingerprint, which ignores differences that cannot affect a receiver.</summary>
    public virtual ulong FingerprintOf(ExploredNode sender, ProtocolMessage message, ReadOnlySpan<byte> bytes)
    {
        var print = new Fingerprint();
        print.Add(bytes);
        return print.Value;
    }

    /// <summary>
    /// Returns the group of a vote, or 0 for other messages. Only the number of votes in a group matters, so they are delivered together.
    /// </summary>
    public virtual ulong KindOf(ProtocolMessage message) => 0;

    /// <summary>Called when a message has been delivered together with the rest of its group.</summary>
    public virtual void Came(ExploredNode node, ProtocolMessage message, ExploredStep host) { }

    /// <summary>Adds the part of the log that affects future behavior to the fingerprint.</summary>
    public virtual void AddLog(ref Fingerprint print, ExploredLog log) => log.AddTo(ref print);

    /// <summary>Adds the core state that affects future behavior, renaming members by <paramref name="names"/>.</summary>
    public abstract void AddCore(ref Fingerprint print, ExploredNode node, ReadOnlySpan<byte> names);

    /// <summary>Returns whether the message can never affect a member with the given durable promise.</summary>
    public virtual bool IsDead(ProtocolMessage message, in Promise durable) => false;

    /// <summary>Returns whether the message cannot affect its receiver before a restart. Called only when no crashes remain.</summary>
    public virtual bool IsPast(ProtocolMessage message, ReplicaId from, ExploredNode receiver) => false;

    /// <summary>Returns whether the receiver ignores duplicates of the message until it restarts.</summary>
    public virtual bool CountsOnce(ProtocolMessage message) => false;

    public abstract History Begin();

    // Hooks that record events for the global invariants: for durable writes, outbox actions and completed steps.
    public virtual void Survived(ExploredWrite write, List<Event> events) { }

    public virtual void See(ExploredNode node, in OutboxAction action, List<Event> events) { }

    public virtual void Stepped(ExploredNode? before, ExploredNode node, List<Event> events) { }

    /// <summary>
    /// Checks the global invariants after a step and returns the new history, or throws <see cref="InvariantException"/>.
    /// </summary>
    public abstract History Verify(History history, NodeStep step, ExploredNode[] members);

    public abstract string Describe(ProtocolMessage message);

    /// <summary>Formats a protocol-specific step for the trace.</summary>
    public abstract string Describe(ExploredNode node, ExplorerAction action);

    /// <summary>Returns the one shared instance of a history, and caches it as the result of the step.</summary>
    protected History Intern(History before, NodeStep step, History after)
    {
        var print = new Fingerprint();
        after.AddTo(ref print, []);
        if (!_histories.TryAdd(print.Value, after))
            after = _histories[print.Value];
        step.Histories.Add(before, after);
        return after;
    }

    /// <summary>Checks that a read sees everything that any member had delivered before the read began.</summary>
    protected static void CheckRead(ExploredNode node, in OutboxAction action, string promise)
    {
        if (action is not { Kind: OutboxActionKind.Answer, Answer: AnswerKind.ReadAt })
            return;
        foreach (var r in node.Reads)
            if (r.Proposal == action.Proposal)
                Invariant.That(action.A >= r.Fresh, promise, $"{node.Id} read at {action.A}, but {r.Fresh} was delivered before the read");
    }

    protected static void AddForwardedReads(ref Fingerprint print, ReplicaState s)
    {
        foreach (var r in s.Reads.Forwarded)
        {
            print.Add(r.Proposal);
            print.Add(r.Token);
        }
    }
}
